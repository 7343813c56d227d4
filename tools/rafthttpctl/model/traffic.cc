#include "tools/rafthttpctl/model/traffic.h"

#include <algorithm>
#include <cmath>
#include <iterator>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "tools/rafthttpctl/model/json_fields.h"
#include "tools/rafthttpctl/record/record.h"

namespace rafthttpctl {

using Json = nlohmann::ordered_json;
using Fold = Timeline::Fold;

namespace {

constexpr size_t kMembersMax = 100;
constexpr size_t kKindsMax = 100;
constexpr size_t kAppendsMax = 1000;
constexpr size_t kSamplesMax = 4000;
constexpr size_t kLargestMax = 10;
constexpr size_t kListMax = 200;
// etcd's members are asked once a second, one after the other.
constexpr absl::Duration kReportAgeMax = absl::Seconds(3);
// A heartbeat that has no answer by then gets none.
constexpr absl::Duration kAnswerTime = absl::Seconds(5);
// A member is slow if it is silent for longer, or lacks more.
constexpr absl::Duration kSilenceMax = absl::Seconds(4);
constexpr absl::Duration kLagTimeMax = absl::Seconds(2);
// A member answers late if it needs at least this time, and so many times as
// long as another one.
constexpr absl::Duration kLateMin = absl::Milliseconds(30);
constexpr double kLateRatio = 5;
constexpr uint64_t kLagEntriesMax = 1000;
// A member is slow if an entry is still not applied in so many reports.
constexpr size_t kLateReports = 3;
// How much a new value changes an average.
constexpr double kNewShare = 0.1;

absl::Time TimeOf(const Json& record) {
  absl::Time time;
  const std::string text = TextOf(record, "time");
  return absl::ParseTime(absl::RFC3339_full, text, &time, nullptr) &&
                 time > absl::UnixEpoch() && time != absl::InfiniteFuture()
             ? time
             : absl::InfinitePast();
}

// Calls `visit` for each key that `op` writes. Of a transaction, assumes that
// its comparison succeeds, as Kubernetes does.
template <typename Visit>
void ForEachKey(const Json& op, const Visit& visit) {
  std::string key = TextOf(op, "key");
  // Keys that are not UTF-8.
  std::string bytes;
  if (key.empty() && absl::Base64Unescape(TextOf(op, "keyBase64"), &bytes)) {
    key = absl::CHexEscape(bytes);
  }
  const std::string kind = TextOf(op, "kind");
  if (!key.empty() && kind != "range") visit(key);
  const auto success = op.find("success");
  if (success == op.end() || !success->is_array()) return;
  for (const Json& part : *success) {
    if (part.is_object()) ForEachKey(part, visit);
  }
}

}  // namespace

Traffic::Member* Traffic::MemberOf(const std::string& id) {
  const auto found = members_.find(id);
  if (found != members_.end()) return &found->second;
  if (id.empty() || id == "0" || gone_.count(id) > 0 ||
      members_.size() >= kMembersMax) {
    return nullptr;
  }
  return &members_[id];
}

void Traffic::Note(std::deque<Json>& list, Json item) {
  list.push_back(std::move(item));
  if (list.size() > kListMax) list.pop_front();
}

void Traffic::Add(const Json& record) {
  const absl::Time time = TimeOf(record);
  // The summary of `tail` can be written long after the last message.
  if (TextOf(record, "event") == "summary") return;
  if (time == absl::InfinitePast()) {
    messages_ += record.contains("type") ? 1 : 0;
    AddEntries(time, record);
    removed_.clear();
    return;
  }
  if (first_time_ == absl::InfinitePast()) first_time_ = time;
  last_time_ = std::max(last_time_, time);
  if (record.contains("event")) {
    AddEvent(time, record);
  } else if (!record.contains("type")) {
    AddLog(time, record);
  } else {
    AddMessage(time, record);
  }
  for (const std::string& member : removed_) {
    members_.erase(member);
    stalls_.Update(time, member, std::nullopt);
    if (gone_.size() < kMembersMax) gone_.insert(member);
  }
  removed_.clear();
  if (time - checked_at_ >= absl::Seconds(1)) CheckMembers(time);
}

void Traffic::CheckMembers(absl::Time time) {
  checked_at_ = time;
  for (const auto& [id, member] : members_) {
    if (!IsVisible(id, member)) continue;
    timeline_.Add(time, absl::StrCat("lag/", id),
                  static_cast<double>(LagOf(time, member).entries), Fold::kMax);
    stalls_.Update(time, id, StallOf(time, id, member));
  }
}

void Traffic::AddLog(absl::Time time, const Json& record) {
  AddEntries(time, record);
  timeline_.Add(time, "bytes", static_cast<double>(NumberOf(record, "bytes")),
                Fold::kSum);
  const auto entries = record.find("entries");
  if (entries == record.end() || entries->empty()) return;
  // The changes of a watch have no index.
  const uint64_t last = NumberOf(entries->back(), "index");
  if (last > 0) AddSample(time, last);
}

void Traffic::AddMessage(absl::Time time, const Json& record) {
  const std::string type = TextOf(record, "type");
  const std::string from = TextOf(record, "from");
  const std::string to = TextOf(record, "to");
  const uint64_t term = NumberOf(record, "term");
  const uint64_t index = NumberOf(record, "index");
  const auto bytes = static_cast<double>(NumberOf(record, "bytes"));
  const auto entries = record.find("entries");
  const size_t count =
      entries != record.end() && entries->is_array() ? entries->size() : 0;
  ++messages_;
  timeline_.Add(time, absl::StrCat("type/", type), 1, Fold::kSum);
  timeline_.Add(time, "bytes", bytes, Fold::kSum);
  timeline_.Add(
      time,
      {.from = from, .to = to, .type = type, .index = index, .entries = count});
  elections_.OnMessage(time, type, from, to, term, count > 0);

  Member* const sender = MemberOf(from);
  Member* const receiver = MemberOf(to);
  if (sender == nullptr || receiver == nullptr) return;
  sender->heard = std::max(sender->heard, time);
  if (receiver->heard == absl::InfinitePast()) receiver->heard = time;
  sender->term = std::max(sender->term, term);
  sender->by_type[type].Add(time, 1);
  sender->bytes.Add(time, bytes);
  if (TextOf(record, "source") == "learner") receiver->is_tail = true;

  if (type == "MsgApp") {
    AddEntries(time, record);
    // A learner's record has only new entries.
    const uint64_t last =
        count == 0 ? index : NumberOf(entries->back(), "index");
    if (term > append_term_) OnNewTerm(last);
    append_term_ = std::max(append_term_, term);
    sender->index = std::max(sender->index, last);
    if (count > 0) OnAppend(time, to, last);
  } else if (type == "MsgAppResp" && !IsSet(record, "reject")) {
    sees_answers_ = true;
    sender->index = std::max(sender->index, index);
    std::optional<absl::Time> asked;
    while (!sender->appends.empty() && sender->appends.front().first <= index) {
      asked = sender->appends.front().second;
      sender->appends.pop_front();
    }
    if (asked) {
      sender->append_answers.Add(time, time - *asked);
      OnAnswer(time, *sender, from, time - *asked);
    }
  } else if (type == "MsgAppResp") {
    ++sender->rejections;
  } else if (type == "MsgHeartbeat") {
    if (receiver->heartbeat_at != absl::InfinitePast()) {
      const double interval =
          absl::ToDoubleSeconds(time - receiver->heartbeat_at);
      timeline_.Add(time, absl::StrCat("gap/", to), interval * 1000,
                    Fold::kMax);
      if (receiver->interval == 0) receiver->interval = interval;
      receiver->jitter += kNewShare * (std::abs(interval - receiver->interval) -
                                       receiver->jitter);
      receiver->interval += kNewShare * (interval - receiver->interval);
    }
    receiver->heartbeat_at = time;
    // A member that was away does not answer the old ones.
    if (!receiver->asked || time - *receiver->asked > kAnswerTime) {
      receiver->asked = time;
    }
  } else if (type == "MsgHeartbeatResp" && sender->asked) {
    const absl::Duration answer = time - *std::exchange(sender->asked, {});
    sender->heartbeat_answers.Add(time, answer);
    OnAnswer(time, *sender, from, answer);
  } else if (type == "MsgSnap") {
    Note(snapshots_, {{"time", JsonTime(time)},
                      {"from", from},
                      {"to", to},
                      {"bytes", bytes}});
  }
}

// The new leader replaces the entries that only the old one has.
void Traffic::OnNewTerm(uint64_t last) {
  for (auto& [id, member] : members_) {
    member.index = std::min(member.index, last);
  }
  while (!samples_.empty() && samples_.back().index > last) samples_.pop_back();
}

void Traffic::OnAppend(absl::Time time, const std::string& to, uint64_t last) {
  Member& receiver = members_[to];
  receiver.appends.emplace_back(last, time);
  // A learner's answers are not among the records.
  if (receiver.appends.size() > kAppendsMax) receiver.appends.pop_front();
  AddSample(time, last);
}

void Traffic::AddSample(absl::Time time, uint64_t last) {
  if (!samples_.empty() && samples_.back().index >= last) return;
  samples_.push_back({last, entry_bytes_, time});
  if (samples_.size() <= kSamplesMax) return;
  // Keeps every second one.
  for (size_t i = 0; i < samples_.size() / 2; ++i) {
    samples_[i] = samples_[2 * i + 1];
  }
  samples_.resize(samples_.size() / 2);
}

void Traffic::OnAnswer(absl::Time time, Member& member, const std::string& id,
                       absl::Duration round_trip) {
  if (!member.round_trip) member.round_trip = round_trip;
  *member.round_trip += kNewShare * (round_trip - *member.round_trip);
  timeline_.Add(time, absl::StrCat("roundTrip/", id),
                absl::ToDoubleMilliseconds(round_trip), Fold::kMax);
}

bool Traffic::IsVisible(const std::string& id, const Member& member) const {
  // A filter may hide the answers.
  if (is_filtered_ || member.is_tail) return false;
  return sees_answers_ || id == elections_.leader() ||
         (!member.etcd.is_null() && reported_at_ != absl::InfinitePast());
}

Traffic::Lag Traffic::LagOf(absl::Time now, const Member& member) const {
  Lag lag;
  if (member.index == 0) return lag;
  // A report is compared with what the leader had at that time.
  const bool is_reported = now - member.reported_at < kReportAgeMax;
  lag.entries = is_reported ? member.reported_lag : last_index() - member.index;
  const auto next =
      std::upper_bound(samples_.begin(), samples_.end(), member.index,
                       [](uint64_t index, const Sample& sample) {
                         return index < sample.index;
                       });
  if (lag.entries == 0 || next == samples_.end()) return lag;
  lag.bytes = samples_.back().bytes -
              (next == samples_.begin() ? 0 : std::prev(next)->bytes);
  lag.time = (is_reported ? member.reported_at : now) - next->time;
  return lag;
}

std::optional<absl::Duration> Traffic::AnswerOf(absl::Time now,
                                                const Member& member) {
  const auto answer = member.append_answers.Within(now, 0.5);
  return answer ? answer : member.heartbeat_answers.Within(now, 0.5);
}

std::optional<Stall> Traffic::LateOf(absl::Time now, const std::string& id,
                                     const Member& member) const {
  const auto answer = AnswerOf(now, member);
  if (!answer || *answer < kLateMin) return std::nullopt;
  absl::Duration others = absl::InfiniteDuration();
  for (const auto& [other_id, other] : members_) {
    if (other_id == id) continue;
    others = std::min(others, AnswerOf(now, other).value_or(others));
  }
  if (*answer < kLateRatio * others) return std::nullopt;
  return Stall{
      .since = stalls_.Since(id, now), .answer = *answer, .others = others};
}

std::optional<Stall> Traffic::SlowDiskOf(absl::Time now, const std::string& id,
                                         const Member& member) const {
  const auto sync = member.etcd.find("syncSeconds");
  if (sync == member.etcd.end() || !sync->is_number() ||
      sync->get<double>() < kSlowSyncSeconds) {
    return std::nullopt;
  }
  return Stall{.since = stalls_.Since(id, now),
               .sync = absl::Seconds(sync->get<double>())};
}

std::optional<Stall> Traffic::StallOf(absl::Time now, const std::string& id,
                                      const Member& member) const {
  if (!IsVisible(id, member)) return std::nullopt;
  // If no client API answers, we cannot reach them.
  if (!sees_answers_ && now - reported_at_ > kReportAgeMax) return std::nullopt;
  const Lag lag = LagOf(now, member);
  const bool is_silent =
      member.heard != absl::InfinitePast() && now - member.heard > kSilenceMax;
  if (!is_silent) {
    // This is also why such a member is behind, or answers late.
    if (const auto slow_disk = SlowDiskOf(now, id, member)) return slow_disk;
  }
  if (!is_silent && lag.entries <= kLagEntriesMax && lag.time <= kLagTimeMax) {
    if (member.unapplied.size() < kLateReports) return LateOf(now, id, member);
    return Stall{.since = member.unapplied.front().second,
                 .lag_entries = member.unapplied.back().first -
                                NumberOf(member.etcd, "appliedIndex")};
  }
  return Stall{.since = is_silent ? member.heard : now - lag.time,
               .is_silent = is_silent,
               .lag_entries = lag.entries};
}

uint64_t Traffic::last_index() const {
  uint64_t last = 0;
  for (const auto& [id, member] : members_) last = std::max(last, member.index);
  return last;
}

void Traffic::AddEntries(absl::Time time, const Json& record) {
  const auto entries = record.find("entries");
  if (entries == record.end() || !entries->is_array()) return;
  for (const Json& entry : *entries) {
    if (entry.is_object()) AddEntry(time, entry);
  }
}

void Traffic::AddEntry(absl::Time time, const Json& entry) {
  const std::pair<uint64_t, uint64_t> place = {NumberOf(entry, "term"),
                                               NumberOf(entry, "index")};
  // The changes of a watch have no index, and come once.
  if (place.second > 0) {
    if (place <= counted_) return;
    counted_ = place;
  }
  const uint64_t bytes = NumberOf(entry, "bytes");
  ++entry_count_;
  entry_bytes_ += static_cast<double>(bytes);
  entries_.Add(time, 1);
  timeline_.Add(time, "entries", 1, Fold::kSum);
  const auto op = entry.find("op");
  if (op == entry.end() || !op->is_object()) return;
  const auto object = entry.find("kubernetes");
  const bool is_object = object != entry.end() && object->is_object();
  const Json none;
  AddOperation(time, *op, bytes, is_object ? *object : none);
  if (is_object) alarms_.OnObject(place.second, *op);
  if (largest_.size() == kLargestMax &&
      bytes <= NumberOf(largest_.back(), "bytes")) {
    return;
  }
  std::string first_key;
  ForEachKey(*op, [&](const std::string& key) {
    if (first_key.empty()) first_key = key;
  });
  Json large = {{"key", first_key},
                {"bytes", bytes},
                {"index", JsonNumber(place.second)}};
  if (time != absl::InfinitePast()) large["time"] = JsonTime(time);
  largest_.insert(std::find_if(largest_.begin(), largest_.end(),
                               [&](const Json& other) {
                                 return NumberOf(other, "bytes") < bytes;
                               }),
                  std::move(large));
  if (largest_.size() > kLargestMax) largest_.pop_back();
}

void Traffic::AddOperation(absl::Time time, const Json& op, uint64_t bytes,
                           const Json& object) {
  alarms_.OnOperation(time, op);
  const std::string kind = TextOf(op, "kind");
  if (by_kind_.size() < kKindsMax || by_kind_.count(kind) > 0) {
    by_kind_[kind].Add(time, 1);
  }
  // The keys of a transaction share its size.
  const std::string writer = TextOf(object, "writer");
  const std::string owner = owners_.FirstOwner(object);
  std::vector<std::string> keys;
  ForEachKey(op, [&keys](const std::string& key) { keys.push_back(key); });
  for (const std::string& key : keys) {
    const uint64_t share = bytes / keys.size();
    keys_.Add(time, key, share, writer, owner);
    if (write_totals_ != nullptr) write_totals_->Add(key, share, writer);
  }
  // Leases and other operations without a key appear among the keys.
  if (keys.empty() && !kind.empty()) {
    keys_.Add(time,
              absl::StrCat("(", absl::StrReplaceAll(kind, {{"_", " "}}), ")"),
              bytes);
  }
  const auto changes = op.find("changes");
  if (changes == op.end() || !changes->is_array()) return;
  for (const Json& change : *changes) {
    const std::string node = TextOf(change, "node");
    if (TextOf(change, "type") != "remove_node") {
      gone_.erase(node);
      continue;
    }
    elections_.OnRemoved(time, node);
    removed_.push_back(node);
  }
}

void Traffic::CheckLeader(absl::Time time) {
  bool is_reported = false;
  for (const auto& [id, member] : members_) {
    const std::string leader = TextOf(member.etcd, "leader");
    if (leader.empty() || time - TimeOf(member.etcd) > kReportAgeMax) continue;
    if (leader != "0") return;
    is_reported = true;
  }
  if (is_reported) elections_.OnNoLeader();
}

void Traffic::AddEvent(absl::Time time, const Json& event) {
  elections_.OnEvent(time, event);
  const std::string name = TextOf(event, "event");
  const std::string id = TextOf(event, "member");
  // A failed connection does not prove that there is such a member: etcd may
  // have refused to add it.
  Member* const member = name == "stream_closed" && members_.count(id) == 0
                             ? nullptr
                             : MemberOf(id);
  if (name == "gap") {
    Note(gaps_, {{"time", JsonTime(time)},
                 {"reason", TextOf(event, "reason")},
                 {"after", JsonNumber(NumberOf(event, "after"))},
                 {"until", JsonNumber(NumberOf(event, "until"))}});
  } else if (name == "dropped") {
    const std::string reason = TextOf(event, "reason");
    const uint64_t count = std::max<uint64_t>(1, NumberOf(event, "messages"));
    timeline_.Add(time, absl::StrCat("dropped/", reason),
                  static_cast<double>(count), Fold::kSum);
    timeline_.Add(time, {.from = TextOf(event, "from"),
                         .to = TextOf(event, "to"),
                         .type = TextOf(event, "type"),
                         .is_lost = true});
    Member* const sender = MemberOf(TextOf(event, "from"));
    Member* const receiver = MemberOf(TextOf(event, "to"));
    if (sender != nullptr) sender->dropped[reason] += count;
    if (receiver != nullptr && receiver->heard == absl::InfinitePast()) {
      receiver->heard = time;
    }
  } else if (member == nullptr) {
    return;
  } else if (name == "stream_opened") {
    member->streams[TextOf(event, "stream")] = {time, ""};
  } else if (name == "stream_closed") {
    member->streams[TextOf(event, "stream")] = {time, TextOf(event, "reason")};
    Note(breaks_, {{"time", JsonTime(time)},
                   {"member", id},
                   {"stream", TextOf(event, "stream")},
                   {"reason", TextOf(event, "reason")},
                   {"error", TextOf(event, "error")}});
  } else if (name == "etcd_status") {
    member->name = TextOf(event, "name");
    member->is_learner = IsSet(event, "isLearner");
    member->term = std::max(member->term, NumberOf(event, "term"));
    member->index = std::max(member->index, NumberOf(event, "index"));
    member->etcd = event;
    CheckLeader(time);
    if (event.contains("error")) {
      // It may be down from the start.
      if (member->heard == absl::InfinitePast()) member->heard = time;
    } else {
      alarms_.OnStatus(time, id, event);
      member->heard = std::max(member->heard, time);
      member->reported_at = reported_at_ = time;
      // What the leader had at that time.
      const auto next = std::partition_point(
          samples_.begin(), samples_.end(),
          [&](const Sample& sample) { return sample.time <= time; });
      const uint64_t last =
          next == samples_.begin() ? 0 : std::prev(next)->index;
      member->reported_lag = last - std::min(last, member->index);
      AddSample(time, member->index);
      const uint64_t applied = NumberOf(event, "appliedIndex");
      auto& unapplied = member->unapplied;
      if (applied > 0 && unapplied.size() < kListMax) {
        unapplied.emplace_back(NumberOf(event, "index"), time);
      }
      std::erase_if(unapplied, [applied](const auto& report) {
        return report.first <= applied;
      });
    }
  }
}

}  // namespace rafthttpctl
