#include "rafthttp/event/tls/certificate_form.h"

#include <openssl/obj_mac.h>
#include <openssl/objects.h>

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "rafthttp/event/tls/openssl_ptr.h"
#include "rafthttp/event/tls/x509_parts.h"

namespace rafthttp::tls {
namespace {

bool IsAscii(absl::string_view text) {
  return std::all_of(text.begin(), text.end(), absl::ascii_isascii);
}

// Like Go, also allows "*" and "&", because wildcards and company names often
// have them.
bool IsPrintableString(absl::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) {
    return absl::ascii_isalnum(c) ||
           absl::string_view(" '()+,-./:=?*&").find(c) !=
               absl::string_view::npos;
  });
}

bool IsNumericString(absl::string_view text) {
  return std::all_of(text.begin(), text.end(),
                     [](char c) { return absl::ascii_isdigit(c) || c == ' '; });
}

bool IsReadable(const ASN1_STRING* value) {
  switch (ASN1_STRING_type(value)) {
    case V_ASN1_PRINTABLESTRING:
      return IsPrintableString(BytesOf(value));
    case V_ASN1_IA5STRING:
      return IsAscii(BytesOf(value));
    case V_ASN1_NUMERICSTRING:
      return IsNumericString(BytesOf(value));
    case V_ASN1_T61STRING:
      return true;
    case V_ASN1_UTF8STRING:
    case V_ASN1_BMPSTRING: {
      unsigned char* text = nullptr;
      const int size = ASN1_STRING_to_UTF8(&text, value);
      const OpensslPtr<unsigned char> owner(text);
      return size >= 0;
    }
    default:
      return false;
  }
}

bool IsReadable(const X509_NAME* name) {
  for (int i = 0; i < X509_NAME_entry_count(name); ++i) {
    if (!IsReadable(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, i)))) {
      return false;
    }
  }
  return true;
}

// Go reads the host of a URI. It also finds faults that we do not look for.
bool IsUri(absl::string_view text) {
  const size_t scheme_end = text.find("://");
  if (scheme_end == absl::string_view::npos) return true;
  text.remove_prefix(scheme_end + 3);
  return !absl::StrContains(text.substr(0, text.find_first_of("/?#")), ' ');
}

bool IsReadable(const GENERAL_NAMES* names) {
  const int count = static_cast<int>(sk_GENERAL_NAME_num(names));
  for (int i = 0; i < count; ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names, i);
    switch (name->type) {
      case GEN_DNS:
      case GEN_EMAIL:
        if (!IsAscii(BytesOf(name->d.ia5))) return false;
        break;
      case GEN_URI: {
        const absl::string_view uri = BytesOf(name->d.ia5);
        if (!IsAscii(uri) || !IsUri(uri)) return false;
        break;
      }
      case GEN_IPADD: {
        const size_t size = BytesOf(name->d.iPAddress).size();
        if (size != 4 && size != 16) return false;
        break;
      }
      default:
        break;  // Go skips these.
    }
  }
  return true;
}

absl::string_view NumberOf(const ASN1_OBJECT* id) {
  return {reinterpret_cast<const char*>(OBJ_get0_data(id)), OBJ_length(id)};
}

bool HasExtensionTwice(const X509* x509) {
  std::set<absl::string_view> seen;
  for (int i = 0; i < X509_get_ext_count(x509); ++i) {
    const ASN1_OBJECT* const id =
        X509_EXTENSION_get_object(X509_get_ext(x509, i));
    if (!seen.insert(NumberOf(id)).second) return true;
  }
  return false;
}

// Returns the name of the first extension that RFC 5280 forbids to be critical,
// but is; null if there is none.
const char* FindWronglyCritical(const X509* x509) {
  for (const int nid : {NID_authority_key_identifier,
                        NID_subject_key_identifier, NID_info_access}) {
    const int i = X509_get_ext_by_NID(x509, nid, -1);
    if (i >= 0 && X509_EXTENSION_get_critical(X509_get_ext(x509, i)) != 0) {
      return OBJ_nid2ln(nid);
    }
  }
  return nullptr;
}

bool HasPolicyTwice(const X509* x509, bool* is_broken) {
  const auto policies = ReadExtension<CERTIFICATEPOLICIES>(
      x509, NID_certificate_policies, is_broken);
  std::set<absl::string_view> seen;
  for (int i = 0; i < static_cast<int>(sk_POLICYINFO_num(policies.get()));
       ++i) {
    const ASN1_OBJECT* const id =
        sk_POLICYINFO_value(policies.get(), i)->policyid;
    if (!seen.insert(NumberOf(id)).second) return true;
  }
  return false;
}

// Whether all ones of the mask come before all zeros.
bool IsMask(absl::string_view mask) {
  bool has_zero = false;
  for (const char byte : mask) {
    for (int bit = 7; bit >= 0; --bit) {
      const bool is_one = ((static_cast<unsigned char>(byte) >> bit) & 1) != 0;
      if (is_one && has_zero) return false;
      has_zero = has_zero || !is_one;
    }
  }
  return true;
}

bool HasWrongMask(const X509* x509, bool* is_broken) {
  const auto constraints =
      ReadExtension<NAME_CONSTRAINTS>(x509, NID_name_constraints, is_broken);
  if (constraints == nullptr) return false;
  for (const auto* const list :
       {constraints->permittedSubtrees, constraints->excludedSubtrees}) {
    for (int i = 0; i < static_cast<int>(sk_GENERAL_SUBTREE_num(list)); ++i) {
      const GENERAL_NAME* const name = sk_GENERAL_SUBTREE_value(list, i)->base;
      if (name->type != GEN_IPADD) continue;
      const absl::string_view range = BytesOf(name->d.iPAddress);
      if (!IsMask(range.substr(range.size() / 2))) return true;
    }
  }
  return false;
}

