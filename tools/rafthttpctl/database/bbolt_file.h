#ifndef TOOLS_RAFTHTTPCTL_DATABASE_BBOLT_FILE_H_
#define TOOLS_RAFTHTTPCTL_DATABASE_BBOLT_FILE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "snap/file_system.h"

namespace rafthttpctl {

// A page needs this for each key, besides key and value.
inline constexpr uint64_t kElementBytes = 16;

// A bbolt file, the format of etcd's database. It consists of buckets, and each
// one maps keys to values. Reading takes no lock, so etcd may use the file.
class BboltFile {
 public:
  // Returns nullopt if `file` is no bbolt file. `file` must outlive the result.
  static absl::StatusOr<std::optional<BboltFile>> Open(
      rafthttp::snap::File& file);

  // The size of its content. A shorter file is cut.
  uint64_t bytes() const { return bytes_; }
  // Returns nullopt if there is no such key, or its page cannot be read.
  std::optional<std::string> Find(absl::string_view bucket,
                                  absl::string_view key);

  // Calls `visit` for all keys of all buckets; in a bucket, the last key comes
  // first. Goes on with the newest pages if etcd has used a page again
  // meanwhile. Returns how many bytes are in use, or kDataLoss if a part of the
  // file cannot be read.
  using Visit =
      absl::FunctionRef<void(absl::string_view bucket, absl::string_view key,
                             absl::string_view value)>;
  absl::StatusOr<uint64_t> VisitBackwards(Visit visit);
  // With a descriptor of the same file, VisitBackwards asks the kernel for
  // pages before it needs them. The kernel itself reads ahead only forwards.
  void set_descriptor(int descriptor) { descriptor_ = descriptor; }

 private:
  class Walk;

  explicit BboltFile(rafthttp::snap::File& file) : file_(&file) {}
  // Reads the newest meta page. Returns false if there is none.
  absl::StatusOr<bool> ReadMeta();
  // Reads a page with all that belongs to it. Returns false if it is not there,
  // or another one is.
  bool ReadPage(uint64_t page, std::string* bytes);
  std::optional<std::string> FindInTree(uint64_t page, absl::string_view key);

  rafthttp::snap::File* file_;
  int descriptor_ = -1;
  uint64_t page_bytes_ = 0;
  uint64_t bytes_ = 0;
  uint64_t root_ = 0;
};

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_DATABASE_BBOLT_FILE_H_
