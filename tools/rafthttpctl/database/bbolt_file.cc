// The first two pages of a bbolt file are meta pages, and the one with the
// later transaction counts. It refers to a B+ tree of buckets. A bucket is a
// tree of keys, or one page inside of its parent's value if it is small:
//
//   page      id (8), kind (2), count (2), overflow (4), elements, keys, values
//   branch    element: offset of the key (4), its size (4), page (8)
//   leaf      element: kind (4), offset of the key (4), its size (4), size of
//             the value that follows the key (4)
//   bucket    as a value: page of its tree or 0 (8), sequence (8), small page
//
// Offsets count from their element. Numbers are little-endian. A page never
// changes while the tree refers to it, but it may be used again after that.
#include "tools/rafthttpctl/database/bbolt_file.h"

#include <fcntl.h>

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstring>
#include <utility>
#include <vector>

#include "absl/status/status.h"

namespace rafthttpctl {

namespace snap = rafthttp::snap;

namespace {

static_assert(std::endian::native == std::endian::little);

constexpr uint32_t kMagic = 0xed0cdaed;
constexpr uint16_t kBranch = 1;
constexpr uint16_t kLeaf = 2;
constexpr size_t kPageHeadBytes = 16;
constexpr size_t kBucketHeadBytes = 16;
constexpr uint64_t kMetaPages = 2;
// The meta page itself may be cut.
constexpr uint64_t kFileBytesMin = kMetaPages * 4096;
// Enough for the largest request of etcd, also if the file is damaged.
constexpr uint64_t kPageBytesMax = 64 << 20;
constexpr size_t kDepthMax = 32;
// Without progress. A busy etcd uses pages again within milliseconds.
constexpr int kTriesMax = 100;

// The start of a meta page, after the page's head.
struct Meta {
  uint32_t magic;
  uint32_t version;
  uint32_t page_bytes;
  uint32_t flags;
  uint64_t root;
  uint64_t sequence;
  uint64_t free_list;
  uint64_t pages;  // of the file, at least
  uint64_t transaction;
};

// Returns 0 if `bytes` is too short.
template <typename Number>
Number NumberAt(absl::string_view bytes, size_t offset) {
  Number number = 0;
  if (offset + sizeof(number) <= bytes.size()) {
    std::memcpy(&number, bytes.data() + offset, sizeof(number));
  }
  return number;
}

absl::string_view Part(absl::string_view bytes, uint64_t offset,
                       uint64_t size) {
  return offset <= bytes.size() ? bytes.substr(offset, size)
                                : absl::string_view();
}

// The elements of a page. Keys and values that do not lie in it are empty.
class Page {
 public:
  explicit Page(absl::string_view bytes) : bytes_(bytes) {}

  bool is_branch() const { return NumberAt<uint16_t>(bytes_, 8) == kBranch; }
  size_t count() const { return NumberAt<uint16_t>(bytes_, 10); }
  absl::string_view Key(size_t i) const {
    return Part(bytes_, KeyAt(i), KeyBytes(i));
  }
  absl::string_view Value(size_t i) const {  // of a leaf
    return Part(bytes_, KeyAt(i) + KeyBytes(i),
                NumberAt<uint32_t>(bytes_, ElementAt(i) + 12));
  }
  uint64_t Child(size_t i) const {  // of a branch
    return NumberAt<uint64_t>(bytes_, ElementAt(i) + 8);
  }

  std::optional<std::string> Find(absl::string_view key) const {
    for (size_t i = 0; i < count(); ++i) {
      if (Key(i) == key) return std::string(Value(i));
    }
    return std::nullopt;
  }

 private:
  static size_t ElementAt(size_t i) {
    return kPageHeadBytes + i * kElementBytes;
  }
  uint64_t KeyAt(size_t i) const {
    const size_t at = ElementAt(i);
    return at +
           uint64_t{NumberAt<uint32_t>(bytes_, at + (is_branch() ? 0 : 4))};
  }
  uint64_t KeyBytes(size_t i) const {
    return NumberAt<uint32_t>(bytes_, ElementAt(i) + (is_branch() ? 4 : 8));
  }

  absl::string_view bytes_;
};

// The page of a bucket's tree; 0 if the bucket contains its only page.
uint64_t RootOf(absl::string_view bucket) {
  return NumberAt<uint64_t>(bucket, 0);
}

absl::string_view SmallPageOf(absl::string_view bucket) {
  return Part(bucket, kBucketHeadBytes, bucket.size());
}

}  // namespace

// Visits a tree from its last key to its first one.
class BboltFile::Walk {
 public:
  Walk(BboltFile& file, absl::string_view bucket, Visit visit)
      : file_(file), bucket_(bucket), visit_(visit), pages_(kDepthMax) {}

  // Visits the keys before the last one that was visited. They must lie between
  // `from` and `until`; nullopt if there is no limit. Returns false if a page
  // is not as its parent says.
  bool Run(uint64_t id, absl::string_view from,
           std::optional<absl::string_view> until, size_t depth = 0) {
    if (depth == kDepthMax || !file_.ReadPage(id, &pages_[depth])) return false;
    const Page page(pages_[depth]);
    if (page.count() == 0) return true;
    if (page.Key(0) < from || (until && page.Key(page.count() - 1) >= *until)) {
      return false;
    }
    used_bytes_ += pages_[depth].size();
    if (!page.is_branch()) {
      VisitLeaf(page);
      return true;
    }
    AskForChildren(page);
    for (size_t i = page.count(); i-- > 0;) {
      if (last_ && page.Key(i) >= *last_) continue;
      if (!Run(page.Child(i), page.Key(i), until, depth + 1)) return false;
      until = page.Key(i);
    }
    return true;
  }

