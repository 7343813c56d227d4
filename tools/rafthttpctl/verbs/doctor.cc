#include "tools/rafthttpctl/verbs/doctor.h"

#include <unistd.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "CLI/CLI.hpp"
#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "nlohmann/json.hpp"
#include "rafthttp/event/address.h"
#include "rafthttp/event/socket_address.h"
#include "rafthttp/event/tls/certificate.h"
#include "rafthttp/event/tls/client_address.h"
#include "rafthttp/event/tls/pem_files.h"
#include "rafthttp/event/uv_loop.h"
#include "rafthttp/event/uv_resolver.h"
#include "rafthttp/event/uv_signal.h"
#include "rafthttp/http1/url.h"
#include "tools/etcdpb/terminal_text.h"
#include "tools/learner/etcd_registrar.h"
#include "tools/rafthttpctl/diagnostics.h"
#include "tools/rafthttpctl/peer/inspector_client.h"
#include "tools/rafthttpctl/peer/member_listing.h"
#include "tools/rafthttpctl/peer/peer_connector.h"
#include "tools/rafthttpctl/peer/peer_dial.h"
#include "tools/rafthttpctl/peer/tls_look.h"
#include "tools/rafthttpctl/peer/tls_text.h"
#include "tools/rafthttpctl/record/record.h"
#include "tools/rafthttpctl/verbs/doctor_advice.h"
#include "tools/rafthttpctl/verbs/doctor_clients.h"
#include "tools/rafthttpctl/verbs/doctor_endpoints.h"
#include "tools/rafthttpctl/verbs/doctor_raft.h"
#include "tools/rafthttpctl/verbs/doctor_tls.h"
#include "tools/rafthttpctl/view/output.h"

namespace rafthttpctl {

using rafthttp::MemberId;
using rafthttp::http1::Url;
using rafthttp::inspect::v1::Member;
using rafthttp::inspect::v1::StatusResponse;

namespace {

// A list may contain any number of URLs, and a peer may be malicious.
constexpr size_t kUrlsMax = 256;
constexpr size_t kTextWidthMax = 200;

struct DoctorFlags {
  std::vector<std::string> urls;
  std::vector<std::string> inspect;
};

// Dials all given URLs, and those that members list, at the same time.
class Round {
 public:
  enum class End { kComplete, kTimeout, kInterrupted };

  explicit Round(const CommonOptions& common)
      : common_(common),
        connector_(loop_, common.peer_tls),
        clients_(loop_, common, [this] { StartNew(); }) {}

  // Ignores text that is not a peer URL. The advice reports it.
  void Add(const std::string& text) {
    const auto url = rafthttp::http1::ParsePeerUrl(text);
    if (!url.ok() || known_.size() >= kUrlsMax) return;
    if (!known_.insert(url->ToString()).second) return;
    Check& check = *checks_.emplace_back(std::make_unique<Check>());
    check.url = *url;
    check.look.url = url->ToString();
  }
  void AddMembers(const PeerMembers& members) {
    for (const PeerMember& member : members.members) {
      for (const std::string& url : member.peer_urls) {
        // Nothing listens at the place of a tail.
        if (!IsSeatUrl(url)) AddMember(member.id, url);
      }
      if (asks_clients_) clients_.Ask(members.cluster, member);
    }
  }
  void AddMember(MemberId id, const std::string& url) {
    Add(url);
    owners_.emplace(url, id);
  }

  // Programs that are built on this library have no client API.
  void AskNoClients() { asks_clients_ = false; }
  DoctorClients& clients() { return clients_; }

  bool is_empty() const { return checks_.empty(); }
  // The first URL without a result when --timeout ended the round.
  const std::string& awaited() const { return awaited_; }

