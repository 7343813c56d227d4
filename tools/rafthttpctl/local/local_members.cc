#include "tools/rafthttpctl/local/local_members.h"

#include <fcntl.h>
#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <system_error>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "tools/rafthttpctl/local/etcd_settings.h"

namespace rafthttpctl {
namespace {

namespace fs = std::filesystem;

// A process can end while we read its files. Then the text is empty or cut.
std::string ReadAll(const fs::path& file) {
  std::ostringstream text;
  text << std::ifstream(file, std::ios::binary).rdbuf();
  return text.str();
}

// Returns the strings of a file such as /proc/PID/cmdline.
std::vector<std::string> ReadStrings(const fs::path& file) {
  return absl::StrSplit(ReadAll(file), '\0', absl::SkipEmpty());
}

std::string NameOf(const fs::path& process) {
  return std::string(absl::StripAsciiWhitespace(ReadAll(process / "comm")));
}

std::string LinkAt(const fs::path& link) {
  std::error_code error;
  return fs::read_symlink(link, error).string();
}

// Whether etcd gives such a name to a part of its log:
// 0000000000000001-00000000000015ec.wal
bool IsSegment(const fs::path& file) {
  const std::string name = file.filename();
  return name.size() == 37 && name[16] == '-' && absl::EndsWith(name, ".wal") &&
         absl::c_all_of(name.substr(0, 16), absl::ascii_isxdigit);
}

// Others may read the log, too, for example this program.
bool IsOpenForWriting(const fs::path& process, const std::string& descriptor) {
  for (const absl::string_view line :
       absl::StrSplit(ReadAll(process / "fdinfo" / descriptor), '\n')) {
    if (!absl::StartsWith(line, "flags:")) continue;
    const std::string digits(absl::StripAsciiWhitespace(line.substr(6)));
    const long flags = std::strtol(digits.c_str(), nullptr, 8);
    return (flags & O_ACCMODE) != O_RDONLY;
  }
  return false;
}

// Returns the folder of the log that the process writes; empty if there is
// none. `is_hidden` says that we may not see its files.
std::string LogOf(const fs::path& process, bool& is_hidden) {
  std::error_code error;
  fs::directory_iterator file(process / "fd", error);
  is_hidden = error == std::errc::permission_denied;
  while (!error && file != fs::directory_iterator()) {
    const fs::path target = LinkAt(file->path());
    if (IsSegment(target) &&
        IsOpenForWriting(process, file->path().filename())) {
      return target.parent_path();
    }
    file.increment(error);
  }
  return "";
}

// Returns `file` as this process can open it.
class Root {
 public:
  explicit Root(const fs::path& process)
      : prefix_(LinkAt(process / "ns/mnt") == LinkAt("/proc/self/ns/mnt") &&
                        LinkAt(process / "root") == "/"
                    ? ""
                    : (process / "root").string()),
        folder_(LinkAt(process / "cwd")) {}

  std::string Seen(const std::string& file) const {
    if (file.empty()) return "";
    const std::string path =
        absl::StartsWith(file, "/") ? file : (folder_ / file).string();
    // Many mounts are the same here and there.
    std::error_code error;
    return fs::equivalent(path, prefix_ + path, error) ? path : prefix_ + path;
  }

