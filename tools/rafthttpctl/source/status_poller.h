#ifndef TOOLS_RAFTHTTPCTL_SOURCE_STATUS_POLLER_H_
#define TOOLS_RAFTHTTPCTL_SOURCE_STATUS_POLLER_H_

#include <cstddef>
#include <memory>
#include <vector>

#include "rafthttp/delivery/blocking_work.h"
#include "rafthttp/delivery/strand_pool.h"
#include "rafthttp/event/event_loop.h"
#include "rafthttp/event/tls/tls_context.h"
#include "rafthttp/http1/client.h"
#include "tools/etcdclient/etcd_client.h"
#include "tools/rafthttpctl/common_options.h"
#include "tools/rafthttpctl/peer/member_listing.h"
#include "tools/rafthttpctl/peer/peer_connector.h"
#include "tools/rafthttpctl/source/tail_session.h"

namespace rafthttpctl {

// Asks each member of an etcd cluster for its status once a second, and for its
// /metrics every 5 s. The messages to a learner do not show how far the other
// members are behind, and no message shows a slow disk.
//
// Threads: loop-confined; the calls run on threads of their own, so that a
//   member that does not answer does not delay the others.
// Lifetime: the destructor aborts the running calls.
class StatusPoller {
 public:
  // Gives each answer, an etcd_status event, to the printer of `session`, which
  // must outlive the poller.
  StatusPoller(TailSession& session, CommonOptions common);
  ~StatusPoller();
  StatusPoller(const StatusPoller&) = delete;
  StatusPoller& operator=(const StatusPoller&) = delete;

 private:
  struct Asked;

  void List();
  void UseMembers(std::vector<PeerMember> members);
  void Ask(size_t place);
  // `failures` counts the URLs that were tried in this round.
  void AskMetrics(Asked& asked, size_t failures = 0,
                  absl::Status first_error = {});

  TailSession& session_;
  const CommonOptions common_;
  std::unique_ptr<EtcdClient> lister_;  // null if the options are wrong
  // Its destructor waits for the calls.
  rafthttp::StrandPool pool_;
  rafthttp::BlockingWork lists_;
  const std::unique_ptr<rafthttp::event::Timer> list_timer_;
  std::vector<std::unique_ptr<Asked>> asked_;
  bool has_failed_ = false;
  PeerConnector connector_;
  rafthttp::http1::Client http_;
  bool has_noted_metrics_ = false;
};

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_SOURCE_STATUS_POLLER_H_
