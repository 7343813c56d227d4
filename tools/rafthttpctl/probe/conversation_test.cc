#include "tools/rafthttpctl/probe/conversation.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "rafthttp/codec/big_endian.h"
#include "rafthttp/codec/message_codec.h"
#include "rafthttp/codec/msgappv2_codec.h"
#include "rafthttp/codec/wire_buffer.h"
#include "raftpb/raft.pb.h"

namespace rafthttpctl {
namespace {

namespace codec = rafthttp::codec;
using codec::MessageView;
using rafthttp::MemberId;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

std::string Chunk(const std::string& data) {
  return absl::StrCat(absl::Hex(data.size()), "\r\n", data, "\r\n");
}

class ConversationTest : public testing::Test, private Conversation::Sink {
 protected:
  // Adds a call with all of `data`.
  void Add(Conversation::Direction direction, const std::string& data) {
    conversation_.Add(direction, offsets_[direction], /*begins_call=*/true,
                      data);
    offsets_[direction] += data.size();
  }
  void Lose(Conversation::Direction direction, size_t bytes) {
    offsets_[direction] += bytes;
  }

  std::string Heartbeat(uint64_t commit) {
    MessageView message;
    message.type = raftpb::MsgHeartbeat;
    message.from = 1;
    message.to = 2;
    message.commit = commit;
    codec::WireBuffer out(codec::WireBuffer::kCopyAll);
    EXPECT_TRUE(codec::MessageEncoder().AppendView(message, &out).ok());
    return std::string(out.slab());
  }
  // Returns the next append of the stream, with one entry.
  std::string Append(uint64_t index, const std::string& data = "data") {
    codec::EntryView entry;
    entry.term = 3;
    entry.index = index;
    entry.data = data;
    MessageView message;
    message.type = raftpb::MsgApp;
    message.from = 1;
    message.to = 2;
    message.term = message.log_term = 3;
    message.index = index - 1;
    message.commit = index - 1;
    message.entries = {&entry, 1};
    codec::WireBuffer out(codec::WireBuffer::kCopyAll);
    EXPECT_TRUE(appends_.AppendView(message, &out).ok());
    return std::string(out.slab());
  }

  Conversation conversation_{*this};
  // Each message as "DIRECTION LANE TYPE NUMBER".
  std::vector<std::string> seen_;

 private:
  void OnMessage(Conversation::Direction direction, absl::string_view lane,
                 const MessageView& message) override {
    seen_.push_back(absl::StrCat(
        direction == Conversation::kSent ? "sent " : "received ", lane, " ",
        message.type, " ",
        message.entries.empty() ? message.commit : message.entries[0].index));
  }

