#ifndef TOOLS_ETCDPB_OPERATION_H_
#define TOOLS_ETCDPB_OPERATION_H_

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"
#include "nlohmann/json.hpp"
#include "raftpb/raft.pb.h"

namespace rafthttpctl {

// Replaces a password, a password hash or a token.
inline constexpr char kRedacted[] = "(redacted)";

struct OperationOptions {
  // Whether to show secrets instead of kRedacted.
  bool show_secrets = false;
  // For views that only count writes: the values of puts may be empty, and the
  // `failure` of a transaction may lack its reads.
  bool only_writes = false;
};

// Returns the operation in an entry of etcd's log as JSON: the `op` field of a
// record. The first field is `kind`. The other fields depend on it:
//
//   put                 key value lease [prevKv ignoreValue ignoreLease]
//   range               key [rangeEnd limit revision sortOrder sortTarget
//                       serializable keysOnly countOnly minModRevision ...]
//   delete_range        key [rangeEnd prevKv]
//   txn                 compare success failure: lists; the latter two of ops.
//                       A compare: key [rangeEnd] target result (equal greater
//                       less not_equal) and value, version, createRevision,
//                       modRevision or lease
//   compaction          revision [physical]
//   lease_grant         lease ttl
//   lease_revoke        lease
//   lease_checkpoint    checkpoints: a list of lease, remainingTtl
//   alarm               action member alarm
//   auth_*              a request about users, roles or auth, with etcd's name
//                       (auth_user_add, auth_enable, auth_authenticate): name
//                       user role [password hashedPassword simpleToken
//                       noPassword], permission key [rangeEnd]
//   cluster_version_set, downgrade_info_set, downgrade_version_test
//                       version [enabled]
//   cluster_member_attr_set
//                       member name clientURLs
//   v2_put v2_post v2_delete v2_get v2_qget v2_sync
//                       a request of the v2 API, which etcd 3.4 and 3.5 use for
//                       members' attributes: path [value dir prevValue
//                       prevIndex prevExist expiration wait since recursive
//                       sorted quorum time stream refresh]
//   conf_change         [transition] changes: a list of type (add_node
//                       remove_node update_node add_learner_node), node
//                       [peerURLs isLearner isPromote name clientURLs];
//                       [context], if its format is not etcd's
//   empty               no fields: the first entry of a new leader
//   unknown             data (base64) [reason]
//
// A field in brackets is present only if it is set. Text that is not UTF-8 is
// in `xBase64` instead of `x`. 64-bit numbers are decimal strings, member IDs
// are hex strings. If auth is on, `username` is the user who sent the request.
//
// An entry is `unknown` if it is malformed or is not from etcd. It is also
// `unknown`, with a `reason`, if it has more than 49 levels of transactions or
// more than 100,000 fields. If an unknown entry may contain a secret, all its
// data is redacted.
//
// The result can always be serialized.
nlohmann::ordered_json OperationJson(const raftpb::Entry& entry,
                                     const OperationOptions& options);

// Returns whether each etcd member from 3.4 on can apply `entry`. If one
// commits another entry, it stops, and stops again at each later start.
bool CanApply(const raftpb::Entry& entry);

// Returns `op` as one line for people: put key1 = "val1". The line is safe to
// print on a terminal. Each text is cut after `width_max` characters and each
// list after a few items, so the length of the line is limited.
std::string OperationText(const nlohmann::ordered_json& op,
                          size_t width_max = 64);

// Returns whether `op` hides a password, hash or token. Then the data of its
// entry must be hidden, too.
bool IsRedacted(const nlohmann::ordered_json& op);

// Returns whether `op` has a key that begins with `prefix`, or a range that
// contains such keys. Checks the keys of puts, ranges, deletes, compares and
// permissions, and the paths of v2 requests, at any level of a transaction.
bool TouchesKey(const nlohmann::ordered_json& op, absl::string_view prefix);

}  // namespace rafthttpctl

#endif  // TOOLS_ETCDPB_OPERATION_H_