  // Returns the results in the order of the URLs. Unless `*end` is kComplete,
  // some members have not answered yet.
  std::vector<DoctorLook> Run(End* end) {
    *end = End::kComplete;
    const auto stop = [&](End why) {
      *end = why;
      loop_.Stop();
    };
    const auto signals = rafthttp::event::UvSignalWatcher::Create(
        loop_, EndSignals(), [&](int) { stop(End::kInterrupted); });
    const auto timer = loop_.NewTimer([&] { stop(End::kTimeout); });
    if (const auto left = common_.time_left()) timer->Start(*left);
    loop_.Post([this] { StartNew(); });
    loop_.Run();
    std::vector<DoctorLook> looks;
    for (const auto& check : checks_) {
      DoctorLook& look = check->look;
      look.is_cut_off = !check->is_done;
      look.is_interrupted = *end == End::kInterrupted && !check->is_answered;
      if (!check->is_answered) {
        look.unreachable =
            look.is_interrupted ? "interrupted" : "no answer before --timeout";
      }
      if (look.is_cut_off && awaited_.empty()) awaited_ = look.url;
      const auto owner = owners_.find(look.url);
      if (owner != owners_.end()) look.listed_for = owner->second;
      looks.push_back(std::move(look));
    }
    checks_.clear();
    return looks;
  }

 private:
  struct Check {
    Url url;
    DoctorLook look;
    std::unique_ptr<PeerDial> dial;
    std::unique_ptr<rafthttp::tls::ClientAddressCheck> address_check;
    bool is_answered = false;  // dial has ended
    bool is_done = false;
  };

  void StartNew() {
    for (; started_ < checks_.size(); ++started_) Dial(*checks_[started_]);
    if (done_ == checks_.size() && clients_.is_done()) loop_.Stop();
  }

  void Dial(Check& check) {
    PeerDial::Options options;
    options.target.url = check.url;
    options.target.cluster = common_.cluster_id;
    // Leaves time for the members that this one lists.
    options.target.timeout = common_.call_timeout(/*calls=*/2);
    options.judges_clock = false;  // Advise compares all clocks
    options.tls = common_.peer_tls;
    options.resolver = &resolver_;
    check.dial =
        std::make_unique<PeerDial>(loop_, connector_, std::move(options));
    check.dial->Start([this, &check](PeerDial::Report report) {
      check.is_answered = true;
      DoctorLook& look = check.look;
      look.address = report.address;
      look.members = std::move(report.members);
      look.version = std::move(report.version);
      look.round_trip = report.round_trip;
      look.clock_offset = report.clock_offset;
      look.clock_error = report.clock_error;
      if (report.code == ExitCode::kUnreachable && !look.version) {
        look.unreachable =
            report.problems.empty() ? "?" : OneLine(report.problems[0]);
      } else {
        look.problems = std::move(report.problems);
        look.code = report.code;
      }
      look.tls = std::move(report.tls);
      if (look.members) AddMembers(*look.members);
      loop_.Post([this, &check] { CheckAddress(check); });
    });
  }

  // Checks whether the member could dial others from the address where it
  // listens.
  void CheckAddress(Check& check) {
    const std::optional<TlsFindings>& tls = check.look.tls;
    const auto parsed = rafthttp::event::ParseHostPort(check.look.address);
    if (!tls || tls->session.shown.empty() || !parsed.ok())
      return Finish(check);
    const auto literal = rafthttp::event::SocketAddress::FromLiteral(*parsed);
    if (!literal.ok()) return Finish(check);
    check.address_check = std::make_unique<rafthttp::tls::ClientAddressCheck>(
        loop_, resolver_, tls->session.shown.front(), *literal,
        kAddressCheckTimeout, [this, &check](rafthttp::tls::Verdict verdict) {
          check.look.client_address = std::move(verdict);
          Finish(check);
        });
  }

  void Finish(Check& check) {
    check.is_done = true;
    ++done_;
    StartNew();
  }

