#include "tools/rafthttpctl/view/text.h"

#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "tools/etcdpb/operation.h"
#include "tools/etcdpb/terminal_text.h"
#include "tools/rafthttpctl/view/summary_table.h"

namespace rafthttpctl {

using Json = nlohmann::ordered_json;

namespace {

constexpr size_t kIdWidth = 16;
constexpr size_t kTypeWidth = 17;  // MsgTransferLeader
constexpr size_t kIndexWidth = 8;
// The limit for one value; the rest is cut.
constexpr size_t kTextWidthMax = 200;
// The nesting limit. Files may contain records that we did not write.
constexpr int kNestingMax = 8;

// Returns null if `json` has no such field.
const Json* Find(const Json& json, const char* name) {
  if (!json.is_object()) return nullptr;
  const auto found = json.find(name);
  return found == json.end() ? nullptr : &*found;
}

// Renders a value in a few words that are safe for a terminal.
std::string Words(const Json& value, int depth = 0) {
  if (value.is_string()) {
    return MaybeQuoted(value.get_ref<const std::string&>(), kTextWidthMax);
  }
  if (!value.is_structured()) {
    return value.dump(-1, ' ', true, Json::error_handler_t::replace);
  }
  if (depth == kNestingMax) return "...";
  std::string words;
  for (const auto& [name, element] : value.items()) {
    absl::StrAppend(&words, words.empty() ? "" : ", ");
    if (value.is_object()) {
      absl::StrAppend(&words, MaybeQuoted(name, kTextWidthMax), " ");
    }
    absl::StrAppend(&words, Words(element, depth + 1));
    if (words.size() > 4 * kTextWidthMax) {
      absl::StrAppend(&words, ", ...");
      break;
    }
  }
  return value.is_object() ? absl::StrCat("{", words, "}")
                           : absl::StrCat("[", words, "]");
}

std::string Words(const Json* value) {
  return value == nullptr ? "" : Words(*value);
}

std::string Size(const Json& bytes) {
  if (!bytes.is_number_unsigned()) return absl::StrCat(Words(bytes), " B");
  const double size = static_cast<double>(bytes.get<uint64_t>());
  if (size < 1024) return absl::StrCat(Words(bytes), " B");
  if (size < 1024.0 * 1024) return absl::StrFormat("%.1f KiB", size / 1024);
  return absl::StrFormat("%.1f MiB", size / (1024.0 * 1024));
}

// Builds one line.
class Line {
 public:
  // `base` is the style of text that has no style of its own.
  Line(const TextOptions& options, absl::string_view base)
      : options_(options), base_(base) {}

  // Appends two blanks and `text`, then pads `text` to `width`.
  void Add(absl::string_view text, absl::string_view style, size_t width = 0) {
    if (!out_.empty()) pending_ += 2;
    Join(text, style);
    if (text.size() < width) pending_ += width - text.size();
  }
  // Appends `text` without blanks before it.
  void Join(absl::string_view text, absl::string_view style) {
    out_.append(std::exchange(pending_, 0), ' ');
    if (style.empty()) style = base_;
    absl::StrAppend(&out_, Styled(text, style, options_));
  }
  void Indent(size_t blanks) { pending_ += blanks; }

  // Appends "name value", or nothing if `value` is null.
  void Field(absl::string_view name, const Json* value,
             absl::string_view style = kPlain) {
    if (value == nullptr) return;
    Add(absl::StrCat(name, " "), kDim);
    Join(Words(*value), style);
  }

  // Returns the line with a line feed and without trailing blanks.
  std::string Take() && { return std::move(out_) + "\n"; }

