#include "rafthttp/event/tls/certificate.h"

#include <openssl/obj_mac.h>
#include <openssl/objects.h>
#include <openssl/pem.h>

#include <array>
#include <climits>
#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "rafthttp/event/tls/certificate_form.h"
#include "rafthttp/event/tls/openssl_ptr.h"
#include "rafthttp/event/tls/verdict.h"
#include "rafthttp/event/tls/x509_parts.h"

namespace rafthttp::tls {
namespace {

absl::Time TimeOf(const ASN1_TIME* time) {
  const ScopedOpensslErrors errors;
  const OpensslPtr<ASN1_STRING> epoch(ASN1_TIME_set(nullptr, 0));
  int days = 0;
  int seconds = 0;
  ASN1_TIME_diff(&days, &seconds, epoch.get(), time);
  return absl::UnixEpoch() + absl::Hours(24) * days + absl::Seconds(seconds);
}

std::string NameOfCurve(const X509* x509) {
  switch (CurveOf(x509)) {
    case NID_secp224r1:
      return "P-224";
    case NID_X9_62_prime256v1:
      return "P-256";
    case NID_secp384r1:
      return "P-384";
    case NID_secp521r1:
      return "P-521";
    case NID_undef:
      return "(unknown curve)";
    default:
      return OBJ_nid2sn(CurveOf(x509));
  }
}

struct PemBlock {
  OpensslPtr<char> name;
  OpensslPtr<char> header;
  OpensslPtr<unsigned char> data;
  long size = 0;
};

// Returns false at the end, or if the next block is broken.
bool ReadBlock(BIO* bio, PemBlock& block) {
  char* name = nullptr;
  char* header = nullptr;
  unsigned char* data = nullptr;
  const bool is_read =
      PEM_read_bio(bio, &name, &header, &data, &block.size) == 1;
  block.name.reset(name);
  block.header.reset(header);
  block.data.reset(data);
  return is_read;
}

// The treatment of a certificate that etcd could not read.
enum class Unreadable { kFail, kSkip, kKeep };

absl::StatusOr<std::vector<Certificate>> Parse(absl::string_view text,
                                               Unreadable unreadable) {
  if (text.size() > INT_MAX) {
    return absl::InvalidArgumentError("the text is larger than 2 GiB");
  }
  const ScopedOpensslErrors errors;
  const OpensslPtr<BIO> bio(
      BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
  std::vector<Certificate> certificates;
  const auto broken = [&certificates](absl::string_view why) {
    return absl::InvalidArgumentError(absl::StrCat(
        "certificate ", certificates.size() + 1, " cannot be used: ", why));
  };
  PemBlock block;
  while (ReadBlock(bio.get(), block)) {
    if (absl::string_view(block.name.get()) != PEM_STRING_X509) continue;
    const unsigned char* position = block.data.get();
    OpensslPtr<X509> x509(d2i_X509(nullptr, &position, block.size));
    if (x509 == nullptr || position != block.data.get() + block.size) {
      if (unreadable == Unreadable::kSkip) continue;
      return broken("it is not in the form of X.509");
    }
    if (unreadable != Unreadable::kKeep) {
      const Verdict form = CheckForm(x509.get());
      if (!form.ok() && unreadable == Unreadable::kSkip) continue;
      if (!form.ok()) return broken(form.why);
    }
    certificates.emplace_back(x509.release());
  }
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) {
    return broken("its PEM text is broken or cut off");
  }
  if (certificates.empty()) {
    const bool is_der = absl::StartsWith(text, "\x30\x82");  // a SEQUENCE
    return absl::InvalidArgumentError(
        is_der ? "there is no certificate in PEM, but something in DER"
               : "there is no certificate in PEM");
  }
  return certificates;
}

}  // namespace

// Uses the format of RFC 2253, but does not escape letters in UTF-8.
std::string NameText(const X509_NAME* name) {
  const OpensslPtr<BIO> bio(BIO_new(BIO_s_mem()));
  X509_NAME_print_ex(bio.get(), name, 0,
                     XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB);
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &data);
  return std::string(data, static_cast<size_t>(size));
}

Certificate::Certificate(X509* taken) : x509_(taken, OpensslFree()) {}

absl::StatusOr<std::vector<Certificate>> Certificate::ParsePem(
    absl::string_view text, bool skips_unreadable) {
  return Parse(text, skips_unreadable ? Unreadable::kSkip : Unreadable::kFail);
}

