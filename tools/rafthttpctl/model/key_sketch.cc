#include "tools/rafthttpctl/model/key_sketch.h"

#include <algorithm>
#include <map>

#include "absl/strings/match.h"
#include "tools/kubernetes/key.h"

namespace rafthttpctl {
namespace {

constexpr size_t kItemsMax = 2000;
constexpr size_t kDepthMax = 6;
constexpr size_t kPrefixNamesMax = 8;  // of a prefix
// Keys may have 1.5 MiB.
constexpr size_t kKeyBytesMax = 256;
// A row that covers less than this share of all entries is not shown alone.
constexpr double kShareMin = 0.1;
// The same for the last seconds.
constexpr double kStormShareMin = 0.3;
// A row that covers more than this says nothing. It is split into parts of at
// least the second share.
constexpr double kShareMax = 0.5;
constexpr double kPartMin = 0.02;

void CountName(const std::string& name, KeySketch::Names& names) {
  if (name.empty()) return;
  const auto known =
      std::find_if(names.begin(), names.end(),
                   [&](const auto& other) { return other.first == name; });
  if (known != names.end()) {
    ++known->second;
  } else if (names.size() < kPrefixNamesMax) {
    names.emplace_back(name, 1);
  }
}

KeySketch::Names Sorted(KeySketch::Names names) {
  std::stable_sort(
      names.begin(), names.end(),
      [](const auto& a, const auto& b) { return a.second > b.second; });
  return names;
}

double CostOf(double entries, double bytes) { return entries + bytes / 1024; }

// Whether other keys may lie below `prefix`.
bool IsFolder(absl::string_view prefix) {
  return absl::StrContains("/:._-", prefix.back());
}

// Whether PrefixesOf(key) can have `prefix`. "lock" is a key beside "lock/a".
bool Contains(absl::string_view prefix, absl::string_view key) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  return key.size() > prefix.size() && absl::StartsWith(key, prefix) &&
         (IsFolder(prefix) ||
          (is_digit(key[prefix.size()]) && !is_digit(prefix.back())));
}

// The cost of a prefix, or of all keys.
struct Weight {
  double cost = 0;    // since the start
  double recent = 0;  // the cost per second
  double entries = 0;
  double bytes = 0;
  double entries_per_second = 0;
  double bytes_per_second = 0;

  void Add(const Weight& other, double sign = 1) {
    const auto add = [sign](double& sum, double more) {
      sum = std::max(0.0, sum + sign * more);
    };
    add(cost, other.cost);
    add(recent, other.recent);
    add(entries, other.entries);
    add(bytes, other.bytes);
    add(entries_per_second, other.entries_per_second);
    add(bytes_per_second, other.bytes_per_second);
  }
  void Subtract(const Weight& other) { Add(other, -1); }
};

// A prefix in the tree of all prefixes.
struct Node {
  const std::string* prefix;
  Weight weight;
  std::vector<size_t> children;
};

}  // namespace

std::vector<std::string_view> PrefixesOf(std::string_view key) {
  key = key.substr(0, kKeyBytesMax);
  std::vector<std::string_view> prefixes;
  const bool has_path = key.find('/', 1) != key.npos;
  const std::string_view marks = has_path ? "/" : ":._-";
  size_t at = 1;
  while (prefixes.size() + 1 < kDepthMax &&
         (at = key.find_first_of(marks, at)) != key.npos) {
    prefixes.push_back(key.substr(0, ++at));
  }
  const size_t letters = key.find_last_not_of("0123456789") + 1;
  if (!has_path && letters > 0 &&
      (prefixes.empty() || prefixes.back().size() < letters)) {
    prefixes.push_back(key.substr(0, letters));
  }
  if (prefixes.empty() || prefixes.back() != key) prefixes.push_back(key);
  return prefixes;
}

void KeySketch::Add(absl::Time time, std::string_view key, uint64_t bytes,
                    const std::string& writer, const std::string& owner) {
  for (const std::string_view prefix : PrefixesOf(key)) {
    Count(time, prefix, bytes, writer, owner);
  }
}

void KeySketch::Count(absl::Time time, std::string_view prefix, uint64_t bytes,
                      const std::string& writer, const std::string& owner) {
  auto found = items_.find(prefix);
  if (found == items_.end()) {
    Item item;
    if (items_.size() >= kItemsMax) {
      const auto cheapest = order_.begin();
      const auto old = items_.find(*cheapest->second);
      item.entries = item.error = old->second.entries;
      item.cost = item.cost_error = old->second.cost;
      items_.erase(old);
      order_.erase(cheapest);
    }
    found = items_.emplace(prefix, item).first;
    found->second.place = order_.emplace(item.cost, &found->first).first;
  }
  Item& item = found->second;
  ++item.entries;
  item.bytes += bytes;
  item.cost += CostOf(1, static_cast<double>(bytes));
  CountName(writer, item.writers);
  CountName(owner, item.owners);
  item.entry_rate.Add(time, 1);
  item.byte_rate.Add(time, static_cast<double>(bytes));
  auto node = order_.extract(item.place);
  node.value().first = item.cost;
  item.place = order_.insert(std::move(node)).position;
}

