#include "tools/rafthttpctl/decode/decode.h"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "nlohmann/json.hpp"
#include "rafthttp/codec/frame_decoder.h"
#include "rafthttp/codec/limits.h"
#include "rafthttp/codec/message_view.h"
#include "rafthttp/codec/message_writer.h"
#include "raftpb/raft.pb.h"
#include "snap/snap_file.h"
#include "tools/etcdpb/terminal_text.h"
#include "tools/rafthttpctl/decode/byte_text.h"
#include "tools/rafthttpctl/decode/recognize.h"
#include "tools/rafthttpctl/decode/snap_decode.h"
#include "tools/rafthttpctl/record/decode_again.h"
#include "tools/rafthttpctl/record/record_splitter.h"
#include "tools/rafthttpctl/view/text.h"
#include "tools/rafthttpctl/wal/wal_reader.h"

namespace rafthttpctl {

using Json = nlohmann::ordered_json;
namespace codec = rafthttp::codec;

namespace {

// The largest message in hex, with blanks between its bytes.
constexpr size_t kInputBytesMax = size_t{3} * (512 << 20);
// One more line counts the other errors.
constexpr int kErrorsShownMax = 5;
constexpr size_t kReadBytes = 64 << 10;
constexpr size_t kQuotedWidthMax = 64;

// Returns the value whose name is `text`.
template <typename Enum>
absl::StatusOr<Enum> FindName(
    absl::string_view text, absl::string_view flag,
    std::initializer_list<std::pair<absl::string_view, Enum>> names) {
  std::string known;
  for (const auto& [name, value] : names) {
    if (name == text) return value;
    absl::StrAppend(&known, known.empty() ? "" : ", ", name);
  }
  return absl::InvalidArgumentError(
      absl::StrCat(flag, " ", MaybeQuoted(text, kQuotedWidthMax),
                   ": unknown value; use one of ", known));
}

// Whether `in` begins with a JSON object, or with an array of objects. Lists of
// numbers, and programs, also begin with brackets. Moves what it reads from
// `in` to `*head`.
bool BeginsWithJson(std::istream& in, std::string* head) {
  const auto is_blank = [](int c) {
    return c != EOF && absl::ascii_isspace(static_cast<unsigned char>(c));
  };
  // Returns the next character after blanks.
  const auto next = [&] {
    while (is_blank(in.peek()) && head->size() < kReadBytes) {
      head->push_back(static_cast<char>(in.get()));
    }
    return in.peek();
  };
  if (next() == '[') {
    head->push_back(static_cast<char>(in.get()));
    if (next() == ']') {
      head->push_back(static_cast<char>(in.get()));
      return next() == EOF;
    }
  }
  if (next() != '{') return false;
  head->push_back(static_cast<char>(in.get()));
  return next() == '"' || next() == '}';
}

// Whether `json` is a record. Logs and other JSON use such names, too.
bool IsRecord(const Json& json) {
  if (json.contains("level") && json.contains("msg")) return false;
  if (json.contains("v") && json.contains("event")) return true;
  const auto type = json.find("type");
  return (type != json.end() && type->is_string() &&
          absl::StartsWith(type->get_ref<const std::string&>(), "Msg")) ||
         json.contains("raw") || json.contains("entries") ||
         json.contains("snapshot");
}

// One run of the verb.
class Run final : private codec::FrameSink {
 public:
  Run(const DecodeOptions& options,
      absl::FunctionRef<absl::Status(absl::string_view)> write,
      std::ostream& err)
      : options_(options),
        name_(MaybeQuoted(options.name, 4 * kQuotedWidthMax)),
        filter_(options.filter),
        write_(write),
        err_(err) {}

  ExitCode Decode(std::istream& in) {
    DecodeInput(in);
    if (errors_ > kErrorsShownMax) {
      err_ << "rafthttpctl: " << name_ << ": " << errors_ - kErrorsShownMax
           << " more errors\n";
    }
    if (is_unreadable_) return ExitCode::kUsage;
    if (!write_status_.ok()) {
      if (absl::IsCancelled(write_status_)) return ExitCode::kDone;
      err_ << "rafthttpctl: " << write_status_.message() << "\n";
      return ExitCode::kCheckFailed;
    }
    if (errors_ == 0) return ExitCode::kDone;
    return decoded_ > 0 ? ExitCode::kCheckFailed : ExitCode::kUsage;
  }