absl::StatusOr<std::vector<Certificate>> Certificate::ParseUnchecked(
    absl::string_view text) {
  return Parse(text, Unreadable::kKeep);
}

std::string Certificate::subject() const {
  return NameText(X509_get_subject_name(get()));
}

std::string Certificate::issuer() const {
  return NameText(X509_get_issuer_name(get()));
}

std::string Certificate::common_name() const {
  const ScopedOpensslErrors errors;
  const X509_NAME* const name = X509_get_subject_name(get());
  int last = -1;
  for (int i = -1;
       (i = X509_NAME_get_index_by_NID(name, NID_commonName, i)) >= 0;) {
    last = i;
  }
  if (last < 0) return "";
  unsigned char* text = nullptr;
  const int size = ASN1_STRING_to_UTF8(
      &text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, last)));
  const OpensslPtr<unsigned char> owner(text);
  if (size < 0) return "";
  return std::string(reinterpret_cast<const char*>(text),
                     static_cast<size_t>(size));
}

std::string Certificate::serial() const {
  return absl::BytesToHexString(BytesOf(X509_get0_serialNumber(get())));
}

std::vector<std::string> Certificate::dns_names() const {
  std::vector<std::string> found;
  const auto names = ReadExtension<GENERAL_NAMES>(get(), NID_subject_alt_name);
  const int count = static_cast<int>(sk_GENERAL_NAME_num(names.get()));
  for (int i = 0; i < count; ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type == GEN_DNS) found.emplace_back(BytesOf(name->d.dNSName));
  }
  return found;
}

std::vector<std::string> Certificate::ip_addresses() const {
  std::vector<std::string> found;
  const auto names = ReadExtension<GENERAL_NAMES>(get(), NID_subject_alt_name);
  const int count = static_cast<int>(sk_GENERAL_NAME_num(names.get()));
  for (int i = 0; i < count; ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != GEN_IPADD) continue;
    const absl::string_view bytes = BytesOf(name->d.iPAddress);
    if (bytes.size() == 4 || bytes.size() == 16) {
      found.push_back(TextOfIp(bytes));
    }
  }
  return found;
}

std::vector<std::string> Certificate::extended_key_usages() const {
  std::vector<std::string> found;
  const auto usages =
      ReadExtension<EXTENDED_KEY_USAGE>(get(), NID_ext_key_usage);
  const int count = static_cast<int>(sk_ASN1_OBJECT_num(usages.get()));
  for (int i = 0; i < count; ++i) {
    const ASN1_OBJECT* const usage = sk_ASN1_OBJECT_value(usages.get(), i);
    if (const int nid = OBJ_obj2nid(usage); nid != NID_undef) {
      found.emplace_back(OBJ_nid2sn(nid));
    } else {
      std::array<char, 80> numbers = {};
      OBJ_obj2txt(numbers.data(), numbers.size(), usage, /*no_name=*/1);
      found.emplace_back(numbers.data());
    }
  }
  return found;
}

std::string Certificate::key_type() const {
  const ScopedOpensslErrors errors;
  const OpensslPtr<EVP_PKEY> key(X509_get_pubkey(get()));
  if (key == nullptr) return "unknown";
  switch (EVP_PKEY_id(key.get())) {
    case EVP_PKEY_EC:
      return absl::StrCat("ECDSA ", NameOfCurve(get()));
    case EVP_PKEY_RSA:
      return absl::StrCat("RSA ", EVP_PKEY_bits(key.get()));
    case EVP_PKEY_ED25519:
      return "Ed25519";
    default:
      return OBJ_nid2sn(EVP_PKEY_id(key.get()));
  }
}

absl::Time Certificate::not_before() const {
  return TimeOf(X509_get0_notBefore(get()));
}

absl::Time Certificate::not_after() const {
  return TimeOf(X509_get0_notAfter(get()));
}

bool Certificate::HasKeyOf(const Certificate& other) const {
  return KeyAlgorithmOf(get()) == KeyAlgorithmOf(other.get()) &&
         BytesOf(X509_get0_pubkey_bitstr(get())) ==
             BytesOf(X509_get0_pubkey_bitstr(other.get()));
}

bool Certificate::is_authority() const {
  const ScopedOpensslErrors errors;
  return X509_check_ca(get()) == 1;
}

bool operator==(const Certificate& a, const Certificate& b) {
  const ScopedOpensslErrors errors;
  return X509_cmp(a.get(), b.get()) == 0;
}

}  // namespace rafthttp::tls