// Go reads these extensions. It skips all others.
bool HasBrokenExtension(const X509* x509) {
  bool is_broken = false;
  ReadExtension<AUTHORITY_INFO_ACCESS>(x509, NID_info_access, &is_broken);
  if (HasPolicyTwice(x509, &is_broken)) return true;
  ReadExtension<CRL_DIST_POINTS>(x509, NID_crl_distribution_points, &is_broken);
  ReadExtension<POLICY_CONSTRAINTS>(x509, NID_policy_constraints, &is_broken);
  ReadExtension<POLICY_MAPPINGS>(x509, NID_policy_mappings, &is_broken);
  ReadExtension<ASN1_INTEGER>(x509, NID_inhibit_any_policy, &is_broken);
  ReadExtension<AUTHORITY_KEYID>(x509, NID_authority_key_identifier,
                                 &is_broken);
  ReadExtension<BASIC_CONSTRAINTS>(x509, NID_basic_constraints, &is_broken);
  ReadExtension<EXTENDED_KEY_USAGE>(x509, NID_ext_key_usage, &is_broken);
  ReadExtension<ASN1_BIT_STRING>(x509, NID_key_usage, &is_broken);
  if (HasWrongMask(x509, &is_broken)) return true;
  ReadExtension<ASN1_OCTET_STRING>(x509, NID_subject_key_identifier,
                                   &is_broken);
  return is_broken;
}

bool IsGoCurve(int curve) {
  return curve == NID_secp224r1 || curve == NID_X9_62_prime256v1 ||
         curve == NID_secp384r1 || curve == NID_secp521r1;
}

Verdict CheckKey(const X509* x509) {
  const int algorithm = KeyAlgorithmOf(x509);
  if (algorithm == NID_X9_62_id_ecPublicKey) {
    if (!IsGoCurve(CurveOf(x509))) {
      return {
          Rule::kUnsupportedKey,
          "etcd knows the elliptic curves P-224, P-256, P-384 and P-521 only"};
    }
    constexpr char kUncompressed = 4;
    if (!absl::StartsWith(BytesOf(X509_get0_pubkey_bitstr(x509)),
                          absl::string_view(&kUncompressed, 1))) {
      return {Rule::kUnsupportedKey,
              "etcd cannot read elliptic curve keys in compressed form"};
    }
  } else if (algorithm == NID_rsaEncryption) {
    X509_ALGOR* full = nullptr;
    X509_PUBKEY_get0_param(nullptr, nullptr, nullptr, &full,
                           X509_get_X509_PUBKEY(x509));
    int parameters = 0;
    X509_ALGOR_get0(nullptr, &parameters, nullptr, full);
    if (parameters != V_ASN1_NULL) {
      return {Rule::kMalformed, "its RSA key lacks the NULL parameters"};
    }
  } else if (algorithm != NID_ED25519) {
    return {};  // Go reads the certificate, but cannot use its key.
  }
  const OpensslPtr<EVP_PKEY> key(X509_PUBKEY_get(X509_get_X509_PUBKEY(x509)));
  if (key != nullptr) return {};
  return {Rule::kMalformed, "its public key cannot be read"};
}

}  // namespace

Verdict CheckForm(const X509* x509) {
  const ScopedOpensslErrors errors;
  const auto malformed = [](absl::string_view why) {
    return Verdict{Rule::kMalformed, std::string(why)};
  };
  if (const long version = X509_get_version(x509); version < 0 || version > 2) {
    return malformed("its version is unknown");
  }
  const X509_ALGOR* outside = nullptr;
  X509_get0_signature(nullptr, &outside, x509);
  if (X509_ALGOR_cmp(outside, X509_get0_tbs_sigalg(x509)) != 0) {
    return malformed("it names two signature algorithms");
  }
  if (!IsReadable(X509_get_issuer_name(x509)) ||
      !IsReadable(X509_get_subject_name(x509))) {
    return malformed(
        "its subject or issuer has characters that their string type does not "
        "allow");
  }
  if ((ASN1_STRING_type(X509_get0_serialNumber(x509)) & V_ASN1_NEG) != 0) {
    return malformed("its serial number is negative");
  }
  if (ASN1_TIME_check(X509_get0_notBefore(x509)) != 1 ||
      ASN1_TIME_check(X509_get0_notAfter(x509)) != 1) {
    return malformed("its dates cannot be read");
  }
  if (Verdict key = CheckKey(x509); !key.ok()) return key;
  if (!HasExtensions(x509)) return {};
  if (HasExtensionTwice(x509)) return malformed("it has an extension twice");
  if (const char* const name = FindWronglyCritical(x509)) {
    return malformed(
        absl::StrCat("its ", name, " is marked critical, and must not be"));
  }
  if (HasBrokenExtension(x509)) {
    return malformed("one of its extensions cannot be read");
  }
  bool is_broken = false;
  const auto names =
      ReadExtension<GENERAL_NAMES>(x509, NID_subject_alt_name, &is_broken);
  if (is_broken || !IsReadable(names.get())) {
    return malformed("its subject alternative names cannot be read");
  }
  return {};
}

}  // namespace rafthttp::tls