 private:
  void DecodeInput(std::istream& in);
  // Decodes records of `tail -w json`. `head` comes before the rest of `in`.
  void DecodeRecords(std::istream& in, absl::string_view head);
  void DecodeRecord(Json record, absl::string_view place);
  // Appends the rest of the input to `*head`. Returns false if that fails, or
  // if the input is a database.
  bool ReadAll(std::istream& in, std::string* head);
  void DecodeBytes(absl::string_view bytes, absl::string_view place);
  void DecodeMessage(absl::string_view bytes, absl::string_view place);
  void DecodeEntry(absl::string_view bytes, absl::string_view place);
  void DecodeConfChange(absl::string_view bytes, absl::string_view place);
  void DecodeWal(absl::string_view bytes);
  void DecodeSnapFile(absl::string_view bytes, absl::string_view place);
  void PrintEntry(Json entry);
  // Prints a record that is not a message, if it passes the filter.
  void PrintOther(Json record);

  // codec::FrameSink:
  void OnLinkHeartbeat(const codec::MessageView&) override { ++decoded_; }
  void OnMessage(const codec::MessageView& message) override;

  void PrintMessage(const codec::MessageView& view, absl::string_view stream);
  void Print(Json record);
  void Error(absl::string_view place, absl::string_view text);
  void Unreadable(absl::string_view text);
  bool is_over() const { return !write_status_.ok() || is_unreadable_; }

