#include "tools/rafthttpctl/local/local_members.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace rafthttpctl {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// Returns the member of this process; its PID is 0 if there is none.
LocalMember Self() {
  for (const LocalMember& member : FindLocalMembers().members) {
    if (member.pid == getpid()) return member;
  }
  return {};
}

// The test itself writes a log, as k3s does.
TEST(LocalMembersTest, FindsTheProcessThatWritesALog) {
  const std::filesystem::path data =
      std::filesystem::path(testing::TempDir()) / "etcd";
  const std::filesystem::path log = data / "member" / "wal";
  std::filesystem::create_directories(log);
  const std::string segment = log / "0000000000000000-0000000000000000.wal";
  std::ofstream(data / "config")
      << "name: m1\n"
         "listen-client-urls: https://10.0.0.1:2379,https://0.0.0.0:2379\n"
         "client-transport-security: {cert-file: /tls/server.crt}\n"
         "peer-transport-security: {cert-file: /tls/peer.crt}\n";
  std::ofstream(segment) << "x";
  const int reader = open(segment.c_str(), O_RDONLY | O_CLOEXEC);
  EXPECT_EQ(Self().pid, 0);  // whoever only reads is no member
  const int writer = open(segment.c_str(), O_WRONLY | O_CLOEXEC);
  const LocalMember self = Self();
  close(reader);
  close(writer);
  EXPECT_EQ(self.pid, getpid());
  EXPECT_EQ(self.name, "m1");
  EXPECT_EQ(self.log_folder, std::filesystem::canonical(log));
  EXPECT_THAT(self.client_urls,
              ElementsAre("https://127.0.0.1:2379", "https://10.0.0.1:2379"));
  EXPECT_EQ(self.cert, "/tls/server.crt");
  EXPECT_EQ(self.peer_cert, "/tls/peer.crt");
  EXPECT_THAT(self.cacert, IsEmpty());
  EXPECT_FALSE(self.has_own_network);
}

// The files of a process that has ended can be opened, but not read. The same
// holds for a folder.
TEST(LocalMembersTest, SkipsAProcessThatEndsMeanwhile) {
  const std::filesystem::path proc =
      std::filesystem::path(testing::TempDir()) / "proc";
  std::filesystem::create_directories(proc / "7/fdinfo/3");
  std::filesystem::create_directories(proc / "7/fd");
  std::filesystem::create_symlink("/0000000000000000-0000000000000000.wal",
                                  proc / "7/fd/3");
  EXPECT_THAT(FindLocalMembers(proc).members, IsEmpty());
}

}  // namespace
}  // namespace rafthttpctl
