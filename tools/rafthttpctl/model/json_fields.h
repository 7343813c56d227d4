#ifndef TOOLS_RAFTHTTPCTL_MODEL_JSON_FIELDS_H_
#define TOOLS_RAFTHTTPCTL_MODEL_JSON_FIELDS_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/strings/numbers.h"
#include "nlohmann/json.hpp"

namespace rafthttpctl {

// Read the fields of a record, which may come from a file. A missing field, or
// one of another type, reads as empty or 0.

inline std::string TextOf(const nlohmann::ordered_json& record,
                          std::string_view name) {
  const auto found = record.find(name);
  return found != record.end() && found->is_string() ? found->get<std::string>()
                                                     : std::string();
}

// Numbers above 2^53 are strings.
inline uint64_t NumberOf(const nlohmann::ordered_json& record,
                         std::string_view name) {
  const auto found = record.find(name);
  uint64_t number = 0;
  if (found == record.end()) return 0;
  if (found->is_number_integer()) {
    return found->is_number_unsigned() || found->get<int64_t>() >= 0
               ? found->get<uint64_t>()
               : 0;
  }
  if (found->is_string() &&
      !absl::SimpleAtoi(found->get_ref<const std::string&>(), &number)) {
    return 0;
  }
  return number;
}

inline bool IsSet(const nlohmann::ordered_json& record, std::string_view name) {
  const auto found = record.find(name);
  return found != record.end() && found->is_boolean() && found->get<bool>();
}

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_MODEL_JSON_FIELDS_H_
