#ifndef TOOLS_RAFTHTTPCTL_COMMON_OPTIONS_H_
#define TOOLS_RAFTHTTPCTL_COMMON_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "rafthttp/base/ids.h"
#include "rafthttp/event/tls/tls_context.h"
#include "tools/etcdclient/etcd_client.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace rafthttpctl {

enum class WriteOut { kText, kJson };

// Files that prove our identity with TLS, and the authorities that we trust.
struct TlsFiles {
  std::string cacert;
  std::string cert;
  std::string key;
  std::string key_pass_phrase;  // set if the key is encrypted
};

// The flags that all verbs share.
struct CommonOptions {
  WriteOut write_out = WriteOut::kText;
  bool uses_color = false;
  std::vector<std::string> endpoints;
  // The DNS domain that lists the endpoints, and the suffix of its services.
  std::string discovery_srv;
  std::string discovery_srv_name;
  bool insecure_discovery = true;
  std::string cacert_file;
  std::string cert_file;
  std::string key_file;
  std::string peer_cacert_file;
  std::string peer_cert_file;
  std::string peer_key_file;
  bool insecure_skip_tls_verify = false;
  std::string tls_server_name;
  std::string user;  // NAME[:PASSWORD]
  std::string password;
  std::optional<rafthttp::ClusterId> cluster_id;
  std::optional<rafthttp::MemberId> id;
  std::optional<absl::Duration> timeout;
  absl::Duration dial_timeout = absl::Seconds(10);
  bool debug = false;

  // What is left of --timeout, which limits the whole command. Nullopt without
  // that flag.
  std::optional<absl::Duration> time_left() const;
  // The limit for one of `calls` calls that are made one after the other. If
  // one gets no answer, the others still have their share of the time.
  absl::Duration call_timeout(size_t calls = 1) const;
  absl::Time started_at = absl::Now();

  // The files for peer URLs: those of the --peer flags, and where these are
  // missing, those for the endpoints.
  TlsFiles peer_files() const;

  // The etcd member on this host, if the flags do not say whom to ask: the
  // folder of its log, for `tail`, `top` and `web`, and its URLs.
  std::string local_log;
  std::vector<std::string> local_peer_urls;
  std::vector<std::string> local_metrics_urls;

  // Derived from the flags:
  std::string key_pass_phrase;       // set if the file of --key is encrypted
  std::string peer_key_pass_phrase;  // the same for --peer-key
  // For peer URLs, and for HTTP requests to the client URLs of members.
  std::shared_ptr<rafthttp::tls::TlsContext> peer_tls;
  std::shared_ptr<rafthttp::tls::TlsContext> client_tls;
};

// Adds the common flags to `app`, the top-level parser, so that they may stand
// before or after the verb. `options` must outlive parsing.
void AddCommonFlags(CLI::App& app, CommonOptions& options);

// Reads an ID in hex, or in decimal as `etcdctl -w json` prints it. A number of
// more than 16 digits can only be decimal, and a shorter one is hex.
template <typename Id>
absl::StatusOr<Id> ParseId(absl::string_view text) {
  uint64_t number = 0;
  if (text.size() > 16 && text.front() != '0' &&
      absl::c_all_of(text, absl::ascii_isdigit) &&
      absl::SimpleAtoi(text, &number)) {
    return Id(number);
  }
  return Id::FromHex(text);
}

// Add a flag whose value is an ID, or a duration such as 5s, 500ms or 1m30s.
CLI::Option* AddIdFlag(CLI::App& app, const std::string& name,
                       std::optional<rafthttp::MemberId>& id,
                       const std::string& description);
CLI::Option* AddDurationFlag(CLI::App& app, const std::string& name,
                             std::optional<absl::Duration>& duration,
                             const std::string& description);
// Add a flag whose value is a whole number from `least` on. CLI11 itself would
// accept -1 as 2^64 - 1.
CLI::Option* AddNumberFlag(CLI::App& app, const std::string& name,
                           uint64_t& number, const std::string& description,
                           uint64_t least = 0);
CLI::Option* AddNumberFlag(CLI::App& app, const std::string& name,
                           std::optional<uint64_t>& number,
                           const std::string& description, uint64_t least = 0);

// Completes `options` after parsing, when the chosen `verb` is known:
// - Some verbs have a filter --key PREFIX. With --cert, the first --key after
//   such a verb still names the key file, unless --key also stands before the
//   verb.
// - ETCDCTL_* variables replace missing flags. ETCDCTL_ENDPOINTS is ignored if
//   the verb has a URL, because a verb takes either a URL or endpoints, and
//   ETCDCTL_DISCOVERY_SRV also if there are endpoints.
void CompleteFlags(const CLI::App& verb, CommonOptions& options);

// Whether the arguments of `verb` say whom to ask, without --endpoints.
bool NamesPlace(const CLI::App& verb);

// Replaces the endpoints by those of --discovery-srv. Blocks.
absl::Status CompleteEndpoints(CommonOptions& options);

// Asks on the terminal for the password if --user has none, as etcdctl does.
// Does nothing without --user or without --endpoints.
absl::Status CompleteUser(CommonOptions& options);

// Asks on `terminal` for the pass phrases of --key and --peer-key if the keys
// are encrypted, and warns if every user can read a file. Returns
// kUnauthenticated if no pass phrase is entered.
absl::Status CompleteKey(CommonOptions& options,
                         const char* terminal = "/dev/tty");

// Returns the options of an etcd client for --endpoints.
EtcdClientOptions EtcdOptions(const CommonOptions& options);

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_COMMON_OPTIONS_H_
