#include "tools/rafthttpctl/model/write_totals.h"

#include <cstddef>
#include <utility>

#include "tools/kubernetes/key.h"
#include "tools/rafthttpctl/model/key_sketch.h"

namespace rafthttpctl {
namespace {

constexpr size_t kTotalsMax = 1000;

}  // namespace

void WriteTotals::Add(std::string_view key, uint64_t bytes,
                      const std::string& writer) {
  kubernetes::KeyParts parts = kubernetes::SplitKey({key.data(), key.size()});
  if (parts.resource.empty()) parts.resource = std::string(PrefixesOf(key)[0]);
  auto place = std::tuple(std::move(parts.resource),
                          std::move(parts.name_space), writer);
  if (totals_.size() >= kTotalsMax && totals_.count(place) == 0) {
    place = {"(others)", "", ""};
  }
  Total& total = totals_[std::move(place)];
  ++total.entries;
  total.bytes += bytes;
}

std::vector<prometheus::MetricFamily> WriteTotals::Collect() const {
  std::vector<prometheus::MetricFamily> families = {
      {"rafthttpctl_entries_total",
       "Entries that write to etcd's keys.",
       prometheus::MetricType::Counter,
       {}},
      {"rafthttpctl_entry_bytes_total",
       "The size of these entries.",
       prometheus::MetricType::Counter,
       {}}};
  for (const auto& [place, total] : totals_) {
    const auto& [resource, name_space, writer] = place;
    const std::vector<prometheus::ClientMetric::Label> labels = {
        {"resource", resource}, {"namespace", name_space}, {"writer", writer}};
    for (const bool is_bytes : {false, true}) {
      prometheus::ClientMetric metric;
      metric.label = labels;
      metric.counter.value =
          static_cast<double>(is_bytes ? total.bytes : total.entries);
      families[is_bytes].metric.push_back(std::move(metric));
    }
  }
  return families;
}

}  // namespace rafthttpctl