  void VisitLeaf(const Page& page) {
    for (size_t i = page.count(); i-- > 0;) {
      const absl::string_view key = page.Key(i);
      if (last_ && key >= *last_) continue;
      visit_(bucket_, key, page.Value(i));
      if (!last_) last_.emplace();
      last_->assign(key.data(), key.size());
      ++visited_;
    }
  }

  uint64_t visited() const { return visited_; }
  uint64_t used_bytes() const { return used_bytes_; }

 private:
  // Asks for whole blocks, because we need all their pages sooner or later.
  void AskForChildren(const Page& branch) const {
    constexpr uint64_t kBlockBytes = 128 << 10;
    std::optional<uint64_t> last;
    for (size_t i = branch.count(); file_.descriptor_ >= 0 && i-- > 0;) {
      const uint64_t block = branch.Child(i) * file_.page_bytes_ / kBlockBytes;
      if (std::exchange(last, block) == block) continue;
      posix_fadvise(file_.descriptor_, static_cast<off_t>(block * kBlockBytes),
                    kBlockBytes, POSIX_FADV_WILLNEED);
    }
  }

  BboltFile& file_;
  const absl::string_view bucket_;
  const Visit visit_;
  std::vector<std::string> pages_;  // from the root to the current page
  std::optional<std::string> last_;
  uint64_t visited_ = 0;
  uint64_t used_bytes_ = 0;
};

absl::StatusOr<std::optional<BboltFile>> BboltFile::Open(snap::File& file) {
  BboltFile result(file);
  const absl::StatusOr<bool> is_bbolt = result.ReadMeta();
  if (!is_bbolt.ok()) return is_bbolt.status();
  if (!*is_bbolt) return std::nullopt;
  return result;
}

absl::StatusOr<bool> BboltFile::ReadMeta() {
  const auto read = [this](uint64_t offset, Meta& meta) {
    return file_->ReadAt(offset + kPageHeadBytes,
                         reinterpret_cast<char*>(&meta), sizeof(meta));
  };
  Meta meta = {};
  auto got = read(0, meta);
  if (!got.ok()) return got.status();
  if (meta.magic != kMagic) return false;
  Meta second = {};
  got = read(meta.page_bytes, second);
  if (!got.ok()) return got.status();
  if (second.magic == kMagic && second.transaction > meta.transaction) {
    meta = second;
  }
  page_bytes_ = meta.page_bytes;
  bytes_ = std::max(meta.pages * meta.page_bytes, kFileBytesMin);
  root_ = meta.root;
  return true;
}

bool BboltFile::ReadPage(uint64_t page, std::string* bytes) {
  const auto read = [&](uint64_t size) {
    if (size > kPageBytesMax) return false;
    bytes->resize(size);
    const auto got = file_->ReadAt(page * page_bytes_, bytes->data(), size);
    return got.ok() && *got == size;
  };
  if (!read(page_bytes_)) return false;
  const uint64_t overflow = NumberAt<uint32_t>(*bytes, 12);
  if (overflow > 0 && !read((overflow + 1) * page_bytes_)) return false;
  const auto kind = NumberAt<uint16_t>(*bytes, 8);
  return NumberAt<uint64_t>(*bytes, 0) == page &&
         (kind == kBranch || kind == kLeaf);
}

std::optional<std::string> BboltFile::FindInTree(uint64_t page,
                                                 absl::string_view key) {
  std::string bytes;
  for (size_t depth = 0; depth < kDepthMax; ++depth) {
    if (!ReadPage(page, &bytes)) return std::nullopt;
    const Page found(bytes);
    if (!found.is_branch()) return found.Find(key);
    // The last child whose first key is not after `key`.
    page = found.Child(0);
    for (size_t i = 1; i < found.count() && found.Key(i) <= key; ++i) {
      page = found.Child(i);
    }
  }
  return std::nullopt;
}

std::optional<std::string> BboltFile::Find(absl::string_view bucket,
                                           absl::string_view key) {
  const auto found = FindInTree(root_, bucket);
  if (!found) return std::nullopt;
  return RootOf(*found) != 0 ? FindInTree(RootOf(*found), key)
                             : Page(SmallPageOf(*found)).Find(key);
}

absl::StatusOr<uint64_t> BboltFile::VisitBackwards(Visit visit) {
  std::vector<std::string> buckets;
  const auto add_bucket = [&buckets](absl::string_view, absl::string_view name,
                                     absl::string_view) {
    buckets.emplace_back(name);
  };
  Walk roots(*this, "", add_bucket);
  uint64_t used_bytes = kMetaPages * page_bytes_;
  // Calls `visit_once` until it returns true.
  const auto run = [&](Walk& walk, const auto& visit_once) -> absl::Status {
    uint64_t visited = 0;
    for (int tries = 0; !visit_once(); ++tries) {
      if (walk.visited() > std::exchange(visited, walk.visited())) tries = 0;
      if (tries == kTriesMax) {
        return absl::DataLossError("a part of the database cannot be read");
      }
      const auto is_read = ReadMeta();
      if (!is_read.ok()) return is_read.status();
    }
    used_bytes += walk.used_bytes();
    return absl::OkStatus();
  };
  absl::Status status =
      run(roots, [&] { return roots.Run(root_, "", std::nullopt); });
  for (const std::string& name : buckets) {
    Walk walk(*this, name, visit);
    status.Update(run(walk, [&] {
      const auto bucket = FindInTree(root_, name);
      if (!bucket) return false;
      if (RootOf(*bucket) != 0) {
        return walk.Run(RootOf(*bucket), "", std::nullopt);
      }
      walk.VisitLeaf(Page(SmallPageOf(*bucket)));
      return true;
    }));
  }
  if (!status.ok()) return status;
  return used_bytes;
}

}  // namespace rafthttpctl
