#ifndef TOOLS_RAFTHTTPCTL_VERBS_DOCTOR_ENDPOINTS_H_
#define TOOLS_RAFTHTTPCTL_VERBS_DOCTOR_ENDPOINTS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "rafthttp/base/ids.h"
#include "tools/etcdclient/etcd_client.h"
#include "tools/etcdpb/rpc.pb.h"
#include "tools/rafthttpctl/common_options.h"
#include "tools/rafthttpctl/peer/member_counters.h"
#include "tools/rafthttpctl/verbs/doctor_advice.h"

namespace rafthttpctl {

// The answer of etcd's client API at one endpoint.
struct EndpointLook {
  std::string endpoint;
  absl::StatusOr<etcdserverpb::StatusResponse> status;
  // The member that advertises the endpoint. Zero if the user has named it.
  rafthttp::MemberId advertised_by = {};
  // Whether it can read what the whole cluster has written.
  absl::Status cluster_read = {};
  // The hash of its data; nullopt if it was not asked.
  std::optional<etcdserverpb::HashKVResponse> hash = {};
  // Whether it can read its own data.
  absl::Status own_read = {};
  absl::StatusOr<MemberCounters> counters = MemberCounters();
  // Of the bytes in use. Measured only if the database is nearly full.
  std::optional<uint64_t> growth_per_second = {};
};
// Asks the member behind `client`, which has one endpoint or member.
EndpointLook LookAtMember(const CommonOptions& common, EtcdClient& client,
                          std::string endpoint);
// Returns advice on endpoints that do not answer, that belong to different
// clusters, or that report errors, such as a full database. Only client ports
// report these, so it also says which members were not checked.
std::vector<Advice> AdviseOnEndpoints(const std::vector<EndpointLook>& looks);

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_VERBS_DOCTOR_ENDPOINTS_H_
