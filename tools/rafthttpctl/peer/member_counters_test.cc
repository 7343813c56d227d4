#include "tools/rafthttpctl/peer/member_counters.h"

#include <string>

#include "absl/strings/str_replace.h"
#include "gtest/gtest.h"

namespace rafthttpctl {
namespace {

using Json = nlohmann::ordered_json;

// From etcd 3.7.4, shortened.
constexpr char kMetrics[] =
    R"(# TYPE etcd_disk_wal_fsync_duration_seconds histogram
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.004"} 4
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.008"} 6
etcd_disk_wal_fsync_duration_seconds_bucket{le="0.512"} 6
etcd_disk_wal_fsync_duration_seconds_bucket{le="+Inf"} 6
etcd_disk_wal_fsync_duration_seconds_sum 0.017964196
etcd_disk_wal_fsync_duration_seconds_count 6
etcd_server_heartbeat_send_failures_total 0
etcd_server_id{server_id="569355b4486008b9"} 1
etcd_server_slow_apply_total 0
)";

TEST(MemberCountersTest, OnlyWhatIsNewCounts) {
  const MemberCounters before = ReadCounters(kMetrics);
  EXPECT_EQ(before.member, "569355b4486008b9");
  EXPECT_EQ(CountersSince({}, before), Json({{"syncSeconds", 0.008}}));
  EXPECT_EQ(CountersSince(before, before), Json::object());
  const MemberCounters now = ReadCounters(absl::StrReplaceAll(
      kMetrics, {{"\"0.512\"} 6", "\"0.512\"} 16"},
                 {"Inf\"} 6", "Inf\"} 16"},
                 {"slow_apply_total 0", "slow_apply_total 2"}}));
  EXPECT_EQ(CountersSince(before, now),
            Json({{"syncSeconds", 0.512}, {"slowApplies", 2.0}}));
}

TEST(MemberCountersTest, OtherTextSaysNothing) {
  for (const char* const text :
       {"", "<html>", "etcd_disk_wal_fsync_duration_seconds_bucket",
        "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"x\"} y\n",
        "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"} 7\n",
        "etcd_server_id{server_id=\""}) {
    EXPECT_EQ(CountersSince({}, ReadCounters(text)), Json::object()) << text;
  }
}

}  // namespace
}  // namespace rafthttpctl
