#include "rafthttp/codec/message_view.h"

#include "absl/strings/str_cat.h"
#include "rafthttp/base/check.h"
#include "rafthttp/codec/message_fields.h"
#include "rafthttp/codec/wire_reader.h"
#include "raftpb/message_type.h"

namespace rafthttp::codec {
namespace {

// Levels of nested messages (responses since etcd 3.6) and groups.
constexpr int kDepthMax = 16;
// Limits repeated fields that are not part of a view, because protobuf would
// need much more memory for them than they have bytes. One byte of a packed ID
// becomes 8 bytes, two bytes of an unknown field become 16, and two bytes of an
// empty response become a complete message.
constexpr size_t kUnviewedFieldsMax = 1 << 16;

constexpr char kForeignWireType[] = "a known field with a foreign wire type";
constexpr char kTooMany[] = "more repeated or unknown fields than any real one";

constexpr uint32_t Bit(uint32_t field) { return uint32_t{1} << field; }

// A visitor that reads the value of the field with `tag`. It leaves entries and
// snapshots to ReadMessage.
class ValueReader {
 public:
  ValueReader(uint32_t tag, WireReader* reader) : tag_(tag), reader_(reader) {}

  // Whether there is a field with this tag. If its value is malformed, the
  // reader has the error.
  bool is_found() const { return is_found_; }

  template <typename T>
  void Number(uint32_t field, T& number, bool) {
    uint64_t value = 0;
    if (tag_ != WireTag(field, kWireVarint)) return;
    is_found_ = true;
    if (reader_->ReadVarint(&value)) number = static_cast<T>(value);
  }
  void Data(uint32_t field, absl::string_view& data, bool) {
    if (tag_ != WireTag(field, kWireBytes)) return;
    is_found_ = true;
    reader_->ReadBytes(&data);
  }
  void Entries(uint32_t, const absl::Span<const EntryView>&) {}
  void Snapshot(uint32_t, const absl::string_view&, bool) {}

