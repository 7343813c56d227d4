#include "rafthttp/event/tls/tls_engine.h"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/x509.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "rafthttp/base/check.h"
#include "rafthttp/event/socket_address.h"
#include "rafthttp/event/tls/judge.h"
#include "rafthttp/event/tls/openssl_certificates.h"
#include "rafthttp/event/tls/tls_failure.h"

namespace rafthttp::tls {
namespace {

// The largest size of a TLS record. We combine small messages into full
// records, because one record for each message would be very slow.
constexpr size_t kRecordBytes = 16 << 10;

// OpenSSL chooses the alert for the peer by this error code.
int OpensslErrorOf(Rule rule) {
  switch (rule) {
    case Rule::kExpired:
    case Rule::kNotYetValid:
    case Rule::kNeverValid:
      return X509_V_ERR_CERT_HAS_EXPIRED;
    case Rule::kUnknownAuthority:
      return X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY;
    case Rule::kRevoked:
      return X509_V_ERR_CERT_REVOKED;
    default:
      return X509_V_ERR_CERT_REJECTED;
  }
}

absl::string_view AlertText(int alert) {
  // OpenSSL 3.0 has no text for this alert.
  constexpr int kCertificateRequired = 116;
  if (alert == kCertificateRequired) return "certificate required";
  return SSL_alert_desc_string_long(alert);
}

absl::Status RefusedBy(const Verdict& verdict) {
  return TlsError({.reason = std::string(RuleName(verdict.rule))}, verdict.why);
}

}  // namespace

// Connects OpenSSL to the engine's input and output.
class TlsEngine::Bio {
 public:
  static BIO* New(TlsEngine& engine) {
    static BIO_METHOD* const method = NewMethod();
    BIO* const bio = BIO_new(method);
    CHECK(bio != nullptr);
    BIO_set_data(bio, &engine);
    BIO_set_init(bio, 1);
    return bio;
  }

 private:
  static BIO_METHOD* NewMethod() {
    BIO_METHOD* const method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "TlsEngine");
    CHECK(method != nullptr);
    BIO_meth_set_read(method, &Read);
    BIO_meth_set_write(method, &Write);
    BIO_meth_set_ctrl(method, [](BIO*, int command, long, void*) -> long {
      return command == BIO_CTRL_FLUSH ? 1 : 0;
    });
    return method;
  }
  static int Read(BIO* bio, char* out, int size) {
    absl::string_view& input =
        static_cast<TlsEngine*>(BIO_get_data(bio))->input_;
    BIO_clear_retry_flags(bio);
    if (input.empty()) {
      BIO_set_retry_read(bio);
      return -1;
    }
    const size_t taken = std::min(input.size(), static_cast<size_t>(size));
    std::memcpy(out, input.data(), taken);
    input.remove_prefix(taken);
    return static_cast<int>(taken);
  }
  static int Write(BIO* bio, const char* bytes, int size) {
    BIO_clear_retry_flags(bio);
    output().append(bytes, static_cast<size_t>(size));
    return size;
  }
};

std::string& TlsEngine::output() {
  thread_local std::string output;
  return output;
}

TlsEngine::TlsEngine(std::shared_ptr<TlsContext> context, bool is_server,
                     std::string host)
    : context_(std::move(context)),
      credentials_(context_->credentials()),
      is_server_(is_server),
      host_(std::move(host)),
      ssl_(SSL_new(is_server ? credentials_->server()
                             : credentials_->client())) {
  CHECK(ssl_ != nullptr);
  SSL_set_app_data(ssl_.get(), this);
  BIO* const bio = Bio::New(*this);
  SSL_set_bio(ssl_.get(), bio, bio);
  if (is_server_) {
    SSL_set_accept_state(ssl_.get());
    return;
  }
  SSL_set_connect_state(ssl_.get());
  // The server name (SNI). TLS allows neither an IP address nor a final dot.
  std::string name = credentials_->server_name();
  if (name.empty()) name = host_;
  while (absl::EndsWith(name, ".")) name.pop_back();
  if (!name.empty() && !event::SocketAddress::IsLiteral(name)) {
    SSL_set_tlsext_host_name(ssl_.get(), name.c_str());
  }
  SSL_set_cert_cb(
      ssl_.get(),
      [](SSL*, void* engine) {
        static_cast<TlsEngine*>(engine)->is_certificate_asked_ = true;
        return 1;
      },
      this);
}

int TlsEngine::Verify(X509_STORE_CTX* store, void*) {
  const auto* const ssl = static_cast<const SSL*>(
      X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx()));
  TlsEngine& engine = *static_cast<TlsEngine*>(SSL_get_app_data(ssl));
  STACK_OF(X509)* const chain = X509_STORE_CTX_get0_untrusted(store);
  const std::vector<Certificate> shown = CertificatesOf(chain);
  const Credentials& credentials = *engine.credentials_;
  const absl::Time now = engine.context_->Now();
  engine.refused_ = engine.is_server_
                        ? credentials.JudgeClient(shown, now)
                        : credentials.JudgeServer(shown, engine.host_, now);
  const bool is_ok = engine.refused_.ok();
  for (size_t i = 0; is_ok && i < shown.size(); ++i) {
    const Certificate shared = engine.context_->Share(shown[i]);
    X509_up_ref(shared.get());
    sk_X509_set(chain, static_cast<int>(i), shared.get());
    X509_free(shown[i].get());  // releases the chain's reference
  }
  X509_STORE_CTX_set_error(
      store, is_ok ? X509_V_OK : OpensslErrorOf(engine.refused_.rule));
  return is_ok ? 1 : 0;
}

