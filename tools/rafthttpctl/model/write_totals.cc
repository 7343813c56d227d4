#include "tools/rafthttpctl/model/write_totals.h"

#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "tools/kubernetes/key.h"
#include "tools/rafthttpctl/model/key_sketch.h"

namespace rafthttpctl {
namespace {

constexpr size_t kTotalsMax = 1000;

std::string LabelValue(const std::string& text) {
  return absl::StrCat(
      "\"",
      absl::StrReplaceAll(text,
                          {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}}),
      "\"");
}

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

std::string WriteTotals::MetricsText() const {
  std::string text;
  const auto add = [&](const char* name, const char* help,
                       uint64_t Total::*count) {
    absl::StrAppend(&text, "# HELP ", name, " ", help, "\n# TYPE ", name,
                    " counter\n");
    for (const auto& [place, total] : totals_) {
      const auto& [resource, name_space, writer] = place;
      absl::StrAppend(&text, name, "{namespace=", LabelValue(name_space),
                      ",resource=", LabelValue(resource),
                      ",writer=", LabelValue(writer), "} ", total.*count, "\n");
    }
  };
  add("rafthttpctl_entries_total", "Entries that write to etcd's keys.",
      &Total::entries);
  add("rafthttpctl_entry_bytes_total", "The size of these entries.",
      &Total::bytes);
  return text;
}

}  // namespace rafthttpctl
