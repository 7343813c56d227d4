#ifndef TOOLS_RAFTHTTPCTL_MODEL_WRITE_TOTALS_H_
#define TOOLS_RAFTHTTPCTL_MODEL_WRITE_TOTALS_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>

namespace rafthttpctl {

// Counts what is written, for Prometheus: entries and bytes by resource,
// namespace and program.
//
// Bounds: 1,000 series; later ones are counted as resource "(others)".
class WriteTotals {
 public:
  // `writer` may be empty.
  void Add(std::string_view key, uint64_t bytes, const std::string& writer);

  // Returns Prometheus' text format. We write it ourselves, because Debian has
  // no static prometheus-cpp.
  std::string MetricsText() const;

 private:
  struct Total {
    uint64_t entries = 0;
    uint64_t bytes = 0;
  };
  // By resource, namespace and writer.
  std::map<std::tuple<std::string, std::string, std::string>, Total> totals_;
};

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_MODEL_WRITE_TOTALS_H_
