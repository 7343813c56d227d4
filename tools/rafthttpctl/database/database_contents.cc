#include "tools/rafthttpctl/database/database_contents.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/hash/hash.h"
#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "rafthttp/base/ids.h"
#include "rafthttp/codec/big_endian.h"
#include "rafthttp/codec/wire_reader.h"
#include "snap/posix_file_system.h"
#include "tools/etcdpb/kv.pb.h"
#include "tools/kubernetes/key.h"
#include "tools/kubernetes/object.h"
#include "tools/kubernetes/object_log.h"
#include "tools/rafthttpctl/record/record.h"

namespace rafthttpctl {

using Json = nlohmann::ordered_json;
using rafthttp::codec::WireReader;
namespace snap = rafthttp::snap;

namespace {

constexpr size_t kFoldersMax = 10000;
constexpr size_t kRowsMax = 50;
constexpr size_t kWritersMax = 20;
constexpr size_t kShownWritersMax = 5;
// A revision: 8 bytes, "_", 8 bytes, and "t" if it deletes the key.
constexpr size_t kRevisionBytes = 17;

// Returns the first `depth` folders of `key`. Of a key without folders, returns
// the letters at its beginning. Returns an empty text if `depth` is 0.
absl::string_view FolderName(absl::string_view key, size_t depth) {
  if (depth == 0) return "";
  size_t end = 0;
  for (; depth > 0; --depth) {
    const size_t slash = key.find('/', std::max<size_t>(end, 1));
    if (slash == absl::string_view::npos) break;
    end = slash + 1;
  }
  if (end > 0) return key.substr(0, end);
  const auto letter = [](char c) { return absl::ascii_isalpha(c); };
  return key.substr(
      0, std::find_if_not(key.begin(), key.end(), letter) - key.begin());
}

// Returns an alarm of the cluster, as `Traffic` does. Bucket "alarm" has them
// as keys: field 1 is the member, and field 2 the kind.
Json AlarmOf(absl::string_view bytes) {
  constexpr const char* kKinds[] = {"none", "nospace", "corrupt"};
  WireReader reader(bytes);
  uint64_t fields[3] = {};
  uint32_t tag = 0;
  while (!reader.done() && reader.ReadTag(&tag) && tag / 8 < 3 &&
         reader.ReadVarint(&fields[tag / 8])) {
  }
  const uint64_t kind = fields[2];
  return {{"type", kind < 3 ? kKinds[kind] : absl::StrCat(kind)},
          {"member", rafthttp::MemberId(fields[1]).ToHex()}};
}

}  // namespace

void DatabaseContents::Part::Add(const Part& other) {
  keys += other.keys;
  bytes += other.bytes;
  old_revisions += other.old_revisions;
  old_bytes += other.old_bytes;
  for (const auto& [name, count] : other.writers) {
    if (writers.size() < kWritersMax || writers.count(name) > 0) {
      writers[name] += count;
    }
  }
}

Json DatabaseContents::Part::ToJson() const {
  Json json;
  json["keys"] = JsonNumber(keys);
  json["bytes"] = JsonNumber(bytes);
  json["oldRevisions"] = JsonNumber(old_revisions);
  json["oldBytes"] = JsonNumber(old_bytes);
  std::vector<std::pair<uint64_t, std::string>> sorted;
  for (const auto& [name, count] : writers) sorted.push_back({count, name});
  std::sort(sorted.rbegin(), sorted.rend());
  sorted.resize(std::min(sorted.size(), kShownWritersMax));
  for (const auto& [count, name] : sorted) {
    json["writers"].push_back({{"name", name}, {"bytes", JsonNumber(count)}});
  }
  return json;
}

DatabaseContents::Part& DatabaseContents::FolderOf(absl::string_view key) {
  while (true) {
    const absl::string_view name = FolderName(key, depth_);
    const auto found = folders_.find(name);
    if (found != folders_.end()) return found->second;
    if (folders_.size() < kFoldersMax || depth_ == 0) {
      return folders_[std::string(name)];
    }
    // There are too many: their parents take their place.
    --depth_;
    for (auto& [folder, part] : std::exchange(folders_, {})) {
      folders_[std::string(FolderName(folder, depth_))].Add(part);
    }
  }
}

void DatabaseContents::Add(absl::string_view key, absl::string_view value,
                           bool is_deletion, uint64_t bytes) {
  Part& folder = FolderOf(key);
  const bool is_newest = seen_.insert(absl::HashOf(key)).second;
  if (!is_newest || is_deletion) {
    ++folder.old_revisions;
    folder.old_bytes += bytes;
    return;
  }
  Part part = {.keys = 1, .bytes = bytes};
  if (const auto object = kubernetes::ParseObject(value)) {
    const std::string writer = kubernetes::LastWriter(*object);
    part.writers[writer.empty() ? "?" : writer] = bytes;
  }
  folder.Add(part);
}

Json DatabaseContents::ToJson() const {
  Part all;
  std::vector<std::pair<const std::string*, const Part*>> rows;
  for (const auto& [name, part] : folders_) {
    all.Add(part);
    rows.push_back({&name, &part});
  }
  const auto size = [](const auto& row) {
    return row.second->bytes + row.second->old_bytes;
  };
  std::stable_sort(rows.begin(), rows.end(), [&](const auto& a, const auto& b) {
    return size(a) > size(b);
  });
  Json json = all.ToJson();
  json.erase("writers");
  json["contents"] = Json::array();
  Part others;
  for (size_t i = 0; i < rows.size(); ++i) {
    if (i >= kRowsMax) {
      others.Add(*rows[i].second);
      continue;
    }
    Json row = {{"prefix", *rows[i].first}};
    const std::string meaning = kubernetes::MeaningOf(*rows[i].first);
    if (!meaning.empty()) row["meaning"] = meaning;
    row.update(rows[i].second->ToJson());
    json["contents"].push_back(std::move(row));
  }
  if (rows.size() > kRowsMax) {
    Json row = {{"prefix", "(others)"}};
    row.update(others.ToJson());
    json["contents"].push_back(std::move(row));
  }
  return json;
}

std::optional<uint64_t> AppliedIndex(BboltFile& database) {
  const auto index = database.Find("meta", "consistent_index");
  if (!index || index->size() != rafthttp::codec::kBigEndianBytes) {
    return std::nullopt;
  }
  return rafthttp::codec::LoadBigEndian(index->data());
}

absl::StatusOr<Json> ReadDatabase(const std::string& path) {
  snap::PosixFileSystem files;
  const auto file = files.OpenForRead(path);
  if (!file.ok()) return file.status();
  auto bbolt = BboltFile::Open(**file);
  if (!bbolt.ok()) return bbolt.status();
  if (!bbolt->has_value()) {
    return absl::InvalidArgumentError(
        absl::StrCat(path, " is no database of etcd"));
  }
  const int descriptor = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  (*bbolt)->set_descriptor(descriptor);
  DatabaseContents contents;
  Json alarms = Json::array();
  uint64_t newest = 0;
  mvccpb::KeyValue pair;
  const auto used_bytes = (*bbolt)->VisitBackwards(
      [&](absl::string_view bucket, absl::string_view revision,
          absl::string_view value) {
        if (bucket == "alarm") alarms.push_back(AlarmOf(revision));
        if (bucket != "key" || revision.size() < kRevisionBytes ||
            !pair.ParseFromArray(value.data(),
                                 static_cast<int>(value.size()))) {
          return;
        }
        if (newest == 0) {
          newest = rafthttp::codec::LoadBigEndian(revision.data());
        }
        contents.Add(pair.key(), pair.value(),
                     /*is_deletion=*/revision.size() > kRevisionBytes,
                     revision.size() + value.size() + kElementBytes);
      });
  if (descriptor >= 0) close(descriptor);
  // It may have grown meanwhile.
  const auto size = (*file)->Size();
  if (!size.ok()) return size.status();
  Json json = {{"path", path},
               {"fileBytes", JsonNumber(std::min(*size, (*bbolt)->bytes()))}};
  if (used_bytes.ok()) {
    // Pages that etcd writes meanwhile may be counted twice.
    const uint64_t all = (*bbolt)->bytes();
    json["freeBytes"] = JsonNumber(all - std::min(all, *used_bytes));
  } else {
    json["error"] = (*bbolt)->bytes() > *size
                        ? absl::StrCat("the file is cut: it has ", *size,
                                       " of ", (*bbolt)->bytes(), " bytes")
                        : std::string(used_bytes.status().message());
  }
  json["revision"] = JsonNumber(newest);
  json["alarms"] = std::move(alarms);
  json.update(contents.ToJson());
  return json;
}

}  // namespace rafthttpctl
