#include "tools/rafthttpctl/source/status_poller.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "rafthttp/base/ids.h"
#include "rafthttp/http1/url.h"
#include "tools/rafthttpctl/diagnostics.h"
#include "tools/rafthttpctl/peer/member_counters.h"
#include "tools/rafthttpctl/peer/peer_api.h"
#include "tools/rafthttpctl/record/record.h"

namespace rafthttpctl {

using Json = nlohmann::ordered_json;
using rafthttp::MemberId;

namespace {

constexpr absl::Duration kInterval = absl::Seconds(1);
constexpr absl::Duration kCallTimeout = absl::Seconds(1);
constexpr absl::Duration kMetricsInterval = absl::Seconds(5);
constexpr absl::Duration kListInterval = absl::Seconds(10);

Json StatusEvent(const PeerMember& member,
                 const absl::StatusOr<etcdserverpb::StatusResponse>& status) {
  Json event = EventRecord("etcd_status", absl::Now());
  event["member"] = member.id.ToHex();
  event["name"] = member.name;
  if (!status.ok()) {
    event["error"] = std::string(status.status().message());
    return event;
  }
  event["term"] = JsonNumber(status->raftterm());
  event["leader"] = MemberId(status->leader()).ToHex();
  event["index"] = JsonNumber(status->raftindex());
  event["appliedIndex"] = JsonNumber(status->raftappliedindex());
  event["revision"] =
      JsonNumber(static_cast<uint64_t>(status->header().revision()));
  event["databaseBytes"] = status->dbsize();
  if (status->islearner()) event["isLearner"] = true;
  if (!status->errors().empty()) {
    event["alarms"] = std::vector<std::string>(status->errors().begin(),
                                               status->errors().end());
  }
  return event;
}

}  // namespace

struct StatusPoller::Asked {
  Asked(rafthttp::event::EventLoop& loop, rafthttp::StrandPool& pool,
        PeerMember asked, std::shared_ptr<EtcdClient> member_client,
        absl::AnyInvocable<void()> ask)
      : member(std::move(asked)),
        client(std::move(member_client)),
        calls(loop, &pool),
        timer(loop.NewTimer(std::move(ask))) {}
  ~Asked() { client->Cancel(); }
  Asked(const Asked&) = delete;
  Asked& operator=(const Asked&) = delete;

