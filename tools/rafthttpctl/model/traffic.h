#ifndef TOOLS_RAFTHTTPCTL_MODEL_TRAFFIC_H_
#define TOOLS_RAFTHTTPCTL_MODEL_TRAFFIC_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "nlohmann/json.hpp"
#include "tools/rafthttpctl/model/alarm_log.h"
#include "tools/rafthttpctl/model/answer_times.h"
#include "tools/rafthttpctl/model/election_log.h"
#include "tools/rafthttpctl/model/key_sketch.h"
#include "tools/rafthttpctl/model/owner_log.h"
#include "tools/rafthttpctl/model/rate.h"
#include "tools/rafthttpctl/model/stall_log.h"
#include "tools/rafthttpctl/model/timeline.h"
#include "tools/rafthttpctl/model/write_totals.h"

namespace rafthttpctl {

// Reads records, as `tail` prints them, and answers what people ask at night:
// which member is slow, who writes most, why was there an election? `top`,
// `report` and `web` only draw what it returns. Of records without a time, such
// as those of a write-ahead log, it only counts the entries.
//
// Bounds: all lists are limited, so the memory does not grow with the traffic.
class Traffic {
 public:
  void Add(const nlohmann::ordered_json& record);
  // Says that a filter hides messages. Then nobody is called silent or slow.
  void set_is_filtered() { is_filtered_ = true; }
  // Gets each write, for as long as this object lives. May be null.
  void set_write_totals(WriteTotals* totals) { write_totals_ = totals; }

  // Returns the state at `now`. docs/records.md describes the fields. The
  // hottest keys are those of the last 10 s, or with `since_start` of all time.
  nlohmann::ordered_json Summary(absl::Time now, bool since_start) const;
  const Timeline& timeline() const { return timeline_; }
  // The time of the last record; InfinitePast if none has a time.
  absl::Time last_time() const { return last_time_; }
  // Whether there is something to show.
  bool is_empty() const {
    return last_time_ == absl::InfinitePast() && entry_count_ == 0;
  }

 private:
  // An index that the leader has sent, and how much came before it.
  struct Sample {
    uint64_t index;
    double bytes;
    absl::Time time;
  };
  struct Stream {
    absl::Time since;
    std::string closed;  // the reason; empty while it is open
  };
  struct Member {
    std::string name;
    bool is_learner = false;
    uint64_t term = 0;
    uint64_t index = 0;  // the last one that it is known to have
    // The last sign of life. Until the first one: when others wrote to it.
    absl::Time heard = absl::InfinitePast();
    std::map<std::string, Rate> by_type;  // that it sends
    Rate bytes;
    // Heartbeats from the leader, in seconds.
    absl::Time heartbeat_at = absl::InfinitePast();
    double interval = 0;
    double jitter = 0;
    // From a request of the leader to its answer.
    std::optional<absl::Duration> round_trip;
    AnswerTimes append_answers;
    AnswerTimes heartbeat_answers;
    uint64_t rejections = 0;                              // of appends
    std::deque<std::pair<uint64_t, absl::Time>> appends;  // not answered yet
    std::optional<absl::Time> asked;  // a heartbeat that is not answered yet
    std::map<std::string, Stream> streams;
    std::map<std::string, uint64_t> dropped;
    bool is_tail = false;  // the learner through which we see the traffic
    // What its client API reports; may be null.
    nlohmann::ordered_json etcd;
    absl::Time reported_at = absl::InfinitePast();
    uint64_t reported_lag = 0;
    // The indexes in its reports that it has not applied yet.
    std::deque<std::pair<uint64_t, absl::Time>> unapplied;
  };

  void AddMessage(absl::Time time, const nlohmann::ordered_json& record);
  // Adds entries that come from a log or a watch, not from a message.
  void AddLog(absl::Time time, const nlohmann::ordered_json& record);
  // `time` may be InfinitePast.
  void AddEntries(absl::Time time, const nlohmann::ordered_json& record);
  void AddEvent(absl::Time time, const nlohmann::ordered_json& event);
  void AddEntry(absl::Time time, const nlohmann::ordered_json& entry);
  // `object` is the entry's `kubernetes`, or null.
  void AddOperation(absl::Time time, const nlohmann::ordered_json& op,
                    uint64_t bytes, const nlohmann::ordered_json& object);
  void OnAppend(absl::Time time, const std::string& to, uint64_t last);
  // The cluster's log had the entry `last` at this time.
  void AddSample(absl::Time time, uint64_t last);
  void OnAnswer(absl::Time time, Member& member, const std::string& id,
                absl::Duration round_trip);
  // Looks whether any member still reports a leader.
  void CheckLeader(absl::Time time);
  // Once a second: looks which members are slow.
  void CheckMembers(absl::Time time);
  void Note(std::deque<nlohmann::ordered_json>& list,
            nlohmann::ordered_json item);

  Member* MemberOf(const std::string& id);  // null if there are too many
  // Begins the term of a new leader, whose log ends at `last`.
  void OnNewTerm(uint64_t last);
  uint64_t last_index() const;
  // Whether the records show how far the member is.
  bool IsVisible(const std::string& id, const Member& member) const;
  // The entries that a member lacks.
  struct Lag {
    uint64_t entries = 0;
    double bytes = 0;
    absl::Duration time;  // since the first of these entries was sent
  };
  Lag LagOf(absl::Time now, const Member& member) const;
  // Returns the member's usual time for an answer.
  static std::optional<absl::Duration> AnswerOf(absl::Time now,
                                                const Member& member);
  // Whether it answers much later than another member.
  std::optional<Stall> LateOf(absl::Time now, const std::string& id,
                              const Member& member) const;
  std::optional<Stall> SlowDiskOf(absl::Time now, const std::string& id,
                                  const Member& member) const;
  std::optional<Stall> StallOf(absl::Time now, const std::string& id,
                               const Member& member) const;
  nlohmann::ordered_json MemberJson(absl::Time now, const std::string& id,
                                    const Member& member) const;

  bool is_filtered_ = false;
  absl::Time first_time_ = absl::InfinitePast();
  absl::Time last_time_ = absl::InfinitePast();
  absl::Time checked_at_ = absl::InfinitePast();
  uint64_t messages_ = 0;
  std::map<std::string, Member> members_;
  std::vector<std::string> removed_;  // by the current record
  std::set<std::string> gone_;        // removed, and not added again
  // Only a learner's records lack the answers of the other members.
  bool sees_answers_ = false;
  // When some member has last answered its client API.
  absl::Time reported_at_ = absl::InfinitePast();
  uint64_t append_term_ = 0;  // of the last MsgApp
  ElectionLog elections_;
  StallLog stalls_;
  AlarmLog alarms_;
  KeySketch keys_;
  OwnerLog owners_;
  WriteTotals* write_totals_ = nullptr;
  Timeline timeline_;

  // The last entry that was counted; several members receive each entry.
  std::pair<uint64_t, uint64_t> counted_;  // term and index
  uint64_t entry_count_ = 0;
  double entry_bytes_ = 0;
  std::deque<Sample> samples_;
  Rate entries_;
  std::map<std::string, Rate> by_kind_;
  std::vector<nlohmann::ordered_json> largest_;  // entries, largest first
  std::deque<nlohmann::ordered_json> breaks_;    // of streams
  std::deque<nlohmann::ordered_json> snapshots_;
  std::deque<nlohmann::ordered_json> gaps_;  // entries that the source lost
};

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_MODEL_TRAFFIC_H_
