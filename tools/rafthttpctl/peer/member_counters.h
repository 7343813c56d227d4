#ifndef TOOLS_RAFTHTTPCTL_PEER_MEMBER_COUNTERS_H_
#define TOOLS_RAFTHTTPCTL_PEER_MEMBER_COUNTERS_H_

#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "nlohmann/json.hpp"

namespace rafthttpctl {

// The counters of an etcd since its start, from the text of its /metrics.
struct MemberCounters {
  // How many took at most so many seconds.
  using Times = std::map<double, double>;

  Times syncs;    // of the write-ahead log
  Times commits;  // of the database
  double slow_applies = 0;
  double failed_heartbeats = 0;
  double database_bytes_max = 0;
  std::string member;  // its ID in hex
};

// Unknown lines are ignored, so missing metrics stay empty.
MemberCounters ReadCounters(absl::string_view metrics);

// Describes what has happened since `before`, in the fields of an etcd_status
// event. "syncSeconds" and "commitSeconds": 99 % took at most this.
nlohmann::ordered_json CountersSince(const MemberCounters& before,
                                     const MemberCounters& now);

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_PEER_MEMBER_COUNTERS_H_
