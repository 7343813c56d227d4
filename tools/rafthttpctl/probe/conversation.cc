#include "tools/rafthttpctl/probe/conversation.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "rafthttp/codec/big_endian.h"
#include "rafthttp/codec/message_codec.h"
#include "rafthttp/codec/message_fields.h"
#include "rafthttp/codec/msgappv2_codec.h"
#include "rafthttp/handshake/identity.h"
#include "raftpb/raft.pb.h"

namespace rafthttpctl {

namespace codec = rafthttp::codec;
namespace http1 = rafthttp::http1;
using codec::MessageView;
using rafthttp::MemberId;

namespace {

constexpr http1::Framing kChunked = {.kind = http1::Framing::Kind::kChunked};
// A message in a body of its own. etcd sends larger ones as a snapshot.
constexpr size_t kMessageBytesMax = 512 << 20;

MemberId IdIn(absl::string_view text) {
  return MemberId::FromHex(text).value_or(MemberId());
}

// Whether `bytes` begin with the size of a message and this message.
bool BeginWithMessage(absl::string_view bytes) {
  if (bytes.size() <= codec::kBigEndianBytes ||
      codec::LoadBigEndian(bytes.data()) > kMessageBytesMax) {
    return false;
  }
  MessageView message;
  codec::Read(bytes.substr(codec::kBigEndianBytes), &message);
  return message.has(MessageView::kType) &&
         (message.is_link_heartbeat() ||
          (message.to != 0 && message.from != 0));
}

// Returns the state of a "msgapp" stream before `frames`, if they show it. An
// append frame continues the index, in the term of its entries.
std::optional<codec::AppendState> StateBefore(absl::string_view frames) {
  constexpr size_t kHeadBytes = 1 + 2 * codec::kBigEndianBytes;
  bool is_first = true;
  while (!frames.empty() && frames[0] == codec::kLinkHeartbeatFrame) {
    frames.remove_prefix(1);
  }
  while (frames.size() > kHeadBytes && frames[0] == codec::kAppendFrame) {
    if (codec::LoadBigEndian(&frames[1]) > 0) {
      codec::EntryView entry;
      codec::Read(frames.substr(kHeadBytes), &entry);
      if (entry.term == 0 || entry.index == 0) return std::nullopt;
      return codec::AppendState{.term = entry.term, .index = entry.index - 1};
    }
    // Without entries, only the commit index follows.
    frames.remove_prefix(kHeadBytes);
    is_first = false;
  }
  if (is_first && !frames.empty() && frames[0] == codec::kMessageFrame &&
      BeginWithMessage(frames.substr(1))) {
    return codec::AppendState();
  }
  return std::nullopt;
}

}  // namespace

// Passes on the messages of a stream.
class Conversation::Frames final : public codec::FrameSink {
 public:
  Frames(Conversation& conversation, const Flow& flow)
      : conversation_(conversation), flow_(flow) {}
  void OnLinkHeartbeat(const MessageView&) override {}
  void OnMessage(const MessageView& message) override {
    conversation_.sink_.OnMessage(
        flow_.direction,
        flow_.content == Content::kAppends ? "msgapp" : "message", message);
  }

