#include "rafthttp/event/tls/x509_parts.h"

#include <arpa/inet.h>
#include <openssl/obj_mac.h>
#include <openssl/objects.h>

#include <array>

namespace rafthttp::tls {
namespace {

const X509_ALGOR* KeyParametersOf(const X509* x509) {
  X509_ALGOR* algorithm = nullptr;
  X509_PUBKEY_get0_param(nullptr, nullptr, nullptr, &algorithm,
                         X509_get_X509_PUBKEY(x509));
  return algorithm;
}

}  // namespace

absl::string_view BytesOf(const X509_NAME* name) {
  const unsigned char* bytes = nullptr;
  size_t size = 0;
  // Older versions of BoringSSL take no const name.
  X509_NAME_get0_der(const_cast<X509_NAME*>(name), &bytes, &size);
  return {reinterpret_cast<const char*>(bytes), size};
}

int KeyAlgorithmOf(const X509* x509) {
  const ASN1_OBJECT* id = nullptr;
  X509_ALGOR_get0(&id, nullptr, nullptr, KeyParametersOf(x509));
  return OBJ_obj2nid(id);
}

int CurveOf(const X509* x509) {
  int type = V_ASN1_UNDEF;
  const void* parameter = nullptr;
  X509_ALGOR_get0(nullptr, &type, &parameter, KeyParametersOf(x509));
  if (type != V_ASN1_OBJECT) return NID_undef;
  return OBJ_obj2nid(static_cast<const ASN1_OBJECT*>(parameter));
}

absl::string_view BytesOfExtension(const X509* x509, int nid) {
  const int i = HasExtensions(x509) ? X509_get_ext_by_NID(x509, nid, -1) : -1;
  if (i < 0) return "";
  return BytesOf(X509_EXTENSION_get_data(X509_get_ext(x509, i)));
}

std::string TextOfIp(absl::string_view bytes) {
  // The first bytes of an IPv4-mapped IPv6 address.
  constexpr absl::string_view kMappedPrefix("\0\0\0\0\0\0\0\0\0\0\xff\xff", 12);
  if (bytes.size() == 16 && bytes.substr(0, 12) == kMappedPrefix) {
    bytes.remove_prefix(12);
  }
  const int family = bytes.size() == 4 ? AF_INET : AF_INET6;
  std::array<char, INET6_ADDRSTRLEN> text = {};
  inet_ntop(family, bytes.data(), text.data(), text.size());
  return text.data();
}

}  // namespace rafthttp::tls
