#ifndef TOOLS_RAFTHTTPCTL_PROBE_GO_PROGRAM_H_
#define TOOLS_RAFTHTTPCTL_PROBE_GO_PROGRAM_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace rafthttpctl {

// A function in a program's file.
struct GoFunction {
  // Offsets in the file: the first instruction after the check of the stack,
  // and each return. The check can run twice in one call, because Go restarts
  // a function after it has enlarged the stack or has run another goroutine.
  uint64_t begin = 0;
  std::vector<uint64_t> returns;
};

// Finds `names`, such as "net.(*conn).Write", in the Go program `path`, which
// may be stripped. Leaves out functions that it does not have. The kernel
// replaces the first byte at such a place by a breakpoint, so a wrong offset
// could crash the process. Therefore each function must begin as Go's compiler
// writes it, and all its instructions must be readable.
//   kNotFound          no Go program
//   kUnimplemented     a Go version or a processor that we do not know
//   kPermissionDenied  the file cannot be read
absl::StatusOr<std::map<std::string, GoFunction>> FindGoFunctions(
    const std::string& path, const std::set<std::string>& names);

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_PROBE_GO_PROGRAM_H_
