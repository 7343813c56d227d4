#include "tools/rafthttpctl/peer/inspector_client.h"

#include <grpcpp/grpcpp.h>

#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

#include "CLI/CLI.hpp"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "google/protobuf/util/time_util.h"
#include "nlohmann/json.hpp"
#include "rafthttp/base/ids.h"
#include "tools/etcdclient/endpoint.h"
#include "tools/etcdclient/etcd_error.h"
#include "tools/etcdpb/terminal_text.h"
#include "tools/rafthttpctl/diagnostics.h"
#include "tools/rafthttpctl/record/record.h"
#include "tools/rafthttpctl/view/table.h"

namespace rafthttpctl {

using google::protobuf::util::TimeUtil;
using rafthttp::ClusterId;
using rafthttp::MemberId;
using rafthttp::inspect::v1::Count;
using rafthttp::inspect::v1::Member;
using rafthttp::inspect::v1::Peer;
using rafthttp::inspect::v1::StatusResponse;
using rafthttp::inspect::v1::Stream;

namespace {

struct Sums {
  uint64_t written = 0;
  uint64_t queued = 0;
  uint64_t dropped = 0;
};

Sums SumsOf(const Peer& peer) {
  Sums sums;
  for (const Count& count : peer.counts()) {
    sums.written += count.written();
    sums.queued += count.queued();
    for (const auto& [reason, messages] : count.dropped()) {
      sums.dropped += messages;
    }
  }
  return sums;
}

std::string RoleOf(const Member& member) {
  if (!member.has_raft()) return "?";
  return member.raft().leader() == member.id() ? "leader" : "follower";
}

std::string Number(const Member& member, uint64_t number) {
  return member.has_raft() ? absl::StrCat(number) : "?";
}

std::string RoundTripOf(const Peer& peer) {
  if (!peer.has_round_trip()) return "?";
  return absl::StrFormat(
      "%.3f ms",
      static_cast<double>(TimeUtil::DurationToMicroseconds(peer.round_trip())) /
          1e3);
}

// Tells the first stream that is not open, and why.
std::string TroubleOf(const Peer& peer) {
  for (const Stream& stream : peer.streams()) {
    if (stream.is_open()) continue;
    return absl::StrCat(
        stream.is_incoming() ? "incoming " : "outgoing ",
        MaybeQuoted(stream.kind(), kColumnWidthMax), " stream is closed",
        stream.last_close_reason().empty()
            ? ""
            : absl::StrCat(": ", MaybeQuoted(stream.last_close_reason(),
                                             kColumnWidthMax)));
  }
  return "";
}

}  // namespace

absl::StatusOr<std::unique_ptr<rafthttp::inspect::v1::Inspector::Stub>>
ConnectToInspector(const std::string& address) {
  grpc::ChannelArguments arguments;
  // One message may be large.
  arguments.SetMaxReceiveMessageSize(-1);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  const bool is_path = absl::StartsWith(address, "/");
  const auto target =
      ParseEndpoint(absl::StrCat(is_path ? "unix://" : "", address));
  if (!target.ok()) return target.status();
  if (target->uses_tls.value_or(false)) {
    return absl::InvalidArgumentError(
        absl::StrCat(address, ": the Inspector does not use TLS"));
  }
  return rafthttp::inspect::v1::Inspector::NewStub(grpc::CreateCustomChannel(
      target->name, grpc::InsecureChannelCredentials(), arguments));
}

absl::Status InspectorStatus(const std::string& address,
                             const grpc::Status& status) {
  if (status.ok()) {
    return absl::UnavailableError(
        absl::StrCat(address, ": the inspector has stopped"));
  }
  if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED ||
      absl::StrContains(status.error_message(), "parsing HTTP/2")) {
    return absl::UnavailableError(absl::StrCat(
        address,
        ": another server listens here, not the Inspector of a program that "
        "uses rafthttp; for etcd, use --endpoints"));
  }
  return AtEndpoint(
      address,
      absl::Status(static_cast<absl::StatusCode>(status.error_code()),
                   status.error_message()),
      {});
}

