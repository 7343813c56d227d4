#include "tools/rafthttpctl/verbs/doctor_advice.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "rafthttp/handshake/version.h"
#include "rafthttp/http1/url.h"
#include "tools/learner/etcd_registrar.h"
#include "tools/rafthttpctl/verbs/doctor_clocks.h"

namespace rafthttpctl {

using rafthttp::ClusterId;
using rafthttp::MemberId;
using Severity = Advice::Severity;

namespace {

// etcd's default heartbeat interval. With a longer round trip, followers may
// start needless elections.
constexpr absl::Duration kRoundTripMax = absl::Milliseconds(100);

// Returns the members of all lists by ID.
std::map<MemberId, PeerMember> AllMembers(
    const std::vector<DoctorLook>& looks) {
  std::map<MemberId, PeerMember> members;
  for (const DoctorLook& look : looks) {
    if (!look.members) continue;
    for (const PeerMember& member : look.members->members) {
      members.emplace(member.id, member);
    }
  }
  return members;
}

std::string NameOf(const std::map<MemberId, PeerMember>& members, MemberId id) {
  const auto found = members.find(id);
  if (found == members.end() || found->second.name.empty()) return id.ToHex();
  return absl::StrCat(id.ToHex(), " (", found->second.name, ")");
}

// Sorts by severity, and says what does not work before the members that are
// down.
std::pair<Severity, bool> RankOf(const Advice& advice) {
  return {advice.severity, advice.code == "unreachable"};
}

class Advisor {
 public:
  Advisor(const std::vector<DoctorLook>& looks, std::vector<Advice> others,
          std::optional<bool> has_leader)
      : looks_(looks),
        members_(AllMembers(looks)),
        has_leader_(has_leader),
        advice_(std::move(others)) {}

  std::vector<Advice> Advise() {
    LookForUnreachable();
    LookForOtherClusters();
    LookForDifferentLists();
    LookForUrls();
    LookForSharedAddresses();
    AdviseOnClocks(looks_, advice_);
    LookForVersions();
    LookForRoundTrips();
    LookForQuorum();
    for (const DoctorLook& look : looks_) {
      const bool is_tls = look.tls && !look.tls->faults.empty();
      for (const std::string& problem : look.problems) {
        if (IsAboutName(look, problem)) continue;
        Say(Severity::kError, is_tls ? "tls_failed" : "dial",
            absl::StrCat(look.url, ": ", problem));
      }
    }
    std::stable_sort(
        advice_.begin(), advice_.end(),
        [](const Advice& a, const Advice& b) { return RankOf(a) < RankOf(b); });
    return std::move(advice_);
  }

 private:
  void Say(Severity severity, absl::string_view code, std::string text) {
    advice_.push_back({severity, std::string(code), std::move(text)});
  }

  void LookForUnreachable() {
    for (const DoctorLook& look : looks_) {
      if (look.is_interrupted) continue;
      if (look.unreachable.empty()) {
        // A web server may answer there, too.
        const bool is_peer = look.members || look.round_trip || look.tls;
        if (!look.listed_for.is_zero() && is_peer) {
          reached_.insert(look.listed_for);
        }
        continue;
      }
      if (HasNoName(look.listed_for)) {
        SayUnstarted(look);
        continue;
      }
      const bool is_connected = !look.address.empty();
      Say(Severity::kError, "unreachable",
          absl::StrCat(
              look.url,
              is_connected ? " accepts connections, but does not answer ("
                           : " does not answer (",
              look.unreachable, ")",
              look.listed_for.is_zero()
                  ? ""
                  : absl::StrCat("; other members expect ",
                                 NameOf(members_, look.listed_for), " there"),
              is_connected
                  ? ". The process probably hangs or is stopped; check "
                    "its log, its disk and its CPU"
                  : ". Check that the member runs, that it listens at "
                    "this URL, and that no firewall blocks it"));
    }
  }

  // dial knows only one list. It takes a member without a name for one that has
  // not started, and says that another one answers. We compare all addresses:
  // without a shared_url, the member itself answers.
  bool IsAboutName(const DoctorLook& look, const std::string& problem) const {
    return HasNoName(look.listed_for) &&
           absl::StartsWith(problem,
                            absl::StrCat("member ", look.listed_for.ToHex(),
                                         " is listed with this URL"));
  }

