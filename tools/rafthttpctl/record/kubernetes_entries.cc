#include "tools/rafthttpctl/record/kubernetes_entries.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "raftpb/message_type.h"
#include "tools/etcdpb/op_fields.h"
#include "tools/etcdpb/operation.h"
#include "tools/etcdpb/raft_internal.pb.h"
#include "tools/etcdpb/rpc.pb.h"
#include "tools/etcdpb/terminal_text.h"
#include "tools/kubernetes/key.h"

namespace rafthttpctl {

using etcdserverpb::Compare;
using etcdserverpb::InternalRaftRequest;
using Json = nlohmann::ordered_json;
using kubernetes::Change;

namespace {

constexpr size_t kKnownMax = 2000;
constexpr int kTxnNestingMax = 50;
constexpr absl::string_view kVerbs[] = {"", "create", "update", "delete"};

void Set(Json& json, const char* name, const std::string& text) {
  // A log may contain anything.
  if (!text.empty() && IsUtf8(text)) json[name] = text;
}

Json JsonOf(const Change& change, const std::string& key) {
  const kubernetes::Object& object = change.object;
  const kubernetes::KeyParts parts = object.kind.empty() || object.name.empty()
                                         ? kubernetes::SplitKey(key)
                                         : kubernetes::KeyParts();
  Json json = ObjectWithRoom(9);
  Set(json, "verb", std::string(kVerbs[change.verb]));
  Set(json, "kind", object.kind);
  if (object.kind.empty()) Set(json, "resource", parts.resource);
  Set(json, "apiVersion", object.api_version);
  Set(json, "namespace",
      object.kind.empty() ? parts.name_space : object.name_space);
  Set(json, "name", object.name.empty() ? parts.name : object.name);
  Set(json, "writer", change.writer);
  Set(json, "owner", object.owner);
  Set(json, "encryption", object.encryption);
  if (change.verb != Change::kDelete) json["bytes"] = change.bytes;
  if (change.is_refused) json["refused"] = true;
  return json;
}

// Returns the revision that `key` must have; nullopt if any will do.
std::optional<int64_t> ExpectedOf(const etcdserverpb::TxnRequest& txn,
                                  const std::string& key) {
  for (const Compare& compare : txn.compare()) {
    if (compare.target() == Compare::MOD && compare.key() == key) {
      return compare.mod_revision();
    }
  }
  return std::nullopt;
}

// Whether a field of an `op` begins like an object.
bool HoldsObject(const Json& op) {
  const auto text = op.find("value");
  if (text != op.end() && text->is_string()) {
    return kubernetes::IsObject(text->get_ref<const std::string&>());
  }
  const auto base64 = op.find("valueBase64");
  if (base64 == op.end() || !base64->is_string()) return false;
  const auto& value = base64->get_ref<const std::string&>();
  // "k8s\0", "k8s:enc:" and the tag of CBOR.
  return absl::StartsWith(value, "azhzA") ||
         absl::StartsWith(value, "azhzOm") || absl::StartsWith(value, "2dn3");
}

bool HideObjects(Json& op, int depth) {
  if (!op.is_object() || depth > kTxnNestingMax) return false;
  bool has_hidden = false;
  for (const char* const list : {"success", "failure"}) {
    const auto ops = op.find(list);
    if (ops == op.end() || !ops->is_array()) continue;
    for (Json& part : *ops) has_hidden |= HideObjects(part, depth + 1);
  }
  if (!op.contains("value") && !op.contains("valueBase64")) return has_hidden;
  const auto key = op.find("key");
  const bool is_object_key =
      key != op.end() && key->is_string() &&
      kubernetes::IsObjectKey(key->get_ref<const std::string&>());
  if (!is_object_key && !HoldsObject(op)) return has_hidden;
  op.erase("valueBase64");
  op["value"] = kRedacted;
  return true;
}

}  // namespace

bool MayHoldObject(absl::string_view data) {
  return absl::StrContains(data, absl::string_view("k8s\0", 4)) ||
         absl::StrContains(data, "k8s:enc:") ||
         absl::StrContains(data, "apiVersion") ||
         absl::StrContains(data, "/registry/") ||
         absl::StrContains(data, "/bootstrap/") ||
         absl::StrContains(data, "kubernetes.io/");
}

bool HideObjects(Json& op) { return HideObjects(op, 0); }

Json KubernetesEntries::Describe(const raftpb::Entry& entry) {
  // The changes of a watch have no index.
  if (entry.index() == 0) return Read(entry);
  const std::pair<uint64_t, uint64_t> place = {entry.term(), entry.index()};
  const auto known = known_.find(place);
  if (known != known_.end()) return known->second;
  if (known_.size() >= kKnownMax) known_.erase(known_.begin());
  return known_[place] = Read(entry);
}

Json KubernetesEntries::Read(const raftpb::Entry& entry) {
  InternalRaftRequest request;
  // Nothing else is parsed a second time. The shortest requests revoke leases.
  constexpr size_t kRevokeBytesMax = 100;
  if (raftpb::EntryTypeNumber(entry) != raftpb::EntryNormal ||
      (entry.data().size() > kRevokeBytesMax && !MayHoldObject(entry.data())) ||
      !request.ParseFromString(entry.data())) {
    return Json();
  }
  if (request.has_lease_revoke()) {
    log_.Revoke(request.lease_revoke().id());
    return Json();
  }
  const auto put = [this](const etcdserverpb::PutRequest& write,
                          std::optional<int64_t> expected) {
    const auto change =
        log_.Put(write.key(), write.value(), expected, write.lease());
    return change ? JsonOf(*change, write.key()) : Json();
  };
  const auto erase = [this](const std::string& key,
                            std::optional<int64_t> expected) {
    return kubernetes::IsObjectKey(key)
               ? JsonOf(log_.Delete(key, expected), key)
               : Json();
  };
  if (request.has_put()) return put(request.put(), std::nullopt);
  if (request.has_delete_range() &&
      request.delete_range().range_end().empty()) {
    return erase(request.delete_range().key(), std::nullopt);
  }
  // The API server writes one object in each transaction.
  if (request.txn().success_size() != 1) return Json();
  const etcdserverpb::RequestOp& part = request.txn().success(0);
  if (part.has_request_put()) {
    const auto& write = part.request_put();
    return put(write, ExpectedOf(request.txn(), write.key()));
  }
  if (part.has_request_delete_range()) {
    const std::string& key = part.request_delete_range().key();
    return erase(key, ExpectedOf(request.txn(), key));
  }
  return Json();
}

}  // namespace rafthttpctl
