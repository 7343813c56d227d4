#include "tools/rafthttpctl/verbs/doctor_raft.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "rafthttp/base/ids.h"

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

}  // namespace

std::vector<Advice> AdviseOnRaft(const StatusResponse& status) {
  std::vector<Advice> advice;
  AdviseOnLeader(status, advice);
  AdviseOnLag(status, advice);
  AdviseOnStreams(status, advice);
  return advice;
}

}  // namespace rafthttpctl