  // The member may be about to join, so we do not call it left behind.
  void SayUnstarted(const DoctorLook& look) {
    const std::string id = look.listed_for.ToHex();
    const bool is_learner = members_.at(look.listed_for).is_learner;
    if (!is_learner && !has_leader_.value_or(true)) {
      return Say(Severity::kError, "unstarted",
                 absl::StrCat(
                     look.url, " does not answer (", look.unreachable,
                     "): member ", id,
                     " was added as a voter, but has not started. Without its "
                     "vote, the cluster accepts no writes, and nobody can "
                     "remove it. Start it with --initial-cluster-state "
                     "existing. If that is not possible, restart one other "
                     "member with --force-new-cluster, which keeps its data"));
    }
    Say(is_learner ? Severity::kWarning : Severity::kError, "unstarted",
        absl::StrCat(
            look.url, " does not answer (", look.unreachable, "): member ", id,
            is_learner
                ? " was added as a learner, but has not started. If it is "
                  "about to join, wait. No other learner can join meanwhile"
                : " was added as a voter, but has not started. If it is about "
                  "to join, wait, or start it with --initial-cluster-state "
                  "existing",
            ". If nobody starts it, or if a killed rafthttpctl tail "
            "--from-start has left it, remove it: etcdctl member remove ",
            id));
  }

  // etcd's members publish a name when they start. Other members have none: a
  // tail, or a program that is built on this library.
  bool HasNoName(MemberId id) const {
    const auto found = members_.find(id);
    return found != members_.end() && found->second.name.empty() &&
           absl::c_any_of(members_, [](const auto& member) {
             return !member.second.name.empty();
           });
  }

  void LookForOtherClusters() {
    std::map<ClusterId, std::vector<std::string>> clusters;
    for (const DoctorLook& look : looks_) {
      if (look.members) clusters[look.members->cluster].push_back(look.url);
    }
    if (clusters.size() < 2) return;
    has_other_clusters_ = true;
    std::string text = "these URLs belong to different clusters: ";
    text += absl::StrJoin(
        clusters, "; ", [](std::string* out, const auto& cluster) {
          absl::StrAppend(out, cluster.first.ToHex(), " at ",
                          absl::StrJoin(cluster.second, ", "));
        });
    text +=
        ". Members reject requests from another cluster with status 412. Check "
        "--initial-cluster-token, and look for a data folder of another "
        "cluster";
    Say(Severity::kError, "other_cluster", std::move(text));
  }

  void LookForDifferentLists() {
    for (size_t i = 0; i < looks_.size(); ++i) {
      for (size_t j = i + 1; j < looks_.size(); ++j) {
        const DoctorLook& a = looks_[i];
        const DoctorLook& b = looks_[j];
        if (DoAgree(a, b).value_or(true) ||
            a.members->cluster != b.members->cluster) {
          continue;
        }
        // A member that is joining is behind for a while. A tail does not
        // follow the list.
        if (HasNoName(a.listed_for) || HasNoName(b.listed_for)) continue;
        Say(Severity::kError, "lists_differ",
            absl::StrCat(a.url, " and ", b.url,
                         " list different members or URLs. One of the two is "
                         "behind or cut off. Check again in a minute; if the "
                         "lists still differ, read the logs of both"));
      }
    }
    for (const DoctorLook& look : looks_) {
      if (!look.members || !look.listed_for.is_zero()) continue;
      Say(Severity::kWarning, "not_listed",
          absl::StrCat(
              look.url,
              " answers, but no member is listed with this URL. Update the "
              "member's peer URLs with etcdctl member update, or ignore this "
              "if the URL is a second name for a listed one"));
    }
  }

