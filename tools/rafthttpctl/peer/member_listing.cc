#include "tools/rafthttpctl/peer/member_listing.h"

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <iterator>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "nlohmann/json.hpp"
#include "rafthttp/event/tls/tls_failure.h"
#include "rafthttp/event/uv_loop.h"
#include "rafthttp/event/uv_resolver.h"
#include "rafthttp/http1/client.h"
#include "tools/etcdclient/etcd_error.h"
#include "tools/etcdpb/terminal_text.h"
#include "tools/rafthttpctl/diagnostics.h"
#include "tools/rafthttpctl/peer/peer_connector.h"
#include "tools/rafthttpctl/peer/peer_dial.h"
#include "tools/rafthttpctl/peer/tls_text.h"
#include "tools/rafthttpctl/record/record.h"
#include "tools/rafthttpctl/view/table.h"

namespace rafthttpctl {

using rafthttp::ClusterId;
using rafthttp::MemberId;

namespace {

absl::StatusOr<MemberListing> ReadListing(
    const rafthttp::http1::Url& url, const rafthttp::http1::Response& answer) {
  auto members = ReadMembers(answer);
  if (members.ok()) {
    MemberListing listing;
    listing.members = *std::move(members);
    return listing;
  }
  // kNotFound means that a member is missing, but here the list is missing.
  return absl::Status(
      absl::IsNotFound(members.status()) ? absl::StatusCode::kFailedPrecondition
                                         : members.status().code(),
      absl::StrCat(url.ToString(), "/members: ", members.status().message()));
}

// Sends GET `path` and waits for the response.
absl::StatusOr<rafthttp::http1::Response> Get(
    const rafthttp::http1::Url& url, absl::string_view path,
    std::shared_ptr<rafthttp::tls::TlsContext> tls, absl::Duration timeout,
    bool is_endpoint = false) {
  rafthttp::event::UvLoop loop;
  PeerConnector connector(loop, std::move(tls));
  rafthttp::http1::Client client(loop, connector, {.connect_timeout = timeout});
  absl::StatusOr<rafthttp::http1::Response> response;
  const auto call = GetFromPeer(
      client, url, path, timeout,
      [&](auto answer) {
        response = std::move(answer);
        loop.Stop();
      },
      is_endpoint);
  loop.Run();
  return response;
}

// Returns the URL of an endpoint. Without a scheme, TLS files select https.
absl::StatusOr<rafthttp::http1::Url> UrlOf(const CommonOptions& common,
                                           const std::string& endpoint) {
  const bool has_tls_files =
      !common.cacert_file.empty() || !common.cert_file.empty();
  const absl::string_view scheme = absl::StrContains(endpoint, "://") ? ""
                                   : has_tls_files ? "https://"
                                                   : "http://";
  return rafthttp::http1::ParsePeerUrl(absl::StrCat(scheme, endpoint));
}

// Returns how many bytes a member has received from `peer`, by etcd's metrics.
absl::StatusOr<double> BytesReceivedFrom(rafthttp::MemberId peer,
                                         const CommonOptions& common,
                                         const std::string& endpoint) {
  const auto url = UrlOf(common, endpoint);
  if (!url.ok()) return url.status();
  const auto response = Get(*url, "/metrics", common.client_tls,
                            absl::Seconds(1), /*is_endpoint=*/true);
  if (!response.ok()) return response.status();
  if (response->head.status != 200) {
    return absl::UnavailableError(
        absl::StrCat(endpoint, "/metrics answered ", response->head.status));
  }
  const std::string name = absl::StrCat(
      "\netcd_network_peer_received_bytes_total{From=\"", peer.ToHex(), "\"} ");
  const size_t at = response->body.find(name);
  if (at == std::string::npos) return 0;  // nothing received yet
  return std::strtod(response->body.c_str() + at + name.size(), nullptr);
}

// Returns for each member that answers an endpoint that leads to it. Another
// etcd may answer at the URL of a member. Returns an error without the leader.
absl::StatusOr<std::map<MemberId, std::string>> EndpointsOfMembers(
    EtcdClientOptions etcd, const std::vector<std::string>& client_urls,
    const std::atomic<bool>& must_stop) {
  AddEndpoints(client_urls, etcd);
  etcd.call_timeout = absl::Seconds(1);
  const auto client = EtcdClient::Create(etcd);
  if (!client.ok()) return client.status();
  std::map<MemberId, std::string> reached;
  MemberId leader;
  absl::Status failure = absl::UnavailableError("no member knows a leader");
  for (size_t i = 0; i < etcd.endpoints.size() && !must_stop; ++i) {
    const auto status = (*client)->StatusOf(i);
    if (!status.ok()) {
      failure = status.status();
      continue;
    }
    reached.emplace(status->header().member_id(), etcd.endpoints[i]);
    if (status->leader() != 0) leader = MemberId(status->leader());
  }
  if (reached.contains(leader)) return reached;
  return absl::Status(
      failure.code(),
      absl::StrCat("the leader does not answer: ", failure.message()));
}

// Returns the first TLS fault at one of `places`, with its rule and side.
absl::Status FindTlsFault(const CommonOptions& common,
                          const std::vector<std::string>& places) {
  constexpr absl::Duration kLookTimeout = absl::Seconds(1);
  for (const std::string& place : places) {
    const bool is_endpoint = absl::c_linear_search(common.endpoints, place);
    const auto& tls = is_endpoint ? common.client_tls : common.peer_tls;
    const auto url = UrlOf(common, place);
    const absl::Duration left =
        common.time_left().value_or(absl::InfiniteDuration());
    if (left == absl::ZeroDuration()) break;
    if (!url.ok()) continue;
    rafthttp::event::UvLoop loop;
    PeerConnector connector(loop, tls);
    rafthttp::event::UvResolver resolver(loop);
    PeerDial::Options options;
    options.target.url = *url;
    options.target.timeout =
        std::min({common.dial_timeout, kLookTimeout, left});
    options.tls = tls;
    options.resolver = &resolver;
    options.is_endpoint = is_endpoint;
    PeerDial dial(loop, connector, std::move(options));
    std::optional<TlsFindings> findings;
    dial.Start([&](PeerDial::Report report) {
      findings = std::move(report.tls);
      loop.Stop();
    });
    loop.Run();
    // Without an answer in time, nothing may be wrong with TLS.
    if (!findings || findings->faults.empty() ||
        findings->faults.front().rule == "timeout") {
      continue;
    }
    return absl::UnauthenticatedError(
        absl::StrCat(place, ": ", FaultText(findings->faults.front())));
  }
  return absl::OkStatus();
}

std::string Joined(const std::vector<std::string>& urls) {
  return absl::StrJoin(urls, ",", [](std::string* out, const std::string& url) {
    absl::StrAppend(out, MaybeQuoted(url, kColumnWidthMax));
  });
}

}  // namespace

absl::StatusOr<MemberListing> ListByPeer(
    const rafthttp::http1::Url& url,
    const std::shared_ptr<rafthttp::tls::TlsContext>& tls,
    absl::Duration timeout) {
  const auto response = Get(url, "/members", tls, timeout);
  if (!response.ok()) return response.status();
  auto listing = ReadListing(url, *response);
  if (response->head.status != 404) return listing;
  const auto probe = Get(url, "/raft/probing", tls, absl::Seconds(1));
  if (probe.ok() && probe->head.status == 404) return NotAPeerPort(url);
  return listing;
}

absl::Status CheckIsClientPort(const CommonOptions& common) {
  const std::string& endpoint = common.endpoints.front();
  const auto url = UrlOf(common, endpoint);
  if (!url.ok()) return absl::OkStatus();
  const auto probe = Get(*url, "/raft/probing", common.client_tls,
                         std::min(common.call_timeout(), absl::Seconds(1)));
  if (!probe.ok() || !ReadProbe(*probe).ok()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      endpoint,
      " is a port for raft members, but this needs etcd's client API, "
      "usually at port 2379; for a cluster that is not etcd, use --inspect"));
}

