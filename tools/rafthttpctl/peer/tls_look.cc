#include "tools/rafthttpctl/peer/tls_look.h"

#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "rafthttp/event/address.h"
#include "rafthttp/event/socket_address.h"
#include "rafthttp/event/tls/certificate.h"
#include "rafthttp/event/tls/credentials.h"
#include "rafthttp/event/tls/judge.h"
#include "rafthttp/event/tls/pem_files.h"
#include "rafthttp/event/tls/tls_failure.h"
#include "rafthttp/event/tls/tls_options.h"
#include "tools/rafthttpctl/peer/tls_trust.h"

namespace rafthttpctl {

using rafthttp::tls::Certificate;
using rafthttp::tls::Purpose;
using rafthttp::tls::Rule;
using rafthttp::tls::TlsContext;
using rafthttp::tls::TlsFailure;
using rafthttp::tls::TlsStream;
using rafthttp::tls::Verdict;

namespace {

// Returns a context with the same options that accepts every server.
std::shared_ptr<TlsContext> AcceptAll(std::shared_ptr<TlsContext> context) {
  rafthttp::TlsOptions options = context->options();
  options.insecure_skip_verify = true;
  auto lenient = TlsContext::Create(std::move(options), {});
  // This fails if the TLS files have just changed. Then we can show less.
  return lenient.ok() ? *std::move(lenient) : std::move(context);
}

TlsFault FaultOf(const Verdict& verdict, bool is_clients) {
  return {.rule = std::string(RuleName(verdict.rule)),
          .is_clients = is_clients,
          .why = verdict.why};
}

}  // namespace

TlsLook::TlsLook(rafthttp::event::EventLoop& loop,
                 rafthttp::event::Resolver& resolver,
                 std::shared_ptr<TlsContext> context,
                 std::unique_ptr<rafthttp::event::ByteStream> lower,
                 const rafthttp::http1::Url& url, absl::Duration timeout,
                 OnFindings on_findings)
    : loop_(loop),
      resolver_(resolver),
      context_(std::move(context)),
      host_(url.is_unix() ? "localhost" : url.host),
      request_(absl::StrCat("GET /version HTTP/1.1\r\nHost: ", url.Authority(),
                            "\r\nConnection: close\r\n\r\n")),
      on_findings_(std::move(on_findings)),
      deadline_(loop.NewTimer([this] { OnTimeout(); })),
      stream_(
          TlsStream::Dial(loop, AcceptAll(context_), std::move(lower), host_)) {
  deadline_->Start(timeout);
  stream_->NotifyReady([this](const absl::Status& status) { OnReady(status); });
}

void TlsLook::OnReady(const absl::Status& status) {
  is_ready_ = true;
  findings_.session = stream_->Describe();
  if (!findings_.session.shown.empty()) JudgeServer();
  if (!status.ok()) return ExplainRefusal(status);
  // With TLS 1.3, the server checks our certificate after our handshake, and
  // etcd checks our address even later. Only a response proves that it accepts
  // us.
  stream_->StartReading(*this);
  stream_->Write({request_}, [](const absl::Status&) {});
}

void TlsLook::OnTimeout() {
  // A server that completes the handshake and then is silent has no TLS fault.
  // The next request reports the silence.
  if (is_ready_) return Finish();
  Finish({.rule = "timeout",
          .is_clients = false,
          .why = "the server did not complete the TLS handshake in time"});
}

void TlsLook::OnBytes(absl::string_view) { Finish(); }

void TlsLook::OnEnd(absl::Status status) { ExplainRefusal(status); }

void TlsLook::JudgeServer() {
  const auto credentials = context_->credentials();
  const Verdict verdict = JudgeWithHint(
      [&](CertificateSpan shown) {
        return credentials->JudgeServer(shown, host_, context_->Now());
      },
      findings_.session.shown, credentials->client_chain());
  if (verdict.ok()) return;
  TlsFault fault = FaultOf(verdict, false);
  if (verdict.rule == Rule::kUnknownAuthority) {
    const std::string issuer = findings_.session.shown.back().issuer();
    fault.is_clients = context_->options().trusted_ca_file.empty();
    if (fault.is_clients) {
      fault.why += ". Pass --cacert with the authority of this cluster";
    } else if (absl::c_linear_search(findings_.session.accepted_authorities,
                                     issuer)) {
      fault.why = absl::StrCat(
          "--cacert does not contain the authority of this cluster, ", issuer);
    } else {
      fault.why += ". Or --cacert is not the authority of this cluster";
    }
  }
  findings_.faults.push_back(std::move(fault));
}

Verdict TlsLook::JudgeUs() const {
  std::vector<Certificate> known = findings_.session.shown;
  const std::string& ca_file = context_->options().trusted_ca_file;
  if (!ca_file.empty()) {
    const auto authorities =
        rafthttp::tls::ReadCertificates({"--cacert", ca_file});
    if (authorities.ok()) {
      known.insert(known.end(), authorities->begin(), authorities->end());
    }
  }
  return JudgeByNames({.purpose = Purpose::kClient},
                      findings_.session.accepted_authorities, known,
                      context_->credentials()->client_chain(), context_->Now());
}

// The server closed the connection before its first response.
void TlsLook::ExplainRefusal(const absl::Status& status) {
  const std::optional<TlsFailure> failure = rafthttp::tls::TlsFailureOf(status);
  const bool is_alert = failure && failure->is_by_peer;
  const bool is_silent = !failure || failure->reason == "cut";
  if ((!is_alert && !is_silent) || !findings_.session.is_certificate_asked) {
    return Finish({.rule = failure ? failure->reason : "cut",
                   .is_clients = false,
                   .why = failure ? std::string(status.message())
                                  : "the server closed the connection after "
                                    "the TLS handshake, without a response"});
  }
  const auto own = context_->credentials();
  if (own->client_chain().empty()) {
    return Finish({.rule = std::string(RuleName(Rule::kNoCertificate)),
                   .is_clients = true,
                   .why = "the server requires a client certificate; pass "
                          "--cert and --key"});
  }
  const Verdict verdict = JudgeUs();
  if (!verdict.ok()) return Finish(FaultOf(verdict, true));
  if (is_silent) return CheckAddress();
  Finish({.rule = failure->reason,
          .is_clients = true,
          .why = absl::StrCat(
              status.message(), ". ", own->client_chain().front().subject(),
              " breaks no rule that we can check from here. Check the "
              "server's clock, its --peer-trusted-ca-file, and its "
              "--peer-cert-allowed-cn or --peer-cert-allowed-hostname")});
}

void TlsLook::CheckAddress() {
  deadline_->Cancel();
  const auto parsed = rafthttp::event::ParseHostPort(stream_->local_address());
  const auto address =
      parsed.ok() ? rafthttp::event::SocketAddress::FromLiteral(*parsed)
                  : parsed.status();
  // A Unix socket has no address that a server could reject.
  if (!address.ok()) return OnAddressChecked({});
  address_check_ = std::make_unique<rafthttp::tls::ClientAddressCheck>(
      loop_, resolver_, context_->credentials()->client_chain().front(),
      *address, kAddressCheckTimeout,
      [this](const Verdict& verdict) { OnAddressChecked(verdict); });
}

void TlsLook::OnAddressChecked(const Verdict& verdict) {
  constexpr absl::string_view kSilence =
      "The server closed the connection after the handshake without an alert, "
      "as etcd does in this case";
  if (!verdict.ok()) {
    TlsFault fault = FaultOf(verdict, true);
    absl::StrAppend(&fault.why, ". ", kSilence);
    return Finish(std::move(fault));
  }
  // Only the revocation list remains. From here, a listed certificate looks the
  // same as a list that etcd cannot read. But no member lists its own.
  const Certificate& own = context_->credentials()->client_chain().front();
  const bool is_servers_own = !findings_.session.shown.empty() &&
                              findings_.session.shown.front() == own;
  Finish(
      {.rule = std::string(
           RuleName(is_servers_own ? Rule::kUnreadableCrl : Rule::kRevoked)),
       .is_clients = !is_servers_own,
       .why = absl::StrCat(
           "the server's --peer-crl-file ",
           is_servers_own ? "probably cannot be read, because the server even "
                            "refuses its own certificate, "
                          : "refuses ",
           own.subject(), ". Either it has the serial number ", own.serial(),
           ", or etcd cannot read it and refuses every client: etcd 3.6 and "
           "later need DER, not PEM. To find out, run on that server: "
           "rafthttpctl cert CERT --crl FILE. ",
           kSilence)});
}

void TlsLook::Finish(TlsFault fault) {
  findings_.faults.push_back(std::move(fault));
  Finish();
}

// The callback may destroy this object.
void TlsLook::Finish() {
  deadline_->Cancel();
  stream_->StopReading();
  OnFindings on_findings = std::move(on_findings_);
  on_findings(std::move(findings_));
}

}  // namespace rafthttpctl