 private:
  const TextOptions options_;
  const absl::string_view base_;
  std::string out_;
  size_t pending_ = 0;  // blanks that are only written if something follows
};

void AddTime(const Json& record, Line* line) {
  if (record.contains("time")) line->Add(TimeText(record), kDim);
}

bool IsHeartbeat(absl::string_view type) {
  return absl::StartsWith(type, "MsgHeartbeat");
}

// Elections stand out; heartbeats are dimmed.
absl::string_view StyleOfType(absl::string_view type) {
  if (IsHeartbeat(type)) return kDim;
  if (absl::StrContains(type, "Vote") || type == "MsgTimeoutNow" ||
      type == "MsgTransferLeader") {
    return kYellow;
  }
  if (type == "MsgSnap") return kMagenta;
  return kBold;
}

absl::string_view StyleOfEvent(absl::string_view event) {
  if (event == "gap" || event == "dropped") return kRed;
  if (event == "rewind" || event == "stream_closed" ||
      event == "member_stopped") {
    return kYellow;
  }
  if (event == "leader_changed" || event == "stream_opened" ||
      event == "snapshot_received" || event == "listening" ||
      event == "member_started") {
    return kGreen;
  }
  return kBold;
}

void AddSnapshot(const Json& snapshot, Line* line) {
  line->Add("snapshot", kMagenta);
  line->Field("index", Find(snapshot, "index"));
  line->Field("term", Find(snapshot, "term"));
  if (const Json* bytes = Find(snapshot, "bytes")) {
    line->Add(Size(*bytes), kPlain);
  }
  const Json* state = Find(snapshot, "confState");
  if (state == nullptr || !state->is_object()) return;
  for (const auto& [role, members] : state->items()) {
    if (members.empty()) continue;
    line->Field(MaybeQuoted(role, kTextWidthMax), &members);
  }
}

std::string MessageLine(const Json& record, absl::string_view type,
                        const TextOptions& options) {
  Line line(options, IsHeartbeat(type) ? kDim : kPlain);
  AddTime(record, &line);
  const std::string from = Words(Find(record, "from"));
  if (from.size() < kIdWidth) line.Indent(kIdWidth - from.size());
  line.Add(from, kPlain);
  line.Join(" -> ", kDim);
  const std::string to = Words(Find(record, "to"));
  line.Join(to, kPlain);
  if (to.size() < kIdWidth) line.Indent(kIdWidth - to.size());
  line.Add(type, StyleOfType(type), kTypeWidth);
  line.Field("term", Find(record, "term"));
  line.Field("index", Find(record, "index"));
  line.Field("logTerm", Find(record, "logTerm"));
  line.Field("commit", Find(record, "commit"));
  line.Field("vote", Find(record, "vote"));
  if (const Json* reject = Find(record, "reject");
      reject != nullptr && *reject == true) {
    line.Add("REJECTED", kRed);
  }
  line.Field("rejectHint", Find(record, "rejectHint"), kRed);
  line.Field("context", Find(record, "context"));
  if (const Json* snapshot = Find(record, "snapshot")) {
    AddSnapshot(*snapshot, &line);
  }
  if (const Json* sync = Find(record, "sync");
      sync != nullptr && *sync == false) {
    line.Add("not in sync yet", kYellow);
  }
  if (const Json* bytes = Find(record, "bytes")) line.Add(Size(*bytes), kDim);
  if (const Json* stream = Find(record, "stream")) {
    line.Add(Words(*stream), kDim);
  }
  return std::move(line).Take();
}

std::string EventLine(const Json& record, const Json& event,
                      const TextOptions& options) {
  Line line(options, kPlain);
  AddTime(record, &line);
  const std::string name = Words(event);
  line.Add("**", StyleOfEvent(name));
  line.Indent(1);
  line.Join(absl::StrReplaceAll(name, {{"_", " "}}), StyleOfEvent(name));
  // People look for the reason first.
  if (const Json* reason = Find(record, "reason")) {
    line.Add(Words(*reason), kBold);
  }
  // Other summaries fit on one line.
  if (absl::EndsWith(name, "summary") && Find(record, "byType") != nullptr) {
    return absl::StrCat(std::move(line).Take(), SummaryTable(record));
  }
  for (const auto& [field, value] : record.items()) {
    if (field == "v" || field == "event" || field == "time" ||
        field == "source" || field == "reason") {
      continue;
    }
    line.Field(MaybeQuoted(field, kTextWidthMax), &value);
  }
  return std::move(line).Take();
}

// Says what an entry does to an object of Kubernetes. `object` is its field
// `kubernetes`.
std::string ObjectLine(const Json& record, const Json& entry,
                       const Json& object, const TextOptions& options) {
  const auto word = [&object](const char* name) {
    return Words(Find(object, name));
  };
  Line line(options, kPlain);
  if (Find(record, "type") == nullptr) {
    AddTime(record, &line);
  } else {
    line.Indent(8);
  }
  const std::string verb = word("verb").empty() ? "write" : word("verb");
  const std::string what = absl::StrCat(
      word("kind").empty() ? word("resource") : word("kind"), " ",
      word("namespace"), word("namespace").empty() ? "" : "/", word("name"));
  if (Find(object, "refused") != nullptr) {
    line.Add(absl::StrCat(
                 "refused ", verb, " of ", what, ": ",
                 verb == "create" ? "it exists already" : "changed meanwhile"),
             kYellow);
    return std::move(line).Take();
  }
  line.Add(verb, verb == "update" ? kPlain : kBold, 6);
  line.Add(what, kPlain);
  line.Field("by", Find(object, "writer"), kCyan);
  if (Find(object, "writer") == nullptr) line.Add("by ?", kDim);
  // "ReplicaSet web-64c966cf88" and "aescbc key1".
  const auto add_words = [&](absl::string_view before, const char* name) {
    const Json* const text = Find(object, name);
    if (text == nullptr || !text->is_string()) return;
    line.Add(before, kDim);
    for (const absl::string_view part :
         absl::StrSplit(text->get_ref<const std::string&>(), ' ')) {
      line.Join(absl::StrCat(" ", MaybeQuoted(part, kTextWidthMax)), kPlain);
    }
  };
  add_words("for", "owner");
  add_words("encrypted by", "encryption");
  const Json* const bytes = Find(object, "bytes");
  if (bytes != nullptr) line.Add(Size(*bytes), kDim);
  line.Field("base64", Find(entry, "dataBase64"));
  return std::move(line).Take();
}

// `record` has the time of an entry that is not part of a message.
std::string EntryLine(const Json& record, const Json& entry,
                      const TextOptions& options) {
  const Json* const object = Find(entry, "kubernetes");
  if (object != nullptr && object->is_object()) {
    return ObjectLine(record, entry, *object, options);
  }
  Line line(options, kPlain);
  if (Find(record, "type") == nullptr) AddTime(record, &line);
  line.Indent(2);
  // A watch knows the revision of a change, not its place in the log.
  const Json* const revision = Find(entry, "revision");
  const std::string index =
      Words(revision == nullptr ? Find(entry, "index") : revision);
  if (index.size() < kIndexWidth) line.Indent(kIndexWidth - index.size());
  line.Join(index, kCyan);
  line.Field("term", Find(entry, "term"));
  const Json* op = Find(entry, "op");
  const Json* type = Find(entry, "type");
  // If there is an op, it already describes the membership change.
  if (type != nullptr && *type != "EntryNormal" && op == nullptr) {
    line.Add(Words(*type), kYellow);
  }
  if (op != nullptr) {
    const Json* kind = Find(*op, "kind");
    const bool is_membership = kind != nullptr && *kind == "conf_change";
    const bool is_nothing = kind != nullptr && *kind == "empty";
    line.Add(op->is_object() ? OperationText(*op) : Words(*op),
             is_membership ? kYellow
             : is_nothing  ? kDim
                           : kPlain);
  }
  if (const Json* data = Find(entry, "data")) {
    line.Add(data->is_string()
                 ? Quoted(data->get_ref<const std::string&>(), kTextWidthMax)
                 : Words(*data),
             kPlain);
  }
  line.Field("base64", Find(entry, "dataBase64"));
  if (const Json* bytes = Find(entry, "bytes")) line.Add(Size(*bytes), kDim);
  return std::move(line).Take();
}

}  // namespace

std::string Styled(absl::string_view text, absl::string_view style,
                   const TextOptions& options) {
  if (!options.uses_color || style.empty() || text.empty()) {
    return std::string(text);
  }
  return absl::StrCat("\x1b[", style, "m", text, "\x1b[0m");
}

std::string TimeText(const Json& record) {
  const std::string words = Words(Find(record, "time"));
  absl::Time time;
  return absl::ParseTime(absl::RFC3339_full, words, &time, nullptr)
             ? absl::FormatTime("%H:%M:%E6S", time, absl::LocalTimeZone())
             : words;
}

std::string RenderText(const Json& record, const TextOptions& options) {
  if (const Json* event = Find(record, "event")) {
    return EventLine(record, *event, options);
  }
  const Json* type = Find(record, "type");
  const Json* snapshot = Find(record, "snapshot");
  const Json* entries = Find(record, "entries");
  std::string text;
  if (type != nullptr) {
    text = MessageLine(record, Words(*type), options);
  } else if (snapshot != nullptr) {
    Line line(options, kPlain);
    AddTime(record, &line);
    AddSnapshot(*snapshot, &line);
    text = std::move(line).Take();
  }
  if (entries != nullptr && entries->is_array()) {
    for (const Json& entry : *entries) {
      text += EntryLine(record, entry, options);
    }
  }
  // Our own records never get here, but files may contain other records.
  return text.empty() ? absl::StrCat(Words(record), "\n") : text;
}

}  // namespace rafthttpctl