  const CommonOptions& common_;
  rafthttp::event::UvLoop loop_;
  PeerConnector connector_;
  rafthttp::event::UvResolver resolver_{loop_};
  std::set<std::string> known_;
  std::vector<std::unique_ptr<Check>> checks_;
  size_t started_ = 0;
  size_t done_ = 0;
  std::map<std::string, MemberId> owners_;
  std::string awaited_;
  bool asks_clients_ = true;
  DoctorClients clients_;
};

// The output of the verb.
struct Diagnosis {
  std::vector<DoctorLook> looks;
  std::vector<TlsRefusal> refusals;
  std::vector<Advice> advice;
  MemberId leader;
  StatusResponse raft;  // empty without --inspect

  const Member* FindRaft(const DoctorLook& look) const {
    for (const Member& member : raft.members()) {
      if (member.has_raft() && MemberId(member.id()) == look.listed_for) {
        return &member;
      }
    }
    return nullptr;
  }
};

// Returns the leader that etcd reports; nullopt if no endpoint has answered.
std::optional<MemberId> LeaderOf(const std::vector<EndpointLook>& endpoints) {
  std::optional<MemberId> leader;
  for (const EndpointLook& look : endpoints) {
    // A member that is cut off knows no leader, but others may.
    if (!look.status.ok() || (leader && !leader->is_zero())) continue;
    leader = MemberId(look.status->leader());
  }
  return leader;
}

// Removes the failures at client ports of members that do not answer at all,
// unless nothing else is known.
void RemoveUnreachable(const std::vector<DoctorLook>& looks,
                       std::vector<EndpointLook>& endpoints) {
  std::set<MemberId> reached;
  for (const DoctorLook& look : looks) {
    if (look.unreachable.empty()) reached.insert(look.listed_for);
  }
  const auto begin = std::stable_partition(
      endpoints.begin(), endpoints.end(), [&](const EndpointLook& look) {
        return look.status.ok() || look.advertised_by.is_zero() ||
               reached.contains(look.advertised_by);
      });
  if (begin != endpoints.begin()) endpoints.erase(begin, endpoints.end());
}

Diagnosis Diagnose(std::vector<DoctorLook> looks,
                   std::vector<EndpointLook> endpoints, StatusResponse raft,
                   const std::string& ca_file) {
  std::vector<rafthttp::tls::Certificate> authorities;
  if (!ca_file.empty()) {
    auto read = rafthttp::tls::ReadCertificates({"--cacert", ca_file});
    if (read.ok()) authorities = *std::move(read);
  }
  const absl::Time now = absl::Now();
  Diagnosis found;
  found.looks = std::move(looks);
  found.refusals = FindTlsRefusals(found.looks, authorities, now);
  std::vector<Advice> advice =
      AdviseOnTls(found.looks, found.refusals, authorities, now);
  for (Advice& piece : AdviseOnRaft(raft)) advice.push_back(std::move(piece));
  RemoveUnreachable(found.looks, endpoints);
  for (Advice& piece : AdviseOnEndpoints(endpoints)) {
    advice.push_back(std::move(piece));
  }
  const bool has_list = absl::c_any_of(
      found.looks, [](const DoctorLook& look) { return !!look.members; });
  if (has_list && endpoints.empty() && raft.members_size() == 0) {
    advice.push_back(
        {Advice::Severity::kInfo, "not_checked",
         "not checked: leader, log and database, because no member lists a "
         "client URL. Use --endpoints for etcd, and --inspect for a program "
         "that is built on rafthttp"});
  }
  const std::optional<MemberId> leader = LeaderOf(endpoints);
  std::optional<bool> has_leader;
  if (leader) has_leader = !leader->is_zero();
  found.advice = Advise(found.looks, std::move(advice), has_leader);
  found.leader = leader.value_or(MemberId());
  found.raft = std::move(raft);
  return found;
}

// Returns whether two members accept each other's certificates; nullopt if one
// has none.
std::optional<bool> DoTrust(const Diagnosis& found, size_t a, size_t b) {
  for (const size_t i : {a, b}) {
    const auto& tls = found.looks[i].tls;
    if (!tls || tls->session.shown.empty()) return std::nullopt;
  }
  for (const TlsRefusal& refusal : found.refusals) {
    if ((refusal.owner == a && refusal.refuser == b) ||
        (refusal.owner == b && refusal.refuser == a)) {
      return false;
    }
  }
  return true;
}

double Milliseconds(absl::Duration duration) {
  return absl::ToDoubleMilliseconds(duration);
}

std::string JsonOf(const Diagnosis& found) {
  const std::vector<DoctorLook>& looks = found.looks;
  const MemberId leader = found.leader;
  std::string text;
  const auto add = [&](const nlohmann::ordered_json& record) {
    absl::StrAppend(&text, ToLine(record), "\n");
  };
  const absl::Time now = absl::Now();
  size_t reached = 0;
  for (const DoctorLook& look : looks) {
    nlohmann::ordered_json record = EventRecord("member", now);
    record["url"] = look.url;
    if (!look.listed_for.is_zero()) record["id"] = look.listed_for.ToHex();
    if (!leader.is_zero() && look.listed_for == leader) {
      record["isLeader"] = true;
    }
    if (const Member* const member = found.FindRaft(look)) {
      AddRaftJson(*member, record);
    }
    if (look.unreachable.empty()) {
      ++reached;
    } else {
      record["unreachable"] = look.unreachable;
    }
    if (look.members) {
      record["clusterId"] = look.members->cluster.ToHex();
      record["members"] = look.members->members.size();
    }
    if (look.version) record["version"] = look.version->server;
    if (look.round_trip) {
      record["roundTripSeconds"] = absl::ToDoubleSeconds(*look.round_trip);
      record["clockOffsetSeconds"] = absl::ToDoubleSeconds(look.clock_offset);
      record["clockOffsetErrorSeconds"] =
          absl::ToDoubleSeconds(look.clock_error);
    }
    if (look.tls) record["tls"] = TlsJson(*look.tls, now);
    add(record);
  }
  for (size_t i = 0; i < looks.size(); ++i) {
    for (size_t j = i + 1; j < looks.size(); ++j) {
      const auto agree = DoAgree(looks[i], looks[j]);
      const auto clock = ClockBetween(looks[i], looks[j]);
      const auto trust = DoTrust(found, i, j);
      if (!agree && !clock && !trust) continue;
      nlohmann::ordered_json record = EventRecord("pair", now);
      record["a"] = looks[i].url;
      record["b"] = looks[j].url;
      if (agree) record["listsAgree"] = *agree;
      if (trust) record["certificatesAccepted"] = *trust;
      if (clock) {
        record["clockOffsetSeconds"] = absl::ToDoubleSeconds(clock->difference);
        record["clockOffsetErrorSeconds"] = absl::ToDoubleSeconds(clock->error);
      }
      add(record);
    }
  }
  for (const Advice& piece : found.advice) {
    nlohmann::ordered_json record = EventRecord("advice", now);
    record["severity"] = std::string(SeverityName(piece.severity));
    record["code"] = piece.code;
    record["text"] = piece.text;
    add(record);
  }
  nlohmann::ordered_json summary = EventRecord("summary", now);
  summary["urls"] = looks.size();
  summary["reached"] = reached;
  summary["advice"] = found.advice.size();
  add(summary);
  return text;
}

std::string TextOf(const Diagnosis& found) {
  const std::vector<DoctorLook>& looks = found.looks;
  const std::vector<Advice>& advice = found.advice;
  const MemberId leader = found.leader;
  std::string text;
  for (size_t i = 0; i < looks.size(); ++i) {
    const DoctorLook& look = looks[i];
    absl::StrAppendFormat(&text, "%2d  %-28s", i + 1,
                          MaybeQuoted(look.url, kTextWidthMax));
    if (!look.listed_for.is_zero()) {
      absl::StrAppend(&text, "  ", look.listed_for.ToHex());
    }
    if (!leader.is_zero() && look.listed_for == leader) {
      absl::StrAppend(&text, "  leader");
    }
    if (const Member* const member = found.FindRaft(look)) {
      absl::StrAppend(&text, "  ", RaftText(*member));
    }
    if (look.version) {
      absl::StrAppend(&text, "  ",
                      MaybeQuoted(look.version->server, kTextWidthMax));
    }
    if (look.round_trip) {
      absl::StrAppendFormat(
          &text, "  round trip %.3f ms, clock %+.3f ms (± %.3f ms)",
          Milliseconds(*look.round_trip), Milliseconds(look.clock_offset),
          Milliseconds(look.clock_error));
    }
    if (look.tls && !look.tls->session.shown.empty()) {
      absl::StrAppend(&text, "  certificate ",
                      ValidityText(look.tls->session.shown, absl::Now()));
    }
    if (!look.unreachable.empty()) {
      absl::StrAppend(&text, "  UNREACHABLE");
    }
    text += "\n";
  }
  if (looks.size() > 1) {
    absl::StrAppend(&text,
                    "\npairs of members: clock difference and member lists");
    const bool has_tls = absl::c_any_of(
        looks, [](const DoctorLook& look) { return look.tls.has_value(); });
    absl::StrAppend(&text, has_tls ? ", and TLS certificates (but only the "
                                     "members know their CRLs and lists of "
                                     "allowed names)\n"
                                   : "\n");
  }
  for (size_t i = 0; i < looks.size(); ++i) {
    for (size_t j = i + 1; j < looks.size(); ++j) {
      const auto agree = DoAgree(looks[i], looks[j]);
      const auto clock = ClockBetween(looks[i], looks[j]);
      const auto trust = DoTrust(found, i, j);
      if (!agree && !clock && !trust) continue;
      absl::StrAppendFormat(&text, "%2d - %-2d", i + 1, j + 1);
      if (clock) {
        absl::StrAppendFormat(&text, "  %+9.3f ms (± %.3f ms)",
                              Milliseconds(clock->difference),
                              Milliseconds(clock->error));
      }
      if (agree) {
        absl::StrAppend(&text, *agree ? "  lists agree" : "  LISTS DIFFER");
      }
      if (trust) {
        absl::StrAppend(&text, *trust ? "  certificates fit" : "  TLS REFUSED");
      }
      text += "\n";
    }
  }
  text += "\n";
  if (advice.empty()) return text + "no problems found from here\n";
  for (size_t i = 0; i < advice.size(); ++i) {
    absl::StrAppend(&text, i + 1, ". ", SeverityName(advice[i].severity), ": ",
                    OneLine(advice[i].text), "\n");
  }
  return text;
}

ExitCode RunDoctor(const CommonOptions& common, const DoctorFlags& flags) {
  const int sources = int{!flags.urls.empty()} +
                      int{!common.endpoints.empty()} +
                      int{!flags.inspect.empty()};
  if (sources != 1) {
    return Fail(
        ExitCode::kUsage,
        absl::StrCat("doctor needs ", sources == 0 ? "" : "only one of ",
                     "peer URLs, --endpoints or --inspect"));
  }
  Round round(common);
  std::vector<EndpointLook> endpoints;
  for (const std::string& text : flags.urls) {
    const auto url = rafthttp::http1::ParsePeerUrl(text);
    if (!url.ok()) return Fail(url.status());
    round.Add(text);
  }
  if (!common.endpoints.empty()) {
    const auto client = EtcdClient::Create(EtcdOptions(common));
    if (!client.ok()) return Fail(client.status());
    const auto listing = ListByEtcd(**client);
    if (!listing.ok()) {
      return Fail(WithTlsReason(common, common.endpoints, listing.status()));
    }
    for (size_t i = 0; i < common.endpoints.size(); ++i) {
      EtcdClientOptions one = (*client)->options();
      one.endpoints = {common.endpoints[i]};
      const auto member = EtcdClient::Create(one);
      if (!member.ok()) return Fail(member.status());
      endpoints.push_back(LookAtMember(common, **member, common.endpoints[i]));
      const auto& status = endpoints.back().status;
      if (status.ok()) {
        round.clients().Skip(MemberId(status->header().member_id()));
      }
    }
    round.AddMembers(listing->members);
  }
  StatusResponse raft;
  if (!flags.inspect.empty()) {
    round.AskNoClients();
    auto answer = AskInspectors(flags.inspect, common);
    if (!answer.ok()) return Fail(answer.status());
    raft = *std::move(answer);
    for (const Member& member : raft.members()) {
      for (const std::string& url : member.urls()) {
        round.AddMember(MemberId(member.id()), url);
      }
    }
  }
  if (round.is_empty()) {
    return Fail(ExitCode::kUnreachable, "no member has a peer URL to check");
  }
  Round::End end;
  std::vector<DoctorLook> looks = round.Run(&end);
  for (EndpointLook& look : round.clients().Results()) {
    endpoints.push_back(std::move(look));
  }
  const Diagnosis found = Diagnose(std::move(looks), std::move(endpoints),
                                   std::move(raft), common.peer_files().cacert);
  const bool is_json = common.write_out == WriteOut::kJson;
  const ExitCode printed = PrintResult(is_json ? JsonOf(found) : TextOf(found));
  if (printed != ExitCode::kDone) return printed;
  if (end == Round::End::kInterrupted) return ExitCode::kDone;
  const ExitCode code = ExitCodeOf(found.looks, found.advice);
  // On a terminal, the text already contains the advice.
  if (code == ExitCode::kTlsOrAuth && (is_json || isatty(STDOUT_FILENO) == 0)) {
    for (const Advice& piece : found.advice) {
      if (!absl::StartsWith(piece.code, "tls_")) continue;
      PrintNote(piece.text);
      break;
    }
  }
  if (end == Round::End::kComplete) {
    return code == ExitCode::kUnreachable
               ? Fail(code, found.looks.front().unreachable)
               : code;
  }
  return Fail(code == ExitCode::kDone ? ExitCode::kUnreachable : code,
              TimeoutText(round.awaited()));
}

}  // namespace

void AddDoctor(CLI::App& app, const CommonOptions& common, RunVerb& run) {
  CLI::App* verb = app.add_subcommand(
      "doctor", "check all members, compare them, and give advice");
  verb->fallthrough();
  auto flags = std::make_shared<DoctorFlags>();
  verb->add_option("URL", flags->urls,
                   "peer URLs; URLs that these members list are checked, too");
  AddInspectFlag(*verb, flags->inspect);
  verb->footer(
      "Examples:\n"
      "  rafthttpctl doctor http://10.0.0.1:2380\n"
      "  rafthttpctl doctor --endpoints 10.0.0.1:2379 -w json\n"
      "  rafthttpctl doctor https://10.0.0.1:2380 --cacert ca.pem --cert "
      "m1.pem --key m1.key\n"
      "  rafthttpctl doctor --inspect unix:///run/myraft/inspect.sock\n"
      "\n"
      "doctor checks each member from here and compares their reports. With\n"
      "TLS, it also checks whether members accept each other's certificates,\n"
      "and which certificates expire soon. It cannot check how one member\n"
      "reaches another. It disturbs no member.\n"
      "\n"
      "An etcd member reports alarms, such as a full database, only at its\n"
      "client port. doctor reads them at the client URLs that members\n"
      "advertise, and says so if that fails. A member logs a warning if its\n"
      "client port does not accept our certificate. --user is sent only to\n"
      "--endpoints.\n"
      "\n"
      "Exit codes: 0 no errors, maybe warnings; 1 an error; 3 no member\n"
      "answers; 4 TLS fails; 5 the URLs belong to several clusters.\n"
      "Common flags: rafthttpctl --help");
  verb->callback([&common, &run, flags] {
    run = [&common, flags] { return RunDoctor(common, *flags); };
  });
}

}  // namespace rafthttpctl
