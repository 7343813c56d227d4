#ifndef TOOLS_RAFTHTTPCTL_VERBS_DOCTOR_RAFT_H_
#define TOOLS_RAFTHTTPCTL_VERBS_DOCTOR_RAFT_H_

#include <string>
#include <vector>

#include "rafthttp/base/ids.h"
#include "rafthttp/inspect/inspector.pb.h"
#include "tools/rafthttpctl/verbs/doctor_advice.h"

namespace rafthttpctl {

// Returns advice on what members report about themselves: is there a leader, is
// a member behind, are connections missing?
std::vector<Advice> AdviseOnRaft(
    const rafthttp::inspect::v1::StatusResponse& status);

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_VERBS_DOCTOR_RAFT_H_
