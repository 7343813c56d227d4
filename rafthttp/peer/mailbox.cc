#include "rafthttp/peer/mailbox.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "rafthttp/base/check.h"
#include "raftpb/message_type.h"

namespace rafthttp {

static_assert(kMsgAppNumber == raftpb::MsgApp);

Lane PreferredLane(int32_t type) {
  if (type == raftpb::MsgApp) return Lane::kMsgApp;
  return type == raftpb::MsgSnap ? Lane::kPipeline : Lane::kMessage;
}

Mailbox::Mailbox(event::EventLoop& loop, Options options,
                 std::shared_ptr<MailRoom> room)
    : loop_(loop),
      options_(std::move(options)),
      room_(std::move(room)),
      active_since_nanos_(absl::ToUnixNanos(absl::InfinitePast())) {}

Mailbox::~Mailbox() {
  MutexLock lock(room_->mutex);
  room_->bytes -= append_budget_.bytes + other_budget_.bytes;
}

bool Mailbox::is_closed() const {
  room_->mutex.AssertHeld();
  return is_closed_;
}

bool Mailbox::Reserve(int32_t type, size_t bytes, DropReason* refusal) {
  Budget& budget = type == raftpb::MsgApp ? append_budget_ : other_budget_;
  if (is_paused_) {
    *refusal = DropReason::kPaused;
  } else if (bytes > options_.message_bytes_max) {
    *refusal = DropReason::kNotEncodable;
  } else if (budget.messages >= options_.messages_max ||
             (budget.messages > 0 &&
              budget.bytes + bytes > options_.bytes_max)) {
    *refusal = DropReason::kQueueFull;
  } else if (room_->bytes > 0 && room_->bytes + bytes > room_->bytes_max) {
    *refusal = DropReason::kProcessFull;
  } else {
    room_->bytes += bytes;
    ++budget.messages;
    budget.bytes += bytes;
    return true;
  }
  return false;
}

void Mailbox::CountDrop(Lane lane, const Tally& tally, DropReason reason) {
  auto drop = absl::c_find_if(drops_, [&](const Drop& known) {
    return known.lane == lane && known.reason == reason;
  });
  if (drop == drops_.end()) {
    drop = drops_.insert(drop, {.lane = lane, .reason = reason, .tally = {}});
  }
  drop->tally.Add(tally);
}

codec::OutgoingMessages& Mailbox::MessagesOf(Lane lane) {
  for (size_t i = parcels_.size(); i > 0; --i) {
    Parcel& parcel = parcels_[i - 1];
    if (parcel.lane != lane) continue;
    if (parcel.messages.CanAdd()) return parcel.messages;
    if (!parcel.messages.empty()) break;
    parcel.messages = codec::OutgoingMessages(room_->batches->NewBatch());
    return parcel.messages;
  }
  // Appends come last. If streams are missing, the other messages then get the
  // first places in the pipeline.
  const auto place = lane == Lane::kMsgApp
                         ? parcels_.end()
                         : absl::c_find_if(parcels_, [](const Parcel& parcel) {
                             return parcel.lane == Lane::kMsgApp;
                           });
  codec::OutgoingMessages messages(room_->batches->NewBatch());
  return parcels_.insert(place, {lane, std::move(messages)})->messages;
}

bool Mailbox::AcceptLast(Lane lane, codec::OutgoingMessages& messages) {
  CHECK(!is_closed_);
  const size_t last = messages.size() - 1;
  const int32_t type = messages.item(last).head.type;
  const size_t bytes = messages.SizeOf(last);
  ++enqueued_;
  enqueued_bytes_ += bytes;
  DropReason refusal;
  const bool is_accepted = Reserve(type, bytes, &refusal);
  if (!is_accepted) {
    messages.RemoveLast();
    CountDrop(lane, Tally::Of(type, bytes), refusal);
  }
  WakeLoop();
  return is_accepted;
}

[[gnu::flatten]] bool Mailbox::Put(raftpb::Message&& message) {
  room_->mutex.AssertHeld();
  const Lane lane = PreferredLane(raftpb::TypeNumber(message));
  codec::OutgoingMessages& messages = MessagesOf(lane);
  messages.Add(std::move(message));
  return AcceptLast(lane, messages);
}

bool Mailbox::Put(const codec::MessageView& message,
                  const std::shared_ptr<const void>& owner) {
  room_->mutex.AssertHeld();
  const Lane lane = PreferredLane(message.type);
  codec::OutgoingMessages& messages = MessagesOf(lane);
  messages.Add(message, owner);
  return AcceptLast(lane, messages);
}

bool Mailbox::PutLastOf(const Mailbox& other) {
  room_->mutex.AssertHeld();
  other.room_->mutex.AssertHeld();  // the same room
  const codec::OutgoingMessages& theirs = other.parcels_.back().messages;
  const uint64_t to = member().value();
  if (parcels_.empty() || parcels_.back().lane != Lane::kMsgApp ||
      !parcels_.back().messages.AddLastOf(theirs, to)) {
    parcels_.push_back({.lane = Lane::kMsgApp, .messages = {}});
    CHECK(parcels_.back().messages.AddLastOf(theirs, to));
  }
  return AcceptLast(Lane::kMsgApp, parcels_.back().messages);
}

void Mailbox::WakeLoop() {
  if (is_woken_ || (parcels_.empty() && drops_.empty())) return;
  is_woken_ = true;
  // Close needs the lock, too. So the loop still exists here.
  loop_.Post([self = shared_from_this()] {
    if (self->receiver_ != nullptr) self->receiver_->OnMail();
  });
}

void Mailbox::SetReceiver(Receiver* receiver) {
  CHECK(loop_.IsCurrent());
  receiver_ = receiver;
  if (receiver == nullptr) return;
  MutexLock lock(room_->mutex);
  is_woken_ = false;
  WakeLoop();
}

void Mailbox::set_is_paused(bool is_paused) {
  MutexLock lock(room_->mutex);
  is_paused_ = is_paused;
}

void Mailbox::Take(Mail* mail) {
  mail->parcels.clear();
  mail->drops.clear();
  MutexLock lock(room_->mutex);
  mail->parcels.swap(parcels_);
  mail->drops.swap(drops_);
  for (Parcel& parcel : mail->parcels) parcel.messages.Close();
  is_woken_ = false;
}

void Mailbox::Release(const Tally& tally) {
  const uint64_t appends = tally.by_type[TypeSlot(kMsgAppNumber)];
  MutexLock lock(room_->mutex);
  CHECK(append_budget_.messages >= appends);
  CHECK(append_budget_.bytes >= tally.append_bytes);
  CHECK(other_budget_.messages >= tally.messages - appends);
  CHECK(other_budget_.bytes >= tally.bytes - tally.append_bytes);
  append_budget_.messages -= appends;
  append_budget_.bytes -= tally.append_bytes;
  other_budget_.messages -= tally.messages - appends;
  other_budget_.bytes -= tally.bytes - tally.append_bytes;
  room_->bytes -= tally.bytes;
}

std::vector<Mailbox::Drop> Mailbox::Close(DropReason reason) {
  std::vector<Parcel> parcels;
  std::vector<Drop> drops;
  Tally tally;
  {
    MutexLock lock(room_->mutex);
    is_closed_ = true;
    parcels.swap(parcels_);
    for (const Parcel& parcel : parcels) {
      if (parcel.messages.empty()) continue;
      CountDrop(parcel.lane, parcel.messages.tally(), reason);
      tally.Add(parcel.messages.tally());
    }
    drops.swap(drops_);
  }
  Release(tally);
  return drops;
}

void Mailbox::AppendTo(LedgerReport* report) const {
  MutexLock lock(room_->mutex);
  report->enqueued += enqueued_;
  report->enqueued_bytes += enqueued_bytes_;
  const auto add = [report](Lane lane, size_t slot,
                            uint64_t messages) -> LedgerReport::Line& {
    auto line = absl::c_find_if(report->lines, [&](const auto& known) {
      return known.lane == lane && known.type_slot == slot;
    });
    if (line == report->lines.end()) {
      line = report->lines.emplace(line);
      line->lane = lane;
      line->type_slot = slot;
    }
    line->enqueued += messages;
    return *line;
  };
  for (const Parcel& parcel : parcels_) {
    const Tally tally = parcel.messages.tally();
    report->queued += tally.messages;
    report->queued_bytes += tally.bytes;
    for (size_t slot = 0; slot < kTypeSlots; ++slot) {
      const uint64_t waiting = tally.by_type[slot];
      if (waiting > 0) add(parcel.lane, slot, waiting).queued += waiting;
    }
  }
  for (const Drop& drop : drops_) {
    for (size_t slot = 0; slot < kTypeSlots; ++slot) {
      const uint64_t dropped = drop.tally.by_type[slot];
      if (dropped == 0) continue;
      add(drop.lane, slot, dropped).dropped[static_cast<size_t>(drop.reason)] +=
          dropped;
      report->dropped += dropped;
    }
  }
}

absl::Time Mailbox::active_since() const {
  const int64_t nanos = active_since_nanos_.load(std::memory_order_relaxed);
  return nanos == absl::ToUnixNanos(absl::InfinitePast())
             ? absl::InfinitePast()
             : absl::FromUnixNanos(nanos);
}

void Mailbox::set_active_since(absl::Time since) {
  active_since_nanos_.store(absl::ToUnixNanos(since),
                            std::memory_order_relaxed);
}

}  // namespace rafthttp
