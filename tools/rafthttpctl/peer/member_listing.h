#ifndef TOOLS_RAFTHTTPCTL_PEER_MEMBER_LISTING_H_
#define TOOLS_RAFTHTTPCTL_PEER_MEMBER_LISTING_H_

#include <atomic>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "rafthttp/base/ids.h"
#include "rafthttp/event/tls/tls_context.h"
#include "rafthttp/http1/client.h"
#include "rafthttp/http1/url.h"
#include "tools/etcdclient/etcd_client.h"
#include "tools/rafthttpctl/common_options.h"
#include "tools/rafthttpctl/exit_code.h"
#include "tools/rafthttpctl/peer/member_counters.h"
#include "tools/rafthttpctl/peer/peer_api.h"

namespace rafthttpctl {

// The members of a cluster.
struct MemberListing {
  PeerMembers members;
  // Zero if the member that answered knows none. nullopt if we could not ask:
  // only etcd's client API reports the leader.
  std::optional<rafthttp::MemberId> leader;
  // Of the member that answered; empty if unknown.
  std::string version;
};

// Gets the list from the peer port at `url`. Blocks for at most `timeout`.
absl::StatusOr<MemberListing> ListByPeer(
    const rafthttp::http1::Url& url,
    const std::shared_ptr<rafthttp::tls::TlsContext>& tls,
    absl::Duration timeout);
// Returns an error if the first of --endpoints is a peer port. gRPC would need
// 5 s to notice, and its error would not say why.
absl::Status CheckIsClientPort(const CommonOptions& common);
// gRPC and a closed connection do not say which rule of TLS is broken. Both
// functions look at `places`, which are URLs or endpoints, and block for a few
// seconds.
//
// Returns the fault that is found, also that of CheckIsClientPort, or else
// `status`, the failure of a call.
absl::Status WithTlsReason(const CommonOptions& common,
                           const std::vector<std::string>& places,
                           absl::Status status);
// If `code` is kUnreachable and a fault is found, prints it and returns
// kTlsOrAuth. Otherwise returns `code`.
ExitCode ExplainTls(const CommonOptions& common,
                    const std::vector<std::string>& places, ExitCode code);
// Gets the list from etcd's client API, and blocks.
absl::StatusOr<MemberListing> ListByEtcd(const EtcdClientOptions& etcd);
absl::StatusOr<MemberListing> ListByEtcd(EtcdClient& client);
// Asks all endpoints of `client`, and blocks. Returns a sentence for each that
// belongs to another cluster than the first one.
std::vector<std::string> EndpointsOfOtherClusters(EtcdClient& client);

// Returns where a member with these client URLs may serve /metrics. The client
// port of k3s serves only gRPC.
std::vector<rafthttp::http1::Url> MetricsUrls(
    const CommonOptions& common, std::vector<std::string> client_urls);
// Reads the response to GET /metrics. Fails if it is not from `member`.
absl::StatusOr<MemberCounters> CountersIn(
    const absl::StatusOr<rafthttp::http1::Response>& response,
    rafthttp::MemberId member);
// Asks each of MetricsUrls until `member` answers. Blocks for at most
// `timeout`.
absl::StatusOr<MemberCounters> AskCounters(const CommonOptions& common,
                                           rafthttp::MemberId member,
                                           std::vector<std::string> client_urls,
                                           absl::Duration timeout);

// Returns whether a program uses the place of the learner `seat`. Then the
// metrics of the leader show that messages arrive from it. Looks for the leader
// at the endpoints of `etcd`, the options of EtcdClient::options(), and at
// `client_urls`. Blocks for some seconds, or until `must_stop`. Returns an
// error if the leader reports no metrics.
absl::StatusOr<bool> IsSeatUsed(rafthttp::MemberId seat,
                                const std::vector<std::string>& client_urls,
                                const CommonOptions& common,
                                const EtcdClientOptions& etcd,
                                const std::atomic<bool>& must_stop);

// Return a JSON object, and a table. Both end with a line feed and are safe for
// a terminal, because names and URLs may contain anything.
std::string MemberListingJson(const MemberListing& listing);
std::string MemberListingText(const MemberListing& listing);

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_PEER_MEMBER_LISTING_H_