  const DecodeOptions& options_;
  const std::string name_;
  const Filter filter_;
  const absl::FunctionRef<absl::Status(absl::string_view)> write_;
  std::ostream& err_;
  absl::Status write_status_;
  bool is_unreadable_ = false;
  uint64_t decoded_ = 0;
  int errors_ = 0;
  absl::string_view frames_stream_;
};

void Run::DecodeInput(std::istream& in) {
  std::string head;
  if (options_.format == DecodeFormat::kNdjson ||
      (options_.format == DecodeFormat::kAuto && BeginsWithJson(in, &head))) {
    return DecodeRecords(in, head);
  }
  if (!ReadAll(in, &head)) return;
  if (options_.format == DecodeFormat::kAuto && !head.empty() &&
      IsFileOfEtcd(head)) {
    return DecodeBytes(head, "");
  }
  for (const Piece& piece :
       PiecesOf(std::move(head), options_.format, options_.as)) {
    if (is_over()) return;
    if (piece.bytes.ok()) {
      DecodeBytes(*piece.bytes, piece.place);
    } else {
      Error(piece.place, piece.bytes.status().message());
    }
  }
}

bool Run::ReadAll(std::istream& in, std::string* head) {
  std::vector<char> buffer(kReadBytes);
  while (in.good()) {
    in.read(buffer.data(), static_cast<std::streamsize>(buffer.size()));
    head->append(buffer.data(), static_cast<size_t>(in.gcount()));
    if (options_.as == DecodeAs::kAuto && LooksLikeDatabase(*head)) {
      Error("", Check(DecodeAs::kDatabase, *head).message());
      return false;
    }
    if (head->size() > kInputBytesMax) {
      Unreadable("is larger than any message");
      return false;
    }
  }
  if (in.bad()) {
    Unreadable("cannot be read");
    return false;
  }
  return true;
}

void Run::DecodeBytes(absl::string_view bytes, absl::string_view place) {
  // An empty input is no error, but an empty .snap file is one.
  if (bytes.empty() && options_.as != DecodeAs::kSnapFile) return;
  const absl::StatusOr<DecodeAs> as =
      options_.as == DecodeAs::kAuto ? Recognize(bytes) : options_.as;
  if (!as.ok()) return Error(place, as.status().message());
  switch (*as) {
    case DecodeAs::kAuto:
    case DecodeAs::kMessage:
      return DecodeMessage(bytes, place);
    case DecodeAs::kFramesMessage:
    case DecodeAs::kFramesMsgApp: {
      frames_stream_ = *as == DecodeAs::kFramesMessage ? "message" : "msgapp";
      const absl::Status status = DecodeFrames(*as, bytes, *this);
      if (!status.ok()) Error(place, status.message());
      return;
    }
    case DecodeAs::kEntry:
      return DecodeEntry(bytes, place);
    case DecodeAs::kConfChange:
      return DecodeConfChange(bytes, place);
    case DecodeAs::kHardState: {
      const absl::Status status = Check(*as, bytes);
      if (!status.ok()) return Error(place, status.message());
      return PrintOther(WalRecordJson(
          {.type = WalReader::Record::kHardState, .data = bytes}));
    }
    case DecodeAs::kWal:
      return DecodeWal(bytes);
    case DecodeAs::kDatabase:
      return Error(place, Check(*as, bytes).message());
    case DecodeAs::kSnapFile:
      return DecodeSnapFile(bytes, place);
    case DecodeAs::kSnapshot: {
      // A .snap file has a snapshot inside.
      if (rafthttp::snap::DecodeSnapFile(bytes).ok()) {
        return DecodeSnapFile(bytes, place);
      }
      const absl::Status status = codec::CheckSnapshot(bytes);
      raftpb::Snapshot snapshot;
      if (!status.ok() || !snapshot.ParseFromString(std::string(bytes))) {
        return Error(place, status.ok() ? "not a snapshot" : status.message());
      }
      Json record;
      record["v"] = 1;
      record["source"] = "decode";
      record["snapshot"] = SnapshotJson(snapshot);
      return PrintOther(std::move(record));
    }
  }
}

void Run::DecodeSnapFile(absl::string_view bytes, absl::string_view place) {
  const auto snapshot = rafthttp::snap::DecodeSnapFile(bytes);
  if (!snapshot.ok()) return Error(place, snapshot.status().message());
  ++decoded_;
  Json record = SnapFileRecord(*snapshot);
  if (!filter_.Passes(record) || !filter_.KeepKeys(&record)) return;
  write_status_ = write_(options_.is_json ? absl::StrCat(ToLine(record), "\n")
                                          : SnapFileText(record));
}

void Run::PrintOther(Json record) {
  ++decoded_;
  if (filter_.Passes(record) && filter_.KeepKeys(&record)) {
    Print(std::move(record));
  }
}

void Run::DecodeEntry(absl::string_view bytes, absl::string_view place) {
  codec::EntryView view;
  const absl::Status status = codec::ParseEntry(bytes, 0, &view);
  if (!status.ok()) return Error(place, status.message());
  raftpb::Entry entry;
  view.CopyTo(&entry);
  PrintEntry(EntryJson(entry, options_.record));
}

void Run::DecodeConfChange(absl::string_view bytes, absl::string_view place) {
  const auto entry = EntryOfConfChange(bytes);
  if (!entry.ok()) return Error(place, entry.status().message());
  Json json = EntryJson(*entry, options_.record);
  // Only the log knows these.
  json.erase("index");
  json.erase("term");
  PrintEntry(std::move(json));
}

void Run::PrintEntry(Json entry) {
  Json record;
  record["v"] = 1;
  record["source"] = "decode";
  record["entries"] = Json::array({std::move(entry)});
  PrintOther(std::move(record));
}

void Run::DecodeWal(absl::string_view bytes) {
  WalReader reader;
  size_t offset = 0;
  while (!is_over()) {
    const std::string place = absl::StrCat("offset ", offset, ": ");
    const auto record = reader.Read(bytes.substr(offset));
    if (!record.ok()) return Error(place, record.status().message());
    if (!*record) return;
    offset += (*record)->file_bytes;
    if ((*record)->type == WalReader::Record::kEntry) {
      DecodeEntry((*record)->data, place);
    } else if ((*record)->type != WalReader::Record::kChecksum) {
      PrintOther(WalRecordJson(**record));
    }
  }
}

void Run::DecodeMessage(absl::string_view bytes, absl::string_view place) {
  std::vector<codec::EntryView> entries;
  codec::MessageView view;
  const absl::Status status =
      codec::ParseMessage(bytes, {}, 0, &entries, &view);
  if (!status.ok()) return Error(place, status.message());
  PrintMessage(view, "");
}

void Run::OnMessage(const codec::MessageView& message) {
  if (!is_over()) PrintMessage(message, frames_stream_);
}

void Run::PrintMessage(const codec::MessageView& view,
                       absl::string_view stream) {
  ++decoded_;
  raftpb::Message message;
  view.CopyTo(&message);
  std::string raw;
  codec::AppendEncoded(view, &raw);
  RecordInput input;
  input.source = "decode";
  input.stream = std::string(stream);
  input.bytes = raw.size();
  input.raw = raw;
  input.message = &message;
  if (!filter_.Passes(message, input.bytes)) return;
  Json record = MessageRecord(input, options_.record);
  if (filter_.KeepKeys(&record)) Print(std::move(record));
}

void Run::DecodeRecords(std::istream& in, absl::string_view head) {
  RecordSplitter splitter;
  splitter.Add(head);
  std::string text;
  for (bool is_end = false; !is_over();) {
    if (auto record = splitter.Next()) {
      const std::string place = absl::StrCat(splitter.place(), ": ");
      if (record->ok()) {
        DecodeRecord(**std::move(record), place);
      } else {
        Error(place, record->status().message());
      }
      continue;
    }
    if (is_end) return;
    text.clear();
    is_end = !ReadSome(in, &text);
    splitter.Add(text);
    if (in.bad()) {
      return Error("", absl::StrCat("cut or damaged after ", splitter.place()));
    }
    if (is_end) splitter.End();
  }
}

void Run::DecodeRecord(Json record, absl::string_view place) {
  if (const absl::Status status = CheckVersion(record); !status.ok()) {
    return Error(place, status.message());
  }
  if (!IsRecord(record)) {
    return Error(place, record.contains("level")
                            ? "a line of a log, not of tail -w json"
                            : "not a line of tail -w json");
  }
  if (!record.contains("event")) {
    auto decoded = DecodeAgain(std::move(record), options_.record);
    if (!decoded.ok()) return Error(place, decoded.status().message());
    record = *std::move(decoded);
  }
  PrintOther(std::move(record));
}

void Run::Print(Json record) {
  write_status_ =
      write_(options_.is_json
                 ? absl::StrCat(ToLine(record), "\n")
                 : RenderText(record, {.uses_color = options_.uses_color}));
}

void Run::Error(absl::string_view place, absl::string_view text) {
  if (++errors_ > kErrorsShownMax) return;
  err_ << "rafthttpctl: " << name_ << ": " << place << text << "\n";
}

void Run::Unreadable(absl::string_view text) {
  is_unreadable_ = true;
  err_ << "rafthttpctl: " << name_ << " " << text << "\n";
}

}  // namespace

absl::StatusOr<DecodeFormat> ParseDecodeFormat(absl::string_view text) {
  return FindName<DecodeFormat>(text, "--format",
                                {{"auto", DecodeFormat::kAuto},
                                 {"hex", DecodeFormat::kHex},
                                 {"base64", DecodeFormat::kBase64},
                                 {"raw", DecodeFormat::kRaw},
                                 {"ndjson", DecodeFormat::kNdjson}});
}

absl::StatusOr<DecodeAs> ParseDecodeAs(absl::string_view text) {
  return FindName<DecodeAs>(text, "--as",
                            {{"auto", DecodeAs::kAuto},
                             {"message", DecodeAs::kMessage},
                             {"entry", DecodeAs::kEntry},
                             {"snapshot", DecodeAs::kSnapshot},
                             {"conf-change", DecodeAs::kConfChange},
                             {"hard-state", DecodeAs::kHardState},
                             {"frames-message", DecodeAs::kFramesMessage},
                             {"frames-msgapp", DecodeAs::kFramesMsgApp},
                             {"wal", DecodeAs::kWal}});
}

ExitCode RunDecode(const DecodeOptions& options, std::istream& in,
                   absl::FunctionRef<absl::Status(absl::string_view)> write,
                   std::ostream& err) {
  return Run(options, write, err).Decode(in);
}

}  // namespace rafthttpctl
