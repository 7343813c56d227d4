#include "tools/rafthttpctl/verbs/doctor_raft.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "rafthttp/base/ids.h"
#include "tools/etcdclient/etcd_error.h"
#include "tools/rafthttpctl/view/byte_size.h"

namespace rafthttpctl {

using rafthttp::MemberId;
using rafthttp::inspect::v1::Member;
using rafthttp::inspect::v1::Peer;
using rafthttp::inspect::v1::StatusResponse;
using rafthttp::inspect::v1::Stream;
using Severity = Advice::Severity;

namespace {

// etcd refuses new writes when its state machine is this far behind.
constexpr uint64_t kEntriesBehindMax = 5000;

void AdviseOnLeader(const StatusResponse& status, std::vector<Advice>& advice) {
  bool is_known = false;
  for (const Member& member : status.members()) {
    if (!member.has_raft()) continue;
    if (member.raft().leader() != 0) return;
    is_known = true;
  }
  if (status.members().empty()) return;
  if (!is_known) {
    advice.push_back(
        {Severity::kInfo, "not_checked",
         "not checked: leader and log, because the program does not report "
         "them. Give Inspector::Add a function that returns raft's state"});
    return;
  }
  advice.push_back(
      {Severity::kError, "no_leader",
       "no member knows a leader, so the cluster accepts no writes. If this "
       "lasts longer than an election, a majority of the voters is missing or "
       "cannot reach each other"});
}

void AdviseOnLag(const StatusResponse& status, std::vector<Advice>& advice) {
  uint64_t newest = 0;
  for (const Member& member : status.members()) {
    newest = std::max(newest, member.raft().commit());
  }
  for (const Member& member : status.members()) {
    if (!member.has_raft()) continue;
    // Not every program reports what it has applied.
    const uint64_t applied = member.raft().applied() > 0
                                 ? member.raft().applied()
                                 : member.raft().commit();
    const uint64_t behind = newest - std::min(newest, applied);
    if (behind <= kEntriesBehindMax) continue;
    advice.push_back(
        {Severity::kWarning, "behind",
         absl::StrCat(MemberId(member.id()).ToHex(), " has not yet applied ",
                      behind,
                      " committed entries. If it has just joined, wait; "
                      "otherwise check its disk, its CPU and its connection to "
                      "the leader")});
  }
}

// Reports closed streams of active peers. For other peers, the check of their
// URL shows the reason.
void AdviseOnStreams(const StatusResponse& status,
                     std::vector<Advice>& advice) {
  for (const Member& member : status.members()) {
    for (const Peer& peer : member.peers()) {
      if (!peer.has_active_since()) continue;
      for (const Stream& stream : peer.streams()) {
        if (stream.is_open()) continue;
        const uint64_t from = stream.is_incoming() ? peer.id() : member.id();
        const uint64_t to = stream.is_incoming() ? member.id() : peer.id();
        advice.push_back(
            {Severity::kWarning, "stream_closed",
             absl::StrCat(
                 "the ", stream.kind(), " stream from ", MemberId(from).ToHex(),
                 " to ", MemberId(to).ToHex(), " is closed",
                 stream.last_close_reason().empty()
                     ? ""
                     : absl::StrCat(" (", stream.last_close_reason(), ")"),
                 ". Until the receiver opens it again, messages go by "
                 "POST, which is slower")});
      }
    }
  }
}

// etcd's alarms have decimal member IDs; everything else has hex IDs. The
// number of blanks differs from version to version.
std::string WithHexId(std::string alarm) {
  absl::RemoveExtraAsciiWhitespace(&alarm);
  constexpr absl::string_view kPrefix = "memberID:";
  absl::string_view rest = alarm;
  uint64_t id = 0;
  if (!absl::ConsumePrefix(&rest, kPrefix)) return alarm;
  const size_t digits = rest.find(' ');
  if (!absl::SimpleAtoi(rest.substr(0, digits), &id)) return alarm;
  return absl::StrCat(kPrefix, MemberId(id).ToHex(),
                      digits == rest.npos ? "" : rest.substr(digits));
}

// Compares the members' data. Their hashes can differ only if the data does, or
// if one is further than the other.
void AdviseOnData(const std::vector<EndpointLook>& looks,
                  std::vector<Advice>& advice) {
  using Endpoints = std::vector<std::string>;
  std::map<std::pair<int64_t, int64_t>, std::map<uint32_t, Endpoints>> hashes;
  for (const EndpointLook& look : looks) {
    if (look.hash) {
      hashes[{look.hash->header().revision(), look.hash->compact_revision()}]
            [look.hash->hash()]
                .push_back(look.endpoint);
    }
    if (look.cluster_read.ok()) continue;
    advice.push_back(
        {Severity::kError, "cut_off",
         absl::StrCat(
             look.endpoint,
             " answers, but cannot read what the cluster has written (",
             look.cluster_read.message(),
             "). Check the network between it and the leader")});
  }
  for (const auto& [revisions, members] : hashes) {
    if (members.size() < 2) continue;
    advice.push_back(
        {Severity::kError, "data_differs",
         absl::StrCat(
             "the members have different data at revision ", revisions.first,
             ": ",
             absl::StrJoin(members, " against ",
                           [](std::string* out, const auto& group) {
                             absl::StrAppend(out,
                                             absl::StrJoin(group.second, ", "));
                           }),
             ". Save a snapshot of each. Then remove the member that differs "
             "from the others, delete its data folder, and add it again")});
  }
}

}  // namespace

EndpointLook LookAtMember(EtcdClient& client, std::string endpoint) {
  // Writes wait while a member computes the hash: 0.8 s for 2 GiB.
  constexpr int64_t kHashedBytesMax = 100 << 20;
  EndpointLook look = {.endpoint = std::move(endpoint),
                       .status = client.Status()};
  // A learner does not read for the cluster.
  if (!look.status.ok() || look.status->islearner() ||
      !look.status->errors().empty()) {
    return look;
  }
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  request.set_keys_only(true);
  const absl::Status read = client.Range(request).status();
  // With authentication, not every user may read.
  if (!absl::IsPermissionDenied(read) && !absl::IsUnauthenticated(read) &&
      !absl::IsInvalidArgument(read)) {
    look.cluster_read = read;
  }
  if (look.status->dbsizeinuse() <= kHashedBytesMax) {
    auto hash = client.HashKv();
    if (hash.ok()) look.hash = *std::move(hash);
  }
  return look;
}

std::vector<Advice> AdviseOnEndpoints(const std::vector<EndpointLook>& looks) {
  using Endpoints = std::vector<std::string>;
  std::vector<Advice> advice;
  std::map<rafthttp::ClusterId, Endpoints> clusters;
  std::map<std::string, Endpoints> errors;
  std::vector<std::string> unchecked;
  for (const EndpointLook& look : looks) {
    if (!look.status.ok()) {
      const absl::Status& status = look.status.status();
      if (look.advertised_by.is_zero()) {
        const bool is_other = EtcdErrorOf(status) == EtcdError::kOtherCluster;
        advice.push_back({Severity::kError,
                          is_other ? "other_cluster" : "endpoint",
                          std::string(status.message())});
      } else {
        unchecked.push_back(absl::StrCat("member ", look.advertised_by.ToHex(),
                                         ": ", status.message()));
      }
      continue;
    }
    const auto& header = look.status->header();
    clusters[rafthttp::ClusterId(header.cluster_id())].push_back(look.endpoint);
    // Newer members report their limit. They raise the alarm only when they
    // refuse a write.
    const auto size = static_cast<uint64_t>(look.status->dbsize());
    const auto limit = static_cast<uint64_t>(look.status->dbsizequota());
    if (look.status->errors().empty() && limit > 0 && size / 8 >= limit / 10) {
      const auto used = static_cast<uint64_t>(look.status->dbsizeinuse());
      advice.push_back(
          {Severity::kWarning, "database_size",
           absl::StrCat("the database at ", look.endpoint, " has ",
                        FormatByteSize(size), ", and its limit is ",
                        FormatByteSize(limit), ". ", FormatByteSize(used),
                        " are in use; etcdctl defrag frees the rest, on one "
                        "member after the other, the leader last. Above the "
                        "limit, the cluster accepts no writes. rafthttpctl top "
                        "names who writes most")});
    }
    for (const std::string& error : look.status->errors()) {
      errors[WithHexId(error)].push_back(look.endpoint);
    }
  }
  if (!unchecked.empty()) {
    advice.push_back(
        {Severity::kInfo, "not_checked",
         absl::StrCat("not checked: what etcd itself reports, such as a full "
                      "database (to check it, type: rafthttpctl doctor "
                      "--endpoints HOST:PORT): ",
                      absl::StrJoin(unchecked, "; "))});
  }
  if (clusters.size() > 1) {
    std::string text = "these endpoints belong to different clusters: ";
    text += absl::StrJoin(
        clusters, "; ", [](std::string* out, const auto& cluster) {
          absl::StrAppend(out, cluster.first.ToHex(), " at ",
                          absl::StrJoin(cluster.second, ", "));
        });
    advice.push_back({Severity::kError, "other_cluster", std::move(text)});
  }
  AdviseOnData(looks, advice);
  for (const auto& [error, endpoints] : errors) {
    const bool is_full = absl::StrContains(error, "NOSPACE");
    const bool is_corrupt = absl::StrContains(error, "CORRUPT");
    const bool is_cut_off = absl::StrContains(error, "no leader");
    advice.push_back(
        {Severity::kError, "etcd_alarm",
         absl::StrCat(
             "etcd reports \"", error, "\" at ", absl::StrJoin(endpoints, ", "),
             is_full
                 ? ": a database has reached its size limit, so the cluster "
                   "accepts no writes. Stop the program that fills it "
                   "(rafthttpctl top names it), and delete what it wrote: "
                   "this still works. Then type etcdctl compact REVISION, "
                   "etcdctl defrag on one member after the other, the leader "
                   "last, and etcdctl alarm disarm"
             : is_corrupt
                 ? ": the data of this member differs from the others. Remove "
                   "the member, delete its data folder, and add it again"
             : is_cut_off && endpoints.size() < looks.size()
                 ? ": this member runs, but raft messages do not reach it. "
                   "Check the network between it and the others"
                 : "")});
  }
  return advice;
}

std::vector<Advice> AdviseOnRaft(const StatusResponse& status) {
  std::vector<Advice> advice;
  AdviseOnLeader(status, advice);
  AdviseOnLag(status, advice);
  AdviseOnStreams(status, advice);
  return advice;
}

}  // namespace rafthttpctl