absl::StatusOr<bool> TlsEngine::Shake() {
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_.get());
  if (result == 1) return true;
  absl::Status status = Failure(result);
  if (!status.ok()) return status;
  return false;
}

absl::StatusOr<size_t> TlsEngine::Read(absl::Span<char> plain) {
  if (!read_status_.ok()) return read_status_;
  size_t size = 0;
  while (size < plain.size()) {
    ERR_clear_error();
    const int result = SSL_read(ssl_.get(), plain.data() + size,
                                static_cast<int>(plain.size() - size));
    if (result <= 0) {
      read_status_ = Failure(result);
      // Return the bytes before the failure first. The next call returns the
      // error.
      if (!read_status_.ok() && size == 0) return read_status_;
      break;
    }
    size += static_cast<size_t>(result);
  }
  return size;
}

// Returns OK if the engine only needs more bytes, or if the peer has ended the
// connection in the normal way.
absl::Status TlsEngine::Failure(int result) {
  const int kind = SSL_get_error(ssl_.get(), result);
  if (kind == SSL_ERROR_WANT_READ) {
#ifndef OPENSSL_IS_BORINGSSL
    // After a session ticket, OpenSSL keeps 16 KB that it no longer needs.
    SSL_free_buffers(ssl_.get());
#endif
    return absl::OkStatus();
  }
  if (kind == SSL_ERROR_ZERO_RETURN) {
    has_ended_ = true;
    return absl::OkStatus();
  }
  if (!refused_.ok()) return RefusedBy(refused_);
  const unsigned long error = ERR_peek_error();
  const int reason = ERR_GET_REASON(error);
  const int alert = reason - SSL_AD_REASON_OFFSET;
  if (ERR_GET_LIB(error) == ERR_LIB_SSL && alert >= 0 && alert < 256) {
    const absl::string_view name = AlertText(alert);
    return TlsError(
        {.reason =
             absl::StrCat("alert_", absl::StrReplaceAll(name, {{" ", "_"}})),
         .is_by_peer = true},
        absl::StrCat("the peer refused us with the TLS alert \"", name, "\""));
  }
  if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE) {
    return RefusedBy({.rule = Rule::kNoCertificate,
                      .why = "the peer shows no certificate, but must"});
  }
  const char* const text = ERR_reason_error_string(error);
  return TlsError(
      {.reason = "protocol"},
      absl::StrCat("TLS failed: ", text == nullptr ? "unknown error" : text));
}

size_t TlsEngine::Rest::size_bytes() const {
  size_t bytes = 0;
  for (const absl::string_view buffer : buffers) bytes += buffer.size();
  return bytes - skipped_bytes;
}

absl::StatusOr<size_t> TlsEngine::Encrypt(Rest& rest, size_t bytes_max) {
  std::array<char, kRecordBytes> record;
  size_t filled = 0;
  size_t taken = 0;
  bool is_ok = true;
  const auto encrypt = [&](const char* bytes, size_t size) {
    ERR_clear_error();
    const int written = SSL_write(ssl_.get(), bytes, static_cast<int>(size));
    is_ok = is_ok && written == static_cast<int>(size);
  };
  while (is_ok && !rest.buffers.empty() && taken < bytes_max) {
    const absl::string_view front =
        rest.buffers.front().substr(rest.skipped_bytes);
    size_t size = std::min(front.size(), bytes_max - taken);
    if (filled == 0 && size >= kRecordBytes) {
      size -= size % kRecordBytes;
      encrypt(front.data(), size);
    } else {
      size = std::min(size, kRecordBytes - filled);
      std::memcpy(record.data() + filled, front.data(), size);
      filled += size;
      if (filled == kRecordBytes) {
        encrypt(record.data(), std::exchange(filled, 0));
      }
    }
    taken += size;
    rest.skipped_bytes += size;
    if (rest.skipped_bytes == rest.buffers.front().size()) {
      rest.buffers.remove_prefix(1);
      rest.skipped_bytes = 0;
    }
  }
  if (is_ok && filled > 0) encrypt(record.data(), filled);
  if (is_ok) return taken;
  absl::Status status = Failure(-1);
  if (!status.ok()) return status;
  // OpenSSL cannot write before it has read the rest. No real peer divides such
  // a message.
  return TlsError({.reason = "protocol"},
                  "the peer has sent only a part of a TLS message");
}

void TlsEngine::EndWriting() {
  ERR_clear_error();
  SSL_shutdown(ssl_.get());
  ERR_clear_error();
}

std::vector<Certificate> TlsEngine::shown() const {
  return CertificatesShownTo(ssl_.get());
}

TlsSession TlsEngine::Describe() const {
  TlsSession session;
  session.version = SSL_get_version(ssl_.get());
  const SSL_CIPHER* const cipher = SSL_get_current_cipher(ssl_.get());
  if (cipher != nullptr) session.cipher = SSL_CIPHER_standard_name(cipher);
  session.shown = shown();
  session.is_certificate_asked = is_certificate_asked_;
  const STACK_OF(X509_NAME)* const names =
      is_server_ ? nullptr : SSL_get_client_CA_list(ssl_.get());
  for (int i = 0;
       names != nullptr && i < static_cast<int>(sk_X509_NAME_num(names)); ++i) {
    session.accepted_authorities.push_back(
        NameText(sk_X509_NAME_value(names, i)));
  }
  return session;
}

}  // namespace rafthttp::tls
