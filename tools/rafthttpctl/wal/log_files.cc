#include "tools/rafthttpctl/wal/log_files.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <tuple>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "tools/etcdpb/terminal_text.h"

namespace rafthttpctl {
namespace {

// A data folder has member/wal.
constexpr int kDepthMax = 2;

absl::Status Failed(const std::string& path, absl::string_view why) {
  return absl::InvalidArgumentError(
      absl::StrCat(MaybeQuoted(path, kPathWidthMax), why));
}

}  // namespace

absl::StatusOr<std::vector<std::string>> LogFilesOf(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code error;
  if (!fs::is_directory(path, error)) return std::vector<std::string>{path};
  std::vector<fs::path> files;
  // The folder of the log is often a link to another disk.
  fs::recursive_directory_iterator file(
      path, fs::directory_options::follow_directory_symlink, error);
  while (!error && file != fs::recursive_directory_iterator()) {
    const fs::path kind = file->path().extension();
    if (kind == ".snap" || kind == ".wal") files.push_back(file->path());
    if (file.depth() == kDepthMax) file.disable_recursion_pending();
    file.increment(error);
  }
  if (error) {
    return Failed(path, absl::StrCat(": cannot be read: ", error.message()));
  }
  if (files.empty()) {
    return Failed(path,
                  ": no .wal or .snap files in this folder; pass the data "
                  "folder of a member, or its member/wal");
  }
  // Their names are numbers of a fixed width.
  std::sort(files.begin(), files.end(), [](const auto& a, const auto& b) {
    return std::tuple(a.parent_path(), a.extension(), a) <
           std::tuple(b.parent_path(), b.extension(), b);
  });
  return std::vector<std::string>(files.begin(), files.end());
}

}  // namespace rafthttpctl