  void LookForUrls() {
    std::map<std::string, std::vector<MemberId>> owners;
    for (const auto& [id, member] : members_) {
      for (const std::string& url : member.peer_urls) {
        if (IsSeatUrl(url)) continue;
        owners[url].push_back(id);
        const auto parsed = rafthttp::http1::ParsePeerUrl(url);
        if (!parsed.ok()) {
          Say(Severity::kError, "bad_url",
              absl::StrCat(NameOf(members_, id), " is listed with \"", url,
                           "\", which is not a peer URL; correct it with "
                           "etcdctl member update"));
          continue;
        }
        if (parsed->host == "0.0.0.0" || parsed->host == "::") {
          Say(Severity::kError, "unspecified_url",
              absl::StrCat(NameOf(members_, id), " is listed at ", url,
                           ", which other members cannot reach; advertise the "
                           "member's own address"));
        } else if (members_.size() > 1 && HasOtherHosts(parsed->host) &&
                   IsLoopback(parsed->host)) {
          Say(Severity::kError, "loopback_url",
              absl::StrCat(NameOf(members_, id), " is listed at ", url,
                           ". On another host, this address means that host "
                           "itself; advertise an address that all members can "
                           "reach"));
        }
      }
    }
    // Members of different clusters may list the same URL.
    for (const auto& [url, ids] : owners) {
      if (ids.size() < 2 || has_other_clusters_) continue;
      Say(Severity::kError, "shared_url",
          absl::StrCat(NameOf(members_, ids[0]), " and ",
                       NameOf(members_, ids[1]), " are both listed at ", url,
                       ", so one of them never gets its messages; remove the "
                       "member that no longer exists"));
    }
  }

  // Two URLs may differ in text and lead to the same port. Only one member can
  // answer there. If the other has never started, it has no name.
  void LookForSharedAddresses() {
    std::map<std::string, const DoctorLook*> owners;
    for (const DoctorLook& look : looks_) {
      if (look.address.empty() || look.listed_for.is_zero()) continue;
      const auto [owner, is_new] = owners.emplace(look.address, &look);
      const DoctorLook& first = *owner->second;
      if (is_new || first.listed_for == look.listed_for) continue;
      std::string text = absl::StrCat(first.url, " and ", look.url,
                                      " both lead to ", look.address);
      const bool is_first_new = HasNoName(first.listed_for);
      if (is_first_new == HasNoName(look.listed_for)) {
        absl::StrAppend(&text, ". Only one of ",
                        NameOf(members_, first.listed_for), " and ",
                        NameOf(members_, look.listed_for),
                        " can answer there, and the other gets no messages; "
                        "correct its URL with etcdctl member update");
      } else {
        const DoctorLook& there = is_first_new ? look : first;
        const DoctorLook& lost = is_first_new ? first : look;
        absl::StrAppend(
            &text, ", where ", NameOf(members_, there.listed_for),
            " answers. So ", NameOf(members_, lost.listed_for),
            " gets no messages; correct its URL with etcdctl member "
            "update, or remove it");
      }
      Say(Severity::kError, "shared_url", std::move(text));
    }
  }

  static bool IsLoopback(const std::string& host) {
    return absl::StartsWith(host, "127.") || host == "::1" ||
           host == "localhost";
  }
  bool HasOtherHosts(const std::string& host) const {
    for (const auto& [id, member] : members_) {
      for (const std::string& url : member.peer_urls) {
        const auto parsed = rafthttp::http1::ParsePeerUrl(url);
        if (parsed.ok() && parsed->host != host && !IsLoopback(parsed->host)) {
          return true;
        }
      }
    }
    return false;
  }

  void LookForVersions() {
    std::map<rafthttp::Version, std::vector<std::string>> minors;
    for (const DoctorLook& look : looks_) {
      if (!look.version) continue;
      const auto version = rafthttp::Version::Parse(look.version->server);
      if (!version.ok()) continue;
      minors[{version->major, version->minor, 0}].push_back(look.url);
    }
    if (minors.size() < 2) return;
    Say(Severity::kWarning, "versions",
        absl::StrCat(
            "members run different versions: ",
            absl::StrJoin(minors, "; ",
                          [](std::string* out, const auto& minor) {
                            absl::StrAppend(out, minor.first.major, ".",
                                            minor.first.minor, " at ",
                                            absl::StrJoin(minor.second, ", "));
                          }),
            ". This is normal during an upgrade. Complete the upgrade, because "
            "until then the cluster has only the features of the oldest "
            "version"));
  }

