// Normal path with a pool: Deliver copies each message of a read into the batch
// of its strand. EndBatch passes both batches to the pool. There, each message
// goes to Raft::Process, and the empty batch is reused. The strands post their
// events (room, failures, completions) to the loop. Without a pool, Deliver
// calls Raft::Process directly.
//
// Failures:
// - Process returns an error or throws an exception: we count it and report it
//   once per batch.
// - The strand for other messages is full: the owner must stop reading. We
//   notify it when the queue has shrunk to half of its limits.
// - The strand for proposals is full: we drop the proposal.
// - The Delivery is destroyed while Process runs: strands and posted functions
//   share the Core, whose owner is then null. Objects that belong to the loop,
//   such as the callbacks of POST messages, never leave the loop thread.
#include "rafthttp/delivery/delivery.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <exception>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "rafthttp/base/check.h"
#include "rafthttp/codec/message_writer.h"
#include "raftpb/message_type.h"

namespace rafthttp {
namespace {

// Without a pool, larger messages do not keep their memory.
constexpr size_t kKeptBytesMax = 128 << 10;

// A full queue has room again at this size.
constexpr size_t kRoomBytes = 1 << 20;

// The memory of an entry in a raftpb::Message, without its data. On the wire,
// an entry may have two bytes.
constexpr size_t kEntryBytes =
    sizeof(raftpb::Entry) + sizeof(std::string) + 2 * sizeof(void*);

// How much memory a message needs while it waits for Raft.
size_t BytesOf(const codec::MessageView& message) {
  size_t bytes = message.entries.size() * kEntryBytes;
  if (!message.encoded.empty()) return bytes + message.encoded.size();
  // The exact size of the numbers would take long to compute.
  constexpr size_t kNumbersBytes = 20;
  for (const codec::EntryView& entry : message.entries)
    bytes += entry.data.size();
  return bytes + kNumbersBytes + message.context.size() +
         message.snapshot.size();
}
size_t BytesOf(const raftpb::Message& message) {
  return codec::TotalBytes(message) +
         static_cast<size_t>(message.entries_size()) * kEntryBytes;
}

// How long Raft usually needs for these messages. It may keep their entries,
// and free others.
std::chrono::nanoseconds TimeFor(size_t messages, size_t bytes) {
  return Strand::kExpected + messages * std::chrono::microseconds(5) +
         bytes * std::chrono::nanoseconds(2);
}

absl::Status NotForRaft(int32_t type) {
  return absl::InvalidArgumentError(absl::StrCat(
      raftpb::MessageTypeName(type), " is not for other members to send"));
}

absl::Status NoRoom() {
  return absl::ResourceExhaustedError("too many MsgProp wait for Raft");
}

// The size of the messages that wait or run on a strand. The loop thread adds
// messages and the strand removes them.
class Queue {
 public:
  void Add(size_t messages, size_t bytes) {
    messages_.fetch_add(messages);
    bytes_.fetch_add(bytes);
  }
  // Returns whether this call reduced the messages or the bytes to the values
  // of is_half_empty. On the way from full to empty, both pass these values, so
  // the caller cannot miss the moment.
  bool Remove(size_t messages, size_t bytes, const Delivery::Options& options) {
    const size_t had_messages = messages_.fetch_sub(messages);
    const size_t had_bytes = bytes_.fetch_sub(bytes);
    return Crosses(had_messages, messages, options.queue_messages_max / 2) ||
           Crosses(had_bytes, bytes, BytesWithRoom(options));
  }

  size_t messages() const { return messages_.load(); }
  size_t bytes() const { return bytes_.load(); }
  bool is_half_empty(const Delivery::Options& options) const {
    return messages() <= options.queue_messages_max / 2 &&
           bytes() <= BytesWithRoom(options);
  }
  bool is_full(const Delivery::Options& options) const {
    return messages() > options.queue_messages_max ||
           bytes() > options.queue_bytes_max ||
           (options.received_budget != nullptr &&
            options.received_budget->is_full() && bytes() > 2 * kRoomBytes);
  }

