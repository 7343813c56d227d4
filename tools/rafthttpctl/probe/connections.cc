#include "tools/rafthttpctl/probe/connections.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstddef>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace rafthttpctl {

namespace fs = std::filesystem;

namespace {

using End = TcpConnection::End;

// The kernel may leave out a line of /proc/net/tcp while others change.
constexpr int kReadsMax = 20;

// Formats an IPv4 address in IPv6 form like IPv4.
std::string AddressText(absl::string_view hex) {
  absl::ConsumePrefix(&hex, "0000000000000000FFFF0000");
  return std::string(hex);
}

std::optional<End> EndOf(const sockaddr_storage& address) {
  const auto hex = [](const void* bytes, size_t words) {
    std::string text;
    for (size_t i = 0; i < words; ++i) {
      uint32_t word;
      std::memcpy(&word, static_cast<const char*>(bytes) + 4 * i, 4);
      absl::StrAppendFormat(&text, "%08X", word);
    }
    return text;
  };
  if (address.ss_family == AF_INET) {
    const auto& four = reinterpret_cast<const sockaddr_in&>(address);
    return End{hex(&four.sin_addr, 1), ntohs(four.sin_port)};
  }
  if (address.ss_family == AF_INET6) {
    const auto& six = reinterpret_cast<const sockaddr_in6&>(address);
    return End{AddressText(hex(&six.sin6_addr, 4)), ntohs(six.sin6_port)};
  }
  return std::nullopt;
}

std::optional<TcpConnection> ConnectionOf(int socket) {
  sockaddr_storage local;
  sockaddr_storage remote;
  socklen_t size = sizeof(local);
  if (getsockname(socket, reinterpret_cast<sockaddr*>(&local), &size) != 0) {
    return std::nullopt;
  }
  size = sizeof(remote);
  if (getpeername(socket, reinterpret_cast<sockaddr*>(&remote), &size) != 0) {
    return std::nullopt;
  }
  const auto here = EndOf(local);
  const auto there = EndOf(remote);
  if (!here || !there) return std::nullopt;
  return TcpConnection{*here, *there};
}

// Whether a line of /proc/net/tcp has these two ends, in this order.
bool HasEnds(const std::vector<absl::string_view>& fields, const End& local,
             const End& remote) {
  const auto is_end = [](absl::string_view text, const End& end) {
    const std::vector<absl::string_view> parts = absl::StrSplit(text, ':');
    return parts.size() == 2 && AddressText(parts[0]) == end.address &&
           parts[1] == absl::StrFormat("%04X", end.port);
  };
  return is_end(fields[1], local) && is_end(fields[2], remote);
}

// Returns "socket:[INODE]" for a connection in the network of `pid`; an empty
// text if there is none.
std::string SocketAt(int pid, const End& local, const End& remote) {
  for (const char* const name : {"tcp", "tcp6"}) {
    std::ifstream file(absl::StrCat("/proc/", pid, "/net/", name));
    std::string line;
    std::getline(file, line);  // the heading
    while (std::getline(file, line)) {
      // slot, local, remote, state, queues, timer, retransmits, uid, timeout,
      // inode
      const std::vector<absl::string_view> fields =
          absl::StrSplit(line, ' ', absl::SkipEmpty());
      if (fields.size() >= 10 && HasEnds(fields, local, remote)) {
        return absl::StrCat("socket:[", fields[9], "]");
      }
    }
  }
  return "";
}

// Calls `visit` with the number and the target of each descriptor of a process,
// until it returns true.
template <typename Visit>
bool AnyDescriptor(const fs::path& process, const Visit& visit) {
  std::error_code error;
  for (fs::directory_iterator file(process / "fd", error), end;
       !error && file != end; file.increment(error)) {
    std::error_code closed;
    const std::string target = fs::read_symlink(file->path(), closed);
    uint32_t number = 0;
    if (!closed &&
        absl::SimpleAtoi(file->path().filename().string(), &number) &&
        visit(number, target)) {
      return true;
    }
  }
  return false;
}

}  // namespace

std::map<uint32_t, TcpConnection> ConnectionsOf(
    int pid, const std::set<uint16_t>& ports) {
  std::map<uint32_t, TcpConnection> connections;
  const auto process = static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
  if (process < 0) return connections;
  AnyDescriptor(absl::StrCat("/proc/", pid), [&](uint32_t number,
                                                 const std::string& target) {
    if (!absl::StartsWith(target, "socket:")) return false;
    const auto socket =
        static_cast<int>(syscall(SYS_pidfd_getfd, process, number, 0));
    if (socket < 0) return false;
    const auto connection = ConnectionOf(socket);
    close(socket);
    if (connection && (ports.contains(connection->local.port) ||
                       ports.contains(connection->remote.port))) {
      connections[number] = *connection;
    }
    return false;
  });
  close(process);
  return connections;
}

std::string RemotePlace(int pid, const TcpConnection& connection) {
  const End& remote = connection.remote;
  if (remote.address != connection.local.address) return remote.address;
  std::string other;
  for (int i = 0; i < kReadsMax && other.empty(); ++i) {
    other = SocketAt(pid, remote, connection.local);
  }
  std::error_code error;
  for (fs::directory_iterator process("/proc", error), end;
       !error && process != end; process.increment(error)) {
    const auto is_other = [&other](uint32_t, const std::string& target) {
      return target == other;
    };
    if (AnyDescriptor(process->path(), is_other)) {
      return absl::StrCat("PID ", process->path().filename().string());
    }
  }
  return "";
}

}  // namespace rafthttpctl
