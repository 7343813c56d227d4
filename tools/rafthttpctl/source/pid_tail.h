#ifndef TOOLS_RAFTHTTPCTL_SOURCE_PID_TAIL_H_
#define TOOLS_RAFTHTTPCTL_SOURCE_PID_TAIL_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "rafthttp/base/ids.h"
#include "tools/rafthttpctl/local/local_members.h"
#include "tools/rafthttpctl/probe/conversation.h"
#include "tools/rafthttpctl/probe/probe.h"
#include "tools/rafthttpctl/source/tail_session.h"
#include "tools/rafthttpctl/source/tail_source.h"

namespace rafthttpctl {

// The source of `tail --pid`: prints all raft messages that a running member
// sends and receives. When the member restarts, follows the new process.
class PidTail final : public TailSource, private Probe::Sink {
 public:
  struct Options {
    LocalMember member;
    bool wants_raw = false;
  };

  // `session` must outlive the source.
  PidTail(TailSession& session, Options options);
  ~PidTail() override;

  // Call it before Run. For the errors, see Probe::Attach.
  absl::Status Attach();

  void Start(absl::AnyInvocable<void(ExitCode)> on_end) override;
  void Stop(absl::AnyInvocable<void(ExitCode)> on_stopped) override;
  void set_is_paused(bool is_paused) override { is_paused_ = is_paused; }
  std::optional<Awaited> awaited() const override { return std::nullopt; }

 private:
  class Talk;
  // A message whose sender or receiver is not known yet.
  struct Waiting;

  // Probe::Sink:
  void OnClosed(const ProbeEvent& event) override;
  void OnData(const ProbeEvent& event, absl::string_view data) override;

  void Read();
  // Looks whether the process still runs, or has a successor.
  void CheckProcess();
  void Print(const Waiting& message);
  void ReportLoss();

  TailSession& session_;
  Options options_;
  std::set<uint16_t> peer_ports_;
  bool has_tls_ = false;
  std::unique_ptr<Probe> probe_;  // null while no process runs
  std::unique_ptr<rafthttp::event::Timer> read_timer_;
  std::unique_ptr<rafthttp::event::Timer> process_timer_;
  absl::AnyInvocable<void(ExitCode)> on_stopped_;
  bool is_paused_ = false;

  std::map<uint64_t, std::unique_ptr<Talk>> talks_;  // by connection
  rafthttp::MemberId self_;
  // The host or process at the other end of the connections that were open
  // before the probe, by descriptor. Later ones name both ends in a request.
  std::map<uint32_t, std::string> places_;
  // By place. Zero if several members are there.
  std::map<std::string, rafthttp::MemberId> members_;
  absl::Time clock_start_;  // the probe counts from there
  absl::Time now_;          // of the event that is being read
  uint64_t lost_bytes_ = 0;
};

}  // namespace rafthttpctl

#endif  // TOOLS_RAFTHTTPCTL_SOURCE_PID_TAIL_H_
