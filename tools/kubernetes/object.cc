#include "tools/kubernetes/object.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "nlohmann/json.hpp"
#include "tools/kubernetes/cbor_text.h"
#include "tools/kubernetes/object.pb.h"

namespace rafthttpctl::kubernetes {
namespace {

using Json = nlohmann::json;

constexpr absl::string_view kProtobuf("k8s\0", 4);
constexpr absl::string_view kCbor = "\xd9\xd9\xf7";
constexpr absl::string_view kEncrypted = "k8s:enc:";

std::optional<Object> FromProtobuf(absl::string_view value) {
  // These keep their memory for the next object.
  thread_local Unknown unknown;
  thread_local AnyObject any;
  thread_local PodSpec pod;
  if (!unknown.ParseFromArray(value.data(), static_cast<int>(value.size())) ||
      !any.ParseFromString(unknown.raw())) {
    return std::nullopt;
  }
  const ObjectMeta& meta = any.metadata();
  Object object;
  object.api_version = unknown.type().api_version();
  object.kind = unknown.type().kind();
  object.name_space = meta.namespace_();
  object.name = meta.name();
  object.is_marked_for_deletion = meta.has_deletion();
  for (const Owner& owner : meta.owners()) {
    if (owner.controller()) {
      object.owner = absl::StrCat(owner.kind(), " ", owner.name());
    }
  }
  object.managers.reserve(static_cast<size_t>(meta.managed_fields_size()));
  for (const Managed& managed : meta.managed_fields()) {
    object.managers.push_back({.name = managed.manager(),
                               .operation = managed.operation(),
                               .api_version = managed.api_version(),
                               .subresource = managed.subresource(),
                               .seconds = managed.time().seconds(),
                               .fields_bytes = managed.fields_v1().size()});
  }
  if (object.kind == "Pod" && pod.ParseFromString(any.spec())) {
    object.node = pod.node_name();
  }
  return object;
}

// Returns the text at `name`; an empty one if there is none.
std::string TextOf(const Json& json, const char* name) {
  const auto found = json.find(name);
  return found != json.end() && found->is_string() ? found->get<std::string>()
                                                   : "";
}

const Json& FieldOf(const Json& json, const char* name) {
  static const Json& none = *new Json();
  const auto found = json.find(name);
  return found == json.end() ? none : *found;
}

std::optional<Object> FromJson(const Json& json) {
  Object object;
  object.api_version = TextOf(json, "apiVersion");
  object.kind = TextOf(json, "kind");
  const Json& meta = FieldOf(json, "metadata");
  if (object.api_version.empty() || object.kind.empty() || !meta.is_object()) {
    return std::nullopt;
  }
  object.name_space = TextOf(meta, "namespace");
  object.name = TextOf(meta, "name");
  object.is_marked_for_deletion = meta.contains("deletionTimestamp");
  for (const Json& owner : FieldOf(meta, "ownerReferences")) {
    if (owner.is_object() && FieldOf(owner, "controller") == true) {
      object.owner =
          absl::StrCat(TextOf(owner, "kind"), " ", TextOf(owner, "name"));
    }
  }
  for (const Json& managed : FieldOf(meta, "managedFields")) {
    if (!managed.is_object()) continue;
    Manager manager = {.name = TextOf(managed, "manager"),
                       .operation = TextOf(managed, "operation"),
                       .api_version = TextOf(managed, "apiVersion"),
                       .subresource = TextOf(managed, "subresource")};
    absl::Time time;
    if (absl::ParseTime(absl::RFC3339_full, TextOf(managed, "time"), &time,
                        nullptr)) {
      manager.seconds = absl::ToUnixSeconds(time);
    }
    manager.fields_bytes = FieldOf(managed, "fieldsV1").dump().size();
    object.managers.push_back(std::move(manager));
  }
  if (object.kind == "Pod")
    object.node = TextOf(FieldOf(json, "spec"), "nodeName");
  return object;
}

// Reads "aescbc:v1:KEY:..." or "kms:v2:PLUGIN:...".
Object FromEncrypted(absl::string_view value) {
  const std::vector<absl::string_view> parts =
      absl::StrSplit(value, absl::MaxSplits(':', 3));
  Object object;
  object.encryption = std::string(parts[0]);
  if (parts.size() > 3) absl::StrAppend(&object.encryption, " ", parts[2]);
  return object;
}

}  // namespace

bool IsObject(absl::string_view value) {
  if (absl::StartsWith(value, kProtobuf) || absl::StartsWith(value, kCbor) ||
      absl::StartsWith(value, kEncrypted)) {
    return true;
  }
  return absl::StartsWith(value, "{") && absl::StrContains(value, "\"kind\"") &&
         absl::StrContains(value, "\"apiVersion\"") &&
         absl::StrContains(value, "\"metadata\"");
}

std::optional<Object> ParseObject(absl::string_view value) {
  if (absl::ConsumePrefix(&value, kProtobuf)) return FromProtobuf(value);
  if (absl::ConsumePrefix(&value, kEncrypted)) return FromEncrypted(value);
  if (!IsObject(value)) return std::nullopt;
  const Json json =
      value.front() == '{'
          ? Json::parse(value, /*cb=*/nullptr, /*allow_exceptions=*/false)
          : Json::from_cbor(WithTextStrings(value), /*strict=*/true,
                            /*allow_exceptions=*/false,
                            Json::cbor_tag_handler_t::ignore);
  return json.is_object() ? FromJson(json) : std::nullopt;
}

}  // namespace rafthttpctl::kubernetes