 private:
  const std::string prefix_;
  const fs::path folder_;
};

EtcdSettings SettingsOf(const fs::path& process, const Root& root,
                        const fs::path& log_folder) {
  EtcdSettings settings = SettingsOfCommand(ReadStrings(process / "cmdline"));
  // Command lines win over the environment.
  settings.merge(SettingsOfEnvironment(ReadStrings(process / "environ")));
  // k3s and RKE2 write this file for their etcd, next to member/.
  std::string file = (log_folder.parent_path().parent_path() / "config");
  const auto named = settings.find("config-file");
  // If this flag is given, etcd ignores all others.
  if (named != settings.end()) file = root.Seen(named->second);
  EtcdSettings from_file = SettingsOfConfigFile(ReadAll(file));
  return from_file.empty() ? settings : from_file;
}

// Returns URLs at which a client on the same host reaches these.
std::vector<std::string> Reachable(const std::string& urls) {
  std::vector<std::string> reachable;
  for (const absl::string_view url :
       absl::StrSplit(urls, ',', absl::SkipWhitespace())) {
    reachable.push_back(absl::StrReplaceAll(
        absl::StripAsciiWhitespace(url),
        {{"://0.0.0.0:", "://127.0.0.1:"}, {"://[::]:", "://[::1]:"}}));
  }
  // Certificates and firewalls usually accept the loopback address.
  absl::c_stable_partition(reachable, [](const std::string& url) {
    return absl::StrContains(url, "://127.") ||
           absl::StrContains(url, "://localhost:");
  });
  return reachable;
}

std::optional<LocalMember> MemberAt(const fs::path& process, bool& is_hidden) {
  const fs::path log = LogOf(process, is_hidden);
  if (log.empty()) return std::nullopt;
  const Root root(process);
  LocalMember member;
  member.log_folder = root.Seen(log);
  member.program = NameOf(process);
  EtcdSettings settings = SettingsOf(process, root, member.log_folder);
  const auto value = [&settings](const char* name, const char* otherwise) {
    const auto found = settings.find(name);
    return found == settings.end() ? otherwise : found->second;
  };
  member.name = value("name", "");
  member.client_urls =
      Reachable(value("listen-client-urls", "http://localhost:2379"));
  member.peer_urls =
      Reachable(value("listen-peer-urls", "http://localhost:2380"));
  member.metrics_urls =
      Reachable(absl::StrCat(value("listen-metrics-urls", ""), ",",
                             value("listen-client-http-urls", "")));
  const std::string cluster = value("initial-cluster", "");
  for (const absl::string_view named : absl::StrSplit(cluster, ',')) {
    // "m1=https://10.0.0.1:2380"
    member.cluster_urls.emplace_back(named.substr(named.find('=') + 1));
  }
  member.cacert = root.Seen(value("trusted-ca-file", ""));
  member.cert = root.Seen(value("cert-file", ""));
  member.key = root.Seen(value("key-file", ""));
  member.peer_cacert = root.Seen(value("peer-trusted-ca-file", ""));
  member.peer_cert = root.Seen(value("peer-cert-file", ""));
  member.peer_key = root.Seen(value("peer-key-file", ""));
  // With --auto-tls, a member makes its own certificates.
  const fs::path made = log.parent_path().parent_path() / "fixtures";
  if (member.cert.empty() && value("auto-tls", "") == "true") {
    member.cacert = root.Seen(made / "client" / "cert.pem");
  }
  if (member.peer_cert.empty() && value("peer-auto-tls", "") == "true") {
    member.peer_cacert = root.Seen(made / "peer" / "cert.pem");
  }
  member.has_own_network =
      LinkAt(process / "ns/net") != LinkAt("/proc/self/ns/net");
  return member;
}

}  // namespace

std::string NameOf(const LocalMember& member) {
  return absl::StrCat(member.program, member.name.empty() ? "" : " ",
                      member.name, " (PID ", member.pid, ")");
}

LocalMembers FindLocalMembers(const std::string& proc) {
  LocalMembers found;
  std::error_code error;
  fs::directory_iterator process(proc, error);
  while (!error && process != fs::directory_iterator()) {
    int pid = 0;
    if (absl::SimpleAtoi(process->path().filename().string(), &pid)) {
      bool is_hidden = false;
      if (auto member = MemberAt(process->path(), is_hidden)) {
        member->pid = pid;
        found.members.push_back(*std::move(member));
      } else if (is_hidden) {
        const std::string name = NameOf(process->path());
        if (absl::StartsWith(name, "etcd") || absl::StartsWith(name, "k3s") ||
            absl::StartsWith(name, "rke2")) {
          found.hidden.push_back(absl::StrCat(name, " (PID ", pid, ")"));
        }
      }
    }
    process.increment(error);
  }
  absl::c_sort(found.members, [](const LocalMember& a, const LocalMember& b) {
    return a.pid < b.pid;
  });
  return found;
}

absl::Status EnterNetworkOf(const LocalMember& member) {
  const std::string path = absl::StrCat("/proc/", member.pid, "/ns/net");
  const int network = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  const bool has_entered = network >= 0 && setns(network, CLONE_NEWNET) == 0;
  const int error = errno;
  if (network >= 0) close(network);
  if (has_entered) return absl::OkStatus();
  return absl::PermissionDeniedError(
      absl::StrCat(path, ": ", std::strerror(error)));
}

}  // namespace rafthttpctl
