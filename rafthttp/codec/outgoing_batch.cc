#include "rafthttp/codec/outgoing_batch.h"

#include <utility>

#include "rafthttp/base/check.h"
#include "rafthttp/codec/big_endian.h"
#include "rafthttp/codec/message_fields.h"
#include "rafthttp/codec/message_writer.h"
#include "rafthttp/codec/msgappv2_codec.h"

namespace rafthttp::codec {
namespace {

// Larger messages are not encoded in advance.
constexpr size_t kFrameBytesMax = 256 << 10;
// Larger data is not copied. A copy of 16 KiB takes about as long as the
// allocations for a message that is not encoded.
constexpr size_t kCopiedBytesMax = 16 << 10;
// A field needs at most one byte for its tag and ten for its number.
constexpr size_t kFieldBytesMax = 11;
// The most bytes of a frame without entries and context: 13 fields, and the
// frame's own type, length and commit index.
constexpr size_t kHeadBytesMax = 13 * kFieldBytesMax + 1 + 2 * kBigEndianBytes;
// The most bytes of an entry without its data: 4 fields, and its own length.
constexpr size_t kEntryBytesMax = 5 * kFieldBytesMax;

// A pool keeps at most this number of unused batches. That is enough for a
// sender that fills 2 MiB at once. New memory would cost it more than the
// encoding, because the kernel clears each page.
constexpr size_t kPooledMax = 32;

char* WriteMessage(const MessageView& message, char* begin,
                   OutgoingBatch::Item* item) {
  MemoryWriter writer(begin + kBigEndianBytes);
  Write(message, &writer);
  item->form = OutgoingBatch::Form::kMessageFrame;
  item->size_bytes = static_cast<size_t>(writer.at() - begin) - kBigEndianBytes;
  StoreBigEndian(item->size_bytes, begin);
  return writer.at();
}

char* WriteAppend(const MessageView& message, char* begin,
                  OutgoingBatch::Item* item) {
  WireSize size;
  MessageView head;
  static_cast<MessageHead&>(head) = message;
  Write(head, &size);
  MemoryWriter writer(begin);
  writer.Byte(kAppendFrame);
  writer.BigEndian(message.entries.size());
  uint64_t index = message.index;
  for (const EntryView& entry : message.entries) {
    char* const at = writer.at();
    writer.BigEndian(0);
    Write(entry, &writer);
    const size_t bytes =
        static_cast<size_t>(writer.at() - at) - kBigEndianBytes;
    StoreBigEndian(bytes, at);
    // In a raftpb.Message, each entry has a tag and a length.
    size.total += 1 + VarintBytes(bytes) + bytes;
    // An index of zero means that the index has overflowed.
    ++index;
    item->are_consecutive &= entry.index == index && index != 0;
  }
  writer.BigEndian(message.commit);
  item->form = OutgoingBatch::Form::kAppendFrame;
  item->size_bytes = size.total;
  return writer.at();
}

}  // namespace

class OutgoingBatch::Content {
 public:
  virtual ~Content() = default;
  virtual MessageView View(ViewStorage* storage) const = 0;
};

class OutgoingBatch::MessageContent final : public Content {
 public:
  explicit MessageContent(raftpb::Message&& message)
      : message_(std::move(message)) {}
  MessageView View(ViewStorage* storage) const override {
    return ViewOf(message_, storage);
  }

 private:
  const raftpb::Message message_;
};

class OutgoingBatch::SharedContent final : public Content {
 public:
  SharedContent(const MessageView& view,
                const std::shared_ptr<const void>& owner)
      : view_(view),
        entries_(view.entries.begin(), view.entries.end()),
        owner_(owner) {
    view_.entries = entries_;
    view_.encoded = {};
    // Callers may omit these bits.
    view_.Set(MessageView::kType);
    if (!entries_.empty()) view_.Set(MessageView::kEntries);
    if (!view.context.empty()) view_.Set(MessageView::kContext);
  }
  MessageView View(ViewStorage*) const override { return view_; }

