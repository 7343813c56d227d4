#ifndef TOOLS_RAFTHTTPCTL_MODEL_ALARM_LOG_H_
#define TOOLS_RAFTHTTPCTL_MODEL_ALARM_LOG_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "nlohmann/json.hpp"

namespace rafthttpctl {

// Knows the alarms of an etcd cluster: a full database (NOSPACE), with which it
// refuses to write, and damaged data (CORRUPT). Every member reports the alarms
// of all members.
//
// One more alarm is our own, "stale_cache": Kubernetes expects a revision that
// the cluster never had. Its API servers then have a cache from before etcd was
// restored.
class AlarmLog {
 public:
  // Takes an etcd_status event that `reporter` has answered.
  void OnStatus(absl::Time time, const std::string& reporter,
                const nlohmann::ordered_json& event);

  // Takes the operation of an entry, which may raise or end an alarm.
  void OnOperation(absl::Time time, const nlohmann::ordered_json& op);

  // Takes the operation of the entry `index`, which writes an object of
  // Kubernetes.
  void OnObject(uint64_t index, const nlohmann::ordered_json& op);

  // Returns the alarms that are still reported, with the time since when,
  // unless they are older than the records.
  nlohmann::ordered_json ToJson() const;

 private:
  struct Alarm {
    absl::Time since;                 // InfinitePast if it is unknown
    std::set<std::string> reporters;  // members; empty for the log
  };
  struct StaleCache {
    absl::Time since;
    absl::Time last;
    uint64_t expected;
    uint64_t revision;
  };

  void CheckRevision(absl::Time time, const std::string& reporter,
                     const nlohmann::ordered_json& event);

  // The highest revision that a new entry expects, and this entry.
  uint64_t expected_ = 0;
  uint64_t expected_at_ = 0;
  // The revision that the next status of a member must have.
  std::map<std::string, uint64_t> due_;
  std::optional<StaleCache> stale_cache_;
  bool has_status_ = false;  // since before the current one
  std::map<std::pair<std::string, std::string>, Alarm> alarms_;  // kind, member
};

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_MODEL_ALARM_LOG_H_