absl::StatusOr<MemberListing> ListByEtcd(const EtcdClientOptions& etcd) {
  const auto client = EtcdClient::Create(etcd);
  if (!client.ok()) return client.status();
  return ListByEtcd(**client);
}

std::vector<std::string> EndpointsOfOtherClusters(EtcdClient& client) {
  std::vector<std::string> others;
  for (size_t i = 0; i < client.endpoints().size(); ++i) {
    const absl::Status status = client.StatusOf(i).status();
    if (EtcdErrorOf(status) != EtcdError::kOtherCluster) continue;
    others.emplace_back(status.message());
  }
  return others;
}

absl::StatusOr<MemberListing> ListByEtcd(EtcdClient& client) {
  const auto list = client.MemberList();
  if (!list.ok()) return list.status();
  const auto status = client.Status();
  MemberListing listing;
  if (status.ok()) {
    listing.leader = MemberId(status->leader());
    listing.version = status->version();
  }
  listing.members.cluster = ClusterId(list->header().cluster_id());
  for (const etcdserverpb::Member& member : list->members()) {
    listing.members.members.push_back(
        {.id = MemberId(member.id()),
         .name = member.name(),
         .peer_urls = {member.peerurls().begin(), member.peerurls().end()},
         .client_urls = {member.clienturls().begin(),
                         member.clienturls().end()},
         .is_learner = member.islearner()});
  }
  const auto& members = listing.members.members;
  if (std::all_of(members.begin(), members.end(), [](const PeerMember& member) {
        return member.peer_urls.empty();
      })) {
    return absl::UnavailableError(absl::StrCat(
        "the member list from ", absl::StrJoin(client.endpoints(), ","),
        " contains no peer URL. An etcd grpc-proxy answers like "
        "this; pass --endpoints of a member, or its peer URL"));
  }
  return listing;
}