  void LookForRoundTrips() {
    for (const DoctorLook& look : looks_) {
      if (!look.round_trip || *look.round_trip <= kRoundTripMax) continue;
      Say(Severity::kWarning, "slow",
          absl::StrCat(
              "a round trip to ", look.url, " takes ",
              absl::FormatDuration(*look.round_trip),
              ", longer than etcd's default heartbeat interval. If the other "
              "members are as far from it, raise --heartbeat-interval and "
              "--election-timeout on all members"));
    }
  }

  // Whether the member is a rafthttpctl tail --learner, dead or alive.
  bool IsTail(const PeerMember& member) const {
    if (absl::c_any_of(member.peer_urls, IsSeatUrl)) return true;
    if (member.is_learner || !HasNoName(member.id)) return false;
    // With --from-start, a tail has a port of its own. After a promotion, it
    // still calls itself a learner.
    return absl::c_any_of(looks_, [&](const DoctorLook& look) {
      return look.listed_for == member.id && look.members &&
             absl::c_any_of(look.members->members, [&](const PeerMember& own) {
               return own.id == member.id && own.is_learner;
             });
    });
  }

  void SayLearner(const PeerMember& learner) {
    const std::string id = learner.id.ToHex();
    if (IsTail(learner)) {
      Say(Severity::kInfo, "tail",
          absl::StrCat(id,
                       " is the place of a rafthttpctl tail --learner. While "
                       "it is there, no other learner can join. If no tail "
                       "runs, remove it with etcdctl member remove ",
                       id));
    } else if (!HasNoName(learner.id)) {
      Say(Severity::kInfo, "learner",
          absl::StrCat(NameOf(members_, learner.id),
                       " is a learner: it has no vote until it is promoted"));
    } else if (reached_.contains(learner.id)) {
      Say(Severity::kInfo, "learner",
          absl::StrCat(id,
                       " is a learner without a name: a member that is just "
                       "starting, or a rafthttpctl tail --from-start"));
    }
  }

  // Says what to do about tails that somebody has promoted. They never vote.
  void SayPromoted(const std::vector<std::string>& tails, size_t voters,
                   size_t down) {
    const bool has_quorum = voters - down > voters / 2;
    const std::string ids = absl::StrJoin(tails, ", ");
    std::string text = absl::StrCat(
        ids, tails.size() == 1 ? " is" : " are",
        " the place of a rafthttpctl tail that was promoted to a voter, but a "
        "tail never votes. ");
    if (has_quorum || has_leader_.value_or(false)) {
      absl::StrAppend(
          &text,
          has_quorum
              ? ""
              : "The cluster accepts no more writes when that tail stops. ",
          "Remove it now: etcdctl member remove ", tails.front());
      return Say(Severity::kError, "promoted_tail", std::move(text));
    }
    absl::StrAppend(
        &text,
        "The other voters are no majority, so the cluster accepts no writes "
        "and cannot remove it. ",
        down > tails.size() ? "Start the voters that are down. If that is not "
                              "possible, restart"
                            : "Restart",
        " one member with --force-new-cluster, which keeps its data (k3s and "
        "RKE2: --cluster-reset)",
        voters - tails.size() > 1 ? ", and add the others again" : "");
    Say(Severity::kError, "no_quorum", std::move(text));
  }

