#include "rafthttp/event/tls/validity.h"

#include <openssl/obj_mac.h>
#include <openssl/objects.h>

#include <array>
#include <string>

#include "absl/strings/str_cat.h"
#include "rafthttp/event/tls/x509_parts.h"

namespace rafthttp::tls {
namespace {

bool HasKnownName(const X509* x509) {
  const auto names = ReadExtension<GENERAL_NAMES>(x509, NID_subject_alt_name);
  const int count = static_cast<int>(sk_GENERAL_NAME_num(names.get()));
  for (int i = 0; i < count; ++i) {
    if (IsGoName(*sk_GENERAL_NAME_value(names.get(), i))) return true;
  }
  return false;
}

bool AllAreKnown(const STACK_OF(GENERAL_SUBTREE) * constraints) {
  const int count = static_cast<int>(sk_GENERAL_SUBTREE_num(constraints));
  for (int i = 0; i < count; ++i) {
    if (!IsGoName(*sk_GENERAL_SUBTREE_value(constraints, i)->base))
      return false;
  }
  return true;
}

bool IsKnownExtension(const X509* x509, int nid) {
  switch (nid) {
    case NID_authority_key_identifier:
    case NID_basic_constraints:
    case NID_certificate_policies:
    case NID_crl_distribution_points:
    case NID_ext_key_usage:
    case NID_info_access:
    case NID_key_usage:
    case NID_subject_key_identifier:
    case NID_inhibit_any_policy:
    case NID_policy_constraints:
    case NID_policy_mappings:
      return true;
    case NID_subject_alt_name:
      return HasKnownName(x509);
    case NID_name_constraints: {
      const auto constraints = ReadExtension<NAME_CONSTRAINTS>(x509, nid);
      return constraints != nullptr &&
             AllAreKnown(constraints->permittedSubtrees) &&
             AllAreKnown(constraints->excludedSubtrees);
    }
    default:
      return false;
  }
}

std::string NameOf(const ASN1_OBJECT* id) {
  std::array<char, 80> name = {};
  OBJ_obj2txt(name.data(), name.size(), id, /*always_numbers=*/0);
  return name.data();
}

std::string TextOf(absl::Time time) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", time, absl::UTCTimeZone());
}

}  // namespace

Verdict CheckValidity(const Certificate& certificate, absl::Time now) {
  const X509* const x509 = certificate.get();
  const int extensions = HasExtensions(x509) ? X509_get_ext_count(x509) : 0;
  for (int i = 0; i < extensions; ++i) {
    auto* const extension = X509_get_ext(x509, i);
    const ASN1_OBJECT* const id = X509_EXTENSION_get_object(extension);
    if (X509_EXTENSION_get_critical(extension) != 0 &&
        !IsKnownExtension(x509, OBJ_obj2nid(id))) {
      return {
          Rule::kUnknownExtension,
          absl::StrCat(certificate.subject(), " has the critical extension ",
                       NameOf(id), ", which etcd does not support")};
    }
  }
  // Waiting does not help, so this is not kNotYetValid.
  if (certificate.not_after() <= certificate.not_before()) {
    return {
        Rule::kNeverValid,
        absl::StrCat(certificate.subject(), " is never valid: it begins at ",
                     TextOf(certificate.not_before()), ", but ends at ",
                     TextOf(certificate.not_after()))};
  }
  if (now < certificate.not_before()) {
    return {Rule::kNotYetValid,
            absl::StrCat(certificate.subject(), " is not valid before ",
                         TextOf(certificate.not_before()), ", and now it is ",
                         TextOf(now))};
  }
  if (now > certificate.not_after()) {
    return {Rule::kExpired, absl::StrCat(certificate.subject(), " expired at ",
                                         TextOf(certificate.not_after()))};
  }
  return {};
}

}  // namespace rafthttp::tls
