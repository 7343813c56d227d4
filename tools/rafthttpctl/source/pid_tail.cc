#include "tools/rafthttpctl/source/pid_tail.h"

#include <signal.h>
#include <time.h>

#include <deque>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "rafthttp/codec/message_writer.h"
#include "rafthttp/http1/url.h"
#include "raftpb/raft.pb.h"
#include "tools/rafthttpctl/diagnostics.h"
#include "tools/rafthttpctl/probe/connections.h"
#include "tools/rafthttpctl/record/record.h"

namespace rafthttpctl {

using rafthttp::MemberId;

namespace {

// The probe has room for far more than a busy member says in this time.
constexpr absl::Duration kReadInterval = absl::Milliseconds(10);
constexpr absl::Duration kProcessInterval = absl::Milliseconds(500);
// A leader sends a heartbeat, which has all names, within this number of
// messages.
constexpr size_t kWaitingMax = 10000;

// Returns the time from which the probe counts.
absl::Time StartOfClock() {
  timespec since_start;
  clock_gettime(CLOCK_MONOTONIC, &since_start);
  return absl::Now() - absl::DurationFromTimespec(since_start);
}

// Whether a member may send this message in the name of another one.
bool IsForwarded(const raftpb::Message& message) {
  return message.type() == raftpb::MsgProp ||
         message.type() == raftpb::MsgReadIndex ||
         message.type() == raftpb::MsgTransferLeader;
}

}  // namespace

struct PidTail::Waiting {
  absl::Time time;
  Conversation::Direction direction;
  std::string lane;
  size_t bytes;
  std::string raw;
  raftpb::Message message;
};

// The messages of one connection.
class PidTail::Talk final : public Conversation::Sink {
 public:
  Talk(PidTail& tail, std::string place)
      : tail_(tail), place_(std::move(place)), conversation_(*this) {}

  Conversation& conversation() { return conversation_; }

  void OnMessage(Conversation::Direction direction, absl::string_view lane,
                 const rafthttp::codec::MessageView& view) override {
    Waiting& next = waiting_.emplace_back();
    next.time = tail_.now_;
    next.direction = direction;
    next.lane = std::string(lane);
    view.CopyTo(&next.message);
    next.bytes = view.encoded.empty() ? next.message.ByteSizeLong()
                                      : view.encoded.size();
    if (tail_.options_.wants_raw) {
      rafthttp::codec::AppendEncoded(view, &next.raw);
    }
    Learn(next);
    PrintKnown();
  }

  // Prints the waiting messages whose sender and receiver are known by now.
  void PrintKnown() { PrintAllBut(kWaitingMax); }
  // Prints all of them, because no more can be learned.
  void Finish() { PrintAllBut(0); }

 private:
  void Learn(const Waiting& known) {
    const bool is_sent = known.direction == Conversation::kSent;
    const MemberId from(known.message.from());
    const MemberId to(known.message.to());
    if (from.is_zero() || to.is_zero() || IsForwarded(known.message)) return;
    tail_.self_ = is_sent ? from : to;
    other_ = is_sent ? to : from;
    if (place_.empty() || !conversation_.ends().remote.is_zero()) return;
    MemberId& there = tail_.members_.try_emplace(place_, other_).first->second;
    if (there != other_) there = MemberId();
  }

  // Returns the member at the other end; zero if it is not known.
  MemberId Other() const {
    if (!other_.is_zero()) return other_;
    const auto found = tail_.members_.find(place_);
    return found == tail_.members_.end() ? MemberId() : found->second;
  }

  void PrintAllBut(size_t unknown_max) {
    while (!waiting_.empty()) {
      Waiting& next = waiting_.front();
      const bool is_sent = next.direction == Conversation::kSent;
      if (next.message.from() == 0) {
        next.message.set_from((is_sent ? tail_.self_ : Other()).value());
      }
      if (next.message.to() == 0) {
        next.message.set_to((is_sent ? Other() : tail_.self_).value());
      }
      const bool is_known = next.message.from() != 0 && next.message.to() != 0;
      if (!is_known && waiting_.size() <= unknown_max) return;
      tail_.Print(next);
      waiting_.pop_front();
    }
  }

