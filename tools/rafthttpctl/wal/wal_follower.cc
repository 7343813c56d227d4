#include "tools/rafthttpctl/wal/wal_follower.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "tools/etcdpb/terminal_text.h"
#include "tools/rafthttpctl/wal/log_files.h"

namespace rafthttpctl {
namespace {

namespace fs = std::filesystem;

// A small first read is enough to see that there is nothing new.
constexpr size_t kFirstReadBytes = 16 << 10;
constexpr size_t kReadBytes = 1 << 20;
// A read can meet a write, and then get old and new pages. It is repeated so
// often before a record counts as damaged.
constexpr int kFailuresMax = 4;

std::string Shown(const std::string& path) {
  return MaybeQuoted(path, kPathWidthMax);
}

// Returns the names of the segments in `folder`, oldest first.
absl::StatusOr<std::vector<std::string>> SegmentsIn(const std::string& folder) {
  std::vector<std::string> names;
  std::error_code error;
  fs::directory_iterator file(folder, error);
  while (!error && file != fs::directory_iterator()) {
    if (file->path().extension() == ".wal") {
      names.push_back(file->path().filename());
    }
    file.increment(error);
  }
  if (error) {
    return absl::InvalidArgumentError(
        absl::StrCat(Shown(folder), " cannot be read: ", error.message(),
                     error == std::errc::permission_denied
                         ? "; run this as root, or as the user of the member"
                         : ""));
  }
  // Their names are numbers of a fixed width.
  std::sort(names.begin(), names.end());
  return names;
}

// Returns the folder with the log of a member.
absl::StatusOr<std::string> LogFolderOf(const std::string& path) {
  std::error_code error;
  absl::Status failure;
  for (const char* const below : {"member/wal", "wal", ""}) {
    const std::string folder =
        *below == '\0' ? path : (fs::path(path) / below).string();
    if (!fs::is_directory(folder, error) &&
        error != std::errc::permission_denied) {
      continue;
    }
    const auto names = SegmentsIn(folder);
    if (names.ok() && !names->empty()) return folder;
    if (!names.ok() && failure.ok()) failure = names.status();
  }
  if (!failure.ok()) return failure;
  return absl::InvalidArgumentError(
      absl::StrCat(Shown(path),
                   " has no write-ahead log; pass the data folder of a member, "
                   "such as /var/lib/etcd, or its member/wal"));
}

bool IsFolder(const std::string& path) {
  std::error_code error;
  return fs::is_directory(path, error);
}

}  // namespace

struct WalFollower::Segment {
  explicit Segment(std::string file)
      : path(std::move(file)),
        fd(open(path.c_str(), O_RDONLY | O_CLOEXEC)),
        error(fd < 0 ? errno : 0) {
    const std::string name = fs::path(path).filename();
    number = std::strtoull(name.substr(0, 16).c_str(), nullptr, 16);
  }
  Segment(Segment&& other) noexcept
      : path(std::move(other.path)),
        number(other.number),
        fd(std::exchange(other.fd, -1)),
        error(other.error) {}
  Segment& operator=(Segment&&) = delete;
  ~Segment() {
    if (fd >= 0) close(fd);
  }