 private:
  static size_t BytesWithRoom(const Delivery::Options& options) {
    return std::min(options.queue_bytes_max / 2, kRoomBytes);
  }
  static bool Crosses(size_t had, size_t removed, size_t half) {
    return had > half && had - removed <= half;
  }

  std::atomic<size_t> messages_ = 0;
  std::atomic<size_t> bytes_ = 0;
};

}  // namespace

bool IsForRaft(int32_t type) {
  return !raftpb::IsLocal(type) && type != raftpb::MsgForgetLeader;
}

Delivery::Options Delivery::Complete(Options options) {
  if (options.batches == nullptr) {
    options.batches = std::make_shared<BatchStore>();
  }
  return options;
}

Delivery::StrandIndex Delivery::StrandOf(int32_t type) {
  return type == raftpb::MsgProp ? kProposals : kOthers;
}

// State that strands and posted functions share.
struct Delivery::Core : std::enable_shared_from_this<Core> {
  Core(event::EventLoop& l, Raft& r, std::stop_token s, Options o)
      : loop(l), raft(r), stop(std::move(s)), options(std::move(o)) {}
  ~Core() {
    // Work that never ran has not returned its bytes.
    for (const Queue& queue : queues) ReturnBytes(queue.bytes());
  }

  void ReturnBytes(size_t bytes) const {
    if (options.received_budget != nullptr) {
      options.received_budget->Return(bytes);
    }
  }

  // Called on the strands:
  absl::Status Process(raftpb::Message&& message);
  void RunBatch(StrandIndex strand, std::unique_ptr<MessageBatch> batch);
  void Remove(StrandIndex strand, size_t messages, size_t bytes);

  // Reports failures to the owner in a later turn.
  void PostFailures(Failures failures);
  // Reports the result of a POST message in a later turn: to the sender, and if
  // it failed, first to the owner.
  void PostProcessed(uint64_t id, absl::Status status);