std::vector<KeySketch::Row> KeySketch::Hottest(absl::Time now, bool since_start,
                                               size_t rows_max) const {
  // Ordered, so that a prefix comes just before those that it contains.
  const std::map<std::string, const Item*> ordered = [this] {
    std::map<std::string, const Item*> result;
    for (const auto& [prefix, item] : items_) result.emplace(prefix, &item);
    return result;
  }();
  std::vector<Node> nodes;
  std::vector<size_t> open;  // the prefixes that contain the current one
  std::vector<size_t> rows;
  Weight total;
  for (const auto& [prefix, item] : ordered) {
    while (!open.empty() && !Contains(*nodes[open.back()].prefix, prefix)) {
      open.pop_back();
    }
    const size_t node = nodes.size();
    Weight weight = {
        .cost = item->cost - item->cost_error,
        .entries = static_cast<double>(item->entries - item->error),
        .bytes = static_cast<double>(item->bytes),
        .entries_per_second = item->entry_rate.PerSecond(now),
        .bytes_per_second = item->byte_rate.PerSecond(now)};
    weight.recent = CostOf(weight.entries_per_second, weight.bytes_per_second);
    nodes.push_back({&prefix, weight, {}});
    if (open.empty()) {
      rows.push_back(node);
      total.Add(nodes[node].weight);
    } else {
      nodes[open.back()].children.push_back(node);
    }
    open.push_back(node);
  }
  // Nobody writes now, so only the totals say something.
  if (total.recent == 0) since_start = true;
  // The counts since the start decide which rows there are, so that these
  // change rarely. A storm that has just begun gets its row at once.
  const auto is_heavy = [&](const Weight& weight) {
    return weight.cost >= kShareMin * total.cost ||
           (!since_start && weight.recent >= kStormShareMin * total.recent);
  };
  // Replaces a prefix by the longer ones below it, while these explain it.
  std::vector<size_t> result;
  Weight others;
  while (!rows.empty()) {
    const size_t node = rows.back();
    rows.pop_back();
    std::vector<size_t> heavy;
    Weight rest = nodes[node].weight;
    for (const size_t child : nodes[node].children) {
      // A folder that explains all of this one is as good, and says more.
      const bool is_all =
          IsFolder(*nodes[child].prefix) &&
          nodes[child].weight.cost >= (1 - kShareMin) * nodes[node].weight.cost;
      if (!is_all && !is_heavy(nodes[child].weight)) continue;
      heavy.push_back(child);
      rest.Subtract(nodes[child].weight);
    }
    const double cost = nodes[node].weight.cost;
    if (rest.cost > kShareMin * cost && cost > kShareMax * total.cost) {
      heavy.clear();
      rest = nodes[node].weight;
      for (const size_t child : nodes[node].children) {
        // A single key must be heavy to get its own row.
        const bool is_folder = IsFolder(*nodes[child].prefix);
        if (!is_heavy(nodes[child].weight) &&
            (!is_folder || nodes[child].weight.cost < kPartMin * total.cost)) {
          continue;
        }
        heavy.push_back(child);
        rest.Subtract(nodes[child].weight);
      }
      // Many small keys have nothing in common but this prefix.
      if (rest.cost > kShareMax * cost) heavy.clear();
    } else if (rest.cost > kShareMin * cost) {
      heavy.clear();
    }
    if (heavy.empty()) {
      result.push_back(node);
    } else {
      rows.insert(rows.end(), heavy.begin(), heavy.end());
      others.Add(rest);
    }
  }
  std::sort(result.begin(), result.end(), [&](size_t a, size_t b) {
    const Weight& left = nodes[a].weight;
    const Weight& right = nodes[b].weight;
    return since_start ? left.cost > right.cost : left.recent > right.recent;
  });
  while (result.size() > rows_max) {
    others.Add(nodes[result.back()].weight);
    result.pop_back();
  }
  std::vector<Row> hottest;
  for (const size_t node : result) {
    const std::string& prefix = *nodes[node].prefix;
    const Item& item = *ordered.at(prefix);
    hottest.push_back({.prefix = prefix,
                       .meaning = kubernetes::MeaningOf(prefix),
                       .entries_per_second = item.entry_rate.PerSecond(now),
                       .bytes_per_second = item.byte_rate.PerSecond(now),
                       .entries = item.entries,
                       .bytes = item.bytes,
                       .error = item.error,
                       .writers = Sorted(item.writers)});
    const Names owners = Sorted(item.owners);
    if (!owners.empty() && 2 * owners[0].second > item.entries) {
      hottest.back().owner = owners[0].first;
    }
  }
  if (others.entries >= 1) {
    hottest.push_back({.prefix = "(others)",
                       .meaning = "",
                       .entries_per_second = others.entries_per_second,
                       .bytes_per_second = others.bytes_per_second,
                       .entries = static_cast<uint64_t>(others.entries),
                       .bytes = static_cast<uint64_t>(others.bytes)});
  }
  return hottest;
}

}  // namespace rafthttpctl