  PidTail& tail_;
  const std::string place_;  // of the other end
  MemberId other_;
  Conversation conversation_;
  std::deque<Waiting> waiting_;
};

PidTail::PidTail(TailSession& session, Options options)
    : session_(session),
      options_(std::move(options)),
      read_timer_(session.loop().NewTimer([this] { Read(); })),
      process_timer_(session.loop().NewTimer([this] { CheckProcess(); })) {
  const LocalMember& member = options_.member;
  for (const auto* const urls : {&member.peer_urls, &member.cluster_urls}) {
    for (const std::string& text : *urls) {
      const auto url = rafthttp::http1::ParsePeerUrl(text);
      if (!url.ok()) continue;
      peer_ports_.insert(url->port);
      has_tls_ = has_tls_ || url->is_tls();
    }
  }
}

PidTail::~PidTail() = default;

absl::Status PidTail::Attach() {
  auto probe = Probe::Attach(options_.member.pid, peer_ports_, has_tls_, *this);
  if (!probe.ok()) return probe.status();
  probe_ = *std::move(probe);
  // A connection may be closed before we read its messages, so we look now.
  const int pid = options_.member.pid;
  places_.clear();
  for (const auto& [descriptor, connection] : ConnectionsOf(pid, peer_ports_)) {
    places_[descriptor] = RemotePlace(pid, connection);
  }
  return absl::OkStatus();
}

void PidTail::Start(absl::AnyInvocable<void(ExitCode)>) {
  read_timer_->Start(absl::ZeroDuration());
  process_timer_->Start(kProcessInterval);
}

void PidTail::Stop(absl::AnyInvocable<void(ExitCode)> on_stopped) {
  // The probe itself needs up to a second to end. The user sees the summary
  // before that.
  process_timer_->Cancel();
  on_stopped_ = std::move(on_stopped);
  read_timer_->Start(absl::ZeroDuration());
}

void PidTail::Read() {
  if (on_stopped_) {
    for (const auto& [connection, talk] : talks_) talk->Finish();
    return on_stopped_(ExitCode::kDone);
  }
  bool is_all = true;
  if (probe_ != nullptr && !is_paused_) {
    clock_start_ = StartOfClock();
    is_all = probe_->Read();
    for (const auto& [connection, talk] : talks_) talk->PrintKnown();
    ReportLoss();
  }
  read_timer_->Start(is_all ? kReadInterval : absl::ZeroDuration());
}

void PidTail::OnClosed(const ProbeEvent& event) {
  if (const auto talk = talks_.extract(event.connection))
    talk.mapped()->Finish();
}

void PidTail::OnData(const ProbeEvent& event, absl::string_view data) {
  now_ =
      clock_start_ + absl::Nanoseconds(static_cast<int64_t>(event.nanoseconds));
  std::unique_ptr<Talk>& talk = talks_[event.connection];
  if (talk == nullptr) {
    talk = std::make_unique<Talk>(*this,
                                  std::exchange(places_[event.descriptor], ""));
  }
  Conversation& conversation = talk->conversation();
  const uint64_t lost = conversation.lost_bytes();
  conversation.Add(event.kind == kProbeWritten ? Conversation::kSent
                                               : Conversation::kReceived,
                   event.offset, event.begins_call != 0, data);
  lost_bytes_ += conversation.lost_bytes() - lost;
}

void PidTail::ReportLoss() {
  if (lost_bytes_ == 0 || session_.is_done()) return;
  auto event = EventRecord("dropped", absl::Now());
  event["reason"] = "tail_too_slow";
  event["bytes"] = JsonNumber(std::exchange(lost_bytes_, 0));
  session_.printer().PrintEvent(event);
}

void PidTail::Print(const Waiting& message) {
  if (session_.is_done()) return;
  RecordInput input;
  input.time = message.time;
  input.source = "pid";
  input.stream = message.lane;
  input.bytes = message.bytes;
  input.raw = message.raw;
  input.message = &message.message;
  session_.printer().PrintMessage(input);
  session_.AfterRecord();
}

void PidTail::CheckProcess() {
  process_timer_->Start(kProcessInterval);
  if (probe_ != nullptr) {
    if (kill(options_.member.pid, 0) == 0) return;
    while (!probe_->Read()) {
    }
    probe_.reset();
    for (const auto& [connection, talk] : talks_) talk->Finish();
    talks_.clear();
    auto event = EventRecord("member_stopped", absl::Now());
    event["member"] = self_.ToHex();
    event["reason"] = "ended";
    session_.printer().PrintEvent(event);
  }
  for (const LocalMember& member : FindLocalMembers().members) {
    if (member.log_folder != options_.member.log_folder) continue;
    options_.member.pid = member.pid;
    const absl::Status status = Attach();
    if (!status.ok()) {
      PrintNote(std::string(status.message()));
      continue;
    }
    auto event = EventRecord("member_started", absl::Now());
    event["member"] = self_.ToHex();
    session_.printer().PrintEvent(event);
  }
}

}  // namespace rafthttpctl
