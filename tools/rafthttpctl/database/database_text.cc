#include "tools/rafthttpctl/database/database_text.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "tools/etcdpb/terminal_text.h"
#include "tools/kubernetes/key.h"
#include "tools/rafthttpctl/model/json_fields.h"
#include "tools/rafthttpctl/view/byte_size.h"
#include "tools/rafthttpctl/view/table.h"

namespace rafthttpctl {

using Json = nlohmann::ordered_json;

namespace {

constexpr size_t kPrintedRowsMax = 15;
constexpr size_t kWidthMax = 60;

std::string Bytes(const Json& json, const char* name) {
  return FormatByteSize(NumberOf(json, name));
}

std::string WritersOf(const Json& row) {
  constexpr size_t kShownMax = 2;
  std::string text;
  const Json writers = row.value("writers", Json::array());
  for (size_t i = 0; i < std::min(writers.size(), kShownMax); ++i) {
    absl::StrAppend(&text, text.empty() ? "" : ", ",
                    MaybeQuoted(TextOf(writers[i], "name"), kWidthMax));
  }
  return writers.size() > kShownMax ? text + ", …" : text;
}

// Says how objects are deleted. Only those that somebody makes again are
// deleted without a look.
std::string DeletionOf(const Json& row) {
  const kubernetes::KeyParts parts =
      kubernetes::SplitKey(TextOf(row, "prefix"));
  if (parts.resource.empty()) {
    return absl::StrCat("delete keys below ",
                        MaybeQuoted(TextOf(row, "prefix"), kWidthMax),
                        " that nobody needs: etcdctl del KEY");
  }
  const std::string kubectl =
      absl::StrCat("kubectl ", parts.name_space.empty() ? "" : "-n ",
                   parts.name_space, parts.name_space.empty() ? "" : " ");
  const std::string resource = MaybeQuoted(parts.resource, kWidthMax);
  const bool comes_again =
      resource == "events" || absl::EndsWith(resource, "reports");
  return comes_again ? absl::StrCat("delete them: ", kubectl, "delete ",
                                    resource, " --all")
                     : absl::StrCat("delete those that nobody needs: ", kubectl,
                                    "get ", resource);
}

// Says how a full database accepts writes again. Other orders do not work.
std::string RepairText(const Json& database) {
  const Json contents = database.value("contents", Json::array());
  if (contents.empty()) return "";
  const std::string writers = WritersOf(contents[0]);
  return absl::StrCat(
      "\nto make it accept writes again, in this order:\n  1. stop what fills "
      "it",
      writers.empty() || writers == "?" ? "" : ": ",
      writers == "?" ? "" : writers, "\n  2. ", DeletionOf(contents[0]),
      "\n  3. etcdctl compact REVISION, with the revision of etcdctl endpoint "
      "status -w json (",
      NumberOf(database, "revision"),
      " here)\n  4. etcdctl defrag on one member after the other, the leader "
      "last\n  5. etcdctl alarm disarm\n");
}

}  // namespace

std::string DatabaseText(const Json& database) {
  std::string text =
      absl::StrCat("database  ", Bytes(database, "fileBytes"), " in ",
                   MaybeQuoted(TextOf(database, "path"), 4 * kWidthMax), "\n");
  if (database.contains("error")) {
    absl::StrAppend(&text, "damaged   ", TextOf(database, "error"),
                    "; this is what could be read\n");
  }
  absl::StrAppend(&text, "current   ", NumberOf(database, "keys"), " keys, ",
                  Bytes(database, "bytes"), "\n", "old       ",
                  NumberOf(database, "oldRevisions"), " revisions, ",
                  Bytes(database, "oldBytes"),
                  ", which a compaction makes free\n");
  if (database.contains("freeBytes")) {
    absl::StrAppend(&text, "free      ", Bytes(database, "freeBytes"),
                    ", which only defrag returns to the disk\n");
  }
  const double all = static_cast<double>(NumberOf(database, "bytes") +
                                         NumberOf(database, "oldBytes"));
  std::vector<std::vector<std::string>> rows = {
      {"WHAT", "BYTES", "SHARE", "KEYS", "OF THIS OLD", "WRITTEN BY"}};
  for (const Json& row : database.value("contents", Json::array())) {
    if (rows.size() > kPrintedRowsMax) break;
    const std::string meaning = TextOf(row, "meaning");
    const uint64_t bytes = NumberOf(row, "bytes") + NumberOf(row, "oldBytes");
    rows.push_back(
        {meaning.empty() ? MaybeQuoted(TextOf(row, "prefix"), kWidthMax)
                         : MaybeQuotedWords(meaning, kWidthMax),
         FormatByteSize(bytes),
         absl::StrFormat("%.0f %%", 100 * static_cast<double>(bytes) / all),
         absl::StrCat(NumberOf(row, "keys")), Bytes(row, "oldBytes"),
         WritersOf(row)});
  }
  if (rows.size() > 1) absl::StrAppend(&text, "\n", TableText(rows));
  for (const Json& alarm : database.value("alarms", Json::array())) {
    if (TextOf(alarm, "type") != "nospace") continue;
    absl::StrAppend(&text, RepairText(database));
    break;
  }
  return text;
}

}  // namespace rafthttpctl