  std::string path;
  uint64_t number = 0;
  int fd;
  int error;
};

WalFollower::WalFollower(std::string path, bool is_final)
    : path_(std::move(path)),
      is_folder_(IsFolder(path_)),
      is_final_(is_final),
      next_read_bytes_(kFirstReadBytes) {}

WalFollower::~WalFollower() = default;

absl::StatusOr<std::unique_ptr<WalFollower>> WalFollower::Open(
    const Options& options) {
  const std::string& path = options.path;
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  if (error) {
    return absl::InvalidArgumentError(
        absl::StrCat(Shown(path), ": ", error.message()));
  }
  std::string log = path;
  if (fs::is_directory(status)) {
    auto folder = LogFolderOf(path);
    if (!folder.ok()) return folder.status();
    log = *std::move(folder);
  }
  std::unique_ptr<WalFollower> follower(
      new WalFollower(std::move(log), options.is_final));
  const absl::Status found = follower->FindSegments(!options.from_start);
  if (!found.ok()) return found;
  const Segment& first = follower->segments_.front();
  if (first.fd < 0) {
    return absl::InvalidArgumentError(
        absl::StrCat(Shown(first.path), ": ", std::strerror(first.error),
                     first.error == EACCES
                         ? "; run this as root, or as the user of the member"
                         : ""));
  }
  std::string head(kFirstReadBytes, '\0');
  const ssize_t size = pread(first.fd, head.data(), head.size(), 0);
  if (size > 0 && !LooksLikeWal(head)) {
    return absl::InvalidArgumentError(
        absl::StrCat(Shown(first.path), " is no write-ahead log of etcd"));
  }
  return follower;
}

absl::Status WalFollower::FindSegments(bool only_last) {
  if (!is_folder_) {
    if (segments_.empty()) segments_.emplace_back(path_);
    return absl::OkStatus();
  }
  auto names = SegmentsIn(path_);
  if (!names.ok()) return names.status();
  if (only_last && names->size() > 1) {
    names->erase(names->begin(), std::prev(names->end()));
  }
  for (std::string& name : *names) {
    if (name <= last_name_) continue;
    Segment segment((fs::path(path_) / name).string());
    last_name_ = std::move(name);
    // The member may just have deleted it. Then entries are missing.
    if (segment.error != ENOENT) segments_.push_back(std::move(segment));
  }
  if (segments_.empty()) {
    return absl::NotFoundError(absl::StrCat(Shown(path_), " is empty"));
  }
  return absl::OkStatus();
}

bool WalFollower::is_in_use() const {
  // Members lock all segments that they may still need. This only asks.
  struct flock lock = {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  return fcntl(segments_.back().fd, F_OFD_GETLK, &lock) == 0 &&
         lock.l_type != F_UNLCK;
}

absl::StatusOr<std::optional<WalReader::Record>> WalFollower::Next() {
  for (;;) {
    absl::StatusOr<std::optional<WalReader::Record>> record = std::nullopt;
    if (!is_lost_) {
      record = reader_.Read(rest());
      if (record.ok() && *record) {
        used_ += (*record)->file_bytes;
        failures_ = 0;
        return record;
      }
      const bool needs_more =
          record.ok() ? rest().empty() : !absl::IsDataLoss(record.status());
      if (needs_more && ReadMore()) continue;
    }
    // This is the end of what the member has written.
    if (HasNext()) {
      // It may have written more before the next segment appeared.
      if (!std::exchange(is_complete_, true)) {
        ForgetBuffer();
        continue;
      }
      absl::Status cause = record.status();
      if (cause.ok() && !is_lost_ && !IsZero(position(), UINT64_MAX)) {
        cause = absl::DataLossError("here are zeros, and data after them");
      }
      const absl::Status failure =
          cause.ok() ? cause : Failure(absl::StatusCode::kDataLoss, cause);
      if (!failure.ok() || is_lost_) reader_ = WalReader();
      GoToNext();
      if (!failure.ok()) return failure;
      continue;
    }
    if (!IsThere()) {
      return absl::NotFoundError(
          absl::StrCat(Shown(path_), " was deleted while it was read"));
    }
    // A running member may have written since we filled the buffer, and this
    // caller will not ask again.
    if (!record.ok() && is_final_ && is_in_use() &&
        ++failures_ < kFailuresMax) {
      ForgetBuffer();
      continue;
    }
    if (!record.ok() && IsDamaged(record.status())) {
      is_lost_ = true;
      return Failure(absl::IsOutOfRange(record.status())
                         ? absl::StatusCode::kOutOfRange
                         : absl::StatusCode::kDataLoss,
                     record.status());
    }
    // Next time, the record may be complete, or another one.
    ForgetBuffer();
    return std::nullopt;
  }
}

bool WalFollower::HasNext() {
  if (segments_.size() > 1) return true;
  // A full segment is cut to its true length before the next one appears.
  struct stat status = {};
  if (fstat(segments_.front().fd, &status) != 0) return false;
  const bool is_full = static_cast<uint64_t>(status.st_size) <= position();
  if (is_full || is_lost_) FindSegments(/*only_last=*/false).IgnoreError();
  return segments_.size() > 1;
}

void WalFollower::GoToNext() {
  // After deleted segments, the checksum begins anew.
  const uint64_t number = segments_.front().number;
  segments_.pop_front();
  if (segments_.front().number != number + 1) reader_ = WalReader();
  buffer_.clear();
  buffer_offset_ = used_ = 0;
  next_read_bytes_ = kFirstReadBytes;
  is_lost_ = is_complete_ = false;
  failures_ = 0;
}

bool WalFollower::ReadMore() {
  const size_t kept = buffer_.size() - used_;
  buffer_.erase(0, used_);
  buffer_offset_ += std::exchange(used_, 0);
  buffer_.resize(kept + next_read_bytes_);
  const ssize_t got =
      pread(segments_.front().fd, buffer_.data() + kept, next_read_bytes_,
            static_cast<off_t>(buffer_offset_ + kept));
  buffer_.resize(kept + static_cast<size_t>(std::max<ssize_t>(got, 0)));
  next_read_bytes_ = std::max(kReadBytes, kept);
  return got > 0;
}

void WalFollower::ForgetBuffer() {
  buffer_offset_ = position();
  used_ = 0;
  buffer_.clear();
  next_read_bytes_ = kFirstReadBytes;
}

bool WalFollower::IsZero(uint64_t offset, uint64_t bytes_max) const {
  std::string bytes;
  while (bytes_max > 0) {
    bytes.resize(std::min<uint64_t>(bytes_max, kReadBytes));
    const ssize_t got = pread(segments_.front().fd, bytes.data(), bytes.size(),
                              static_cast<off_t>(offset));
    if (got <= 0) return true;
    bytes.resize(static_cast<size_t>(got));
    if (bytes.find_first_not_of('\0') != bytes.npos) return false;
    offset += bytes.size();
    bytes_max -= bytes.size();
  }
  return true;
}

bool WalFollower::IsThere() const {
  struct stat opened = {};
  struct stat named = {};
  return fstat(segments_.front().fd, &opened) == 0 &&
         stat(segments_.front().path.c_str(), &named) == 0 &&
         opened.st_ino == named.st_ino;
}

bool WalFollower::IsDamaged(const absl::Status& failure) {
  if (is_final_ && !is_in_use()) return true;
  if (++failures_ < kFailuresMax) return false;
  // The member writes from front to back. If a record follows, this one was
  // complete.
  const uint64_t end = position() + WalReader::FileBytes(rest());
  return !absl::IsOutOfRange(failure) && !IsZero(end, sizeof(uint64_t));
}

absl::Status WalFollower::Failure(absl::StatusCode code,
                                  const absl::Status& cause) const {
  return absl::Status(
      code, absl::StrCat(Shown(segments_.front().path), ", offset ", position(),
                         ": ", cause.message()));
}

}  // namespace rafthttpctl
