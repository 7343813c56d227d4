#ifndef TOOLS_RAFTHTTPCTL_VERBS_DOCTOR_CLIENTS_H_
#define TOOLS_RAFTHTTPCTL_VERBS_DOCTOR_CLIENTS_H_

#include <map>
#include <memory>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "rafthttp/base/ids.h"
#include "rafthttp/delivery/blocking_work.h"
#include "rafthttp/delivery/strand_pool.h"
#include "rafthttp/event/event_loop.h"
#include "tools/etcdclient/etcd_client.h"
#include "tools/rafthttpctl/common_options.h"
#include "tools/rafthttpctl/peer/peer_api.h"
#include "tools/rafthttpctl/verbs/doctor_endpoints.h"

namespace rafthttpctl {

// Asks etcd members for their status at the client URLs that they advertise.
//
// Anything may listen at such a URL: many members advertise
// http://localhost:2379. So we only read, we send no password, and only the
// reply of the member itself counts.
//
// Threads: loop thread only. The calls run on threads of their own.
// Lifetime: the destructor aborts the calls.
class DoctorClients {
 public:
  // Arguments must outlive this object. `on_done` is called when the last
  // member has answered or failed.
  DoctorClients(rafthttp::event::EventLoop& loop, const CommonOptions& common,
                absl::AnyInvocable<void()> on_done);
  ~DoctorClients();

  // Asks a member once, unless it advertises no client URL.
  void Ask(rafthttp::ClusterId cluster, const PeerMember& member);
  // The user has named an endpoint of this member, so we do not ask it again.
  void Skip(rafthttp::MemberId member);

  bool is_done() const { return running_ == 0; }
  // Returns the results so far, in the order of the member IDs.
  std::vector<EndpointLook> Results() const;

 private:
  struct Check;

  rafthttp::event::EventLoop& loop_;
  const CommonOptions& common_;
  absl::AnyInvocable<void()> on_done_;
  size_t running_ = 0;
  rafthttp::StrandPool pool_;
  std::map<rafthttp::MemberId, std::unique_ptr<Check>> checks_;
};

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_VERBS_DOCTOR_CLIENTS_H_