absl::StatusOr<StatusResponse> AskInspectors(
    const std::vector<std::string>& addresses, const CommonOptions& common) {
  StatusResponse all;
  size_t calls = addresses.size();
  std::vector<absl::Status> failures;
  for (const std::string& address : addresses) {
    const auto stub = ConnectToInspector(address);
    if (!stub.ok()) return stub.status();
    grpc::ClientContext context;
    context.set_deadline(
        absl::ToChronoTime(absl::Now() + common.call_timeout(calls--)));
    StatusResponse response;
    const grpc::Status status = (*stub)->Status(&context, {}, &response);
    if (status.ok()) {
      all.mutable_members()->MergeFrom(response.members());
    } else {
      failures.push_back(InspectorStatus(address, status));
    }
  }
  if (failures.size() == addresses.size()) return failures.front();
  for (const absl::Status& failure : failures) PrintNote(failure.message());
  return all;
}

void AddInspectFlag(CLI::App& verb, std::vector<std::string>& addresses) {
  verb.add_option("--inspect", addresses,
                  "addresses of the Inspectors that the members' programs "
                  "serve; shows who leads, terms and commits")
      ->delimiter(',')
      ->type_name("ADDR,...");
}

std::string RaftText(const Member& member) {
  if (!member.has_raft()) return "";
  return absl::StrCat(RoleOf(member), ", term ", member.raft().term(),
                      ", commit ", member.raft().commit(), ", applied ",
                      member.raft().applied());
}

void AddRaftJson(const Member& member, nlohmann::ordered_json& json) {
  if (!member.has_raft()) return;
  json["isLeader"] = member.raft().leader() == member.id();
  json["leader"] = MemberId(member.raft().leader()).ToHex();
  json["term"] = JsonNumber(member.raft().term());
  json["commit"] = JsonNumber(member.raft().commit());
  json["applied"] = JsonNumber(member.raft().applied());
}

std::string InspectorJson(const StatusResponse& answer) {
  nlohmann::ordered_json json;
  json["v"] = 1;
  json["members"] = nlohmann::ordered_json::array();
  for (const Member& member : answer.members()) {
    nlohmann::ordered_json out;
    out["id"] = MemberId(member.id()).ToHex();
    out["clusterId"] = ClusterId(member.cluster_id()).ToHex();
    out["peerURLs"] = nlohmann::ordered_json(
        std::vector<std::string>(member.urls().begin(), member.urls().end()));
    AddRaftJson(member, out);
    out["peers"] = nlohmann::ordered_json::array();
    for (const Peer& peer : member.peers()) {
      const Sums sums = SumsOf(peer);
      nlohmann::ordered_json entry;
      entry["id"] = MemberId(peer.id()).ToHex();
      entry["isActive"] = peer.has_active_since();
      entry["written"] = JsonNumber(sums.written);
      entry["queued"] = JsonNumber(sums.queued);
      entry["dropped"] = JsonNumber(sums.dropped);
      out["peers"].push_back(std::move(entry));
    }
    json["members"].push_back(std::move(out));
  }
  return absl::StrCat(ToLine(json), "\n");
}

std::string InspectorText(const StatusResponse& answer) {
  std::vector<std::vector<std::string>> members = {
      {"MEMBER", "ROLE", "TERM", "COMMIT", "APPLIED", "URLS"}};
  std::vector<std::vector<std::string>> links = {{"FROM", "TO", "STATE",
                                                  "ROUND TRIP", "WRITTEN",
                                                  "QUEUED", "DROPPED", ""}};
  for (const Member& member : answer.members()) {
    const std::string id = MemberId(member.id()).ToHex();
    members.push_back(
        {id, RoleOf(member), Number(member, member.raft().term()),
         Number(member, member.raft().commit()),
         Number(member, member.raft().applied()),
         MaybeQuoted(absl::StrJoin(member.urls(), ","), kColumnWidthMax)});
    for (const Peer& peer : member.peers()) {
      const Sums sums = SumsOf(peer);
      links.push_back({id, MemberId(peer.id()).ToHex(),
                       peer.has_active_since() ? "active" : "inactive",
                       RoundTripOf(peer), absl::StrCat(sums.written),
                       absl::StrCat(sums.queued), absl::StrCat(sums.dropped),
                       TroubleOf(peer)});
    }
  }
  return absl::StrCat(TableText(members), "\n", TableText(links));
}

}  // namespace rafthttpctl
