#ifndef TOOLS_RAFTHTTPCTL_PROBE_CONNECTIONS_H_
#define TOOLS_RAFTHTTPCTL_PROBE_CONNECTIONS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace rafthttpctl {

// A TCP connection. Addresses are hex digits, as in /proc/net/tcp.
struct TcpConnection {
  struct End {
    std::string address;
    uint16_t port = 0;
    friend bool operator==(const End&, const End&) = default;
  };
  End local;
  End remote;
};

// Returns the TCP connections of a process that have one of `ports` at either
// end, by descriptor.
std::map<uint32_t, TcpConnection> ConnectionsOf(
    int pid, const std::set<uint16_t>& ports);

// Returns a name for the host at the other end of a connection of `pid`. If
// that is this host, several members may run here, so it names the process.
// The name is empty if that process is not found.
std::string RemotePlace(int pid, const TcpConnection& connection);

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_PROBE_CONNECTIONS_H_
