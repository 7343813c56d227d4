#ifndef RAFTHTTP_EVENT_TLS_OPENSSL_PTR_H_
#define RAFTHTTP_EVENT_TLS_OPENSSL_PTR_H_

#include <openssl/asn1.h>
#include <openssl/bio.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <memory>

namespace rafthttp::tls {

struct OpensslFree {
  void operator()(unsigned char* bytes) const { OPENSSL_free(bytes); }
  void operator()(char* text) const { OPENSSL_free(text); }
  // OpenSSL uses this type for most simple types of ASN.1.
  void operator()(ASN1_STRING* p) const { ASN1_STRING_free(p); }
  void operator()(AUTHORITY_INFO_ACCESS* p) const {
    AUTHORITY_INFO_ACCESS_free(p);
  }
  void operator()(AUTHORITY_KEYID* p) const { AUTHORITY_KEYID_free(p); }
  void operator()(BASIC_CONSTRAINTS* p) const { BASIC_CONSTRAINTS_free(p); }
  void operator()(BIO* p) const { BIO_free_all(p); }
  void operator()(CERTIFICATEPOLICIES* p) const { CERTIFICATEPOLICIES_free(p); }
  void operator()(CRL_DIST_POINTS* p) const { CRL_DIST_POINTS_free(p); }
  void operator()(EVP_PKEY* p) const { EVP_PKEY_free(p); }
  void operator()(EVP_PKEY_CTX* p) const { EVP_PKEY_CTX_free(p); }
  void operator()(EXTENDED_KEY_USAGE* p) const { EXTENDED_KEY_USAGE_free(p); }
  void operator()(GENERAL_NAMES* p) const { GENERAL_NAMES_free(p); }
  void operator()(NAME_CONSTRAINTS* p) const { NAME_CONSTRAINTS_free(p); }
  void operator()(POLICY_CONSTRAINTS* p) const { POLICY_CONSTRAINTS_free(p); }
  void operator()(POLICY_MAPPINGS* p) const {
    sk_POLICY_MAPPING_pop_free(p, POLICY_MAPPING_free);
  }
  void operator()(X509* p) const { X509_free(p); }
  void operator()(X509_CRL* p) const { X509_CRL_free(p); }
  void operator()(X509_EXTENSION* p) const { X509_EXTENSION_free(p); }
  void operator()(X509_NAME* p) const { X509_NAME_free(p); }
};

// Owns an OpenSSL object.
template <typename T>
using OpensslPtr = std::unique_ptr<T, OpensslFree>;

// The destructor removes the errors that OpenSSL has queued since the
// constructor. Otherwise SSL_get_error would report them as errors of its
// connection.
class ScopedOpensslErrors {
 public:
  ScopedOpensslErrors() { ERR_set_mark(); }
  ~ScopedOpensslErrors() { ERR_pop_to_mark(); }
  ScopedOpensslErrors(const ScopedOpensslErrors&) = delete;
  ScopedOpensslErrors& operator=(const ScopedOpensslErrors&) = delete;
};

}  // namespace rafthttp::tls

#endif  // RAFTHTTP_EVENT_TLS_OPENSSL_PTR_H_
