#include "tools/rafthttpctl/top/closing_lines.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "tools/etcdpb/terminal_text.h"
#include "tools/rafthttpctl/model/json_fields.h"
#include "tools/rafthttpctl/view/byte_size.h"
#include "tools/rafthttpctl/view/text.h"

namespace rafthttpctl {

using Json = nlohmann::ordered_json;

namespace {

constexpr size_t kRowsMax = 3;
constexpr size_t kWidthMax = 80;

std::string NameOf(const Json& summary, const std::string& id) {
  for (const Json& member : summary.value("members", Json::array())) {
    const std::string name = TextOf(member, "name");
    if (TextOf(member, "id") == id && !name.empty()) {
      return MaybeQuoted(name, kWidthMax);
    }
  }
  return id.empty() ? "nobody" : MaybeQuoted(id, kWidthMax);
}

std::string Entries(const Json& json) {
  const uint64_t count = NumberOf(json, "entries");
  return absl::StrCat(count, count == 1 ? " entry" : " entries");
}

// Calls `line` for the last elements of a list.
template <typename Line>
void ForLast(const Json& list, const Line& line) {
  const size_t first = list.size() - std::min(list.size(), kRowsMax);
  for (size_t i = first; i < list.size(); ++i) line(list[i]);
}

}  // namespace

std::string LostText(const Json& gap) {
  return absl::StrCat(
      "entries ", NumberOf(gap, "after") + 1, " to ", NumberOf(gap, "until"),
      " are missing here: ", MaybeQuoted(TextOf(gap, "reason"), kWidthMax));
}

std::string AlarmText(const Json& summary, const Json& alarm) {
  const std::string kind = TextOf(alarm, "type");
  const std::string member = NameOf(summary, TextOf(alarm, "member"));
  const std::string since =
      alarm.contains("since")
          ? absl::StrCat(
                " since ",
                TimeText({{"time", TextOf(alarm, "since")}}).substr(0, 8))
          : "";
  if (kind == "nospace") {
    return absl::StrCat("READ-ONLY", since, ": the database of ", member,
                        " is full");
  }
  if (kind == "corrupt") {
    return absl::StrCat("CORRUPT", since, ": the data of ", member,
                        " differs from the others");
  }
  if (kind == "stale_cache") {
    return absl::StrCat("RESTART THE API SERVERS: they expect revision ",
                        NumberOf(alarm, "expected"), ", but etcd has ",
                        NumberOf(alarm, "revision"),
                        ". Their cache is from before a restore");
  }
  return absl::StrCat("ALARM ", MaybeQuoted(kind, kWidthMax), since, ": ",
                      member);
}

std::string ClosingLines(const Json& summary) {
  if (!summary.contains("members")) return "";
  std::string lines;
  for (const Json& alarm : summary["alarms"]) {
    absl::StrAppend(&lines, AlarmText(summary, alarm), "\n");
  }
  if (!summary["members"].empty()) {
    absl::StrAppend(&lines, "leader    ",
                    NameOf(summary, TextOf(summary, "leader")), " in term ",
                    NumberOf(summary, "term"), "\n");
  }
  absl::StrAppend(&lines, "written   ", Entries(summary), "\n");
  const Json& keys = summary["keys"];
  for (size_t i = 0; i < std::min(keys.size(), kRowsMax); ++i) {
    absl::StrAppend(&lines, "          ",
                    MaybeQuoted(TextOf(keys[i], "prefix"), kWidthMax), ": ",
                    Entries(keys[i]), ", ",
                    FormatByteSize(NumberOf(keys[i], "bytes")), "\n");
  }
  ForLast(summary["elections"], [&](const Json& election) {
    absl::StrAppend(&lines, "election  ", TimeText(election), "  ",
                    NameOf(summary, TextOf(election, "winner")), " after ",
                    NameOf(summary, TextOf(election, "before")), ": ",
                    MaybeQuoted(TextOf(election, "reason"), 4 * kWidthMax),
                    "\n");
  });
  ForLast(summary["gaps"], [&](const Json& gap) {
    absl::StrAppend(&lines, "lost      ", TimeText(gap), "  ", LostText(gap),
                    "\n");
  });
  ForLast(summary["stalls"], [&](const Json& stall) {
    absl::StrAppend(&lines, "slow      ",
                    TimeText({{"time", TextOf(stall, "since")}}), "  ",
                    NameOf(summary, TextOf(stall, "member")), "\n");
  });
  return lines;
}

}  // namespace rafthttpctl
