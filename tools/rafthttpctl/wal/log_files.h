#ifndef TOOLS_RAFTHTTPCTL_WAL_LOG_FILES_H_
#define TOOLS_RAFTHTTPCTL_WAL_LOG_FILES_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace rafthttpctl {

// Messages shorten longer paths.
inline constexpr size_t kPathWidthMax = 256;

// Returns `path`, or if it is a folder, the .snap and .wal files in it, in the
// order in which etcd wrote each kind. `path` may be the data folder of a
// member, or a folder inside it.
//   kInvalidArgument  the folder cannot be read, or has no such files
absl::StatusOr<std::vector<std::string>> LogFilesOf(const std::string& path);

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_WAL_LOG_FILES_H_
