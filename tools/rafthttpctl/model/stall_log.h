#ifndef TOOLS_RAFTHTTPCTL_MODEL_STALL_LOG_H_
#define TOOLS_RAFTHTTPCTL_MODEL_STALL_LOG_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "absl/time/time.h"

namespace rafthttpctl {

// A disk is slow if 1 % of its syncs take longer. etcd wants 10 ms, but many
// clusters live with more.
inline constexpr double kSlowSyncSeconds = 0.1;

// A member is slow: it does not answer, lacks entries, answers much later than
// others, or has a slow disk.
struct Stall {
  absl::Time since;
  bool is_silent = false;
  uint64_t lag_entries = 0;
  // How late it answers, and the others; zero if that is not the problem.
  absl::Duration answer = {};
  absl::Duration others = {};
  // 99 % of the syncs of its log took at most this; zero if that is not the
  // problem.
  absl::Duration sync = {};
};

// Remembers which members were slow, and when.
class StallLog {
 public:
  struct Ended {
    std::string member;
    Stall stall;  // with the largest lag
    absl::Time until;
  };

  // Tells whether `member` is slow at `now`.
  void Update(absl::Time now, const std::string& member,
              std::optional<Stall> stall);

  // Since when `member` is slow; `otherwise` if it is not known to be.
  absl::Time Since(const std::string& member, absl::Time otherwise) const;
  // Oldest first.
  const std::deque<Ended>& ended() const { return ended_; }

 private:
  std::map<std::string, Stall> current_;
  std::deque<Ended> ended_;
};

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_MODEL_STALL_LOG_H_
