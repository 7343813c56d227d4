#include "tools/rafthttpctl/top/panes.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "tools/etcdpb/terminal_text.h"
#include "tools/rafthttpctl/model/json_fields.h"
#include "tools/rafthttpctl/top/closing_lines.h"
#include "tools/rafthttpctl/view/byte_size.h"
#include "tools/rafthttpctl/view/text.h"

namespace rafthttpctl {

using Json = nlohmann::ordered_json;

namespace {

constexpr size_t kTextWidthMax = 40;
// Host names may be longer than that.
constexpr size_t kNameWidthMax = 24;
// A smaller window shows only one pane.
constexpr size_t kPanesHeightMin = 12;

constexpr absl::string_view kHelp[] = {
    "Members   Who leads, and who is behind. LAG: entries that the member does",
    "          not have yet, and since when. HEARTBEAT: the usual interval and",
    "          how much it varies. TRIP: until it answers the leader. APPEND:",
    "          until it has stored an entry, half and 99 % of the times.",
    "          DB: the database of an etcd.",
    "Keys      Under which prefixes most is written.",
    "History   Elections, with their reason as far as the messages show it,",
    "          and when members were slow.",
    "",
    "Tab       the next pane          Up, Down   scroll",
    "s         sort by the next column",
    "/         show only lines of this pane with a text; Escape shows all",
    "z, Enter  only this pane, and back",
    "Space     freeze the screen, and go on",
    "r         begin or end a recording, for report and tail --replay",
    "q         quit",
    "",
    "Escape closes this page.",
};

double DoubleOf(const Json& json, const char* name) {
  const auto found = json.find(name);
  return found != json.end() && found->is_number() ? found->get<double>() : 0;
}

// Returns an empty text if the number is unknown.
std::string KnownNumber(const Json& json, const char* name) {
  return json.contains(name) ? absl::StrCat(NumberOf(json, name)) : "";
}

std::string Seconds(double seconds) {
  if (seconds < 1) return absl::StrFormat("%.1fms", seconds * 1000);
  if (seconds < 100) return absl::StrFormat("%.1fs", seconds);
  const auto minutes = static_cast<uint64_t>(seconds / 60);
  if (minutes >= 60) {
    return absl::StrCat(minutes / 60, "h", minutes % 60, "m");
  }
  return absl::StrCat(minutes, "m", static_cast<uint64_t>(seconds) % 60, "s");
}

std::string PerSecond(double rate) {
  return rate < 10 ? absl::StrFormat("%.1f", rate)
                   : absl::StrFormat("%.0f", rate);
}

std::string Bytes(double bytes) {
  return FormatByteSize(static_cast<uint64_t>(std::max(0.0, bytes)));
}

// Formats a number, or returns an empty text if it is unknown.
std::string Known(const Json& json, const char* name,
                  std::string (*format)(double)) {
  return json.contains(name) ? format(DoubleOf(json, name)) : "";
}

// The number of columns that `text` needs on a terminal. MaybeQuoted escapes
// characters that are wide or invisible.
size_t WidthOf(absl::string_view text) {
  return static_cast<size_t>(std::count_if(
      text.begin(), text.end(), [](char c) { return (c & 0xc0) != 0x80; }));
}

std::string Cut(std::string text, size_t width) {
  size_t bytes = 0;
  for (size_t columns = 0; bytes < text.size(); ++bytes) {
    if ((text[bytes] & 0xc0) != 0x80 && ++columns > width) break;
  }
  text.resize(bytes);
  return text;
}

// The name of a member, shortened so that the other columns have room.
std::string ShortName(const std::string& name) {
  const std::string text = MaybeQuoted(name, name.size());
  if (WidthOf(text) <= kNameWidthMax) return text;
  return Cut(text, kNameWidthMax - 1) + "…";
}

// Returns `text` as it is, unless a terminal would obey it. It may come from a
// recording that somebody else has made.
std::string Safe(const std::string& text) {
  std::string quoted = Quoted(text, text.size());
  return quoted.size() == text.size() + 2 ? text : quoted;
}

// Returns the local time, such as "17:03:12".
std::string Clock(const std::string& time) {
  return TimeText({{"time", time}}).substr(0, 8);
}

// A line of a pane, with its cells and what it is sorted by.
struct Row {
  std::vector<std::string> cells;
  std::vector<double> order;  // for each column that can be sorted
  bool is_alarm = false;
};

struct Table {
  std::vector<std::string> heading;
  std::vector<Row> rows;
  // These are aligned to the left, the others right.
  size_t left_columns = 1;
  size_t left_columns_at_end = 0;
  // The columns of Row::order. The first is the usual order.
  std::vector<absl::string_view> sorted = {""};
};

Table Members(const Json& summary) {
  Table table;
  table.heading = {"MEMBER",    "ROLE", "TERM",   "INDEX", "LAG", "SILENT",
                   "HEARTBEAT", "TRIP", "APPEND", "MSG/S", "DB"};
  table.left_columns = 2;
  table.sorted = {"", "LAG", "SILENT", "TRIP", "MSG/S"};
  const auto members = summary.find("members");
  if (members == summary.end()) return table;
  for (const Json& member : *members) {
    const std::string id = TextOf(member, "id");
    const std::string name = TextOf(member, "name");
    const uint64_t lag = NumberOf(member, "lagEntries");
    const double lag_seconds = DoubleOf(member, "lagSeconds");
    const double silent = DoubleOf(member, "silentSeconds");
    const Json etcd = member.value("etcd", Json::object());
    const bool is_tail = IsSet(member, "isTail");
    Row row;
    row.is_alarm = member.contains("stall");
    const double interval = DoubleOf(member, "heartbeatSeconds");
    const Json answer = member.value("appendAnswerSeconds", Json::object());
    row.cells = {
        is_tail        ? "this tail"
        : name.empty() ? Safe(id)
                       : ShortName(name),
        TextOf(member, "role"),
        absl::StrCat(NumberOf(member, "term")),
        KnownNumber(member, "index"),
        absl::StrCat(KnownNumber(member, "lagEntries"),
                     lag_seconds > 0 ? "/" + Seconds(lag_seconds) : ""),
        member.contains("silentSeconds") ? Seconds(silent) : "",
        interval == 0
            ? ""
            : absl::StrCat(Seconds(interval), "±",
                           Seconds(DoubleOf(member, "heartbeatJitterSeconds"))),
        member.contains("roundTripSeconds")
            ? Seconds(DoubleOf(member, "roundTripSeconds"))
            : "",
        answer.empty() ? ""
                       : absl::StrCat(Seconds(DoubleOf(answer, "median")), "/",
                                      Seconds(DoubleOf(answer, "p99"))),
        PerSecond(DoubleOf(member, "messagesPerSecond")),
        etcd.contains("databaseBytes") ? Bytes(DoubleOf(etcd, "databaseBytes"))
                                       : ""};
    row.order = {0, static_cast<double>(lag), silent,
                 DoubleOf(member, "roundTripSeconds"),
                 DoubleOf(member, "messagesPerSecond")};
    table.rows.push_back(std::move(row));
  }
  return table;
}

// Names the busiest programs.
std::string WritersOf(const Json& key) {
  constexpr size_t kShownMax = 2;
  std::string writers;
  size_t count = 0;
  for (const Json& writer : key.value("writers", Json::array())) {
    if (++count > kShownMax) return writers + ", …";
    absl::StrAppend(&writers, writers.empty() ? "" : ", ",
                    ShortName(TextOf(writer, "name")));
  }
  return writers;
}

std::string SafeOwner(const std::string& owner) {
  return owner.empty() ? "" : MaybeQuotedWords(owner, kTextWidthMax);
}

Table Keys(const Json& summary) {
  Table table;
  table.heading = {"PREFIX", "ENTRIES/S", "BYTES/S",    "ENTRIES",
                   "BYTES",  "SHARE",     "WRITTEN BY", "OWNER"};
  table.left_columns_at_end = 2;
  table.sorted = {"", "BYTES/S", "ENTRIES", "BYTES"};
  const auto keys = summary.find("keys");
  if (keys == summary.end()) return table;
  double all_bytes = 0;
  for (const Json& key : *keys) all_bytes += DoubleOf(key, "bytes");
  for (const Json& key : *keys) {
    const std::string meaning = TextOf(key, "meaning");
    const uint64_t error = NumberOf(key, "error");
    Row row;
    // "pods in default" is shorter than its prefix.
    std::string prefix = MaybeQuotedWords(
        meaning.empty() ? TextOf(key, "prefix") : meaning, kTextWidthMax);
    row.cells = {std::move(prefix),
                 Known(key, "entriesPerSecond", PerSecond),
                 Known(key, "bytesPerSecond", Bytes),
                 absl::StrCat(error > 0 ? "≤" : "", NumberOf(key, "entries")),
                 Known(key, "bytes", Bytes),
                 absl::StrFormat("%.0f %%", 100 * DoubleOf(key, "bytes") /
                                                std::max(all_bytes, 1.0)),
                 WritersOf(key),
                 SafeOwner(TextOf(key, "owner"))};
    row.order = {0, DoubleOf(key, "bytesPerSecond"),
                 static_cast<double>(NumberOf(key, "entries")),
                 DoubleOf(key, "bytes")};
    table.rows.push_back(std::move(row));
  }
  return table;
}

std::string ShortNameOf(const Json& summary, const std::string& id) {
  const auto members = summary.find("members");
  if (members == summary.end()) return Safe(id);
  for (const Json& member : *members) {
    const std::string name = TextOf(member, "name");
    if (TextOf(member, "id") == id && !name.empty()) {
      return ShortName(name);
    }
  }
  return Safe(id);
}

// Replaces the IDs in a sentence by names.
std::string WithNames(const Json& summary, const std::string& text) {
  return absl::StrJoin(absl::StrSplit(text, ' '), " ",
                       [&](std::string* out, absl::string_view word) {
                         absl::StrAppend(
                             out, ShortNameOf(summary, std::string(word)));
                       });
}

// Describes a slow member. `end` is empty if it is still slow.
std::string StallText(const Json& stall, const std::string& end) {
  const bool is_over = !end.empty();
  const double answer = DoubleOf(stall, "answerSeconds");
  const double sync = DoubleOf(stall, "syncSeconds");
  std::string text =
      sync > 0 ? absl::StrCat(is_over ? "had" : "has",
                              " a slow disk: 99 % of syncs took up to ",
                              Seconds(sync), ", etcd needs less than 10ms")
      : answer > 0
          ? absl::StrCat(is_over ? "answered after " : "answers after ",
                         Seconds(answer), ", others after ",
                         Seconds(DoubleOf(stall, "othersSeconds")))
      : IsSet(stall, "isSilent")
          ? (is_over ? "did not answer" : "does not answer")
          : absl::StrCat(is_over ? "lacked " : "lacks ",
                         NumberOf(stall, "lagEntries"), " entries");
  return is_over ? absl::StrCat(text, " until ", end) : text;
}

Table History(const Json& summary) {
  Table table;
  table.heading = {"TIME", "MEMBER", "WHAT HAPPENED"};
  table.left_columns = 3;
  std::vector<std::pair<std::string, Row>> rows;  // by time
  const auto add = [&](const Json& item, const char* time,
                       const std::string& member, std::string text,
                       bool is_alarm) {
    rows.push_back(
        {TextOf(item, time),
         {.cells = {Clock(TextOf(item, time)), member, std::move(text)},
          .order = {0},
          .is_alarm = is_alarm}});
  };
  for (const Json& election : summary.value("elections", Json::array())) {
    const std::string winner = TextOf(election, "winner");
    add(election, "time",
        winner.empty() ? "nobody" : ShortNameOf(summary, winner),
        absl::StrCat("leads in term ", NumberOf(election, "term"), ": ",
                     WithNames(summary, TextOf(election, "reason"))),
        winner.empty());
  }
  for (const Json& stall : summary.value("stalls", Json::array())) {
    add(stall, "since", ShortNameOf(summary, TextOf(stall, "member")),
        StallText(stall, Clock(TextOf(stall, "until"))), /*is_alarm=*/false);
  }
  for (const Json& member : summary.value("members", Json::array())) {
    const auto stall = member.find("stall");
    if (stall == member.end()) continue;
    add(*stall, "since", ShortNameOf(summary, TextOf(member, "id")),
        StallText(*stall, ""), /*is_alarm=*/true);
  }
  for (const Json& gap : summary.value("gaps", Json::array())) {
    add(gap, "time", "", LostText(gap), /*is_alarm=*/true);
  }
  // The newest comes first.
  std::stable_sort(rows.begin(), rows.end(), [](const auto& a, const auto& b) {
    return a.first > b.first;
  });
  for (auto& [time, row] : rows) table.rows.push_back(std::move(row));
  return table;
}

Table TableOf(TopState::Pane pane, const Json& summary) {
  return pane == TopState::kMembers ? Members(summary)
         : pane == TopState::kKeys  ? Keys(summary)
                                    : History(summary);
}

std::string Padded(const std::string& text, size_t width, bool is_left) {
  const std::string blanks(width - std::min(width, WidthOf(text)), ' ');
  return is_left ? text + blanks : blanks + text;
}

// Splits a text at blanks into lines of at most `width` columns, if possible.
std::vector<std::string> Wrapped(const std::string& text, size_t width) {
  std::vector<std::string> lines = {""};
  for (const absl::string_view word : absl::StrSplit(text, ' ')) {
    std::string& line = lines.back();
    if (!line.empty() && WidthOf(line) + 1 + WidthOf(word) > width) {
      lines.emplace_back(word);
    } else {
      absl::StrAppend(&line, line.empty() ? "" : " ", word);
    }
  }
  return lines;
}

// Lays out a table. A column without values is left out. If the table is too
// wide, so are its last columns, but text in the last one continues on further
// lines.
std::vector<TopLine> LinesOf(const Table& table, size_t sort, size_t width) {
  std::vector<std::string> heading = table.heading;
  std::vector<size_t> widths;
  for (std::string& name : heading) {
    if (sort > 0 && name == table.sorted[sort]) name += "↓";
    widths.push_back(0);
    const size_t column = widths.size() - 1;
    for (const Row& row : table.rows) {
      widths[column] = std::max(widths[column], WidthOf(row.cells[column]));
    }
    if (widths[column] > 0 || table.rows.empty()) {
      widths[column] = std::max(widths[column], WidthOf(name));
    }
  }
  const size_t last = widths.size() - 1;
  size_t total = widths[0];
  for (size_t i = 1; i <= last; ++i) {
    total += widths[i] == 0 ? 0 : 2 + widths[i];
    if (total > width && table.left_columns <= last) widths[i] = 0;
  }
  const auto text_of = [&](const std::vector<std::string>& cells) {
    std::string text;
    for (size_t i = 0; i < cells.size(); ++i) {
      if (widths[i] == 0) continue;
      absl::StrAppend(
          &text, i == 0 ? "" : "  ",
          Padded(cells[i], widths[i],
                 i < table.left_columns ||
                     i + table.left_columns_at_end >= cells.size()));
    }
    return text;
  };
  std::vector<TopLine> lines = {{text_of(heading), TopLine::kHeading}};
  const size_t before = WidthOf(lines[0].text) - widths[last];
  for (const Row& row : table.rows) {
    const TopLine::Style style =
        row.is_alarm ? TopLine::kAlarm : TopLine::kPlain;
    std::vector<std::string> cells = row.cells;
    std::vector<std::string> rest = {cells[last]};
    if (table.left_columns > last && width > before) {
      rest = Wrapped(cells[last], width - before);
    }
    for (const std::string& part : rest) {
      cells[last] = part;
      lines.push_back({text_of(cells), style});
      cells.assign(cells.size(), "");
    }
  }
  return lines;
}

// Adds the pane's title, heading and rows, `height` lines in all.
void AddPane(TopState::Pane pane, const Json& summary, const TopState& state,
             size_t width, size_t height, std::vector<TopLine>& lines) {
  constexpr absl::string_view kTitles[] = {"Members", "Keys", "History"};
  const bool is_chosen = pane == state.pane;
  Table table = TableOf(pane, summary);
  const size_t sort = state.sort_column[pane];
  if (sort > 0) {
    std::stable_sort(table.rows.begin(), table.rows.end(),
                     [sort](const Row& a, const Row& b) {
                       return a.order[sort] > b.order[sort];
                     });
  }
  if (is_chosen && !state.filter.empty()) {
    const auto is_hidden = [&](const Row& row) {
      return !absl::StrContains(absl::StrJoin(row.cells, " "), state.filter);
    };
    table.rows.erase(
        std::remove_if(table.rows.begin(), table.rows.end(), is_hidden),
        table.rows.end());
  }
  std::vector<TopLine> rows = LinesOf(table, sort, width);
  const TopLine heading = rows.front();
  rows.erase(rows.begin());
  const size_t room = height - std::min<size_t>(height, 2);
  const size_t hidden = rows.size() - std::min(rows.size(), room);
  const size_t first = is_chosen ? std::min(state.scroll, hidden) : 0;
  std::string title = absl::StrCat(kTitles[pane], " (", table.rows.size(), ")");
  if (hidden > 0) absl::StrAppend(&title, ", ", hidden, " more");
  lines.push_back({Padded(title, width, true),
                   is_chosen ? TopLine::kChosenTitle : TopLine::kTitle});
  if (height > 1) lines.push_back(heading);
  for (size_t i = 0; i < room; ++i) {
    lines.push_back(first + i < rows.size() ? rows[first + i] : TopLine());
  }
}

std::string StatusOf(const TopState& state) {
  if (state.is_typing_filter) return absl::StrCat("show only: ", state.filter);
  std::string status = "q quit  ? help  Tab pane  s sort  / filter  z zoom";
  if (state.is_learner && !state.is_over) {
    status = "no member can join while this runs   " + status;
  }
  if (state.is_over) {
    status = absl::StrCat("the source has ended",
                          state.end_reason.empty() ? "" : ": ",
                          state.end_reason, "   ", status);
  }
  if (state.is_frozen) status = "FROZEN: Space goes on   " + status;
  if (!state.filter.empty()) {
    absl::StrAppend(&status, "  only \"", state.filter, "\"");
  }
  if (state.has_recording_failed) {
    status = absl::StrCat("NOT RECORDING: ", state.recording,
                          " cannot be written   ", status);
  } else if (!state.recording.empty()) {
    absl::StrAppend(&status, "  recording ", state.recording);
  }
  return state.note.empty() ? status : state.note;
}

std::string Headline(const Json& summary) {
  if (summary.contains("entries") && !summary.contains("seconds")) {
    return absl::StrCat(
        NumberOf(summary, "entries"),
        " entries; these records have no time, so there are no rates");
  }
  const std::string leader = TextOf(summary, "leader");
  if (leader.empty()) {
    return NumberOf(summary, "term") > 0 ? "NO LEADER" : "no leader seen yet";
  }
  return absl::StrCat("leader ", ShortNameOf(summary, leader), " in term ",
                      NumberOf(summary, "term"), "   ",
                      PerSecond(DoubleOf(summary, "entriesPerSecond")),
                      " entries/s   ", NumberOf(summary, "messages"),
                      " messages in ", Seconds(DoubleOf(summary, "seconds")));
}

}  // namespace

size_t SortColumns(TopState::Pane pane) {
  return pane == TopState::kMembers ? 5 : pane == TopState::kKeys ? 4 : 1;
}

std::vector<TopLine> TopScreen(const Json& summary, const TopState& state,
                               size_t width, size_t height) {
  std::vector<TopLine> lines;
  for (const Json& alarm : summary.value("alarms", Json::array())) {
    lines.push_back({AlarmText(summary, alarm), TopLine::kAlarm});
  }
  lines.push_back({Headline(summary), TopLine::kPlain});
  const size_t room = height - std::min(height, lines.size() + 1);
  if (state.shows_help) {
    for (const absl::string_view line : kHelp) {
      lines.push_back({std::string(line)});
    }
  } else if (state.is_zoomed || room < kPanesHeightMin) {
    AddPane(state.pane, summary, state, width, room, lines);
  } else {
    // All members, if they fit in a half. Keys get a half of the rest.
    const auto members = summary.find("members");
    const size_t wanted = 2 + (members == summary.end() ? 0 : members->size());
    const size_t first = std::min(std::max<size_t>(wanted, 3), room / 2);
    const size_t second = (room - first) / 2;
    AddPane(TopState::kMembers, summary, state, width, first, lines);
    AddPane(TopState::kKeys, summary, state, width, second, lines);
    AddPane(TopState::kHistory, summary, state, width, room - first - second,
            lines);
  }
  lines.resize(height - std::min<size_t>(height, 1));
  lines.push_back({StatusOf(state), TopLine::kStatus});
  for (TopLine& line : lines) line.text = Cut(std::move(line.text), width);
  return lines;
}

}  // namespace rafthttpctl