  const PeerMember member;
  // Accepts replies only from this member.
  const std::shared_ptr<EtcdClient> client;
  rafthttp::BlockingWork calls;
  const std::unique_ptr<rafthttp::event::Timer> timer;
  std::unique_ptr<rafthttp::http1::Client::Call> metrics_call;
  size_t metrics_url = 0;  // among MetricsUrls
  absl::Time metrics_at = absl::InfinitePast();
  std::optional<MemberCounters> counters;
  Json recent = Json::object();  // what they have counted since the last ones
};

StatusPoller::StatusPoller(TailSession& session, CommonOptions common)
    : session_(session),
      common_(std::move(common)),
      pool_({}),
      lists_(session.loop(), &pool_),
      list_timer_(session.loop().NewTimer([this] { List(); })),
      connector_(session.loop(), common_.client_tls),
      http_(session.loop(), connector_, {}) {
  EtcdClientOptions options = EtcdOptions(common_);
  options.call_timeout = kCallTimeout;
  auto lister = EtcdClient::Create(options);
  if (!lister.ok()) return;
  lister_ = *std::move(lister);
  list_timer_->Start(absl::ZeroDuration());
}

StatusPoller::~StatusPoller() {
  if (lister_ != nullptr) lister_->Cancel();
}

void StatusPoller::List() {
  lists_.Run<absl::StatusOr<MemberListing>>(
      [this] { return ListByEtcd(*lister_); },
      [this](absl::StatusOr<MemberListing> listing) {
        if (listing.ok()) {
          UseMembers(std::move(listing->members.members));
        } else if (asked_.empty() && !std::exchange(has_failed_, true) &&
                   !session_.is_done()) {
          PrintNote(absl::StrCat("cannot ask the members how they are: ",
                                 listing.status().message()));
        }
        list_timer_->Start(asked_.empty() ? kInterval : kListInterval);
      });
}

void StatusPoller::UseMembers(std::vector<PeerMember> members) {
  // A voter counts for the quorum, even if it has never started.
  for (const PeerMember& member : members) {
    if (member.name.empty() && !member.is_learner && !session_.is_done()) {
      session_.printer().AddStatus(
          StatusEvent(member, absl::UnavailableError("it has never started")));
    }
  }
  // Such members have no client URL, and neither has the learner of a tail.
  members.erase(std::remove_if(members.begin(), members.end(),
                               [](const PeerMember& member) {
                                 return member.client_urls.empty();
                               }),
                members.end());
  const bool is_same = std::equal(
      members.begin(), members.end(), asked_.begin(), asked_.end(),
      [](const PeerMember& member, const std::unique_ptr<Asked>& asked) {
        return member.id == asked->member.id &&
               member.name == asked->member.name &&
               member.client_urls == asked->member.client_urls;
      });
  if (is_same) return;
  asked_.clear();
  for (PeerMember& member : members) {
    EtcdClientOptions options = lister_->options();
    options.member = member.id;
    // Many members advertise http://localhost:2379. Then an endpoint that the
    // user has given may still lead to this member.
    const std::vector<std::string> given = std::exchange(options.endpoints, {});
    AddEndpoints(member.client_urls, options);
    AddEndpoints(given, options);
    auto client = EtcdClient::Create(options);
    if (!client.ok()) continue;
    const size_t place = asked_.size();
    asked_.push_back(std::make_unique<Asked>(
        session_.loop(), pool_, std::move(member), *std::move(client),
        [this, place] { Ask(place); }));
    asked_.back()->timer->Start(absl::ZeroDuration());
  }
}

void StatusPoller::Ask(size_t place) {
  Asked& asked = *asked_[place];
  if (session_.loop().Now() - asked.metrics_at >= kMetricsInterval) {
    asked.metrics_at = session_.loop().Now();
    AskMetrics(asked);
  }
  asked.calls.Run<Json>(
      [client = asked.client, member = asked.member] {
        return StatusEvent(member, client->Status());
      },
      [this, &asked](Json event) {
        asked.timer->Start(kInterval);
        event.update(asked.recent);
        if (!session_.is_done()) session_.printer().AddStatus(event);
      });
}

void StatusPoller::AskMetrics(Asked& asked, size_t failures,
                              absl::Status first_error) {
  const auto urls = MetricsUrls(common_, asked.member.client_urls);
  if (urls.empty()) return;
  if (failures == urls.size()) {
    asked.counters.reset();
    asked.recent.clear();
    if (std::exchange(has_noted_metrics_, true) || session_.is_done()) return;
    return PrintNote(
        absl::StrCat("a slow disk of member ", asked.member.id.ToHex(),
                     " stays unknown, because its /metrics cannot be read: ",
                     first_error.message()));
  }
  asked.metrics_call = GetFromPeer(
      http_, urls[asked.metrics_url % urls.size()], "/metrics", kCallTimeout,
      [this, &asked, failures, error = std::move(first_error)](
          const absl::StatusOr<rafthttp::http1::Response>& response) {
        auto counters = CountersIn(response, asked.member.id);
        if (!counters.ok()) {
          ++asked.metrics_url;
          return AskMetrics(asked, failures + 1,
                            error.ok() ? counters.status() : error);
        }
        if (asked.counters) {
          asked.recent = CountersSince(*asked.counters, *counters);
        }
        asked.counters = *std::move(counters);
      },
      /*is_endpoint=*/true);
}

}  // namespace rafthttpctl
