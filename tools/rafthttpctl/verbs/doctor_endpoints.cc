#include "tools/rafthttpctl/verbs/doctor_endpoints.h"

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
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "rafthttp/base/ids.h"
#include "tools/etcdclient/etcd_error.h"
#include "tools/rafthttpctl/model/stall_log.h"
#include "tools/rafthttpctl/peer/member_listing.h"
#include "tools/rafthttpctl/view/byte_size.h"

namespace rafthttpctl {

using rafthttp::MemberId;
using Severity = Advice::Severity;

namespace {

constexpr absl::string_view kReplaceMember =
    ". Save a snapshot of each. Then remove the member that differs "
    "from the others, delete its data folder, and add it again";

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
    if (!look.own_read.ok()) {
      advice.push_back(
          {Severity::kError, "unreadable",
           absl::StrCat(look.endpoint,
                        " answers, but cannot read its own data (",
                        look.own_read.message(),
                        "). Check its disk, and whether a defrag runs")});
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
         absl::StrCat("the members have different data at revision ",
                      revisions.first, ": ",
                      absl::StrJoin(members, " against ",
                                    [](std::string* out, const auto& group) {
                                      absl::StrAppend(
                                          out,
                                          absl::StrJoin(group.second, ", "));
                                    }),
                      kReplaceMember)});
  }
}

// Members that have applied the same entries must have the same revision.
void AdviseOnRevisions(const std::vector<EndpointLook>& looks,
                       std::vector<Advice>& advice) {
  // etcd does not read both numbers at the same instant.
  constexpr int64_t kToleratedRevisions = 1000;
  for (const EndpointLook& ahead : looks) {
    for (const EndpointLook& behind : looks) {
      if (!ahead.status.ok() || !behind.status.ok()) continue;
      const auto& high = ahead.status->header();
      const auto& low = behind.status->header();
      if (high.cluster_id() != low.cluster_id() || low.revision() <= 0 ||
          high.revision() <= low.revision() ||
          behind.status->raftappliedindex() <
              ahead.status->raftappliedindex() ||
          high.revision() - low.revision() <= kToleratedRevisions) {
        continue;
      }
      advice.push_back(
          {Severity::kError, "data_differs",
           absl::StrCat("the members have different data: ", behind.endpoint,
                        " has applied all entries of ", ahead.endpoint,
                        ", but has revision ", low.revision(), " instead of ",
                        high.revision(), kReplaceMember)});
      return;
    }
  }
}

// Returns the limit of the database; 0 if it is unknown. The status has it
// since etcd 3.6.
uint64_t LimitOf(const EndpointLook& look) {
  if (look.status->dbsizequota() > 0)
    return static_cast<uint64_t>(look.status->dbsizequota());
  const double limit =
      look.counters.ok() ? look.counters->database_bytes_max : 0;
  return limit > 0 && limit < 1e18 ? static_cast<uint64_t>(limit) : 0;
}

// etcd raises its alarm only when it refuses a write.
bool IsNearlyFull(const EndpointLook& look) {
  return look.status->errors().empty() && LimitOf(look) > 0 &&
         static_cast<uint64_t>(look.status->dbsize()) / 8 >= LimitOf(look) / 10;
}

void AdviseOnSize(const EndpointLook& look, std::vector<Advice>& advice) {
  if (!IsNearlyFull(look)) return;
  const std::string growth =
      !look.growth_per_second ? ""
      : *look.growth_per_second == 0
          ? ", and this does not grow now"
          : absl::StrCat(", and this grows by ",
                         FormatByteSize(*look.growth_per_second), " a second");
  advice.push_back(
      {Severity::kWarning, "database_size",
       absl::StrCat(
           "the database at ", look.endpoint, " has ",
           FormatByteSize(static_cast<uint64_t>(look.status->dbsize())),
           ", and its limit is ", FormatByteSize(LimitOf(look)), ". ",
           FormatByteSize(static_cast<uint64_t>(look.status->dbsizeinuse())),
           " are in use", growth,
           "; etcdctl defrag frees the rest, on one "
           "member after the other, the leader last. Above the "
           "limit, the cluster accepts no writes. rafthttpctl top "
           "names who writes most")});
}

void AdviseOnDisk(const EndpointLook& look, std::vector<Advice>& advice) {
  // Among fewer syncs, one or two late ones would decide.
  constexpr double kSyncsMin = 300;
  if (!look.counters.ok()) {
    advice.push_back({Severity::kInfo, "not_checked",
                      absl::StrCat("not checked: the disk at ", look.endpoint,
                                   ", because /metrics cannot be read: ",
                                   look.counters.status().message())});
    return;
  }
  const MemberCounters::Times& syncs = look.counters->syncs;
  if (syncs.empty() || syncs.rbegin()->second < kSyncsMin) return;
  const double seconds =
      CountersSince({}, *look.counters).value("syncSeconds", 0.0);
  if (seconds < kSlowSyncSeconds) return;
  advice.push_back(
      {Severity::kWarning, "slow_disk",
       absl::StrCat(
           "the disk at ", look.endpoint,
           " is slow: since the member's start, 99 % of syncs took up to ",
           seconds * 1000,
           " ms; etcd needs less than 10 ms. rafthttpctl top shows whether it "
           "is slow now")});
}

// Reads one key. With authentication, not every user may; that is no fault.
absl::Status ReadKey(EtcdClient& client, bool is_serializable) {
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  request.set_keys_only(true);
  request.set_serializable(is_serializable);
  const absl::Status read = client.Range(request).status();
  return absl::IsPermissionDenied(read) || absl::IsUnauthenticated(read) ||
                 absl::IsInvalidArgument(read)
             ? absl::OkStatus()
             : read;
}

}  // namespace

EndpointLook LookAtMember(const CommonOptions& common, EtcdClient& client,
                          std::string endpoint) {
  // Writes wait while a member computes the hash: 0.8 s for 2 GiB.
  constexpr int64_t kHashedBytesMax = 100 << 20;
  EndpointLook look = {.endpoint = std::move(endpoint),
                       .status = client.Status()};
  // A learner does not read for the cluster.
  if (!look.status.ok() || look.status->islearner() ||
      !look.status->errors().empty()) {
    return look;
  }
  const absl::Time asked_at = absl::Now();
  look.own_read = ReadKey(client, /*is_serializable=*/true);
  if (!look.own_read.ok()) return look;
  look.cluster_read = ReadKey(client, /*is_serializable=*/false);
  const absl::Duration wait =
      std::min(absl::Seconds(2), common.call_timeout(8));
  look.counters =
      AskCounters(common, MemberId(look.status->header().member_id()),
                  absl::StrSplit(look.endpoint, ','), wait);
  if (IsNearlyFull(look)) {
    absl::SleepFor(wait);
    if (const auto later = client.Status(); later.ok()) {
      const double grown = static_cast<double>(later->dbsizeinuse()) -
                           static_cast<double>(look.status->dbsizeinuse());
      look.growth_per_second = static_cast<uint64_t>(
          std::max(0.0, grown) / absl::ToDoubleSeconds(absl::Now() - asked_at));
    }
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
    AdviseOnSize(look, advice);
    AdviseOnDisk(look, advice);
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
  AdviseOnRevisions(looks, advice);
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

}  // namespace rafthttpctl
