#include "rafthttp/event/tls/client_address.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "rafthttp/event/address.h"
#include "rafthttp/event/tls/name_match.h"

namespace rafthttp::tls {
namespace {

// Formats an IP address like Go, so that equal addresses have equal texts.
// Returns an empty string for a Unix socket.
std::string HostOf(const event::SocketAddress& address) {
  const auto parsed = event::ParseHostPort(address.ToString());
  if (address.is_unix() || !parsed.ok()) return "";
  const std::string ip = CanonicalIp(parsed->host);
  return ip.empty() ? parsed->host : ip;  // ip is empty if there is a zone.
}

bool IsWildcard(absl::string_view name) { return absl::StartsWith(name, "*."); }

// Here etcd lets a wildcard match several labels, unlike in a handshake.
bool NameFits(absl::string_view name, absl::string_view pattern) {
  if (!IsWildcard(pattern)) return name == pattern;
  return absl::EndsWith(name, pattern.substr(1));
}

}  // namespace

ClientAddressCheck::ClientAddressCheck(event::EventLoop& loop,
                                       event::Resolver& resolver,
                                       const Certificate& certificate,
                                       const event::SocketAddress& client,
                                       absl::Duration timeout,
                                       OnVerdict on_verdict)
    : resolver_(resolver),
      client_(HostOf(client)),
      dns_names_(certificate.dns_names()),
      refusal_({Rule::kClientAddress,
                absl::StrCat(certificate.subject(), " is for ",
                             NamesOf(certificate), ", but came from ",
                             client_.empty() ? "a Unix socket" : client_)}),
      on_verdict_(std::move(on_verdict)) {
  const bool is_for_any =
      dns_names_.empty() && certificate.ip_addresses().empty();
  if (is_for_any || (!client_.empty() && IsFor(certificate, client_))) {
    timer_ = loop.NewTimer([this] { Finish({}); });
    timer_->Start(absl::ZeroDuration());
  } else if (dns_names_.empty() || client_.empty()) {
    timer_ = loop.NewTimer([this] { Finish(std::move(refusal_)); });
    timer_->Start(absl::ZeroDuration());
  } else {
    timer_ = loop.NewTimer([this] {
      refusal_.why += "; the name lookups took too long";
      Finish(std::move(refusal_));
    });
    timer_->Start(timeout);
    lookup_ = resolver_.ResolveNames(
        client, [this](absl::StatusOr<std::vector<std::string>> names) {
          OnClientNames(names.ok() ? *names : std::vector<std::string>());
        });
  }
}

void ClientAddressCheck::OnClientNames(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    for (const std::string& pattern : dns_names_) {
      if (NameFits(name, pattern)) return Finish({});
    }
  }
  ResolveNextName();
}

void ClientAddressCheck::ResolveNextName() {
  while (next_name_ < dns_names_.size() && IsWildcard(dns_names_[next_name_])) {
    ++next_name_;
  }
  if (next_name_ == dns_names_.size()) return Finish(std::move(refusal_));
  lookup_ = resolver_.Resolve(
      {.host = dns_names_[next_name_++]},
      [this](absl::StatusOr<std::vector<event::SocketAddress>> found) {
        const auto is_client = [this](const event::SocketAddress& address) {
          return HostOf(address) == client_;
        };
        if (found.ok() && absl::c_any_of(*found, is_client)) return Finish({});
        ResolveNextName();
      });
}

// The callback may destroy this.
void ClientAddressCheck::Finish(Verdict verdict) {
  timer_->Cancel();
  lookup_.reset();
  OnVerdict on_verdict = std::move(on_verdict_);
  on_verdict(std::move(verdict));
}

}  // namespace rafthttp::tls
