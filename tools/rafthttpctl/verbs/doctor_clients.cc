#include "tools/rafthttpctl/verbs/doctor_clients.h"

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"

namespace rafthttpctl {

using rafthttp::ClusterId;
using rafthttp::MemberId;

namespace {

constexpr size_t kThreadsMax = 16;
// A list may contain any number of members, and a peer may be malicious.
constexpr size_t kMembersMax = 64;
constexpr absl::Duration kAnswerTimeMax = absl::Seconds(3);

}  // namespace

struct DoctorClients::Check {
  Check(rafthttp::event::EventLoop& loop, rafthttp::StrandPool& pool)
      : work(loop, &pool) {}

  EndpointLook look;
  std::shared_ptr<EtcdClient> client;
  rafthttp::BlockingWork work;
};

DoctorClients::DoctorClients(rafthttp::event::EventLoop& loop,
                             const CommonOptions& common,
                             absl::AnyInvocable<void()> on_done)
    : loop_(loop),
      common_(common),
      on_done_(std::move(on_done)),
      pool_({.threads_max = kThreadsMax}) {}

DoctorClients::~DoctorClients() {
  for (const auto& [id, check] : checks_) {
    if (check != nullptr && check->client != nullptr) check->client->Cancel();
  }
}

void DoctorClients::Ask(ClusterId cluster, const PeerMember& member) {
  if (member.client_urls.empty() || checks_.size() >= kMembersMax) return;
  const auto [place, is_new] = checks_.emplace(member.id, nullptr);
  if (!is_new) return;
  place->second = std::make_unique<Check>(loop_, pool_);
  Check& check = *place->second;
  check.look = {.endpoint = absl::StrJoin(member.client_urls, ","),
                .status = absl::DeadlineExceededError("no answer in time"),
                .advertised_by = member.id};
  EtcdClientOptions options = EtcdOptions(common_);
  options.endpoints.clear();
  AddEndpoints(member.client_urls, options);
  options.user.clear();
  options.password.clear();
  options.cluster = cluster;
  options.member = member.id;
  // Leaves time for the rest of the round.
  options.call_timeout = std::min(
      kAnswerTimeMax, common_.call_timeout(4 * member.client_urls.size()));
  auto client = EtcdClient::Create(options);
  if (!client.ok()) {
    check.look.status = client.status();
    return;
  }
  check.client = *std::move(client);
  ++running_;
  check.work.Run<EndpointLook>(
      [&common = common_, client = check.client,
       endpoint = check.look.endpoint] {
        return LookAtMember(common, *client, endpoint);
      },
      [this, &check, id = member.id](EndpointLook look) {
        check.look = std::move(look);
        check.look.advertised_by = id;
        if (--running_ == 0) on_done_();
      });
}

void DoctorClients::Skip(MemberId member) { checks_.emplace(member, nullptr); }

std::vector<EndpointLook> DoctorClients::Results() const {
  std::vector<EndpointLook> looks;
  for (const auto& [id, check] : checks_) {
    if (check != nullptr) looks.push_back(check->look);
  }
  return looks;
}

}  // namespace rafthttpctl
