#ifndef TOOLS_RAFTHTTPCTL_LOCAL_LOCAL_MEMBERS_H_
#define TOOLS_RAFTHTTPCTL_LOCAL_LOCAL_MEMBERS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"

namespace rafthttpctl {

// An etcd member that runs on this host, in whatever program: etcd itself, k3s,
// or others that contain it.
struct LocalMember {
  int pid = 0;
  std::string program;     // the name of the process
  std::string name;        // of the member; may be empty
  std::string log_folder;  // of its write-ahead log

  // The files lie below /proc/PID/root if the member has a file system of its
  // own. All may be empty.
  std::vector<std::string> client_urls;
  std::vector<std::string> peer_urls;
  std::vector<std::string> metrics_urls;  // besides the client URLs
  // The peer URLs of the cluster when this member joined it.
  std::vector<std::string> cluster_urls;
  std::string cacert;
  std::string cert;
  std::string key;
  std::string peer_cacert;
  std::string peer_cert;
  std::string peer_key;
  // Its URLs answer only in its own network.
  bool has_own_network = false;
};

// "etcd m1 (PID 7)"
std::string NameOf(const LocalMember& member);

struct LocalMembers {
  std::vector<LocalMember> members;
  // Processes that look like etcd, but belong to other users.
  std::vector<std::string> hidden;
};

// Finds the members by the logs that they write. `proc` is /proc, except in
// tests.
LocalMembers FindLocalMembers(const std::string& proc = "/proc");

// Moves this process into the network of `member`. Call it before the program
// has a second thread.
absl::Status EnterNetworkOf(const LocalMember& member);

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_LOCAL_LOCAL_MEMBERS_H_
