#ifndef TOOLS_RAFTHTTPCTL_PEER_TLS_LOOK_H_
#define TOOLS_RAFTHTTPCTL_PEER_TLS_LOOK_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "rafthttp/event/byte_stream.h"
#include "rafthttp/event/event_loop.h"
#include "rafthttp/event/resolver.h"
#include "rafthttp/event/tls/client_address.h"
#include "rafthttp/event/tls/tls_context.h"
#include "rafthttp/event/tls/tls_engine.h"
#include "rafthttp/event/tls/tls_stream.h"
#include "rafthttp/event/tls/verdict.h"
#include "rafthttp/http1/url.h"

namespace rafthttpctl {

// For the DNS lookups that compare a certificate with an address.
inline constexpr absl::Duration kAddressCheckTimeout = absl::Seconds(5);

// The reason why a client and a server cannot connect with TLS.
struct TlsFault {
  // The name of a tls::Rule or the reason of a tls::TlsFailure; "needs_tls" for
  // a plain request to a TLS port.
  std::string rule;
  // True if the certificate or URL of the client (ours) breaks the rule; false
  // if the server breaks it.
  bool is_clients = false;
  std::string why;  // one sentence
};

// The certificates and requirements of a server, and the faults of both sides.
struct TlsFindings {
  // `shown` is empty if the server sent no certificate.
  rafthttp::tls::TlsSession session;
  // Empty if both sides accept each other. The first fault ends a connection.
  std::vector<TlsFault> faults;
};

// Opens a TLS connection to a server and finds out which side rejects the
// other, and why.
//
// The server's certificate is checked after the handshake, so that we can show
// it even if we reject it. If the server rejects us, its alert says little, and
// etcd closes some connections without an alert. So we then check our own
// certificate by the server's rules, as far as we know them:
//
//   Judge            with the authorities that the server names
//   client address   our address on this connection
//   revocation list  the remaining cause if the server sends no alert
//
// Threads: all methods must be called on the loop thread.
// Lifetime: may be destroyed at any time, also inside its callback.
class TlsLook final : private rafthttp::event::ByteStream::Reader {
 public:
  using OnFindings = absl::AnyInvocable<void(TlsFindings)>;

  // `lower` is a plain connection to the server at `url`. Calls `on_findings`
  // once in a later turn. `loop` and `resolver` must outlive this object.
  TlsLook(rafthttp::event::EventLoop& loop, rafthttp::event::Resolver& resolver,
          std::shared_ptr<rafthttp::tls::TlsContext> context,
          std::unique_ptr<rafthttp::event::ByteStream> lower,
          const rafthttp::http1::Url& url, absl::Duration timeout,
          OnFindings on_findings);

 private:
  // ByteStream::Reader:
  void OnBytes(absl::string_view bytes) override;
  void OnEnd(absl::Status status) override;

  void OnReady(const absl::Status& status);
  void OnTimeout();
  void JudgeServer();
  rafthttp::tls::Verdict JudgeUs() const;
  void ExplainRefusal(const absl::Status& status);
  void CheckAddress();
  void OnAddressChecked(const rafthttp::tls::Verdict& verdict);
  void Finish(TlsFault fault);
  void Finish();

  rafthttp::event::EventLoop& loop_;
  rafthttp::event::Resolver& resolver_;
  const std::shared_ptr<rafthttp::tls::TlsContext> context_;
  const std::string host_;
  const std::string request_;
  OnFindings on_findings_;
  TlsFindings findings_;
  bool is_ready_ = false;
  const std::unique_ptr<rafthttp::event::Timer> deadline_;
  std::unique_ptr<rafthttp::tls::TlsStream> stream_;
  std::unique_ptr<rafthttp::tls::ClientAddressCheck> address_check_;
};

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_PEER_TLS_LOOK_H_
