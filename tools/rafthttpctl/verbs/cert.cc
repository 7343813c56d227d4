#include "tools/rafthttpctl/verbs/cert.h"

#include <unistd.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "CLI/CLI.hpp"
#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "nlohmann/json.hpp"
#include "rafthttp/event/address.h"
#include "rafthttp/event/socket_address.h"
#include "rafthttp/event/tls/certificate.h"
#include "rafthttp/event/tls/client_address.h"
#include "rafthttp/event/tls/judge.h"
#include "rafthttp/event/tls/name_match.h"
#include "rafthttp/event/tls/pem_files.h"
#include "rafthttp/event/tls/revocation_list.h"
#include "rafthttp/event/tls/verdict.h"
#include "rafthttp/event/uv_loop.h"
#include "rafthttp/event/uv_resolver.h"
#include "rafthttp/http1/url.h"
#include "tools/rafthttpctl/diagnostics.h"
#include "tools/rafthttpctl/exit_code.h"
#include "tools/rafthttpctl/peer/tls_look.h"
#include "tools/rafthttpctl/peer/tls_text.h"
#include "tools/rafthttpctl/peer/tls_trust.h"
#include "tools/rafthttpctl/record/record.h"
#include "tools/rafthttpctl/verbs/listen_address.h"
#include "tools/rafthttpctl/view/output.h"

