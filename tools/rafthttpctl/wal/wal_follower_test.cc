#include "tools/rafthttpctl/wal/wal_follower.h"

#include <fcntl.h>
#include <unistd.h>

#include <cstdint>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "snap/crc.h"

namespace rafthttpctl {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Type = WalReader::Record::Type;

// Writes a log as etcd does: records of type kEntry with a text as data.
class TestLog {
 public:
  explicit TestLog(const std::string& name)
      : folder_(std::filesystem::path(testing::TempDir()) / name) {
    std::filesystem::remove_all(folder_);
    std::filesystem::create_directories(folder_ / "member" / "wal");
    Begin(4096);
  }

  // Begins a segment that is filled with `zeros`.
  void Begin(size_t zeros) {
    if (!file_.empty()) std::filesystem::resize_file(file_, size_);
    file_ =
        folder_ / "member" / "wal" /
        absl::StrCat("000000000000000", segments_++, "-0000000000000000.wal");
    std::ofstream(file_, std::ios::binary) << std::string(zeros, '\0');
    size_ = 0;
    Write(Frame(Type::kChecksum, ""));
  }
  void Add(const std::string& data) { Write(Frame(Type::kEntry, data)); }

  // Returns the bytes of a record, and counts it in the checksum.
  std::string Frame(Type type, const std::string& data) {
    checksum_ = rafthttp::snap::ExtendCrc32c(checksum_, data);
    std::string message = {0x08, static_cast<char>(type), 0x10};
    for (uint32_t rest = checksum_;; rest >>= 7) {
      message += static_cast<char>((rest & 0x7f) | (rest > 0x7f ? 0x80 : 0));
      if (rest <= 0x7f) break;
    }
    if (!data.empty()) {
      message += absl::StrCat(
          "\x1a", std::string(1, static_cast<char>(data.size())), data);
    }
    const uint64_t padding = (8 - message.size() % 8) % 8;
    uint64_t size = message.size();
    if (padding > 0) size |= (0x80 | padding) << 56;
    std::string frame(sizeof(size), '\0');
    std::memcpy(frame.data(), &size, sizeof(size));
    return frame + message + std::string(padding, '\0');
  }
  void Write(const std::string& bytes) {
    std::fstream out(file_, std::ios::in | std::ios::out | std::ios::binary);
    out.seekp(static_cast<std::streamoff>(size_));
    out << bytes;
    size_ += bytes.size();
  }
  void MoveBack(size_t bytes) { size_ -= bytes; }

  const std::filesystem::path& folder() const { return folder_; }
  const std::filesystem::path& file() const { return file_; }

 private:
  const std::filesystem::path folder_;
  std::filesystem::path file_;
  int segments_ = 0;
  size_t size_ = 0;
  uint32_t checksum_ = 0;
};

// A lock as a running member has it.
class TestLock {
 public:
  explicit TestLock(const std::filesystem::path& file)
      : fd_(open(file.c_str(), O_RDWR | O_CLOEXEC)) {
    struct flock lock = {};
    lock.l_type = F_WRLCK;
    EXPECT_EQ(fcntl(fd_, F_OFD_SETLK, &lock), 0);
  }
  ~TestLock() { close(fd_); }