 private:
  const uint32_t tag_;
  WireReader* const reader_;
  bool is_found_ = false;
};

// Reads the value of the field with `tag` into `*view`. Skips the field if its
// number is above `field_max`.
template <typename View>
bool ReadField(uint32_t tag, const char* field_at, uint32_t field_max,
               WireReader& reader, View* view) {
  ValueReader value(tag, &reader);
  Visit(*view, value);
  if (value.is_found()) {
    view->fields |= Bit(tag >> 3);
    return reader.error() == nullptr;
  }
  if (tag >> 3 <= field_max) return reader.FailAt(field_at, kForeignWireType);
  return reader.Skip(tag, kDepthMax);
}

bool ReadEntry(WireReader& reader, EntryView* entry) {
  uint32_t tag = 0;
  while (!reader.done()) {
    const char* const field_at = reader.at();
    if (!reader.ReadTag(&tag) ||
        !ReadField(tag, field_at, /*field_max=*/4, reader, entry)) {
      return false;
    }
  }
  return true;
}

// Views do not show all parts of a message. The other parts are only checked,
// so that no decoder refuses them later. These are the types of their fields.
enum class Kind {
  kVarint,
  kBytes,
  kIds,
  kConfState,
  kMetadata,
  kSnapshot,
  kEntry,
  kMessage
};
struct FieldRule {
  uint32_t number;
  Kind kind;
};

absl::Span<const FieldRule> RulesOf(Kind kind) {
  static constexpr FieldRule kConfStateRules[] = {{1, Kind::kIds},
                                                  {2, Kind::kIds},
                                                  {3, Kind::kIds},
                                                  {4, Kind::kIds},
                                                  {5, Kind::kVarint}};
  static constexpr FieldRule kMetadataRules[] = {
      {1, Kind::kConfState}, {2, Kind::kVarint}, {3, Kind::kVarint}};
  static constexpr FieldRule kSnapshotRules[] = {{1, Kind::kBytes},
                                                 {2, Kind::kMetadata}};
  static constexpr FieldRule kEntryRules[] = {{1, Kind::kVarint},
                                              {2, Kind::kVarint},
                                              {3, Kind::kVarint},
                                              {4, Kind::kBytes}};
  static constexpr FieldRule kMessageRules[] = {
      {1, Kind::kVarint},  {2, Kind::kVarint},  {3, Kind::kVarint},
      {4, Kind::kVarint},  {5, Kind::kVarint},  {6, Kind::kVarint},
      {7, Kind::kEntry},   {8, Kind::kVarint},  {9, Kind::kSnapshot},
      {10, Kind::kVarint}, {11, Kind::kVarint}, {12, Kind::kBytes},
      {13, Kind::kVarint}, {14, Kind::kMessage}};
  switch (kind) {
    case Kind::kConfState:
      return kConfStateRules;
    case Kind::kMetadata:
      return kMetadataRules;
    case Kind::kSnapshot:
      return kSnapshotRules;
    case Kind::kEntry:
      return kEntryRules;
    case Kind::kMessage:
      return kMessageRules;
    default:
      return {};
  }
}

// Checks that `reader` contains a valid message of type `kind`. On failure,
// `reader` has the error. `*fields_left` limits the fields for which protobuf
// would allocate memory.
bool CheckMessage(Kind kind, WireReader& reader, int depth_max,
                  size_t* fields_left) {
  uint32_t tag = 0;
  uint64_t value = 0;
  absl::string_view bytes;
  const absl::Span<const FieldRule> rules = RulesOf(kind);
  while (!reader.done()) {
    const char* const field_at = reader.at();
    if (!reader.ReadTag(&tag)) return false;
    const FieldRule* rule = nullptr;
    for (const FieldRule& candidate : rules) {
      if (candidate.number == tag >> 3) rule = &candidate;
    }
    const uint32_t wire_type = tag & 7;
    if (rule == nullptr) {
      if ((*fields_left)-- == 0) return reader.FailAt(field_at, kTooMany);
      if (!reader.Skip(tag, depth_max)) return false;
    } else if (rule->kind == Kind::kVarint) {
      if (wire_type != kWireVarint) {
        return reader.FailAt(field_at, kForeignWireType);
      }
      if (!reader.ReadVarint(&value)) return false;
    } else if (rule->kind == Kind::kIds && wire_type == kWireVarint) {
      if ((*fields_left)-- == 0) return reader.FailAt(field_at, kTooMany);
      if (!reader.ReadVarint(&value)) return false;
    } else {
      if (wire_type != kWireBytes) {
        return reader.FailAt(field_at, kForeignWireType);
      }
      if (!reader.ReadBytes(&bytes)) return false;
      WireReader part(bytes);
      if (rule->kind == Kind::kIds) {
        while (!part.done()) {
          if ((*fields_left)-- == 0) return reader.FailAt(field_at, kTooMany);
          if (!part.ReadVarint(&value)) return reader.FailLike(part);
        }
      } else if (rule->kind != Kind::kBytes) {
        if ((*fields_left)-- == 0) return reader.FailAt(field_at, kTooMany);
        if (depth_max == 0) {
          return reader.FailAt(field_at, "messages nested too deep");
        }
        if (!CheckMessage(rule->kind, part, depth_max - 1, fields_left)) {
          return reader.FailLike(part);
        }
      }
    }
  }
  return true;
}

bool CheckPart(Kind kind, absl::string_view bytes, WireReader& reader,
               size_t* fields_left) {
  WireReader part(bytes);
  return CheckMessage(kind, part, kDepthMax, fields_left) ||
         reader.FailLike(part);
}

constexpr char kTooManyEntries[] = "more entries than the limit";

bool ReadMessage(WireReader& reader, size_t entries_max,
                 std::vector<EntryView>* entries, MessageView* view) {
  size_t unviewed_left = kUnviewedFieldsMax;
  uint32_t tag = 0;
  absl::string_view bytes;
  while (!reader.done()) {
    const char* const field_at = reader.at();
    if (!reader.ReadTag(&tag)) return false;
    switch (tag) {
      case WireTag(MessageView::kEntries, kWireBytes): {
        if (!reader.ReadBytes(&bytes)) return false;
        if (entries->size() == entries_max) {
          return reader.FailAt(field_at, kTooManyEntries);
        }
        EntryView* const entry = &entries->emplace_back();
        WireReader part(Read(bytes, entry));
        if (!ReadEntry(part, entry)) return reader.FailLike(part);
        view->Set(MessageView::kEntries);
        break;
      }
      case WireTag(MessageView::kSnapshot, kWireBytes):
        if (view->has(MessageView::kSnapshot)) {
          return reader.FailAt(field_at, "a second snapshot");
        }
        if (!reader.ReadBytes(&view->snapshot) ||
            !CheckPart(Kind::kSnapshot, view->snapshot, reader,
                       &unviewed_left)) {
          return false;
        }
        view->Set(MessageView::kSnapshot);
        break;
      case WireTag(MessageView::kResponses, kWireBytes):
        if (!reader.ReadBytes(&bytes)) return false;
        if (unviewed_left-- == 0) return reader.FailAt(field_at, kTooMany);
        if (!CheckPart(Kind::kMessage, bytes, reader, &unviewed_left)) {
          return false;
        }
        view->Set(MessageView::kResponses);
        break;
      default:
        if (!ReadField(tag, field_at, MessageView::kResponses, reader, view)) {
          return false;
        }
    }
  }
  return true;
}

absl::Status StatusOf(const WireReader& reader, absl::string_view bytes,
                      uint64_t base_offset, absl::string_view what) {
  const std::string text = absl::StrCat(
      "bad ", what, " at offset ",
      base_offset + static_cast<uint64_t>(reader.error_at() - bytes.data()),
      ": ", reader.error());
  const bool is_over_limit =
      reader.error() == kTooMany || reader.error() == kTooManyEntries;
  return is_over_limit ? absl::ResourceExhaustedError(text)
                       : absl::DataLossError(text);
}

// protobuf stores unknown numbers of an enum field in the unknown fields.
void AddUnknownNumber(int32_t number,
                      google::protobuf::UnknownFieldSet* unknown_fields) {
  unknown_fields->AddVarint(
      1, static_cast<uint64_t>(static_cast<int64_t>(number)));
}

// `*entry` must be empty.
void FillEntry(const EntryView& view, raftpb::Entry* entry) {
  if ((view.fields & Bit(1)) != 0) {
    if (raftpb::EntryType_IsValid(view.type)) {
      entry->set_type(static_cast<raftpb::EntryType>(view.type));
    } else {
      AddUnknownNumber(view.type, entry->mutable_unknown_fields());
    }
  }
  if ((view.fields & Bit(2)) != 0) entry->set_term(view.term);
  if ((view.fields & Bit(3)) != 0) entry->set_index(view.index);
  if ((view.fields & Bit(4)) != 0) {
    // set_data would create a temporary string first.
    entry->mutable_data()->assign(view.data.data(), view.data.size());
  }
}

// Responses are never sent over the network (only etcd 3.6's local threads use
// them), so views do not list them. This function parses them again.
void AddResponses(absl::string_view encoded, raftpb::Message* message) {
  WireReader reader(encoded);
  uint32_t tag = 0;
  absl::string_view bytes;
  while (!reader.done()) {
    CHECK(reader.ReadTag(&tag));
    if (tag == WireTag(MessageView::kResponses, kWireBytes)) {
      CHECK(reader.ReadBytes(&bytes));
      const bool is_parsed = message->add_responses()->ParseFromArray(
          bytes.data(), static_cast<int>(bytes.size()));
      CHECK(is_parsed);
    } else {
      CHECK(reader.Skip(tag, kDepthMax));
    }
  }
}

}  // namespace

void EntryView::CopyTo(raftpb::Entry* entry) const {
  entry->Clear();
  FillEntry(*this, entry);
}

bool MessageView::is_link_heartbeat() const {
  return type == raftpb::MsgHeartbeat && from == 0 && to == 0;
}

[[gnu::flatten]] void MessageView::CopyTo(raftpb::Message* message) const {
  message->Clear();
  if (has(kType)) {
    if (raftpb::MessageType_IsValid(type)) {
      message->set_type(static_cast<raftpb::MessageType>(type));
    } else {
      AddUnknownNumber(type, message->mutable_unknown_fields());
    }
  }
  if (has(kTo)) message->set_to(to);
  if (has(kFrom)) message->set_from(from);
  if (has(kTerm)) message->set_term(term);
  if (has(kLogTerm)) message->set_logterm(log_term);
  if (has(kIndex)) message->set_index(index);
  if (!entries.empty()) {
    message->mutable_entries()->Reserve(static_cast<int>(entries.size()));
    for (const EntryView& entry : entries) {
      FillEntry(entry, message->add_entries());
    }
  }
  if (has(kCommit)) message->set_commit(commit);
  if (has(kSnapshot)) {
    const bool is_parsed = message->mutable_snapshot()->ParseFromArray(
        snapshot.data(), static_cast<int>(snapshot.size()));
    CHECK(is_parsed);
  }
  if (has(kReject)) message->set_reject(reject);
  if (has(kRejectHint)) message->set_rejecthint(reject_hint);
  if (has(kContext)) message->set_context(context.data(), context.size());
  if (has(kVote)) message->set_vote(vote);
  if (has(kResponses)) AddResponses(encoded, message);
}

MessageView LinkHeartbeat() {
  MessageView view;
  view.type = raftpb::MsgHeartbeat;
  view.Set(MessageView::kType);
  return view;
}

EntryView ViewOf(const raftpb::Entry& entry) {
  EntryView view;
  view.type = raftpb::EntryTypeNumber(entry);
  view.term = entry.term();
  view.index = entry.index();
  view.data = entry.data();
  view.fields = Bit(1) | Bit(2) | Bit(3) | (entry.has_data() ? Bit(4) : 0);
  return view;
}

MessageView ViewWithoutSnapshot(const raftpb::Message& message,
                                std::vector<EntryView>* entries) {
  MessageView view;
  view.type = raftpb::TypeNumber(message);
  view.to = message.to();
  view.from = message.from();
  view.term = message.term();
  view.log_term = message.logterm();
  view.index = message.index();
  view.commit = message.commit();
  view.reject = message.reject();
  view.reject_hint = message.rejecthint();
  view.context = message.context();
  view.vote = message.vote();
  view.fields = Bit(MessageView::kType) | Bit(MessageView::kTo) |
                Bit(MessageView::kFrom) | Bit(MessageView::kTerm) |
                Bit(MessageView::kLogTerm) | Bit(MessageView::kIndex) |
                Bit(MessageView::kCommit) | Bit(MessageView::kReject) |
                Bit(MessageView::kRejectHint);
  if (message.entries_size() > 0) view.Set(MessageView::kEntries);
  if (message.has_snapshot()) view.Set(MessageView::kSnapshot);
  if (message.has_context()) view.Set(MessageView::kContext);
  if (message.has_vote()) view.Set(MessageView::kVote);
  if (message.responses_size() > 0) view.Set(MessageView::kResponses);
  entries->clear();
  for (const raftpb::Entry& entry : message.entries()) {
    entries->push_back(ViewOf(entry));
  }
  view.entries = *entries;
  return view;
}

MessageView ViewOf(const raftpb::Message& message, ViewStorage* storage) {
  MessageView view = ViewWithoutSnapshot(message, &storage->entries);
  if (message.has_snapshot()) {
    storage->snapshot = message.snapshot().SerializeAsString();
    view.snapshot = storage->snapshot;
  }
  return view;
}

absl::Status ParseMessage(absl::string_view bytes, const Limits& limits,
                          uint64_t base_offset, std::vector<EntryView>* entries,
                          MessageView* view) {
  entries->clear();
  WireReader reader(Read(bytes, view));
  if (!ReadMessage(reader, limits.entries_max, entries, view)) {
    return StatusOf(reader, bytes, base_offset, "raftpb.Message");
  }
  view->entries = *entries;
  view->encoded = bytes;
  return absl::OkStatus();
}

void TrimEntries(std::vector<EntryView>* entries) {
  // 10 KiB. Raft's batches of small entries are rarely larger.
  constexpr size_t kKeptEntriesMax = 256;
  if (entries->capacity() > kKeptEntriesMax) {
    std::vector<EntryView>().swap(*entries);
  }
}

absl::Status ParseEntry(absl::string_view bytes, uint64_t base_offset,
                        EntryView* view) {
  *view = EntryView();
  WireReader reader(Read(bytes, view));
  if (!ReadEntry(reader, view)) {
    return StatusOf(reader, bytes, base_offset, "raftpb.Entry");
  }
  return absl::OkStatus();
}

absl::Status CheckSnapshot(absl::string_view bytes) {
  WireReader reader(bytes);
  size_t fields_left = kUnviewedFieldsMax;
  if (CheckMessage(Kind::kSnapshot, reader, kDepthMax, &fields_left)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      StatusOf(reader, bytes, 0, "raftpb.Snapshot").message());
}

}  // namespace rafthttp::codec
