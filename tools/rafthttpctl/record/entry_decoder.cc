#include "tools/rafthttpctl/record/entry_decoder.h"

#include <fstream>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/descriptor.pb.h"
#include "google/protobuf/dynamic_message.h"
#include "google/protobuf/stubs/logging.h"
#include "google/protobuf/util/json_util.h"
#include "tools/etcdpb/operation.h"
#include "tools/rafthttpctl/record/json_reader.h"

namespace rafthttpctl {

using Json = nlohmann::ordered_json;

namespace {

// protobuf parses 100 nested messages; each is one or two levels of JSON.
constexpr int kEntryNestingMax = 400;

bool IsConfChange(const raftpb::Entry& entry) {
  return entry.type() == raftpb::EntryConfChange ||
         entry.type() == raftpb::EntryConfChangeV2;
}

// Has the same format as in etcd's decoder.
Json UnknownOp(absl::string_view data) {
  Json op;
  op["kind"] = "unknown";
  op["data"] = absl::Base64Escape(data);
  return op;
}

// Returns etcd's operation if it hides a secret, else null. It is shown in
// place of the data, because the entries may be etcd's although the user chose
// another decoder.
Json SecretOp(const raftpb::Entry& entry, const OperationOptions& options) {
  if (options.show_secrets) return Json();
  Json op = OperationJson(entry, options);
  return IsRedacted(op) ? op : Json();
}

class EtcdDecoder final : public EntryDecoder {
 public:
  explicit EtcdDecoder(OperationOptions options) : options_(options) {}

  Json Decode(const raftpb::Entry& entry) const override {
    return OperationJson(entry, options_);
  }
  bool knows_keys() const override { return true; }

 private:
  const OperationOptions options_;
};

class RawDecoder final : public EntryDecoder {
 public:
  explicit RawDecoder(OperationOptions options) : options_(options) {}

  Json Decode(const raftpb::Entry& entry) const override {
    if (IsConfChange(entry)) return OperationJson(entry, options_);
    return SecretOp(entry, options_);
  }

 private:
  const OperationOptions options_;
};

class ProtoDecoder final : public EntryDecoder {
 public:
  explicit ProtoDecoder(OperationOptions options) : options_(options) {}

  absl::Status Load(const std::string& file, const std::string& type);

  Json Decode(const raftpb::Entry& entry) const override {
    // A leader's first entry has no data in any application.
    if (IsConfChange(entry) || entry.data().empty()) {
      return OperationJson(entry, options_);
    }
    if (Json op = SecretOp(entry, options_); !op.is_null()) return op;
    // Otherwise protobuf logs strings that are not UTF-8 to stderr.
    const google::protobuf::LogSilencer silencer;
    const std::unique_ptr<google::protobuf::Message> message(prototype_->New());
    std::string text;
    if (!message->ParseFromString(entry.data()) ||
        !google::protobuf::util::MessageToJsonString(*message, &text).ok()) {
      return UnknownOp(entry.data());
    }
    // A string field of proto2 may hold any bytes, which can make the JSON
    // invalid.
    absl::StatusOr<Json> json = ReadJson(text, kEntryNestingMax);
    if (!json.ok()) return UnknownOp(entry.data());
    Json op;
    op["kind"] = "proto";
    op["type"] = type_->full_name();
    op["message"] = *std::move(json);
    return op;
  }

 private:
  const OperationOptions options_;
  google::protobuf::DescriptorPool pool_;
  google::protobuf::DynamicMessageFactory factory_{&pool_};
  const google::protobuf::Descriptor* type_ = nullptr;
  const google::protobuf::Message* prototype_ = nullptr;
};

// Collects the first error of protobuf, which would log it otherwise.
class FirstError final
    : public google::protobuf::DescriptorPool::ErrorCollector {
 public:
  void AddError(const std::string& file, const std::string& element,
                const google::protobuf::Message*, ErrorLocation,
                const std::string& text) override {
    if (text_.empty()) text_ = absl::StrCat(file, ": ", element, ": ", text);
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

absl::Status ProtoDecoder::Load(const std::string& file,
                                const std::string& type) {
  std::ifstream in(file, std::ios::binary);
  if (!in) {
    return absl::InvalidArgumentError(
        absl::StrCat("--entries: cannot read ", file));
  }
  google::protobuf::FileDescriptorSet files;
  if (!files.ParseFromIstream(&in) || files.file().empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--entries: ", file,
        " is not a descriptor set; create one with protoc --include_imports "
        "--descriptor_set_out"));
  }
  // protoc lists each file after those that it imports.
  for (const google::protobuf::FileDescriptorProto& one : files.file()) {
    FirstError error;
    if (pool_.BuildFileCollectingErrors(one, &error) == nullptr) {
      return absl::InvalidArgumentError(
          absl::StrCat("--entries: ", file, ": ", error.text()));
    }
  }
  type_ = pool_.FindMessageTypeByName(type);
  if (type_ == nullptr) {
    return absl::InvalidArgumentError(
        absl::StrCat("--entries: ", file, " has no message type ", type));
  }
  prototype_ = factory_.GetPrototype(type_);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::unique_ptr<const EntryDecoder>> NewEntryDecoder(
    absl::string_view spec, bool shows_secrets) {
  OperationOptions options;
  options.show_secrets = shows_secrets;
  if (spec == "etcd") return std::make_unique<EtcdDecoder>(options);
  if (spec == "raw") return std::make_unique<RawDecoder>(options);
  absl::string_view rest = spec;
  // A path may contain colons, the name of a type does not.
  if (const size_t colon = rest.rfind(':');
      absl::ConsumePrefix(&rest, "proto:") && colon > sizeof("proto:") - 1) {
    const absl::string_view file =
        spec.substr(sizeof("proto:") - 1, colon - (sizeof("proto:") - 1));
    const absl::string_view type =
        absl::StripPrefix(spec.substr(colon + 1), ".");
    auto decoder = std::make_unique<ProtoDecoder>(options);
    const absl::Status status =
        decoder->Load(std::string(file), std::string(type));
    if (!status.ok()) return status;
    return decoder;
  }
  return absl::InvalidArgumentError(
      absl::StrCat("--entries \"", spec,
                   "\" is unknown; use etcd, raw or "
                   "proto:DESCRIPTOR_SET:TYPE"));
}

}  // namespace rafthttpctl