absl::Status WithTlsReason(const CommonOptions& common,
                           const std::vector<std::string>& places,
                           absl::Status status) {
  const bool may_be_tls = EtcdErrorOf(status) == EtcdError::kTls ||
                          rafthttp::tls::TlsFailureOf(status) ||
                          absl::IsUnavailable(status) ||
                          absl::IsDeadlineExceeded(status);
  if (!may_be_tls) return status;
  absl::Status fault = FindTlsFault(common, places);
  if (fault.ok() && !common.endpoints.empty()) {
    fault = CheckIsClientPort(common);
  }
  return fault.ok() ? status : fault;
}

ExitCode ExplainTls(const CommonOptions& common,
                    const std::vector<std::string>& places, ExitCode code) {
  if (code != ExitCode::kUnreachable && code != ExitCode::kTlsOrAuth) {
    return code;
  }
  const absl::Status fault = FindTlsFault(common, places);
  return fault.ok() ? code : Fail(fault);
}

std::vector<rafthttp::http1::Url> MetricsUrls(
    const CommonOptions& common, std::vector<std::string> client_urls) {
  absl::c_copy(common.local_metrics_urls, std::back_inserter(client_urls));
  absl::c_copy(common.endpoints, std::back_inserter(client_urls));
  std::vector<rafthttp::http1::Url> urls;
  for (const std::string& place : client_urls) {
    auto url = UrlOf(common, place);
    if (url.ok() && !absl::c_linear_search(urls, *url))
      urls.push_back(*std::move(url));
  }
  return urls;
}

absl::StatusOr<MemberCounters> CountersIn(
    const absl::StatusOr<rafthttp::http1::Response>& response,
    MemberId member) {
  if (!response.ok()) return response.status();
  if (response->head.status != 200) {
    return absl::UnavailableError(absl::StrCat("HTTP ", response->head.status));
  }
  MemberCounters counters = ReadCounters(response->body);
  if (counters.member.empty() || counters.syncs.empty()) {
    return absl::UnavailableError("the names of the metrics are unknown");
  }
  // Many members advertise http://localhost:2379.
  if (counters.member != member.ToHex()) {
    return absl::UnavailableError("another member answers");
  }
  return counters;
}

