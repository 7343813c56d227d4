#include "rafthttp/event/tls/self_signed.h"

#include <fcntl.h>
#include <openssl/bio.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "rafthttp/base/check.h"
#include "rafthttp/event/socket_address.h"
#include "rafthttp/event/tls/openssl_ptr.h"

namespace rafthttp::tls {
namespace {

constexpr long kYearSeconds = 365L * 24 * 3600;

OpensslPtr<EVP_PKEY> NewKey() {
  const OpensslPtr<EVP_PKEY_CTX> context(
      EVP_PKEY_CTX_new_id(EVP_PKEY_EC, /*engine=*/nullptr));
  EVP_PKEY* key = nullptr;
  CHECK(EVP_PKEY_keygen_init(context.get()) == 1);
  CHECK(EVP_PKEY_CTX_set_ec_paramgen_curve_nid(context.get(),
                                               NID_X9_62_prime256v1) == 1);
  CHECK(EVP_PKEY_keygen(context.get(), &key) == 1);
  return OpensslPtr<EVP_PKEY>(key);
}

void AddExtension(X509* certificate, int nid, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, certificate, certificate, nullptr, nullptr, 0);
  const OpensslPtr<X509_EXTENSION> extension(
      X509V3_EXT_nconf_nid(nullptr, &context, nid, value.c_str()));
  CHECK(extension != nullptr);
  X509_add_ext(certificate, extension.get(), -1);
}

OpensslPtr<X509> NewCertificate(EVP_PKEY* key,
                                const std::vector<std::string>& hosts) {
  OpensslPtr<X509> certificate(X509_new());
  X509* const x509 = certificate.get();
  X509_set_version(x509, 2);  // 2 is version 3
  std::array<unsigned char, 8> serial;
  CHECK(RAND_bytes(serial.data(), serial.size()) == 1);
  uint64_t number = 0;
  std::memcpy(&number, serial.data(), serial.size());
  ASN1_INTEGER_set_uint64(X509_get_serialNumber(x509), number >> 1);
  X509_gmtime_adj(X509_getm_notBefore(x509), 0);
  X509_gmtime_adj(X509_getm_notAfter(x509), kYearSeconds);
  const OpensslPtr<X509_NAME> name(X509_NAME_new());
  const unsigned char organization[] = "rafthttp";
  X509_NAME_add_entry_by_txt(name.get(), "O", MBSTRING_ASC, organization, -1,
                             -1, 0);
  X509_set_subject_name(x509, name.get());
  X509_set_issuer_name(x509, name.get());
  X509_set_pubkey(x509, key);
  AddExtension(x509, NID_key_usage, "critical,digitalSignature");
  AddExtension(x509, NID_ext_key_usage, "serverAuth,clientAuth");
  std::string names;
  for (const std::string& host : hosts) {
    // A certificate has no place for the zone of an IPv6 address.
    absl::StrAppend(&names, names.empty() ? "" : ",",
                    event::SocketAddress::IsLiteral(host) ? "IP:" : "DNS:",
                    host.substr(0, host.find('%')));
  }
  if (!names.empty()) AddExtension(x509, NID_subject_alt_name, names);
  CHECK(X509_sign(x509, key, EVP_sha256()) > 0);
  return certificate;
}

// Creates a file that only its owner can read.
absl::Status WriteFile(const std::string& path, BIO* text) {
  char* data = nullptr;
  const long size = BIO_get_mem_data(text, &data);
  unlink(path.c_str());  // an existing file would keep its permissions
  const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                      S_IRUSR | S_IWUSR);
  const bool is_written = fd >= 0 && write(fd, data, size) == size;
  const int error = errno;
  if (fd >= 0) close(fd);
  if (is_written) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("cannot write ", path, ": ", std::strerror(error)));
}

absl::Status WriteSelfSigned(const std::vector<std::string>& hosts,
                             const TlsOptions& options) {
  std::error_code error;
  std::filesystem::create_directories(options.auto_tls_dir, error);
  if (error) {
    return absl::UnavailableError(absl::StrCat("cannot make the folder ",
                                               options.auto_tls_dir, ": ",
                                               error.message()));
  }
  const OpensslPtr<EVP_PKEY> key = NewKey();
  const OpensslPtr<X509> certificate = NewCertificate(key.get(), hosts);
  const OpensslPtr<BIO> key_text(BIO_new(BIO_s_mem()));
  const OpensslPtr<BIO> cert_text(BIO_new(BIO_s_mem()));
  CHECK(PEM_write_bio_PrivateKey(key_text.get(), key.get(), nullptr, nullptr, 0,
                                 nullptr, nullptr) == 1);
  CHECK(PEM_write_bio_X509(cert_text.get(), certificate.get()) == 1);
  absl::Status status = WriteFile(options.key_file, key_text.get());
  if (!status.ok()) return status;
  return WriteFile(options.cert_file, cert_text.get());
}

}  // namespace

absl::Status ApplyAutoTls(const std::vector<std::string>& hosts,
                          TlsOptions& options) {
  if (options.auto_tls_dir.empty()) return absl::OkStatus();
  if (!options.cert_file.empty() || !options.key_file.empty()) {
    options.auto_tls_dir.clear();
    return absl::OkStatus();
  }
  options.cert_file = absl::StrCat(options.auto_tls_dir, "/cert.pem");
  options.key_file = absl::StrCat(options.auto_tls_dir, "/key.pem");
  std::error_code error;
  if (std::filesystem::exists(options.cert_file, error) &&
      std::filesystem::exists(options.key_file, error)) {
    return absl::OkStatus();
  }
  return WriteSelfSigned(hosts, options);
}

}  // namespace rafthttp::tls
