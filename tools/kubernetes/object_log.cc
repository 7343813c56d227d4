#include "tools/kubernetes/object_log.h"

#include <algorithm>
#include <set>
#include <utility>

namespace rafthttpctl::kubernetes {
namespace {

constexpr size_t kObjectsMax = 20000;
constexpr size_t kLeasesMax = 20000;

// The API server makes these entries itself.
bool IsProgram(const Manager& manager) {
  return !manager.name.empty() && manager.name != "before-first-apply" &&
         manager.name != "ancient-changes";
}

// Returns the only name in `names`; an empty text if there are others.
std::string Only(const std::set<std::string>& names) {
  return names.size() == 1 ? *names.begin() : "";
}

int64_t NewestOf(const Object& object) {
  int64_t newest = 0;
  for (const Manager& manager : object.managers) {
    if (IsProgram(manager)) newest = std::max(newest, manager.seconds);
  }
  return newest;
}

std::set<std::string> ManagersAt(const Object& object, int64_t seconds) {
  std::set<std::string> names;
  for (const Manager& manager : object.managers) {
    if (IsProgram(manager) && manager.seconds == seconds) {
      names.insert(manager.name);
    }
  }
  return names;
}

}  // namespace

std::string LastWriter(const Object& object) {
  return Only(ManagersAt(object, NewestOf(object)));
}

std::string ObjectLog::WriterOf(const Object* last, const Object& now,
                                bool is_created) const {
  if (is_created) return LastWriter(now);
  if (last != nullptr) {
    std::set<std::string> changed;
    std::set<std::string> grown;
    for (const Manager& manager : now.managers) {
      if (!IsProgram(manager)) continue;
      const auto old = std::find_if(
          last->managers.begin(), last->managers.end(),
          [&](const Manager& other) { return other.IsSame(manager); });
      if (old == last->managers.end() || old->seconds != manager.seconds) {
        changed.insert(manager.name);
      } else if (old->fields_bytes < manager.fields_bytes) {
        grown.insert(manager.name);
      }
    }
    if (!changed.empty()) return Only(changed);
    if (!grown.empty()) return Only(grown);
    if (now.is_marked_for_deletion && !last->is_marked_for_deletion) return "";
    // To bind a Pod changes no entry.
    if (!now.node.empty() && last->node.empty()) return "kube-scheduler";
  }
  const int64_t newest = NewestOf(now);
  return newest > 0 && newest + 1 >= newest_seconds_ ? LastWriter(now) : "";
}

ObjectLog::Known& ObjectLog::Remember(const std::string& key) {
  const auto [place, is_new] = objects_.try_emplace(key);
  if (is_new) {
    order_.push_back(key);
    if (order_.size() > kObjectsMax) {
      objects_.erase(order_.front());
      order_.pop_front();
    }
  }
  return place->second;
}

std::optional<Change> ObjectLog::Put(const std::string& key,
                                     absl::string_view value,
                                     std::optional<int64_t> expected,
                                     int64_t lease) {
  std::optional<Object> object = ParseObject(value);
  if (!object) return std::nullopt;
  Change change;
  change.bytes = value.size();
  const auto known = objects_.find(key);
  const Known* const last = known == objects_.end() ? nullptr : &known->second;
  const bool exists = last != nullptr && last->exists;
  if (expected) {
    change.verb = *expected == 0 ? Change::kCreate : Change::kUpdate;
    // An object gets a higher revision with each write.
    change.is_refused = last != nullptr &&
                        (*expected == 0 ? exists : *expected <= last->expected);
  } else if (exists) {
    change.verb = Change::kUpdate;
  }
  newest_seconds_ = std::max(newest_seconds_, NewestOf(*object));
  change.writer = WriterOf(exists ? &last->object : nullptr, *object,
                           change.verb == Change::kCreate);
  change.object = *object;
  if (change.is_refused) {
    // After a restore, the higher revision may have been the wrong one.
    if (*expected > 0) known->second.expected = *expected;
    return change;
  }
  Known& next = Remember(key);
  next.object = *std::move(object);
  next.exists = true;
  next.expected = std::max(next.expected, expected.value_or(0));
  if (lease != 0 && (leases_.size() < kLeasesMax || leases_.count(lease) > 0)) {
    leases_[lease].push_back(key);
  }
  return change;
}

Change ObjectLog::Delete(const std::string& key,
                         std::optional<int64_t> expected) {
  Change change;
  change.verb = Change::kDelete;
  const auto known = objects_.find(key);
  if (known == objects_.end()) return change;
  change.object = known->second.object;
  change.is_refused = !known->second.exists ||
                      (expected && *expected <= known->second.expected);
  if (!change.is_refused) known->second.exists = false;
  return change;
}

void ObjectLog::Revoke(int64_t lease) {
  const auto keys = leases_.find(lease);
  if (keys == leases_.end()) return;
  for (const std::string& key : keys->second) {
    const auto known = objects_.find(key);
    if (known != objects_.end()) known->second.exists = false;
  }
  leases_.erase(keys);
}

}  // namespace rafthttpctl::kubernetes