  uint64_t offsets_[2] = {};
  codec::MsgAppV2Encoder appends_{MemberId(1), MemberId(2)};
};

TEST_F(ConversationTest, ReadsAStreamFromItsRequestOn) {
  Add(Conversation::kReceived,
      "GET /raft/stream/msgapp/2 HTTP/1.1\r\nHost: a\r\nX-Server-From: 2\r\n"
      "X-Raft-To: 1\r\n\r\n");
  Add(Conversation::kSent,
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
  Add(Conversation::kSent, Chunk(Append(8)) + Chunk(Append(9)));
  EXPECT_THAT(seen_, ElementsAre("sent msgapp 3 8", "sent msgapp 3 9"));
  EXPECT_EQ(conversation_.ends().local, MemberId(1));
  EXPECT_EQ(conversation_.ends().remote, MemberId(2));
}

TEST_F(ConversationTest, JoinsInTheMiddle) {
  Append(7);
  const std::string first = Chunk(Append(8));
  Add(Conversation::kReceived, first.substr(0, 20));
  Add(Conversation::kReceived, first.substr(20));
  EXPECT_THAT(seen_, IsEmpty());
  Add(Conversation::kReceived, Chunk(Append(9)));
  const std::string last = Chunk(Append(10));
  Add(Conversation::kReceived, last.substr(0, 20));
  Add(Conversation::kReceived, last.substr(20));
  EXPECT_THAT(seen_,
              ElementsAre("received msgapp 3 9", "received msgapp 3 10"));
}

TEST_F(ConversationTest, JoinsBetweenARequestAndItsResponse) {
  Add(Conversation::kSent,
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
  Add(Conversation::kSent, Chunk(Append(8)));
  EXPECT_THAT(seen_, ElementsAre("sent msgapp 3 8"));
}

// etcd 3.7 leaves out fields that are not set, such as the type of an entry.
TEST_F(ConversationTest, JoinsAtAnEntryWithoutAType) {
  const auto number = [](char value) { return std::string(7, '\0') + value; };
  Add(Conversation::kSent, Chunk(char{codec::kAppendFrame} + number(1) +
                                 number(4) + "\x10\x03\x18\x09" + number(8)));
  EXPECT_THAT(seen_, ElementsAre("sent msgapp 3 9"));
}

// A busy member writes whenever its buffer is full.
TEST_F(ConversationTest, JoinsABurstThatIsCutAnywhere) {
  std::string burst(1, codec::kLinkHeartbeatFrame);
  for (uint64_t index = 1; index <= 99; ++index) burst += Append(index);
  burst = Chunk(burst.substr(0, 2000)) + Chunk(burst.substr(2000));
  for (size_t at = 0; at < burst.size(); at += 999) {
    Add(Conversation::kSent, burst.substr(at, 999));
  }
  EXPECT_THAT(seen_, SizeIs(99));
}

TEST_F(ConversationTest, JoinsBeforeAMessageThatIsLongerThanACall) {
  const std::string large = Chunk(Append(1, std::string(20000, 'x')));
  Add(Conversation::kSent, large.substr(0, 4096));
  Add(Conversation::kSent, large.substr(4096));
  EXPECT_THAT(seen_, ElementsAre("sent msgapp 3 1"));
}

TEST_F(ConversationTest, GoesOnAfterMissingBytes) {
  Add(Conversation::kSent, Chunk(Heartbeat(1)));
  Lose(Conversation::kSent, 5);
  const std::string second = Chunk(Heartbeat(2));
  Add(Conversation::kSent, second.substr(5));
  Add(Conversation::kSent, Chunk(Heartbeat(3)));
  EXPECT_THAT(seen_, ElementsAre("sent message 8 1", "sent message 8 3"));
  EXPECT_EQ(conversation_.lost_bytes(), 5);
}

TEST_F(ConversationTest, ReadsPostsAndTheHeadsOfSnapshots) {
  const std::string frame = Heartbeat(4);
  const std::string message = frame.substr(codec::kBigEndianBytes);
  for (int i = 0; i < 2; ++i) {
    Add(Conversation::kSent,
        absl::StrCat("POST /raft HTTP/1.1\r\nHost: a\r\nContent-Length: ",
                     message.size(), "\r\n\r\n", message));
    Add(Conversation::kReceived, "HTTP/1.1 204 No Content\r\n\r\n");
  }
  Add(Conversation::kSent,
      "POST /raft/snapshot HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: "
      "chunked\r\n\r\n");
  Add(Conversation::kSent, Chunk(frame + "database"));
  Add(Conversation::kSent, Chunk(std::string(9999, 'x')) + "0\r\n\r\n");
  EXPECT_THAT(seen_, ElementsAre("sent pipeline 8 4", "sent pipeline 8 4",
                                 "sent snapshot 8 4"));
}

TEST_F(ConversationTest, OtherTextIsNoMessage) {
  for (const char* const text :
       {"", "5\r\nhello\r\n", "GET /version HTTP/1.1\r\n\r\n", "\r\n",
        "ffff"}) {
    Add(Conversation::kSent, text);
    Add(Conversation::kReceived, text);
  }
  EXPECT_THAT(seen_, IsEmpty());
}

}  // namespace
}  // namespace rafthttpctl
