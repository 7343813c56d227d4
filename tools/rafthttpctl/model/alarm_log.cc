#include "tools/rafthttpctl/model/alarm_log.h"

#include <cstddef>
#include <set>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "rafthttp/base/ids.h"
#include "tools/rafthttpctl/model/json_fields.h"
#include "tools/rafthttpctl/record/record.h"

namespace rafthttpctl {

using Json = nlohmann::ordered_json;

namespace {

constexpr size_t kAlarmsMax = 100;
// An API server writes its Lease every 10 s.
constexpr absl::Duration kStaleCacheTime = absl::Minutes(1);

// Reads "memberID:2748 alarm:NOSPACE ". The other errors of a status, such as
// "etcdserver: no leader", are no alarms.
bool ParseAlarm(const std::string& text, std::string* kind,
                std::string* member) {
  uint64_t id = 0;
  for (absl::string_view word : absl::StrSplit(text, ' ', absl::SkipEmpty())) {
    const std::pair<absl::string_view, absl::string_view> field =
        absl::StrSplit(word, absl::MaxSplits(':', 1));
    if (field.first == "alarm") *kind = absl::AsciiStrToLower(field.second);
    if (field.first == "memberID" && !absl::SimpleAtoi(field.second, &id)) {
      return false;
    }
  }
  *member = rafthttp::MemberId(id).ToHex();
  return id != 0 && !kind->empty();
}

}  // namespace

void AlarmLog::OnStatus(absl::Time time, const std::string& reporter,
                        const Json& event) {
  for (auto& [name, alarm] : alarms_) alarm.reporters.erase(reporter);
  const auto texts = event.find("alarms");
  if (texts != event.end() && texts->is_array()) {
    for (const Json& text : *texts) {
      std::pair<std::string, std::string> name;
      if (!text.is_string() ||
          !ParseAlarm(text.get<std::string>(), &name.first, &name.second) ||
          (alarms_.size() >= kAlarmsMax && alarms_.count(name) == 0)) {
        continue;
      }
      alarms_
          .try_emplace(name,
                       Alarm{has_status_ ? time : absl::InfinitePast(), {}})
          .first->second.reporters.insert(reporter);
    }
  }
  has_status_ = true;
  CheckRevision(time, reporter, event);
  std::erase_if(alarms_, [](const auto& alarm) {
    return alarm.second.reporters.empty();
  });
}

void AlarmLog::OnOperation(absl::Time time, const Json& op) {
  if (TextOf(op, "kind") != "alarm") return;
  const std::pair name = {TextOf(op, "alarm"), TextOf(op, "member")};
  const std::string action = TextOf(op, "action");
  if (action == "deactivate") alarms_.erase(name);
  if (action != "activate" || alarms_.size() >= kAlarmsMax) return;
  alarms_.try_emplace(name, Alarm{time, {}}).first->second.reporters.insert("");
}

void AlarmLog::OnObject(uint64_t index, const Json& op) {
  const auto compare = op.find("compare");
  if (compare == op.end() || !compare->is_array() || compare->empty()) return;
  const uint64_t expected = NumberOf(compare->front(), "modRevision");
  if (expected <= expected_) return;
  expected_ = expected;
  expected_at_ = index;
}

void AlarmLog::CheckRevision(absl::Time time, const std::string& reporter,
                             const Json& event) {
  const uint64_t revision = NumberOf(event, "revision");
  if (revision == 0) return;
  uint64_t& due = due_[reporter];
  if (revision < due) {
    stale_cache_ =
        StaleCache{.since = stale_cache_ ? stale_cache_->since : time,
                   .last = time,
                   .expected = due,
                   .revision = revision};
  } else if (stale_cache_ && time - stale_cache_->last > kStaleCacheTime) {
    stale_cache_.reset();
  }
  // The revision of a status can be older than its index, so the next one
  // counts.
  due = NumberOf(event, "appliedIndex") >= expected_at_
            ? std::exchange(expected_, 0)
            : 0;
}

Json AlarmLog::ToJson() const {
  Json list = Json::array();
  for (const auto& [name, alarm] : alarms_) {
    list.push_back({{"type", name.first}, {"member", name.second}});
    if (alarm.since == absl::InfinitePast()) continue;
    list.back()["since"] = JsonTime(alarm.since);
  }
  if (stale_cache_) {
    list.push_back({{"type", "stale_cache"},
                    {"since", JsonTime(stale_cache_->since)},
                    {"expected", JsonNumber(stale_cache_->expected)},
                    {"revision", JsonNumber(stale_cache_->revision)}});
  }
  return list;
}

}  // namespace rafthttpctl
