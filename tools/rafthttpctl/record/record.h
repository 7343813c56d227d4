#ifndef TOOLS_RAFTHTTPCTL_RECORD_RECORD_H_
#define TOOLS_RAFTHTTPCTL_RECORD_RECORD_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "nlohmann/json.hpp"
#include "raftpb/raft.pb.h"
#include "tools/rafthttpctl/record/entry_decoder.h"
#include "tools/rafthttpctl/record/kubernetes_entries.h"

namespace rafthttpctl {

// Records are the JSON objects that rafthttpctl prints, one per line. Scripts
// rely on their fields. text.h renders the same records for people.

// How records show the data of an entry, in addition to its `op`.
enum class PayloadMode {
  // No data, and no values in the op.
  kNone,
  // `data` or `dataBase64` if there is no op.
  kAuto,
  // `dataBase64`, and `raw` in each record. Both are hidden if the op hides a
  // secret.
  kBase64,
  // `data`, with invalid UTF-8 replaced.
  kUtf8,
};

// Parses none, auto, base64 or utf8; kInvalidArgument otherwise.
absl::StatusOr<PayloadMode> ParsePayloadMode(absl::string_view text);

struct RecordOptions {
  PayloadMode payload = PayloadMode::kAuto;
  // Shared so that options can be copied. Null decodes etcd's requests and
  // hides secrets.
  std::shared_ptr<const EntryDecoder> entries;
  // Describes the objects of Kubernetes; null for no such fields.
  std::shared_ptr<KubernetesEntries> objects;
  // Whether to show the values of these objects. They hold passwords.
  bool shows_objects = false;
  // See OperationOptions. Only for records that are neither printed nor stored.
  bool only_writes = false;
};

// A raft message and its origin.
struct RecordInput {
  // InfinitePast omits the time, for example of a message from a file.
  absl::Time time = absl::InfinitePast();
  std::string source;  // "stream", "learner", ...
  std::string stream;  // "message", "msgapp", ...; empty omits it
  // The size as sent by the peer, also if entries were removed from `message`.
  size_t bytes = 0;
  // The received bytes; needed only for PayloadMode::kBase64.
  absl::string_view raw;
  // For a stream that we joined midway: whether term and index are known.
  std::optional<bool> sync;
  // Must outlive the call.
  const raftpb::Message* message = nullptr;
};

nlohmann::ordered_json MessageRecord(const RecordInput& input,
                                     const RecordOptions& options);

// Parts of a message, for records without a message.
nlohmann::ordered_json EntryJson(const raftpb::Entry& entry,
                                 const RecordOptions& options);
nlohmann::ordered_json SnapshotJson(const raftpb::Snapshot& snapshot);
// Removes stored values at any depth, as PayloadMode::kNone does. Keeps keys.
void DropPayload(nlohmann::ordered_json* json);

// Begins the record of an event; the caller adds the event's own fields.
// Events: "stream_opened", "stream_closed", "dropped", "leader_changed",
// "rewind", "gap", "snapshot_received", "member_stopped", "member_started",
// "cluster_summary", "listening", "identity", "summary".
nlohmann::ordered_json EventRecord(absl::string_view event, absl::Time time);

// Returns a number, or a string above 2^53, where JSON readers may lose digits.
nlohmann::ordered_json JsonNumber(uint64_t number);

// Formats `time` as RFC 3339 with microseconds, in UTC.
std::string JsonTime(absl::Time time);

// Returns `record` as one line without its line feed. Never fails: invalid
// UTF-8 is replaced, and characters that control a terminal are escaped.
std::string ToLine(const nlohmann::ordered_json& record);

// Parses a line of ToLine, or of another program.
//   kInvalidArgument  not one JSON object, or nested deeper than any record
absl::StatusOr<nlohmann::ordered_json> ParseLine(absl::string_view line);

// Returns kInvalidArgument if a newer program has made `record`, which may mean
// something else then.
absl::Status CheckVersion(const nlohmann::ordered_json& record);

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_RECORD_RECORD_H_
