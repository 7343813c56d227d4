#include "rafthttp/event/tls/signature.h"

#include <openssl/obj_mac.h>
#include <openssl/objects.h>
#ifndef OPENSSL_IS_BORINGSSL
#include <openssl/core_names.h>
#endif

#include <cstdint>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "rafthttp/event/tls/openssl_ptr.h"
#include "rafthttp/event/tls/x509_parts.h"

namespace rafthttp::tls {
namespace {

constexpr int kRsaBitsMin = 1024;
constexpr int kRsaBitsMax = 8192;
constexpr int kCertSignBit = 5;  // RFC 5280, 4.2.1.3

#ifdef OPENSSL_IS_BORINGSSL
// BoringSSL makes these checks itself.
bool HasGoParameters(X509*) { return true; }
bool HasShortExponent(const EVP_PKEY*) { return true; }
#else
// Go accepts RSA-PSS only if both hash functions are the same, and the salt is
// as long as a hash.
bool HasGoParameters(X509* x509) {
  uint32_t flags = 0;
  X509_get_signature_info(x509, nullptr, nullptr, nullptr, &flags);
  return (flags & X509_SIG_INFO_TLS) != 0;
}

// With a long exponent, checking a signature is as slow as signing.
bool HasShortExponent(const EVP_PKEY* rsa) {
  BIGNUM* exponent = nullptr;
  EVP_PKEY_get_bn_param(rsa, OSSL_PKEY_PARAM_RSA_E, &exponent);
  const int bits = BN_num_bits(exponent);
  BN_free(exponent);
  return bits < 32;
}
#endif

bool MaySign(const Certificate& issuer) {
  const X509* const x509 = issuer.get();
  const auto constraints =
      ReadExtension<BASIC_CONSTRAINTS>(x509, NID_basic_constraints);
  // Certificates before version 3 cannot have this extension.
  if (constraints == nullptr && HasExtensions(x509)) return false;
  if (constraints != nullptr && constraints->ca == 0) return false;
  const auto usage = ReadExtension<ASN1_BIT_STRING>(x509, NID_key_usage);
  return usage == nullptr ||
         absl::c_all_of(BytesOf(usage.get()), [](char c) { return c == 0; }) ||
         ASN1_BIT_STRING_get_bit(usage.get(), kCertSignBit) != 0;
}

bool IsStrong(X509* x509) {
  switch (X509_get_signature_nid(x509)) {
    case NID_sha256WithRSAEncryption:
    case NID_sha384WithRSAEncryption:
    case NID_sha512WithRSAEncryption:
    case NID_ecdsa_with_SHA256:
    case NID_ecdsa_with_SHA384:
    case NID_ecdsa_with_SHA512:
    case NID_ED25519:
      return true;
    case NID_rsassaPss:
      return HasGoParameters(x509);
    default:
      return false;
  }
}

}  // namespace

Verdict CheckSignature(const Certificate& certificate,
                       const Certificate& issuer) {
  if (!MaySign(issuer)) {
    return {Rule::kNotAnAuthority,
            absl::StrCat(issuer.subject(), " may not sign certificates, but ",
                         certificate.subject(), " names it as its issuer")};
  }
  if (!IsStrong(certificate.get())) {
    return {Rule::kWeakSignature,
            absl::StrCat(certificate.subject(), " is signed with ",
                         OBJ_nid2ln(X509_get_signature_nid(certificate.get())),
                         ", which etcd does not accept")};
  }
  const ScopedOpensslErrors errors;
  const OpensslPtr<EVP_PKEY> key(X509_get_pubkey(issuer.get()));
  if (key == nullptr || X509_verify(certificate.get(), key.get()) != 1) {
    return {Rule::kUnknownAuthority,
            absl::StrCat(certificate.subject(), " is not signed by the key of ",
                         issuer.subject(),
                         ", but by another authority of that name")};
  }
  return {};
}

Verdict CheckKeySize(const Certificate& certificate) {
  const ScopedOpensslErrors errors;
  const OpensslPtr<EVP_PKEY> key(X509_get_pubkey(certificate.get()));
  if (key == nullptr || EVP_PKEY_id(key.get()) != EVP_PKEY_RSA) return {};
  const int bits = EVP_PKEY_bits(key.get());
  if (bits >= kRsaBitsMin && bits <= kRsaBitsMax &&
      HasShortExponent(key.get())) {
    return {};
  }
  return {Rule::kUnsupportedKey,
          absl::StrCat(certificate.subject(), " has an RSA key of ", bits,
                       " bits; etcd accepts ", kRsaBitsMin, " to ", kRsaBitsMax,
                       " and exponents of at most 31 bits")};
}

}  // namespace rafthttp::tls