absl::StatusOr<MemberCounters> AskCounters(const CommonOptions& common,
                                           MemberId member,
                                           std::vector<std::string> client_urls,
                                           absl::Duration timeout) {
  const absl::Time deadline = absl::Now() + timeout;
  absl::Status first_error;
  for (const auto& url : MetricsUrls(common, std::move(client_urls))) {
    const absl::Duration left = deadline - absl::Now();
    if (left <= absl::ZeroDuration()) break;
    auto counters = CountersIn(
        Get(url, "/metrics", common.client_tls, left, /*is_endpoint=*/true),
        member);
    if (counters.ok()) return counters;
    first_error.Update(counters.status());
  }
  first_error.Update(absl::UnavailableError("no answer"));
  return first_error;
}

absl::StatusOr<bool> IsSeatUsed(MemberId seat,
                                const std::vector<std::string>& client_urls,
                                const CommonOptions& common,
                                const EtcdClientOptions& etcd,
                                const std::atomic<bool>& must_stop) {
  // A learner that is alive answers the leader's heartbeats. etcd sends ten in
  // a second by default.
  constexpr absl::Duration kWatchTime = absl::Seconds(2);
  const auto endpoints = EndpointsOfMembers(etcd, client_urls, must_stop);
  absl::Status failure = endpoints.status();
  std::map<std::string, double> received;
  if (endpoints.ok()) {
    for (const auto& [member, endpoint] : *endpoints) {
      const absl::StatusOr<double> bytes =
          BytesReceivedFrom(seat, common, endpoint);
      if (!bytes.ok()) failure = bytes.status();
      received[endpoint] = bytes.value_or(0);
    }
  }
  if (must_stop) return absl::CancelledError("cancelled");
  if (!failure.ok()) {
    return absl::Status(
        failure.code(),
        absl::StrCat("cannot check whether another tail uses learner ",
                     seat.ToHex(), ": ", failure.message(),
                     "; if none does, remove it by: etcdctl member remove ",
                     seat.ToHex()));
  }
  const absl::Time end = absl::Now() + kWatchTime;
  while (absl::Now() < end && !must_stop) {
    absl::SleepFor(kWatchTime / 10);
    for (const auto& [endpoint, before] : received) {
      const absl::StatusOr<double> bytes =
          BytesReceivedFrom(seat, common, endpoint);
      if (bytes.ok() && *bytes > before) return true;
    }
  }
  if (must_stop) return absl::CancelledError("cancelled");
  return false;
}

std::string MemberListingJson(const MemberListing& listing) {
  nlohmann::ordered_json json;
  json["v"] = 1;
  json["clusterId"] = listing.members.cluster.ToHex();
  if (listing.leader) {
    json["leader"] = nullptr;
    if (!listing.leader->is_zero()) json["leader"] = listing.leader->ToHex();
  }
  json["members"] = nlohmann::ordered_json::array();
  for (const PeerMember& member : listing.members.members) {
    nlohmann::ordered_json element;
    element["id"] = member.id.ToHex();
    element["name"] = member.name;
    element["peerURLs"] = member.peer_urls;
    element["clientURLs"] = member.client_urls;
    element["isLearner"] = member.is_learner;
    if (listing.leader) element["isLeader"] = member.id == *listing.leader;
    json["members"].push_back(std::move(element));
  }
  return absl::StrCat(ToLine(json), "\n");
}

std::string MemberListingText(const MemberListing& listing) {
  std::vector<std::vector<std::string>> rows = {
      {"ID", "NAME", "ROLE", "PEER URLS", "CLIENT URLS"}};
  // Only etcd's members publish a name when they have started.
  const bool has_names = std::any_of(
      listing.members.members.begin(), listing.members.members.end(),
      [](const PeerMember& member) { return !member.name.empty(); });
  for (const PeerMember& member : listing.members.members) {
    std::string role = member.is_learner             ? "learner"
                       : member.id == listing.leader ? "leader"
                                                     : "voter";
    if (has_names && member.name.empty()) role += ", unstarted";
    rows.push_back(
        {member.id.ToHex(),
         member.name.empty() ? "" : MaybeQuoted(member.name, kColumnWidthMax),
         std::move(role), Joined(member.peer_urls),
         Joined(member.client_urls)});
  }
  const bool has_none = listing.leader && listing.leader->is_zero();
  return absl::StrCat(
      "cluster ", listing.members.cluster.ToHex(),
      has_none ? ". The member that answered knows no leader" : "", "\n",
      TableText(rows));
}

}  // namespace rafthttpctl