 private:
  Conversation& conversation_;
  const Flow& flow_;
};

Conversation::Conversation(Sink& sink) : sink_(sink) {
  flows_[kReceived].direction = kReceived;
}

Conversation::~Conversation() = default;

void Conversation::Add(Direction direction, uint64_t offset, bool begins_call,
                       absl::string_view data) {
  Flow& flow = flows_[direction];
  if (offset != flow.next_offset) {
    flow.state = Flow::kLost;
    lost_bytes_ += offset - flow.next_offset;
  }
  flow.next_offset = offset + data.size();
  const bool is_head = absl::StartsWith(data, "GET /raft") ||
                       absl::StartsWith(data, "POST /raft") ||
                       absl::StartsWith(data, "HTTP/1.");
  if (flow.state == Flow::kLost && begins_call) {
    if (is_head) {
      flow.state = Flow::kHead;
      flow.head.reset();
    } else {
      Join(flow, data);
    }
  }
  if (flow.state == Flow::kLost || !Read(flow, data)) {
    flow.state = Flow::kLost;
  }
}

void Conversation::Join(Flow& flow, absl::string_view data) {
  http1::BodyDecoder body(kChunked, {});
  std::string frames;
  while (!data.empty()) {
    const auto piece = body.Next(data);
    if (!piece.ok()) return;
    frames.append(piece->data(), piece->size());
  }
  if (BeginWithMessage(frames)) {
    BeginStream(flow, Content::kMessages);
  } else if (const auto state = StateBefore(frames)) {
    BeginStream(flow, Content::kAppends);
    static_cast<codec::MsgAppV2Decoder&>(*flow.decoder).set_state(*state);
  }
}

void Conversation::BeginStream(Flow& flow, Content content) {
  const bool is_sent = flow.direction == kSent;
  flow.state = Flow::kBody;
  flow.content = content;
  flow.body.emplace(kChunked, http1::Limits());
  if (content == Content::kMessages) {
    flow.decoder = std::make_unique<codec::MessageDecoder>();
  } else {
    flow.decoder = std::make_unique<codec::MsgAppV2Decoder>(
        is_sent ? ends_.remote : ends_.local,
        is_sent ? ends_.local : ends_.remote);
  }
}

bool Conversation::Read(Flow& flow, absl::string_view data) {
  while (!data.empty()) {
    const bool is_read =
        flow.state == Flow::kHead ? ReadHead(flow, data) : ReadBody(flow, data);
    if (!is_read) return false;
  }
  return true;
}

bool Conversation::ReadHead(Flow& flow, absl::string_view& data) {
  if (!flow.head) {
    flow.is_request = !absl::StartsWith(data, "HTTP/");
    flow.head.emplace(flow.is_request ? http1::HeadParser::Kind::kRequest
                                      : http1::HeadParser::Kind::kResponse,
                      http1::Limits());
  }
  const auto read = flow.head->Consume(data);
  if (!read.ok()) return false;
  data.remove_prefix(*read);
  if (!flow.head->is_done()) return true;
  const bool is_known = flow.is_request ? OnRequest(flow) : OnResponse(flow);
  flow.head.reset();
  return is_known;
}

// etcd sends GET /raft/stream/KIND/ID, POST /raft and POST /raft/snapshot.
bool Conversation::OnRequest(Flow& flow) {
  const http1::RequestHead head = flow.head->TakeRequest();
  MemberId& sender = flow.direction == kSent ? ends_.local : ends_.remote;
  MemberId& receiver = flow.direction == kSent ? ends_.remote : ends_.local;
  const MemberId from =
      IdIn(head.headers.Get(rafthttp::kServerFromHeader).value_or(""));
  const MemberId to =
      IdIn(head.headers.Get(rafthttp::kRaftToHeader).value_or(""));
  if (!from.is_zero()) sender = from;
  if (!to.is_zero()) receiver = to;
  asked_ = absl::StartsWith(head.target, "/raft/stream/message/")
               ? Content::kMessages
           : absl::StartsWith(head.target, "/raft/stream/msgapp/")
               ? Content::kAppends
               : Content::kOther;
  flow.content = head.method != "POST"             ? Content::kOther
                 : head.target == "/raft"          ? Content::kOneMessage
                 : head.target == "/raft/snapshot" ? Content::kSnapshot
                                                   : Content::kOther;
  flow.collected.clear();
  flow.body.emplace(head.framing, http1::Limits());
  flow.state = flow.body->is_done() ? Flow::kHead : Flow::kBody;
  return true;
}

bool Conversation::OnResponse(Flow& flow) {
  const http1::ResponseHead head = flow.head->TakeResponse();
  if (head.status == 200 && asked_ != Content::kOther) {
    BeginStream(flow, asked_);
    return true;
  }
  // Probably a stream whose request we have missed. Join finds its kind.
  if (head.framing.kind == kChunked.kind) return false;
  flow.content = Content::kOther;
  flow.body.emplace(head.framing, http1::Limits());
  flow.state = flow.body->is_done() ? Flow::kHead : Flow::kBody;
  return true;
}

bool Conversation::ReadBody(Flow& flow, absl::string_view& data) {
  const auto piece = flow.body->Next(data);
  if (!piece.ok() || !OnBody(flow, *piece)) return false;
  if (!flow.body->is_done()) return true;
  flow.state = Flow::kHead;
  return true;
}

bool Conversation::OnBody(Flow& flow, absl::string_view data) {
  switch (flow.content) {
    case Content::kOther:
      return true;
    case Content::kMessages:
    case Content::kAppends: {
      Frames frames(*this, flow);
      return flow.decoder->Decode(data, frames).ok();
    }
    case Content::kOneMessage:
    case Content::kSnapshot:
      break;
  }
  const bool is_snapshot = flow.content == Content::kSnapshot;
  flow.collected.append(data.data(), data.size());
  absl::string_view message = flow.collected;
  if (is_snapshot) {
    // The message has its size in front. The database follows it.
    if (message.size() < codec::kBigEndianBytes) return true;
    const uint64_t size = codec::LoadBigEndian(message.data());
    message.remove_prefix(codec::kBigEndianBytes);
    if (size > kMessageBytesMax) return false;
    if (message.size() < size) return true;
    message = message.substr(0, size);
  } else if (!flow.body->is_done()) {
    return flow.collected.size() <= kMessageBytesMax;
  }
  std::vector<codec::EntryView> entries;
  MessageView view;
  if (!codec::ParseMessage(message, {}, 0, &entries, &view).ok()) return false;
  sink_.OnMessage(flow.direction, is_snapshot ? "snapshot" : "pipeline", view);
  flow.content = Content::kOther;
  flow.collected = std::string();
  return true;
}

}  // namespace rafthttpctl