 private:
  const int fd_;
};

std::unique_ptr<WalFollower> Open(const std::filesystem::path& path,
                                  bool from_start = true,
                                  bool is_final = false) {
  auto follower = WalFollower::Open(
      {.path = path, .from_start = from_start, .is_final = is_final});
  EXPECT_TRUE(follower.ok()) << follower.status();
  return *std::move(follower);
}

// Returns the entries until there is nothing new. A failure counts as one.
std::vector<std::string> Read(WalFollower& follower) {
  std::vector<std::string> entries;
  for (;;) {
    const auto record = follower.Next();
    if (!record.ok()) {
      entries.emplace_back(record.status().message());
      if (!absl::IsDataLoss(record.status())) return entries;
    } else if (!*record) {
      return entries;
    } else if ((*record)->type == Type::kEntry) {
      entries.emplace_back((*record)->data);
    }
  }
}

TEST(WalFollowerTest, ReadsWhatIsAddedInAllSegments) {
  TestLog log("added");
  log.Add("a");
  const TestLock lock(log.file());
  const auto follower = Open(log.folder());
  EXPECT_TRUE(follower->is_in_use());
  EXPECT_THAT(Read(*follower), ElementsAre("a"));
  EXPECT_THAT(Read(*follower), IsEmpty());
  log.Add("b");
  EXPECT_THAT(Read(*follower), ElementsAre("b"));
  log.Add("c");
  log.Begin(64);
  log.Add("d");
  log.Begin(0);
  log.Add("e");
  EXPECT_THAT(Read(*follower), ElementsAre("c", "d", "e"));
  EXPECT_THAT(Read(*Open(log.folder() / "member" / "wal")),
              ElementsAre("a", "b", "c", "d", "e"));
  EXPECT_THAT(Read(*Open(log.folder(), /*from_start=*/false)),
              ElementsAre("e"));
  EXPECT_THAT(Read(*Open(log.file())), ElementsAre("e"));
}

TEST(WalFollowerTest, OpenSegmentsStayReadableWhenTheyAreDeleted) {
  TestLog log("deleted");
  log.Add("a");
  const auto first = log.file();
  log.Begin(64);
  log.Add("b");
  const auto follower = Open(log.folder());
  std::filesystem::remove(first);
  EXPECT_THAT(Read(*follower), ElementsAre("a", "b"));
}

// As after Ctrl-Z, when the member has deleted what was not read.
TEST(WalFollowerTest, GoesOnAfterDeletedSegments) {
  TestLog log("unread");
  log.Add("a");
  const auto follower = Open(log.folder());
  EXPECT_THAT(Read(*follower), ElementsAre("a"));
  log.Begin(64);
  log.Add("lost");
  const auto lost = log.file();
  log.Begin(64);
  log.Add("b");
  std::filesystem::remove(lost);
  EXPECT_THAT(Read(*follower), ElementsAre("b"));
}

TEST(WalFollowerTest, WaitsForTheRestOfARecord) {
  TestLog log("rest");
  const TestLock lock(log.file());
  const auto follower = Open(log.folder());
  const std::string frame = log.Frame(Type::kEntry, std::string(100, 'a'));
  // Zeros are there already.
  for (size_t i = 0; i <= frame.find_last_not_of('\0'); ++i) {
    EXPECT_THAT(Read(*follower), IsEmpty()) << i;
    log.Write(frame.substr(i, 1));
  }
  EXPECT_THAT(Read(*follower), ElementsAre(std::string(100, 'a')));
}

TEST(WalFollowerTest, AMemberThatStartsReplacesAnIncompleteRecord) {
  TestLog log("replaced");
  TestLog same("same");
  log.Add("a");
  same.Add("a");
  const auto follower = Open(log.folder());
  EXPECT_THAT(Read(*follower), ElementsAre("a"));
  // The member is killed while it writes, and starts later.
  const std::string frame = log.Frame(Type::kEntry, "lost");
  log.Write(frame.substr(0, 12));
  for (int i = 0; i < 100; ++i) EXPECT_THAT(Read(*follower), IsEmpty());
  log.MoveBack(12);
  log.Write(same.Frame(Type::kEntry, "new"));
  EXPECT_THAT(Read(*follower), ElementsAre("new"));
}

TEST(WalFollowerTest, DamageEndsASegmentOnly) {
  TestLog log("damage");
  log.Add("a");
  log.Add("lost");
  log.MoveBack(4);
  log.Write("wxyz");
  log.Add("lost, too");
  log.Begin(64);
  log.Add("b");
  EXPECT_THAT(Read(*Open(log.folder())),
              ElementsAre("a", HasSubstr("the checksum is wrong"), "b"));
}

TEST(WalFollowerTest, SaysThatTheLastRecordIsIncomplete) {
  TestLog log("incomplete");
  log.Add("a");
  const std::string frame = log.Frame(Type::kEntry, std::string(100, 'b'));
  log.Write(frame.substr(0, 20));
  std::filesystem::resize_file(log.file(),
                               std::filesystem::file_size(log.file()) - 4000);
  EXPECT_THAT(Read(*Open(log.folder(), /*from_start=*/true, /*is_final=*/true)),
              ElementsAre("a", HasSubstr("the record is cut")));
}

// report reads the log of a running member once, to its end.
TEST(WalFollowerTest, ARecordThatIsBeingWrittenIsNoDamage) {
  TestLog log("being written");
  const TestLock lock(log.file());
  const std::string frame = log.Frame(Type::kEntry, std::string(100, 'b'));
  log.Write(frame.substr(0, 20));
  const auto follower =
      Open(log.folder(), /*from_start=*/true, /*is_final=*/true);
  ASSERT_TRUE(follower->Next().ok());  // fills the buffer
  log.Write(frame.substr(20));
  log.Write(log.Frame(Type::kEntry, std::string(100, 'c')).substr(0, 20));
  EXPECT_THAT(Read(*follower), ElementsAre(std::string(100, 'b')));
}

TEST(WalFollowerTest, SaysThatTheLogIsDeleted) {
  TestLog log("gone");
  log.Add("a");
  const TestLock lock(log.file());
  const auto follower = Open(log.folder());
  EXPECT_THAT(Read(*follower), ElementsAre("a"));
  std::filesystem::remove_all(log.folder());
  EXPECT_THAT(Read(*follower), ElementsAre(HasSubstr("was deleted")));
}

TEST(WalFollowerTest, NamesWhatIsWrongWithThePath) {
  const auto error = [](const std::string& path) {
    return std::string(WalFollower::Open({.path = path}).status().message());
  };
  EXPECT_THAT(error("/no/such/folder"), HasSubstr("No such file"));
  const std::string empty = testing::TempDir() + "/empty";
  std::filesystem::create_directories(empty);
  EXPECT_THAT(error(empty), HasSubstr("has no write-ahead log"));
  const std::string text = testing::TempDir() + "/text";
  std::ofstream(text) << "This is a text.";
  EXPECT_THAT(error(text), HasSubstr("is no write-ahead log"));
}

}  // namespace
}  // namespace rafthttpctl
