#include "tools/rafthttpctl/peer/member_counters.h"

#include <cmath>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace rafthttpctl {
namespace {

constexpr double kShare = 0.99;

// Reads `{le="0.001"} 7` of a histogram.
void ReadBucket(absl::string_view rest, MemberCounters::Times& times) {
  if (!absl::ConsumePrefix(&rest, "{le=\"")) return;
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(rest, absl::MaxSplits("\"} ", 1));
  double seconds = 0;
  double count = 0;
  if (absl::SimpleAtod(parts.first, &seconds) &&
      absl::SimpleAtod(parts.second, &count)) {
    times[seconds] = count;
  }
}

// Returns the time within which 99 % were done; nullopt if there were none.
std::optional<double> MostWithin(const MemberCounters::Times& before,
                                 const MemberCounters::Times& now) {
  if (now.empty()) return std::nullopt;
  const auto count = [&before](const auto& bucket) {
    const auto old = before.find(bucket.first);
    return bucket.second - (old == before.end() ? 0 : old->second);
  };
  const double all = count(*now.rbegin());
  if (all <= 0) return std::nullopt;
  double seconds = 0;
  for (const auto& bucket : now) {
    // The last bucket has no limit, so this is 8 s or more.
    if (std::isfinite(bucket.first)) seconds = bucket.first;
    if (count(bucket) >= kShare * all) break;
  }
  return seconds;
}

}  // namespace

MemberCounters ReadCounters(absl::string_view metrics) {
  MemberCounters counters;
  for (absl::string_view line : absl::StrSplit(metrics, '\n')) {
    if (!absl::ConsumePrefix(&line, "etcd_")) continue;
    if (absl::ConsumePrefix(&line, "disk_wal_fsync_duration_seconds_bucket")) {
      ReadBucket(line, counters.syncs);
    } else if (absl::ConsumePrefix(
                   &line, "disk_backend_commit_duration_seconds_bucket")) {
      ReadBucket(line, counters.commits);
    } else if (absl::ConsumePrefix(&line, "server_slow_apply_total ")) {
      (void)absl::SimpleAtod(line, &counters.slow_applies);
    } else if (absl::ConsumePrefix(&line,
                                   "server_heartbeat_send_failures_total ")) {
      (void)absl::SimpleAtod(line, &counters.failed_heartbeats);
    } else if (absl::ConsumePrefix(&line, "server_quota_backend_bytes ")) {
      (void)absl::SimpleAtod(line, &counters.database_bytes_max);
    } else if (absl::ConsumePrefix(&line, "server_id{server_id=\"")) {
      counters.member = std::string(line.substr(0, line.find('"')));
    }
  }
  return counters;
}

nlohmann::ordered_json CountersSince(const MemberCounters& before,
                                     const MemberCounters& now) {
  nlohmann::ordered_json fields = nlohmann::ordered_json::object();
  const auto syncs = MostWithin(before.syncs, now.syncs);
  if (syncs) fields["syncSeconds"] = *syncs;
  const auto commits = MostWithin(before.commits, now.commits);
  if (commits) fields["commitSeconds"] = *commits;
  if (now.slow_applies > before.slow_applies) {
    fields["slowApplies"] = now.slow_applies - before.slow_applies;
  }
  if (now.failed_heartbeats > before.failed_heartbeats) {
    fields["failedHeartbeats"] =
        now.failed_heartbeats - before.failed_heartbeats;
  }
  return fields;
}

}  // namespace rafthttpctl