namespace rafthttpctl {

using rafthttp::event::SocketAddress;
using rafthttp::tls::Certificate;
using rafthttp::tls::Purpose;
using rafthttp::tls::Requirements;
using rafthttp::tls::RevocationList;
using rafthttp::tls::Rule;
using rafthttp::tls::Verdict;

namespace {

struct CertFlags {
  std::vector<std::string> files;
  std::string for_url;
  std::string from;
  std::string peer_of;
  std::string key_file;
  std::string crl_file;
  int64_t warn_days = kWarnDays;
};

// The uses for which a certificate is checked.
struct Uses {
  // The user has not said how the certificate is used.
  bool is_any = false;
  bool is_server = true;
  std::string host;  // the host of its URL; empty: any
  bool is_client = true;
  std::optional<SocketAddress> from;  // nullopt: any
  std::vector<Certificate> authorities;
  std::string key_file;
  std::string key_pass_phrase;
  std::optional<RevocationList> revoked;
  int64_t warn_days = kWarnDays;
};

struct Failure {
  std::string rule;
  std::string why;
  std::vector<std::string> roles;  // "server", "client"
};

struct Finding {
  std::string file;
  std::vector<Certificate> chain;
  std::vector<Failure> failures;
  std::vector<std::string> notes;  // do not count as failures
  std::string uses;                // "as a client"
};

bool HasRule(const std::vector<Verdict>& verdicts, Rule rule) {
  return absl::c_any_of(verdicts, [rule](const Verdict& verdict) {
    return verdict.rule == rule;
  });
}

absl::StatusOr<SocketAddress> AddressOf(const std::string& ip) {
  auto address = SocketAddress::FromLiteral({.host = ip});
  if (address.ok()) return address;
  return absl::InvalidArgumentError(absl::StrCat(
      "--from ", ip, " is not an IP address; use an address such as 10.0.0.7"));
}

// Returns the address from which this machine reaches `url`.
absl::StatusOr<SocketAddress> AddressTowards(const std::string& url) {
  const auto peer = rafthttp::http1::ParsePeerUrl(url);
  if (!peer.ok()) return peer.status();
  const auto own = rafthttp::event::ParseHostPort(LocalAddressTowards(url));
  if (!own.ok()) return own.status();
  // This is also the result if there is no route or no such host.
  const bool is_loopback = own->host == "127.0.0.1";
  if (is_loopback && peer->host != "localhost" &&
      !absl::StartsWith(peer->host, "127.")) {
    return absl::InvalidArgumentError(
        absl::StrCat("--peer-of ", url,
                     ": cannot find the address of this machine that connects "
                     "to this URL; pass it with --from"));
  }
  return AddressOf(own->host);
}

absl::StatusOr<Uses> UsesOf(const CommonOptions& common,
                            const CertFlags& flags) {
  Uses uses;
  const bool has_client = !flags.from.empty() || !flags.peer_of.empty();
  uses.is_server = !flags.for_url.empty() || !has_client;
  uses.is_client = has_client || flags.for_url.empty();
  uses.is_any = uses.is_server && uses.is_client && !has_client;
  if (!flags.for_url.empty()) {
    const auto url = rafthttp::http1::ParsePeerUrl(flags.for_url);
    if (!url.ok()) return url.status();
    uses.host = url->is_unix() ? "localhost" : url->host;
  }
  if (has_client) {
    auto from = flags.from.empty() ? AddressTowards(flags.peer_of)
                                   : AddressOf(flags.from);
    if (!from.ok()) return from.status();
    uses.from = *std::move(from);
  }
  const char* const cacert_flag =
      common.peer_cacert_file.empty() ? "--cacert" : "--peer-cacert";
  if (const TlsFiles files = common.peer_files(); !files.cacert.empty()) {
    auto read = rafthttp::tls::ReadCertificates({cacert_flag, files.cacert});
    if (!read.ok()) return absl::UnauthenticatedError(read.status().message());
    uses.authorities = *std::move(read);
  }
  if (!flags.crl_file.empty()) {
    const auto text = rafthttp::tls::ReadTextFile({"--crl", flags.crl_file});
    if (!text.ok()) return absl::UnauthenticatedError(text.status().message());
    auto revoked = RevocationList::Parse(*text);
    if (!revoked.ok()) {
      return absl::UnauthenticatedError(absl::StrCat(
          "--crl: ", flags.crl_file, ": ", revoked.status().message()));
    }
    uses.revoked = *std::move(revoked);
  }
  CommonOptions with_key = common;
  with_key.key_file = flags.key_file;
  if (absl::Status status = CompleteKey(with_key); !status.ok()) return status;
  uses.key_file = flags.key_file;
  uses.key_pass_phrase = with_key.key_pass_phrase;
  uses.warn_days = flags.warn_days;
  return uses;
}

// Returns every rule that fails. Judge reports only the first one, so we repeat
// the check as if that rule were met.
std::vector<Verdict> JudgeAll(Requirements requirements,
                              const std::vector<Certificate>& chain) {
  if (requirements.authorities.empty()) requirements.authorities = chain;
  absl::Time now = absl::Now();
  bool is_real_time = true;
  std::vector<Verdict> failures;
  const Certificate& leaf = chain.front();
  if (requirements.purpose == Purpose::kServer && requirements.host.empty() &&
      !rafthttp::tls::HasUsableHost(leaf)) {
    failures.push_back(
        {Rule::kNameMismatch,
         absl::StrCat(leaf.subject(), " is for ", rafthttp::tls::NamesOf(leaf),
                      leaf.dns_names().empty() ? "" : ", which no URL can have",
                      ". Issue a certificate whose subject alternative names "
                      "have the member's DNS name or IP address")});
  }
  while (true) {
    Verdict verdict = JudgeWithHint(
        [&](CertificateSpan shown) { return Judge(requirements, shown, now); },
        chain, {});
    const Rule rule = verdict.rule;
    const auto is_same = [rule](const Verdict& v) { return v.rule == rule; };
    if (verdict.ok() || absl::c_any_of(failures, is_same)) return failures;
    const bool is_about_time =
        rule == Rule::kExpired || rule == Rule::kNotYetValid;
    // The chain is valid at no common time, so we cannot check the other rules.
    if (is_about_time && !std::exchange(is_real_time, false)) return failures;
    failures.push_back(std::move(verdict));
    switch (rule) {
      case Rule::kExpired:
        now = leaf.not_after();
        break;
      case Rule::kNotYetValid:
        now = leaf.not_before();
        break;
      case Rule::kNameMismatch:
        requirements.host.clear();
        break;
      case Rule::kUnknownAuthority:
        requirements.authorities = chain;
        break;
      default:
        return failures;
    }
  }
}

Verdict JudgeAddress(const Certificate& certificate,
                     const SocketAddress& from) {
  rafthttp::event::UvLoop loop;
  rafthttp::event::UvResolver resolver(loop);
  Verdict result;
  const rafthttp::tls::ClientAddressCheck check(loop, resolver, certificate,
                                                from, kAddressCheckTimeout,
                                                [&](Verdict verdict) {
                                                  result = std::move(verdict);
                                                  loop.Stop();
                                                });
  loop.Run();
  return result;
}

void AddFailure(Finding& finding, const Verdict& verdict, const char* role) {
  for (Failure& failure : finding.failures) {
    if (failure.why != verdict.why) continue;
    failure.roles.emplace_back(role);
    return;
  }
  finding.failures.push_back(
      {std::string(RuleName(verdict.rule)), verdict.why, {role}});
}

// Also returns certificates that etcd cannot read, because Judge names the
// reason.
absl::StatusOr<std::vector<Certificate>> ReadChain(const std::string& file) {
  const auto text = rafthttp::tls::ReadTextFile({"FILE", file});
  if (!text.ok()) return text.status();
  auto chain = Certificate::ParseUnchecked(*text);
  if (chain.ok()) return chain;
  const auto list = RevocationList::Parse(*text);
  return absl::InvalidArgumentError(absl::StrCat(
      "FILE: ", file, ": ",
      !list.ok() ? chain.status().message()
                 : "this is a revocation list; pass it with --crl, and the "
                   "certificate as FILE"));
}

// "as a server at 10.0.0.1 and as a client from 10.0.0.1"
std::string UsesText(const Uses& uses) {
  std::vector<std::string> texts;
  if (uses.is_server) {
    texts.push_back(absl::StrCat("as a server", uses.host.empty() ? "" : " at ",
                                 uses.host));
  }
  if (uses.is_client) {
    const std::string from = uses.from ? uses.from->ToString() : "";
    texts.push_back(from.empty()
                        ? "as a client"
                        : absl::StrCat("as a client from ",
                                       from.substr(0, from.rfind(':'))));
  }
  return absl::StrJoin(texts, " and ");
}

Finding Examine(const std::string& file, Uses uses) {
  Finding finding = {
      .file = file, .chain = {}, .failures = {}, .notes = {}, .uses = {}};
  auto chain = ReadChain(file);
  if (!chain.ok()) {
    finding.failures.push_back(
        {"unreadable", std::string(chain.status().message()), {}});
    return finding;
  }
  finding.chain = *std::move(chain);
  if (finding.chain.size() > 1 && finding.chain.front().is_authority() &&
      !finding.chain.back().is_authority()) {
    finding.failures.push_back(
        {"order",
         absl::StrCat("the file begins with the authority ",
                      finding.chain.front().subject(),
                      "; the member's own certificate must come first"),
         {}});
    return finding;
  }
  if (!uses.key_pass_phrase.empty()) {
    finding.notes.push_back(absl::StrCat(uses.key_file,
                                         " is encrypted, and etcd cannot read "
                                         "it; decrypt it with openssl pkey"));
  }
  if (!uses.key_file.empty()) {
    const auto pair = rafthttp::tls::ReadKeyPair(
        {"FILE", file}, {"--key", uses.key_file}, uses.key_pass_phrase);
    // Judge reports certificates that cannot be read.
    if (!pair.ok() && rafthttp::tls::ReadCertificates({"FILE", file}).ok()) {
      finding.failures.push_back(
          {"key", std::string(pair.status().message()), {}});
    }
  }
  if (finding.chain.front().key_type() == "ECDSA P-224") {
    const Verdict verdict = {
        Rule::kUnsupportedKey,
        absl::StrCat(
            finding.chain.front().subject(),
            " has a P-224 key. etcd accepts it from others, but cannot "
            "use it for its own connections")};
    if (uses.is_server) AddFailure(finding, verdict, "server");
    if (uses.is_client) AddFailure(finding, verdict, "client");
  }
  const std::vector<Verdict> as_server =
      JudgeAll({.purpose = Purpose::kServer,
                .authorities = uses.authorities,
                .host = uses.host},
               finding.chain);
  const std::vector<Verdict> as_client =
      JudgeAll({.purpose = Purpose::kClient, .authorities = uses.authorities},
               finding.chain);
  // kubeadm makes such certificates for the API server and for probes.
  if (uses.is_any && HasRule(as_server, Rule::kNotForServers) &&
      !HasRule(as_client, Rule::kNotForClients)) {
    uses.is_server = false;
  }
  finding.uses = UsesText(uses);
  for (const Verdict& verdict : as_server) {
    if (uses.is_server) {
      AddFailure(finding, verdict, "server");
    } else if (uses.is_any) {
      break;
    } else if (verdict.rule == Rule::kNotForServers ||
               verdict.rule == Rule::kNameMismatch) {
      finding.notes.push_back(
          "this certificate can be a member's --peer-client-cert-file, but not "
          "its --peer-cert-file: " +
          verdict.why);
    }
  }
  for (const Verdict& verdict : as_client) {
    if (uses.is_client) {
      AddFailure(finding, verdict, "client");
    } else if (verdict.rule == Rule::kNotForClients) {
      finding.notes.push_back(
          "a member also uses its certificate to dial other members, and they "
          "would reject this one; set a --peer-client-cert-file, too: " +
          verdict.why);
    }
  }
  if (uses.is_client && uses.from) {
    const Verdict verdict = JudgeAddress(finding.chain.front(), *uses.from);
    if (!verdict.ok()) AddFailure(finding, verdict, "client");
  }
  // etcd has no such list for the servers that it dials.
  if (uses.is_client && uses.revoked) {
    for (const Verdict& verdict :
         {uses.revoked->for_etcd(), uses.revoked->Check(finding.chain)}) {
      if (!verdict.ok()) AddFailure(finding, verdict, "client");
    }
  }
  std::string warning =
      ExpiryWarning(FirstToExpire(finding.chain, uses.authorities),
                    uses.warn_days, absl::Now());
  if (!warning.empty()) finding.notes.push_back(std::move(warning));
  return finding;
}

std::string JsonOf(const Finding& finding) {
  const absl::Time now = absl::Now();
  nlohmann::ordered_json json;
  json["v"] = 1;
  json["file"] = finding.file;
  if (!finding.chain.empty()) {
    json.update(CertificateJson(finding.chain.front(), now));
    json["daysLeft"] = DaysLeft(finding.chain, now);
    json["intermediates"] = nlohmann::ordered_json::array();
    for (size_t i = 1; i < finding.chain.size(); ++i) {
      json["intermediates"].push_back(CertificateJson(finding.chain[i], now));
    }
  }
  json["isAccepted"] = finding.failures.empty();
  json["failures"] = nlohmann::ordered_json::array();
  for (const Failure& failure : finding.failures) {
    json["failures"].push_back({{"rule", failure.rule},
                                {"roles", failure.roles},
                                {"why", failure.why}});
  }
  if (!finding.notes.empty()) json["note"] = absl::StrJoin(finding.notes, "; ");
  return absl::StrCat(ToLine(json), "\n");
}

std::string TextOf(const Finding& finding, const Uses& uses) {
  std::string text = absl::StrCat(OneLine(finding.file), "\n");
  for (const Certificate& certificate : finding.chain) {
    absl::StrAppend(&text, CertificateText(certificate, absl::Now(), "  "));
  }
  for (const Failure& failure : finding.failures) {
    absl::StrAppend(
        &text, "  REFUSED   ",
        failure.roles.empty()
            ? ""
            : absl::StrCat("as a ", absl::StrJoin(failure.roles, " and "),
                           ": "),
        failure.rule, ": ", OneLine(failure.why), "\n");
  }
  if (finding.failures.empty()) {
    absl::StrAppend(
        &text, "  accepted  ", finding.uses,
        uses.authorities.empty()
            ? ", if its authority is trusted; pass --cacert to check that"
            : "",
        "\n");
  }
  for (const std::string& note : finding.notes) {
    absl::StrAppend(&text, "  warning   ", OneLine(note), "\n");
  }
  return text;
}

ExitCode RunCert(const CommonOptions& common, const CertFlags& flags) {
  const absl::StatusOr<Uses> uses = UsesOf(common, flags);
  if (!uses.ok()) return Fail(uses.status());
  const bool is_json = common.write_out == WriteOut::kJson;
  ExitCode code = ExitCode::kDone;
  for (const std::string& file : flags.files) {
    const Finding finding = Examine(file, *uses);
    if (finding.chain.empty()) {
      if (code == ExitCode::kDone) code = ExitCode::kUsage;
    } else if (!finding.failures.empty()) {
      code = ExitCode::kTlsOrAuth;
    }
    const absl::Status written = WriteAll(
        STDOUT_FILENO, is_json ? JsonOf(finding) : TextOf(finding, *uses));
    // A closed pipe is not an error.
    if (absl::IsCancelled(written)) break;
    if (!written.ok()) return Fail(written);
    // On a terminal, the text already contains the failures.
    if (!is_json && isatty(STDOUT_FILENO) == 1) continue;
    for (const Failure& failure : finding.failures) {
      PrintNote(absl::StrCat(file, ": ", failure.rule, ": ", failure.why));
    }
    for (const std::string& note : finding.notes) {
      PrintNote(absl::StrCat("warning: ", file, ": ", note));
    }
  }
  return code;
}

}  // namespace

void AddCert(CLI::App& app, const CommonOptions& common, RunVerb& run) {
  CLI::App* verb = app.add_subcommand(
      "cert", "check certificate files before members use them");
  verb->fallthrough();
  auto flags = std::make_shared<CertFlags>();
  verb->add_option("FILE", flags->files,
                   "PEM files, each with a certificate and its intermediates")
      ->required();
  verb->add_option("--for", flags->for_url,
                   "peer URL of the member that will use the certificate")
      ->type_name("URL");
  CLI::Option* const from =
      verb->add_option("--from", flags->from,
                       "IP address from which that member dials others")
          ->type_name("ADDR");
  verb->add_option("--peer-of", flags->peer_of,
                   "use the address of this machine that connects to this peer "
                   "URL, instead of --from")
      ->type_name("URL")
      ->excludes(from);
  // The common --key belongs to the common --cert, which is for connections.
  verb->add_option("--key", flags->key_file,
                   "private key that must match the certificate")
      ->type_name("FILE");
  verb->add_option("--crl", flags->crl_file,
                   "revocation list of the members (their --peer-crl-file)")
      ->type_name("FILE");
  verb->add_option("--warn-days", flags->warn_days,
                   "warn if a certificate expires within N days")
      ->type_name("N")
      ->check(CLI::NonNegativeNumber)
      ->capture_default_str();
  verb->footer(
      "Examples:\n"
      "  rafthttpctl cert m1.pem --key m1.key --cacert ca.pem\n"
      "  rafthttpctl cert m1.pem --cacert ca.pem --for https://10.0.0.1:2380 "
      "--from 10.0.0.1\n"
      "\n"
      "The check applies etcd's rules and connects to no peer. Without --for\n"
      "and --from, it ignores names and addresses. Without --cacert, every\n"
      "authority counts as trusted.\n"
      "A warning does not change the exit code.\n"
      "Exit codes: 4 a member would reject one of the certificates; 2 a file\n"
      "contains no certificate.\n"
      "Common flags: rafthttpctl --help");
  verb->callback([&common, &run, flags] {
    run = [&common, flags] { return RunCert(common, *flags); };
  });
}

}  // namespace rafthttpctl