 private:
  MessageView view_;
  std::vector<EntryView> entries_;
  const std::shared_ptr<const void> owner_;
};

OutgoingBatch::Item::Item(const MessageHead& message) : head(message) {}

OutgoingBatch::OutgoingBatch() : frames_(WireBuffer::kCopyAll) {}
OutgoingBatch::~OutgoingBatch() = default;

void OutgoingBatch::Add(raftpb::Message&& message) {
  const MessageView view = ViewWithoutSnapshot(message, &entries_);
  if (!Encode(view)) {
    const size_t size_bytes = TotalBytes(message);
    AddContent(view, size_bytes,
               std::make_shared<MessageContent>(std::move(message)));
  }
  TrimEntries(&entries_);
}

void OutgoingBatch::Add(const MessageView& message,
                        const std::shared_ptr<const void>& owner) {
  if (Encode(message)) return;
  auto content = std::make_shared<SharedContent>(message, owner);
  ViewStorage unused;
  const MessageView view = content->View(&unused);
  AddContent(view, TotalBytes(view), std::move(content));
}

size_t OutgoingBatch::FrameBytesMax(const MessageView& message) {
  if (message.has(MessageView::kSnapshot) || !message.snapshot.empty() ||
      message.has(MessageView::kResponses) ||
      message.context.size() > kCopiedBytesMax) {
    return 0;
  }
  size_t bytes = kHeadBytesMax + message.context.size();
  for (const EntryView& entry : message.entries) {
    if (entry.data.size() > kCopiedBytesMax) return 0;
    bytes += kEntryBytesMax + entry.data.size();
  }
  return bytes > kFrameBytesMax ? 0 : bytes;
}

[[gnu::flatten]] bool OutgoingBatch::Encode(const MessageView& message) {
  const size_t room = FrameBytesMax(message);
  if (room == 0) return false;

  Item& item = items_.emplace_back(message);
  // Callers may omit these bits.
  item.head.Set(MessageView::kType);
  if (!message.entries.empty()) item.head.Set(MessageView::kEntries);
  if (!message.context.empty()) item.head.Set(MessageView::kContext);
  item.entries = static_cast<uint32_t>(message.entries.size());
  char* const begin = frames_.Extend(room);
  const bool is_append =
      message.type == raftpb::MsgApp && !item.head.has(MessageView::kContext);
  const char* const end = is_append ? WriteAppend(message, begin, &item)
                                    : WriteMessage(message, begin, &item);
  frames_.RemoveSuffix(static_cast<size_t>(begin + room - end));
  FinishLast();
  return true;
}

void OutgoingBatch::AddContent(const MessageView& view, size_t size_bytes,
                               std::shared_ptr<const Content> content) {
  Item& item = items_.emplace_back(view);
  item.entries = static_cast<uint32_t>(view.entries.size());
  item.size_bytes = size_bytes;
  item.content = contents_.emplace_back(std::move(content)).get();
  FinishLast();
}

void OutgoingBatch::FinishLast() {
  Item& item = items_.back();
  item.frame_end = frames_.size();
  tally_.Add(item.head.type, item.size_bytes);
}

void OutgoingBatch::RemoveLast() {
  const Item& last = items_.back();
  tally_.Subtract(Tally::Of(last.head.type, last.size_bytes));
  if (last.form == Form::kContent) contents_.pop_back();
  items_.pop_back();
  frames_.RemoveSuffix(frames_.size() - FrameBegin(items_.size()));
}

void OutgoingBatch::Clear() {
  frames_.Clear();
  items_.clear();
  contents_.clear();
  if (items_.capacity() > kFullItems) std::vector<Item>().swap(items_);
  tally_ = Tally();
  is_closed_ = false;
}

bool OutgoingBatch::IsMostlyUnused() const {
  return frames_.size() < frames_.slab_capacity() / 4 ||
         items_.size() < items_.capacity() / 4;
}

std::shared_ptr<OutgoingBatch> OutgoingBatch::Copy(size_t first,
                                                   size_t end) const {
  auto copy = std::make_shared<OutgoingBatch>();
  copy->frames_.Add(Frames(first, end));
  copy->items_ = {items_.begin() + static_cast<ptrdiff_t>(first),
                  items_.begin() + static_cast<ptrdiff_t>(end)};
  auto content = contents_.begin();
  for (size_t i = 0; i < end; ++i) {
    if (items_[i].form != Form::kContent) continue;
    if (i >= first) copy->contents_.push_back(*content);
    ++content;
  }
  for (Item& item : copy->items_) item.frame_end -= FrameBegin(first);
  copy->tally_ = TallyOf(first, end);
  return copy;
}

Tally OutgoingBatch::TallyOf(size_t first, size_t end) const {
  if (first == 0 && end == items_.size()) return tally_;
  Tally tally;
  for (size_t i = first; i < end; ++i) {
    tally.Add(items_[i].head.type, items_[i].size_bytes);
  }
  return tally;
}

MessageView OutgoingBatch::View(size_t item, ViewStorage* storage) const {
  const Item& from = items_[item];
  if (from.form == Form::kContent) return from.content->View(storage);
  absl::string_view frame = Frames(item, item + 1);
  MessageView view;
  if (from.form == Form::kMessageFrame) {
    const absl::Status status =
        ParseMessage(frame.substr(kBigEndianBytes), Limits(), /*base_offset=*/0,
                     &storage->entries, &view);
    CHECK(status.ok());  // we wrote these bytes
    return view;
  }
  static_cast<MessageHead&>(view) = from.head;
  storage->entries.clear();
  frame.remove_prefix(1 + kBigEndianBytes);
  for (uint32_t i = 0; i < from.entries; ++i) {
    const uint64_t size = LoadBigEndian(frame.data());
    frame.remove_prefix(kBigEndianBytes);
    const absl::Status status =
        ParseEntry(frame.substr(0, size), /*base_offset=*/0,
                   &storage->entries.emplace_back());
    CHECK(status.ok());  // we wrote these bytes
    frame.remove_prefix(size);
  }
  view.entries = storage->entries;
  return view;
}

std::shared_ptr<OutgoingBatch> BatchPool::NewBatch() {
  std::unique_ptr<OutgoingBatch> batch;
  {
    MutexLock lock(mutex_);
    if (!batches_.empty()) {
      batch = std::move(batches_.back());
      batches_.pop_back();
    }
  }
  if (batch == nullptr) batch = std::make_unique<OutgoingBatch>();
  return {batch.release(), [self = shared_from_this()](OutgoingBatch* used) {
            self->Return(std::unique_ptr<OutgoingBatch>(used));
          }};
}

void BatchPool::Return(std::unique_ptr<OutgoingBatch> batch) {
  batch->Clear();
  MutexLock lock(mutex_);
  if (batches_.size() < kPooledMax) batches_.push_back(std::move(batch));
}

}  // namespace rafthttp::codec
