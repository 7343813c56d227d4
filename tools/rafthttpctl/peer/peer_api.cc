#include "tools/rafthttpctl/peer/peer_api.h"

#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"
#include "rafthttp/event/tls/tls_failure.h"
#include "rafthttp/handshake/identity.h"
#include "rafthttp/http1/http_error.h"
#include "tools/rafthttpctl/peer/peer_flags.h"

namespace rafthttpctl {

using rafthttp::ClusterId;
using rafthttp::MemberId;
using rafthttp::http1::HttpError;
using rafthttp::http1::Response;

namespace {

// Returns the error for a response that no member sends. Usually it comes from
// a proxy or a web server.
absl::Status UnlikeEtcd(const Response& response) {
  const int status = response.head.status;
  const auto location = response.head.headers.Get("Location");
  const std::string type(
      response.head.headers.Get("Content-Type").value_or(""));
  const std::string text = absl::StrCat(
      "the peer answered ", status,
      status / 100 == 3 && location
          ? absl::StrCat(", which redirects to ", absl::CEscape(*location))
      : absl::StrContains(type, "html")
          ? " with an HTML page; is a proxy or a web server at this port?"
      : status == 200 ? ", but not with JSON"
                      : "");
  return status == 401 || status == 403 ? absl::UnauthenticatedError(text)
                                        : absl::DataLossError(text);
}

absl::StatusOr<nlohmann::json> ReadJson(const Response& response) {
  if (response.head.status == 404) {
    return absl::NotFoundError("the peer answered 404");
  }
  if (response.head.status != 200) return UnlikeEtcd(response);
  nlohmann::json parsed =
      nlohmann::json::parse(response.body, nullptr, /*allow_exceptions=*/false);
  if (parsed.is_discarded()) {
    return UnlikeEtcd(response);
  }
  return parsed;
}

absl::Status NotEtcds(absl::string_view what) {
  return absl::DataLossError(
      absl::StrCat("the peer's JSON is not like etcd's: ", what));
}

std::string TextOf(const nlohmann::json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>()
                                                     : std::string();
}

std::vector<std::string> TextsOf(const nlohmann::json& object,
                                 const char* name) {
  std::vector<std::string> texts;
  const auto found = object.find(name);
  if (found == object.end() || !found->is_array()) return texts;
  for (const nlohmann::json& text : *found) {
    if (text.is_string()) texts.push_back(text.get<std::string>());
  }
  return texts;
}

// Returns a likely cause of `status` and its remedy, or "" if the status is
// clear.
absl::string_view HintFor(const absl::Status& status, bool is_tls) {
  if (const auto failure = rafthttp::tls::TlsFailureOf(status)) {
    if (failure->is_by_peer) {
      return "; check --cert and --key: the peer may require a client "
             "certificate from a CA that it trusts";
    }
    if (failure->reason == "unknown_authority") {
      return "; check that --cacert is the CA of this cluster";
    }
    if (failure->reason == "cut") {
      return "; if this port does not use TLS, use an http:// URL";
    }
    if (failure->reason == "name_mismatch") {
      return "; set the expected name with --tls-server-name";
    }
    return "";
  }
  switch (rafthttp::http1::HttpErrorOf(status)) {
    case HttpError::kLooksLikeTls:
      return "; use an https:// URL";
    case HttpError::kNoAnswer:
      return is_tls
                 ? "; etcd does this if --cert is revoked or not valid for "
                   "our address, or if it cannot read its own --peer-crl-file"
                 : "; a TLS port does this after a plain request: try an "
                   "https:// URL";
    default:
      return "";
  }
}

// etcd checks the names in a client's certificate after the handshake. If they
// are wrong, it closes the connection without a response.
bool IsRefusedAfterHandshake(const absl::Status& status, bool is_tls) {
  return is_tls && rafthttp::http1::HttpErrorOf(status) == HttpError::kNoAnswer;
}

absl::Status WithHint(const absl::Status& status, bool is_tls,
                      bool is_endpoint) {
  std::string hint(HintFor(status, is_tls));
  if (hint.empty()) return status;
  if (!is_endpoint) hint = InPeerFlags(hint);
  absl::Status hinted(IsRefusedAfterHandshake(status, is_tls)
                          ? absl::StatusCode::kUnauthenticated
                          : status.code(),
                      absl::StrCat(status.message(), hint));
  status.ForEachPayload(
      [&hinted](absl::string_view type, const absl::Cord& payload) {
        hinted.SetPayload(type, payload);
      });
  return hinted;
}

// Some TLS ports, such as those of Go and of this library, answer a plain HTTP
// request in plain text.
bool IsFromTlsPort(const Response& response) {
  return response.head.status == 400 &&
         absl::StrContains(response.body, "HTTPS");
}

}  // namespace

absl::StatusOr<PeerMembers> ReadMembers(const Response& response) {
  const absl::StatusOr<nlohmann::json> parsed = ReadJson(response);
  if (!parsed.ok()) return parsed.status();
  if (!parsed->is_array()) return NotEtcds("no list of members");
  PeerMembers result;
  const auto cluster = response.head.headers.Get(rafthttp::kClusterIdHeader);
  const auto cluster_id = ClusterId::FromHex(cluster.value_or(""));
  if (!cluster_id.ok()) return NotEtcds("no cluster ID");
  result.cluster = *cluster_id;
  for (const nlohmann::json& element : *parsed) {
    if (!element.is_object()) return NotEtcds("a member is not an object");
    const auto id = element.find("id");
    // Member IDs are JSON numbers here, and often exceed 2^53.
    if (id == element.end() || !id->is_number_unsigned()) {
      return NotEtcds("a member has no ID");
    }
    PeerMember member;
    member.id = MemberId(id->get<uint64_t>());
    member.name = TextOf(element, "name");
    member.peer_urls = TextsOf(element, "peerURLs");
    member.client_urls = TextsOf(element, "clientURLs");
    const auto learner = element.find("isLearner");
    member.is_learner = learner != element.end() && learner->is_boolean() &&
                        learner->get<bool>();
    result.members.push_back(std::move(member));
  }
  return result;
}

absl::StatusOr<PeerVersion> ReadVersion(const Response& response) {
  const absl::StatusOr<nlohmann::json> parsed = ReadJson(response);
  if (!parsed.ok()) return parsed.status();
  if (!parsed->is_object()) return NotEtcds("no versions");
  return PeerVersion{.server = TextOf(*parsed, "etcdserver"),
                     .cluster = TextOf(*parsed, "etcdcluster")};
}

absl::StatusOr<PeerProbe> ReadProbe(const Response& response) {
  const absl::StatusOr<nlohmann::json> parsed = ReadJson(response);
  if (!parsed.ok()) return parsed.status();
  if (!parsed->is_object()) return NotEtcds("no probe");
  const auto ok = parsed->find("OK");
  if (ok == parsed->end() || !ok->is_boolean() || !ok->get<bool>()) {
    return NotEtcds("the probe is not OK");
  }
  PeerProbe probe;
  std::string error;
  const std::string now = TextOf(*parsed, "Now");
  if (!absl::ParseTime(absl::RFC3339_full, now, &probe.now, &error)) {
    return NotEtcds("the probe has no valid time");
  }
  if (!absl::StrContains(now, '.')) probe.resolution = absl::Seconds(1);
  return probe;
}

absl::Status NotAPeerPort(const rafthttp::http1::Url& url) {
  return absl::FailedPreconditionError(absl::StrCat(
      url.ToString(),
      " is a client port, or not an etcd port (404 for /raft/probing); use the "
      "peer port, usually 2380"));
}

std::unique_ptr<rafthttp::http1::Client::Call> GetFromPeer(
    rafthttp::http1::Client& client, const rafthttp::http1::Url& url,
    absl::string_view path, absl::Duration timeout,
    absl::AnyInvocable<void(absl::StatusOr<Response>)> on_response,
    bool is_endpoint) {
  rafthttp::http1::Request request;
  request.url = url.WithTarget(path);
  return client.Fetch(
      std::move(request), {.timeout = timeout},
      [url, is_endpoint, on_response = std::move(on_response)](
          absl::StatusOr<Response> response) mutable {
        if (response.ok() && !url.is_tls() && IsFromTlsPort(*response)) {
          response = rafthttp::http1::MakeHttpError(
              HttpError::kLooksLikeTls,
              absl::StrCat(url.ToString(), ": the peer speaks TLS"));
        }
        if (!response.ok()) {
          response = WithHint(response.status(), url.is_tls(), is_endpoint);
        }
        on_response(std::move(response));
      });
}

std::string ClockText(absl::Duration offset) {
  return absl::StrCat(absl::FormatDuration(absl::Trunc(
                          absl::AbsDuration(offset), absl::Milliseconds(1))),
                      offset > absl::ZeroDuration() ? " ahead of" : " behind");
}

}  // namespace rafthttpctl
