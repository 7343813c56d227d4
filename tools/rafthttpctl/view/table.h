#ifndef TOOLS_RAFTHTTPCTL_VIEW_TABLE_H_
#define TOOLS_RAFTHTTPCTL_VIEW_TABLE_H_

#include <cstddef>
#include <string>
#include <vector>

namespace rafthttpctl {

// For cells with text from a peer.
inline constexpr size_t kColumnWidthMax = 200;

// Returns `rows` with aligned columns and two spaces between them. The first
// row is the heading and must not be shorter than others.
std::string TableText(const std::vector<std::vector<std::string>>& rows);

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_VIEW_TABLE_H_
