#include "tools/etcdpb/operation.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "google/protobuf/io/coded_stream.h"
#include "google/protobuf/message.h"
#include "google/protobuf/wire_format_lite.h"
#include "raftpb/conf_change.h"
#include "raftpb/message_type.h"
#include "tools/etcdpb/conf_change_op.h"
#include "tools/etcdpb/internal_request_op.h"
#include "tools/etcdpb/op_fields.h"
#include "tools/etcdpb/raft_internal.pb.h"
#include "tools/etcdpb/v2.pb.h"
#include "tools/etcdpb/v2_request_op.h"
#include "tools/etcdpb/wire_check.h"

namespace rafthttpctl {
namespace {

using ::google::protobuf::internal::WireFormatLite;
using ::google::protobuf::io::CodedInputStream;
using Json = ::nlohmann::ordered_json;

// Enough for a transaction of 10,000 operations. etcd's default limit is 128.
constexpr size_t kFieldsMax = 100'000;

absl::Status Parse(absl::string_view bytes,
                   google::protobuf::Message& message) {
  absl::Status status = CheckWire(bytes, *message.GetDescriptor(), kFieldsMax);
  if (!status.ok()) return status;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return absl::DataLossError("malformed");
  }
  return absl::OkStatus();
}

// Returns whether `bytes`, which we could not decode, may contain a secret.
// They may be damaged or come from a newer etcd. We look for etcd's field
// numbers of user and role requests, and for the v2 API's path of users.
bool MayHoldSecret(absl::string_view bytes) {
  if (absl::StrContains(bytes, "/2/users")) return true;
  CodedInputStream in(reinterpret_cast<const uint8_t*>(bytes.data()),
                      static_cast<int>(bytes.size()));
  while (const uint32_t tag = in.ReadTag()) {
    const int number = WireFormatLite::GetTagFieldNumber(tag);
    if (number >= 1000 && number < 1300) return true;
    if (!WireFormatLite::SkipField(&in, tag)) return false;
  }
  return false;
}

Json Unknown(absl::string_view data, const OperationOptions& options,
             const absl::Status& status = absl::OkStatus()) {
  Json op = OpOfKind("unknown");
  const bool is_hidden = !options.show_secrets && MayHoldSecret(data);
  op["data"] = is_hidden ? kRedacted : absl::Base64Escape(data);
  if (absl::IsResourceExhausted(status)) {
    op["reason"] = std::string(status.message());
  }
  return op;
}

void KeepOnlyWrites(etcdserverpb::InternalRaftRequest& request) {
  if (request.has_put()) request.mutable_put()->clear_value();
  if (!request.has_txn()) return;
  etcdserverpb::TxnRequest& txn = *request.mutable_txn();
  for (etcdserverpb::RequestOp& part : *txn.mutable_success()) {
    if (part.has_request_put()) part.mutable_request_put()->clear_value();
  }
  if (txn.failure_size() == 1 && txn.failure(0).has_request_range())
    txn.clear_failure();
}

Json NormalOp(absl::string_view data, const OperationOptions& options) {
  if (data.empty()) return OpOfKind("empty");
  etcdserverpb::InternalRaftRequest internal;
  const absl::Status status = Parse(data, internal);
  std::optional<Json> op;
  if (status.ok()) {
    if (options.only_writes) KeepOnlyWrites(internal);
    op = InternalRequestOp(internal, options.show_secrets);
  } else if (etcdserverpb::Request v2;
             absl::IsDataLoss(status) && Parse(data, v2).ok()) {
    op = V2RequestOp(v2, options.show_secrets);
  }
  return op.has_value() ? *std::move(op) : Unknown(data, options, status);
}

Json ConfChangeV1EntryOp(absl::string_view data,
                         const OperationOptions& options) {
  raftpb::ConfChange change;
  const absl::Status status = Parse(data, change);
  return status.ok() ? ConfChangeOp(raftpb::AsV2(change))
                     : Unknown(data, options, status);
}

Json ConfChangeV2EntryOp(absl::string_view data,
                         const OperationOptions& options) {
  raftpb::ConfChangeV2 change;
  const absl::Status status = Parse(data, change);
  return status.ok() ? ConfChangeOp(change) : Unknown(data, options, status);
}

// etcd needs the ID of the request, and it must know its body.
// Older versions stop at a request that they do not know.
bool IsNewerThan3_4(const etcdserverpb::InternalRaftRequest& request) {
  return request.has_auth_status() || request.has_cluster_version_set() ||
         request.has_cluster_member_attr_set() ||
         request.has_downgrade_info_set() ||
         request.has_downgrade_version_test();
}

bool CanApplyRequest(absl::string_view data) {
  etcdserverpb::InternalRaftRequest request;
  return Parse(data, request).ok() &&
         (request.id() != 0 || request.has_header()) && !request.has_v2() &&
         !IsNewerThan3_4(request) &&
         InternalRequestOp(request, /*show_secrets=*/false).has_value();
}

// etcd describes a member in the context, except when it removes one.
bool CanApplyChange(const raftpb::ConfChange& change) {
  if (change.type() == raftpb::ConfChangeRemoveNode) return true;
  const Json member =
      Json::parse(change.context(), /*cb=*/nullptr, /*allow_exceptions=*/false);
  const auto id = member.is_object() ? member.find("id") : member.end();
  return id != member.end() && *id == change.node_id();
}

}  // namespace

bool CanApply(const raftpb::Entry& entry) {
  switch (raftpb::EntryTypeNumber(entry)) {
    case raftpb::EntryNormal:
      // The first entry of a new leader has no data.
      return entry.data().empty() || CanApplyRequest(entry.data());
    case raftpb::EntryConfChange: {
      raftpb::ConfChange change;
      return change.ParseFromString(entry.data()) && CanApplyChange(change);
    }
    default:
      return false;
  }
}

Json OperationJson(const raftpb::Entry& entry,
                   const OperationOptions& options) {
  switch (raftpb::EntryTypeNumber(entry)) {
    case raftpb::EntryNormal:
      return NormalOp(entry.data(), options);
    case raftpb::EntryConfChange:
      return ConfChangeV1EntryOp(entry.data(), options);
    case raftpb::EntryConfChangeV2:
      return ConfChangeV2EntryOp(entry.data(), options);
    default:
      return Unknown(entry.data(), options);
  }
}

bool IsRedacted(const Json& op) {
  const auto kind = op.find("kind");
  if (kind == op.end() || !kind->is_string()) return false;
  // A user's own value may be the same text.
  const auto& name = kind->get_ref<const std::string&>();
  if (name != "unknown" && !absl::StartsWith(name, "auth_") &&
      !absl::StartsWith(name, "v2_")) {
    return false;
  }
  return std::any_of(op.begin(), op.end(),
                     [](const Json& field) { return field == kRedacted; });
}

}  // namespace rafthttpctl