  event::EventLoop& loop;
  Raft& raft;
  const std::stop_token stop;
  const Options options;
  std::array<Queue, 2> queues;  // by StrandIndex
  std::atomic<bool> is_closed = false;
  // A call of ReportUnreachable is waiting.
  std::atomic<bool> is_unreachable_waiting = false;
  // The status that a waiting call of ReportSnapshot will report.
  std::atomic<std::optional<SnapshotStatus>> snapshot_status;
  // Null after the Delivery was destroyed. Used only on the loop thread.
  Delivery* owner = nullptr;
};

// Functions that run on the strands, or on the loop thread without a pool.

absl::Status Delivery::Core::Process(raftpb::Message&& message) {
  // An exception from the user's Raft must not end the process, and must not
  // pass through code that is not exception-safe.
  try {
    return raft.Process(stop, std::move(message));
  } catch (const std::exception& exception) {
    return absl::InternalError(
        absl::StrCat("Process threw an exception: ", exception.what()));
  } catch (...) {
    return absl::InternalError("Process threw an exception");
  }
}

void Delivery::Core::RunBatch(StrandIndex strand,
                              std::unique_ptr<MessageBatch> batch) {
  Failures failures;
  for (size_t i = 0; i < batch->count() && !is_closed.load(); ++i) {
    absl::Status status = Process(std::move((*batch)[i]));
    if (!status.ok()) failures.Add(std::move(status));
  }
  const size_t count = batch->count();
  const size_t bytes = batch->bytes();
  options.batches->Return(std::move(batch));
  Remove(strand, count, bytes);
  if (failures.messages > 0) PostFailures(std::move(failures));
}

void Delivery::Core::Remove(StrandIndex strand, size_t messages, size_t bytes) {
  ReturnBytes(bytes);
  const bool is_half_empty = queues[strand].Remove(messages, bytes, options);
  if (!is_half_empty || strand != kOthers) return;
  loop.Post([core = shared_from_this()] {
    if (core->owner != nullptr) core->owner->OnQueueHalfEmpty();
  });
}

void Delivery::Core::PostFailures(Failures failures) {
  loop.Post([core = shared_from_this(), told = std::move(failures)] {
    if (core->owner == nullptr) return;
    core->owner->events_.OnProcessFailed(told.messages, told.status);
  });
}

void Delivery::Core::PostProcessed(uint64_t id, absl::Status status) {
  loop.Post([core = shared_from_this(), id, told = std::move(status)] {
    if (core->owner == nullptr) return;
    if (!told.ok()) core->owner->events_.OnProcessFailed(1, told);
    if (core->owner != nullptr) core->owner->OnProcessed(id, told);
  });
}

// Functions that run on the loop thread.

Delivery::Delivery(event::EventLoop& loop, Raft& raft, StrandSource* strands,
                   std::stop_token stop, Events& events, Options options)
    : events_(events),
      core_(std::make_shared<Core>(loop, raft, std::move(stop),
                                   Complete(std::move(options)))) {
  CHECK(core_->loop.IsCurrent());
  core_->owner = this;
  if (strands == nullptr) return;
  for (auto& strand : strands_) strand = strands->NewStrand();
}

Delivery::~Delivery() {
  CHECK(core_->loop.IsCurrent());
  core_->owner = nullptr;
  // First we drop the waiting work, then we stop the running batch. In the
  // other order, Raft could receive later messages after a gap.
  for (auto& strand : strands_) strand = nullptr;
  core_->is_closed = true;
  // The senders of these messages still wait for a response.
  for (auto& [id, on_processed] : std::exchange(waiting_, {})) {
    on_processed(absl::CancelledError("the delivery to Raft has ended"));
  }
}

void Delivery::Deliver(const codec::MessageView& message) {
  if (!IsForRaft(message.type)) {
    ++drops_.not_for_raft;
    failures_.Add(NotForRaft(message.type));
    return;
  }
  const StrandIndex strand = StrandOf(message.type);
  const size_t size_bytes = BytesOf(message);
  if (strands_[strand] == nullptr) {
    RunReports();
    message.CopyTo(&scratch_);
    absl::Status status = core_->Process(std::move(scratch_));
    if (!status.ok()) failures_.Add(std::move(status));
    if (size_bytes > kKeptBytesMax) scratch_ = raftpb::Message();
    return;
  }
  if (strand == kProposals && !HasRoomForProposal(size_bytes)) {
    ++drops_.proposals;
    failures_.Add(NoRoom());
    return;
  }
  message.CopyTo(&BatchOf(strand).Add(size_bytes));
}

MessageBatch& Delivery::BatchOf(StrandIndex strand) {
  std::unique_ptr<MessageBatch>& batch = batches_[strand];
  if (batch == nullptr) batch = core_->options.batches->Take();
  return *batch;
}

bool Delivery::HasRoomForProposal(size_t size_bytes) const {
  const Queue& queue = core_->queues[kProposals];
  const MessageBatch* const batch = batches_[kProposals].get();
  const size_t messages =
      queue.messages() + (batch == nullptr ? 0 : batch->count());
  const size_t bytes = queue.bytes() + (batch == nullptr ? 0 : batch->bytes());
  if (messages == 0) return true;
  return messages < core_->options.queue_messages_max &&
         bytes + size_bytes <= core_->options.queue_bytes_max;
}

void Delivery::EndBatch() {
  Flush(kOthers);
  Flush(kProposals);
  if (failures_.messages == 0) return;
  core_->PostFailures(std::exchange(failures_, {}));
}

void Delivery::Flush(StrandIndex strand) {
  std::unique_ptr<MessageBatch> batch = std::move(batches_[strand]);
  if (batch == nullptr) return;
  const size_t messages = batch->count();
  const size_t bytes = batch->bytes();
  TakeInto(strand, messages, bytes);
  strands_[strand]->Run(
      [core = core_, strand, batch = std::move(batch)]() mutable {
        core->RunBatch(strand, std::move(batch));
      },
      TimeFor(messages, bytes));
}

void Delivery::TakeInto(StrandIndex strand, size_t messages, size_t bytes) {
  Queue& queue = core_->queues[strand];
  queue.Add(messages, bytes);
  if (core_->options.received_budget != nullptr) {
    core_->options.received_budget->Add(bytes);
  }
  if (strand == kOthers && queue.is_full(core_->options)) is_full_ = true;
}

void Delivery::OnQueueHalfEmpty() {
  // If the queue is full again, a later call will follow.
  const Queue& queue = core_->queues[kOthers];
  if (!is_full_ || !queue.is_half_empty(core_->options)) return;
  is_full_ = false;
  events_.OnDeliveryRoom();
}

void Delivery::Deliver(raftpb::Message message,
                       absl::AnyInvocable<void(absl::Status)> on_processed) {
  EndBatch();  // keeps the order with messages from streams
  const int32_t type = raftpb::TypeNumber(message);
  const uint64_t id = next_id_++;
  waiting_.emplace(id, std::move(on_processed));
  if (!IsForRaft(type)) {
    // The sender gets OK, as in etcd.
    ++drops_.not_for_raft;
    core_->PostFailures({.messages = 1, .status = NotForRaft(type)});
    return core_->PostProcessed(id, absl::OkStatus());
  }
  const StrandIndex strand = StrandOf(type);
  if (strands_[strand] == nullptr) {
    RunReports();
    return core_->PostProcessed(id, core_->Process(std::move(message)));
  }
  const size_t size_bytes = BytesOf(message);
  if (strand == kProposals && !HasRoomForProposal(size_bytes)) {
    ++drops_.proposals;
    return core_->PostProcessed(id, NoRoom());
  }
  TakeInto(strand, 1, size_bytes);
  strands_[strand]->Run([core = core_, strand, size_bytes, id,
                         posted = std::move(message)]() mutable {
    absl::Status status = core->Process(std::move(posted));
    core->Remove(strand, 1, size_bytes);
    core->PostProcessed(id, std::move(status));
  });
}

void Delivery::OnProcessed(uint64_t id, absl::Status status) {
  const auto waiting = waiting_.find(id);
  CHECK(waiting != waiting_.end());
  absl::AnyInvocable<void(absl::Status)> on_processed =
      std::move(waiting->second);
  waiting_.erase(waiting);
  on_processed(std::move(status));
}

void Delivery::ReportUnreachable() {
  if (core_->is_unreachable_waiting.exchange(true)) return;
  Report([core = core_] {
    core->is_unreachable_waiting = false;
    core->raft.ReportUnreachable(core->options.peer);
  });
}

void Delivery::ReportSnapshot(SnapshotStatus status) {
  // If one of several snapshots failed, Raft must not believe that all arrived.
  auto waiting = core_->snapshot_status.load();
  while (waiting != SnapshotStatus::kFailure &&
         !core_->snapshot_status.compare_exchange_weak(waiting, status)) {
  }
  if (waiting) return;
  Report([core = core_] {
    const auto last = core->snapshot_status.exchange(std::nullopt);
    if (last) core->raft.ReportSnapshot(core->options.peer, *last);
  });
}

std::optional<SnapshotStatus> Delivery::TakeSnapshotReport() {
  return core_->snapshot_status.exchange(std::nullopt);
}

void Delivery::Report(absl::AnyInvocable<void()> report) {
  if (strands_[kOthers] != nullptr) {
    Flush(kOthers);
    strands_[kOthers]->Run(std::move(report));
    return;
  }
  // The report runs in a later turn, because the caller may be in the middle of
  // an operation.
  reports_.push_back(std::move(report));
  if (reports_.size() > 1) return;
  core_->loop.Post([core = core_] {
    if (core->owner != nullptr) core->owner->RunReports();
  });
}

void Delivery::RunReports() {
  for (auto& report : std::exchange(reports_, {})) report();
}

size_t Delivery::queued_messages() const {
  size_t messages = 0;
  for (const Queue& queue : core_->queues) messages += queue.messages();
  for (const auto& batch : batches_) {
    if (batch != nullptr) messages += batch->count();
  }
  return messages;
}

size_t Delivery::queued_bytes() const {
  size_t bytes = 0;
  for (const Queue& queue : core_->queues) bytes += queue.bytes();
  for (const auto& batch : batches_) {
    if (batch != nullptr) bytes += batch->bytes();
  }
  return bytes;
}

}  // namespace rafthttp
