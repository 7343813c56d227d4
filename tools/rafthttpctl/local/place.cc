#include "tools/rafthttpctl/local/place.h"

#include <unistd.h>

#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "CLI/CLI.hpp"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "tools/rafthttpctl/diagnostics.h"
#include "tools/rafthttpctl/local/client_files.h"
#include "tools/rafthttpctl/local/local_members.h"

namespace rafthttpctl {
namespace {

constexpr char kDefaultEndpoint[] = "127.0.0.1:2379";
constexpr char kDefaultPeerUrl[] = "http://127.0.0.1:2380";

bool Has(const CLI::App& verb, const char* flag) {
  const CLI::Option* const option = verb.get_option_no_throw(flag);
  return option != nullptr && option->count() > 0;
}

// Returns the flags that say the same as `options`.
std::string FlagsOf(const CommonOptions& options) {
  std::string flags;
  const auto add = [&flags](const char* name, const std::string& value) {
    if (!value.empty()) absl::StrAppend(&flags, " --", name, " ", value);
  };
  add("data-dir", options.local_log);
  add("endpoints", absl::StrJoin(options.endpoints, ","));
  add("cacert", options.cacert_file);
  add("cert", options.cert_file);
  add("key", options.key_file);
  return flags;
}

// Sets `file` unless the user has, or we may not read `found`.
void Take(const std::string& found, std::string& file) {
  if (file.empty() && access(found.c_str(), R_OK) == 0) file = found;
}

// Returns how to reach a member that has a network of its own.
std::string InNetworkOf(const LocalMember& member, const std::string& verb) {
  return absl::StrCat("sudo nsenter -n -t ", member.pid, " rafthttpctl ", verb,
                      " --endpoints ", absl::StrJoin(member.client_urls, ","));
}

absl::Status Several(const LocalMembers& found, const std::string& verb,
                     bool uses_log) {
  for (const LocalMember& member : found.members) {
    PrintNote(absl::StrCat(
        NameOf(member), ": ",
        uses_log ? "--data-dir " + member.log_folder
        : member.has_own_network
            ? InNetworkOf(member, verb)
            : "--endpoints " + absl::StrJoin(member.client_urls, ",")));
  }
  return absl::InvalidArgumentError(
      "several etcd members run on this host; choose one as shown above");
}

void TakeDefaults(const LocalMembers& found, CommonOptions& options) {
  options.endpoints = {kDefaultEndpoint};
  options.local_peer_urls = {kDefaultPeerUrl};
  PrintNote(found.hidden.empty()
                ? absl::StrCat("no etcd member was found on this host; trying ",
                               kDefaultEndpoint)
                : absl::StrCat(absl::StrJoin(found.hidden, ", "),
                               " belongs to another user; as root, this finds "
                               "its log, addresses and certificates. Trying ",
                               kDefaultEndpoint));
}

// Uses the addresses and certificates of `member`.
void TakeAddresses(const LocalMember& member, CommonOptions& options) {
  if (member.client_urls.empty()) return;
  options.endpoints = {member.client_urls.front()};
  options.local_peer_urls = member.peer_urls;
  options.local_metrics_urls = member.metrics_urls;
  Take(member.cacert, options.cacert_file);
  if (options.cert_file.empty() && options.key_file.empty() &&
      !member.cert.empty()) {
    const ClientFiles files =
        FindClientFiles({member.cert, member.key}, member.cacert);
    if (files.cert.empty()) {
      PrintNote(absl::StrCat(member.cert,
                             " is not for clients; give the certificate of a "
                             "client with --cert and --key"));
    }
    Take(files.cert, options.cert_file);
    Take(files.key, options.key_file);
  }
  Take(member.peer_cacert, options.peer_cacert_file);
  if (options.peer_cert_file.empty() && options.peer_key_file.empty()) {
    Take(member.peer_cert, options.peer_cert_file);
    Take(member.peer_key, options.peer_key_file);
  }
}

// Keeps only the member whose log is in `folder`.
void Select(const std::string& folder, LocalMembers& found) {
  namespace fs = std::filesystem;
  const auto is_other = [&folder](const LocalMember& member) {
    std::error_code error;
    return !fs::equivalent(member.log_folder, folder, error) &&
           !fs::equivalent(member.log_folder, folder + "/member/wal", error);
  };
  std::erase_if(found.members, is_other);
}

}  // namespace

absl::Status CompletePlace(const CLI::App& verb, CommonOptions& options) {
  const std::string& name = verb.get_name();
  const bool is_view = name == "tail" || name == "top" || name == "web";
  const bool asks = name == "members" || name == "doctor" || name == "dial";
  // Nobody joins a cluster that the user has not named.
  if ((!is_view && !asks) || NamesPlace(verb) || Has(verb, "--learner") ||
      (name == "tail" && Has(verb, "--data-dir")) ||
      !options.endpoints.empty() || !options.discovery_srv.empty()) {
    return absl::OkStatus();
  }
  LocalMembers found = FindLocalMembers();
  const bool uses_pid = Has(verb, "--pid");
  if (uses_pid) {
    if (name == "tail") return absl::OkStatus();
    auto chosen = ChooseMember(verb.get_option("--pid")->results().front());
    if (!chosen.ok()) return chosen.status();
    found.members = {*std::move(chosen)};
  }
  if (Has(verb, "--data-dir")) {
    // `top` also asks this member who leads. A copy has none.
    Select(verb.get_option("--data-dir")->results().front(), found);
    if (found.members.empty()) return absl::OkStatus();
  }
  const bool uses_log = is_view && !Has(verb, "--watch") && !uses_pid;
  if (found.members.size() > 1) return Several(found, name, uses_log);
  if (found.members.empty()) {
    TakeDefaults(found, options);
    return absl::OkStatus();
  }
  const LocalMember& member = found.members.front();
  if (uses_log) options.local_log = member.log_folder;
  // `tail` prints nothing that needs more than the log.
  bool needs_network = !uses_log || name != "tail";
  if (needs_network && member.has_own_network) {
    // The page of `web` must be reachable from this network.
    const absl::Status entered =
        name == "web" ? absl::PermissionDeniedError("web stays in its network")
                      : EnterNetworkOf(member);
    if (!entered.ok() && !uses_log) {
      return absl::PermissionDeniedError(absl::StrCat(
          NameOf(member), " has a network of its own: ", entered.message(),
          "; try: ", InNetworkOf(member, name)));
    }
    needs_network = entered.ok();
  }
  if (needs_network) TakeAddresses(member, options);
  PrintNote(absl::StrCat("using ", NameOf(member), ":", FlagsOf(options)));
  return absl::OkStatus();
}

absl::StatusOr<LocalMember> ChooseMember(const std::string& pid) {
  const LocalMembers found = FindLocalMembers();
  const auto name = [](std::string* out, const LocalMember& member) {
    absl::StrAppend(out, NameOf(member));
  };
  const std::string running = absl::StrJoin(found.members, ", ", name);
  int number = 0;
  if (!pid.empty() && !absl::SimpleAtoi(pid, &number)) {
    return absl::InvalidArgumentError(
        absl::StrCat("--pid \"", pid, "\" is no number of a process"));
  }
  for (const LocalMember& member : found.members) {
    if (member.pid == number || (pid.empty() && found.members.size() == 1)) {
      return member;
    }
  }
  if (!found.hidden.empty()) {
    return absl::PermissionDeniedError(absl::StrCat(
        "--pid needs root, to read ", absl::StrJoin(found.hidden, ", "),
        "; --watch needs only a client certificate"));
  }
  if (running.empty()) {
    return absl::InvalidArgumentError(
        "--pid: no etcd member was found on this host");
  }
  return absl::InvalidArgumentError(
      pid.empty()
          ? absl::StrCat("several etcd members run on this host; choose "
                         "one with --pid NUMBER: ",
                         running)
          : absl::StrCat("process ", pid,
                         " is no etcd member; these are: ", running));
}

}  // namespace rafthttpctl
