#ifndef TOOLS_ETCDPB_OP_FIELDS_H_
#define TOOLS_ETCDPB_OP_FIELDS_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "nlohmann/json.hpp"

namespace rafthttpctl {

// Functions that write the fields of an `op` object. They encode every string
// as valid UTF-8, so the JSON can always be serialized.

// Returns an empty object. Without room, it copies all fields when it grows.
nlohmann::ordered_json ObjectWithRoom(size_t fields);

// Returns an op with only the field `kind`.
nlohmann::ordered_json OpOfKind(absl::string_view kind);

// Returns `bytes` if they are UTF-8, else their base64. For items of a list,
// which have no name that could end in "Base64".
std::string TextOrBase64(absl::string_view bytes);

// Sets field `name` if `bytes` are UTF-8, else sets `name`Base64.
void SetBytes(nlohmann::ordered_json& op, const std::string& name,
              absl::string_view bytes);
// Like SetBytes, but does nothing if `bytes` is empty.
void SetBytesIfAny(nlohmann::ordered_json& op, const std::string& name,
                   absl::string_view bytes);
// Like SetBytesIfAny, but writes "(redacted)" unless `is_shown`.
void SetSecretIfAny(nlohmann::ordered_json& op, const std::string& name,
                    absl::string_view bytes, bool is_shown);

// Writes a decimal string, because a JSON number may lose digits.
void SetNumber(nlohmann::ordered_json& op, const std::string& name,
               int64_t value);
void SetNumber(nlohmann::ordered_json& op, const std::string& name,
               uint64_t value);
// Like SetNumber, but does nothing if `value` is 0.
void SetNumberIfAny(nlohmann::ordered_json& op, const std::string& name,
                    int64_t value);
void SetNumberIfAny(nlohmann::ordered_json& op, const std::string& name,
                    uint64_t value);

// Writes a member ID in lower-case hex.
void SetId(nlohmann::ordered_json& op, const std::string& name, uint64_t id);

// Sets the field to true, or does nothing if `value` is false.
void SetFlagIfTrue(nlohmann::ordered_json& op, const std::string& name,
                   bool value);

// Returns `value_name` in lower case. It is empty for unknown enum values; then
// returns the number.
std::string EnumText(absl::string_view value_name, int value);

}  // namespace rafthttpctl

#endif  // TOOLS_ETCDPB_OP_FIELDS_H_