  void LookForQuorum() {
    size_t voters = 0;
    size_t down = 0;
    std::vector<std::string> promoted;
    for (const auto& [id, member] : members_) {
      if (member.is_learner) {
        SayLearner(member);
        continue;
      }
      ++voters;
      if (IsTail(member)) {
        promoted.push_back(id.ToHex());
        ++down;
      } else if (reached_.count(id) == 0) {
        ++down;
      }
    }
    const bool is_cut_off = absl::c_any_of(
        looks_, [](const DoctorLook& look) { return look.is_cut_off; });
    if (voters == 0 || is_cut_off || has_other_clusters_) return;
    const size_t quorum = voters / 2 + 1;
    if (!promoted.empty()) {
      return SayPromoted(promoted, voters, down);
    }
    const std::string count = absl::StrCat(
        down, " of ", voters, " voters cannot be reached from here");
    if (voters - down < quorum && has_leader_.value_or(false)) {
      Say(Severity::kWarning, "not_from_here",
          absl::StrCat(count,
                       ", but the cluster has a leader, so they run. Check the "
                       "names and firewalls between this host and them"));
    } else if (voters - down < quorum) {
      Say(Severity::kError, "no_quorum",
          absl::StrCat(count, ". Writes need ", quorum,
                       " voters. Start the missing voters; restore from "
                       "a snapshot only if their data is lost for good"));
    } else if (down > 0 && !has_leader_.value_or(true)) {
      Say(Severity::kError, "no_quorum",
          absl::StrCat(count,
                       ", and there is no leader, so the cluster accepts no "
                       "writes. Check how the others reach each other"));
    } else if (down > 0) {
      Say(Severity::kError, "quorum_margin",
          absl::StrCat(count, "; ",
                       voters - down - quorum == 0
                           ? "if one more fails, the cluster accepts no writes"
                           : absl::StrCat("the cluster tolerates the loss of ",
                                          voters - down - quorum, " more")));
    } else if (voters == 1) {
      Say(Severity::kInfo, "single",
          "the cluster has one voter, so it is down when that voter is down");
    } else if (voters % 2 == 0) {
      Say(Severity::kInfo, "even",
          absl::StrCat(voters, " voters tolerate the loss of ", voters - quorum,
                       ", the same as ", voters - 1, " voters"));
    }
  }

  const std::vector<DoctorLook>& looks_;
  const std::map<MemberId, PeerMember> members_;
  const std::optional<bool> has_leader_;
  bool has_other_clusters_ = false;
  std::set<MemberId> reached_;
  std::vector<Advice> advice_;
};

}  // namespace

std::optional<ClockDifference> ClockBetween(const DoctorLook& a,
                                            const DoctorLook& b) {
  if (!a.round_trip || !b.round_trip) return std::nullopt;
  return ClockDifference{b.clock_offset - a.clock_offset,
                         a.clock_error + b.clock_error};
}

std::optional<bool> DoAgree(const DoctorLook& a, const DoctorLook& b) {
  if (!a.members || !b.members) return std::nullopt;
  const auto normal = [](const PeerMembers& members) {
    std::map<MemberId, std::pair<std::set<std::string>, bool>> result;
    for (const PeerMember& member : members.members) {
      result[member.id] = {{member.peer_urls.begin(), member.peer_urls.end()},
                           member.is_learner};
    }
    return result;
  };
  return a.members->cluster == b.members->cluster &&
         normal(*a.members) == normal(*b.members);
}

absl::string_view SeverityName(Severity severity) {
  switch (severity) {
    case Severity::kError:
      return "error";
    case Severity::kWarning:
      return "warning";
    case Severity::kInfo:
      return "info";
  }
  return "";
}

std::vector<Advice> Advise(const std::vector<DoctorLook>& looks,
                           std::vector<Advice> others,
                           std::optional<bool> has_leader) {
  return Advisor(looks, std::move(others), has_leader).Advise();
}

ExitCode ExitCodeOf(const std::vector<DoctorLook>& looks,
                    const std::vector<Advice>& advice) {
  bool is_anybody_there = false;
  for (const DoctorLook& look : looks) {
    is_anybody_there = is_anybody_there || look.unreachable.empty();
  }
  if (!is_anybody_there) return ExitCode::kUnreachable;
  ExitCode code = ExitCode::kDone;
  for (const DoctorLook& look : looks) {
    if (look.code == ExitCode::kIdentityMismatch) return look.code;
    if (look.code == ExitCode::kTlsOrAuth) code = look.code;
  }
  for (const Advice& piece : advice) {
    if (piece.code == "other_cluster") return ExitCode::kIdentityMismatch;
    if (piece.severity != Severity::kError) continue;
    if (absl::StartsWith(piece.code, "tls_")) {
      code = ExitCode::kTlsOrAuth;
    } else if (code == ExitCode::kDone) {
      code = ExitCode::kCheckFailed;
    }
  }
  return code;
}

}  // namespace rafthttpctl
