#include "tools/rafthttpctl/model/traffic.h"

#include <cstdint>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "nlohmann/json.hpp"
#include "tools/rafthttpctl/record/record.h"

namespace rafthttpctl {
namespace {

using Json = nlohmann::ordered_json;
using ::testing::HasSubstr;

// Members 1, 2 and 3; 1 leads in term 2.
class TrafficTest : public testing::Test {
 protected:
  void After(absl::Duration duration) { now_ += duration; }
  Json Message(const std::string& type, int from, int to, uint64_t term,
               uint64_t index) {
    return {{"v", 1},
            {"time", JsonTime(now_)},
            {"source", "inspect"},
            {"from", absl::StrCat(from)},
            {"to", absl::StrCat(to)},
            {"type", type},
            {"term", term},
            {"index", index},
            {"bytes", 50}};
  }
  // The leader sends one entry after `index` to both followers.
  void Append(uint64_t index, const std::string& key, uint64_t bytes = 100) {
    for (const int to : {2, 3}) {
      Json message = Message("MsgApp", 1, to, 2, index);
      message["entries"] = {{{"index", index + 1},
                             {"term", 2},
                             {"bytes", bytes},
                             {"op", {{"kind", "put"}, {"key", key}}}}};
      traffic_.Add(message);
    }
  }
  void Answer(int from, uint64_t index) {
    traffic_.Add(Message("MsgAppResp", from, 1, 2, index));
  }
  Json Event(const std::string& name, int member) {
    Json event = EventRecord(name, now_);
    event["member"] = absl::StrCat(member);
    return event;
  }
  Json Summary() { return traffic_.Summary(now_, /*since_start=*/true); }
  Json Member(int id) {
    const Json summary = Summary();
    for (const Json& member : summary["members"]) {
      if (member["id"] == absl::StrCat(id)) return member;
    }
    return Json::object();
  }

  absl::Time now_ = absl::FromUnixSeconds(1'700'000'000);
  Traffic traffic_;
};

TEST_F(TrafficTest, NoticesApiServersWithACacheFromBeforeARestore) {
  const auto write = [this](uint64_t index, uint64_t expected) {
    traffic_.Add(Json::parse(
        absl::StrCat(R"({"entries":[{"term":2,"kubernetes":{},"index":)", index,
                     R"(,"op":{"kind":"txn","compare":[{"modRevision":)",
                     expected, "}]}}]}")));
  };
  const auto alarms = [this](uint64_t applied, uint64_t revision) {
    Json status = Event("etcd_status", 1);
    status["appliedIndex"] = applied;
    status["revision"] = revision;
    traffic_.Add(status);
    return Summary()["alarms"].size();
  };
  write(10, 300);
  EXPECT_EQ(alarms(5, 296), 0);  // it is only behind
  EXPECT_EQ(alarms(10, 299), 0);
  EXPECT_EQ(alarms(10, 301), 0);
  write(11, 5000);
  alarms(11, 301);
  ASSERT_EQ(alarms(11, 301), 1);
  EXPECT_EQ(Summary()["alarms"][0]["type"], "stale_cache");
  EXPECT_EQ(Summary()["alarms"][0]["expected"], 5000);
  After(absl::Minutes(2));
  EXPECT_EQ(alarms(11, 301), 0);
}

TEST_F(TrafficTest, AMemberThatAppliesLateIsSlow) {
  for (uint64_t index = 100; index <= 500; index += 100) {
    After(absl::Seconds(1));
    for (const int member : {1, 2}) {
      Json status = Event("etcd_status", member);
      status["index"] = index;
      status["appliedIndex"] = member == 1 ? index - 10 : index / 2;
      traffic_.Add(status);
    }
  }
  EXPECT_FALSE(Member(1).contains("stall"));
  EXPECT_EQ(Member(2)["stall"]["lagEntries"], 250);
}

TEST_F(TrafficTest, ShowsWhoIsBehindAndSinceWhen) {
  for (uint64_t index = 1; index <= 10; ++index) {
    Append(index, absl::StrCat("/a/", index));
    After(absl::Milliseconds(10));
    Answer(2, index + 1);
    if (index <= 4) Answer(3, index + 1);
    After(absl::Milliseconds(90));
  }
  EXPECT_EQ(Summary()["leader"], "1");
  EXPECT_EQ(Member(1)["role"], "leader");
  EXPECT_EQ(Member(2)["lagEntries"], 0);
  EXPECT_EQ(Member(2)["roundTripSeconds"], 0.01);
  const Json slow = Member(3);
  EXPECT_EQ(slow["role"], "follower");
  EXPECT_EQ(slow["lagEntries"], 6);
  EXPECT_EQ(slow["lagBytes"], 600);
  EXPECT_EQ(slow["lagSeconds"], 0.6);
}

TEST_F(TrafficTest, CountsEachEntryOnce) {
  for (uint64_t index = 1; index <= 20; ++index) {
    Append(index, "/a/b", index == 7 ? 5000 : 100);
  }
  const Json summary = Summary();
  ASSERT_EQ(summary["keys"].size(), 1u);
  EXPECT_EQ(summary["keys"][0]["prefix"], "/a/b");
  EXPECT_EQ(summary["keys"][0]["entries"], 20);
  EXPECT_EQ(summary["largest"].size(), 10u);
  EXPECT_EQ(summary["largest"][0]["index"], 8);
}

// The entries of a write-ahead log have no time, and neither have their
// records.
TEST_F(TrafficTest, CountsWhatHasNoTime) {
  for (uint64_t index = 1; index <= 20; ++index) {
    Json record = {{"v", 1}, {"source", "decode"}};
    record["entries"] = {{{"index", index},
                          {"term", 2},
                          {"bytes", index == 7 ? 5000 : 100},
                          {"op", {{"kind", "put"}, {"key", "/a/b"}}}}};
    traffic_.Add(record);
  }
  EXPECT_FALSE(traffic_.is_empty());
  const Json summary = Summary();
  EXPECT_EQ(summary["entries"], 20);
  EXPECT_FALSE(summary.contains("entriesPerSecond"));
  ASSERT_EQ(summary["keys"].size(), 1u);
  EXPECT_EQ(summary["keys"][0].dump(),
            R"({"prefix":"/a/b","entries":20,"bytes":6900})");
  EXPECT_EQ(summary["largest"][0].dump(),
            R"({"key":"/a/b","bytes":5000,"index":7})");
  // Later records may have a time.
  Append(30, "/a/b");
  EXPECT_EQ(Summary()["keys"][0]["entries"], 21);
  EXPECT_TRUE(Summary()["keys"][0].contains("entriesPerSecond"));
  EXPECT_EQ(traffic_.timeline().points(), 1u);
}

// etcdctl check perf writes such keys.
TEST_F(TrafficTest, KeysMayBeBinary) {
  for (uint64_t index = 1; index <= 20; ++index) {
    const std::string key =
        absl::StrCat("/perf/\xff", std::string(1, static_cast<char>(index)));
    Json record = {{"v", 1}, {"source", "decode"}};
    record["entries"] = {
        {{"index", index},
         {"term", 2},
         {"bytes", 100},
         {"op", {{"kind", "put"}, {"keyBase64", absl::Base64Escape(key)}}}}};
    traffic_.Add(record);
  }
  const Json summary = Summary();
  ASSERT_EQ(summary["keys"].size(), 1u);
  EXPECT_EQ(summary["keys"][0]["prefix"], "/perf/");
  EXPECT_EQ(summary["largest"][0]["key"], R"(/perf/\xff\x01)");
}

TEST_F(TrafficTest, MeasuresHeartbeats) {
  for (int i = 0; i < 50; ++i) {
    traffic_.Add(Message("MsgHeartbeat", 1, 2, 2, 0));
    After(absl::Milliseconds(2));
    traffic_.Add(Message("MsgHeartbeatResp", 2, 1, 2, 0));
    After(absl::Milliseconds(98));
  }
  EXPECT_EQ(Member(2)["heartbeatSeconds"], 0.1);
  EXPECT_EQ(Member(2)["heartbeatJitterSeconds"], 0);
  EXPECT_EQ(Member(2)["roundTripSeconds"], 0.002);
}

// Each case is the last second of leader 1, and what must be said about it.
TEST_F(TrafficTest, SaysWhyThereWasAnElection) {
  Append(1, "x");
  traffic_.Add(Message("MsgHeartbeat", 1, 2, 2, 0));
  const auto elect = [this](int winner, uint64_t term) {
    traffic_.Add(Message("MsgVote", winner, 1, term, 1));
    EXPECT_EQ(Member(winner)["role"], "candidate");
    traffic_.Add(Message("MsgHeartbeat", winner, 1, term, 0));
    const Json election = Summary()["elections"].back();
    EXPECT_EQ(election["winner"], absl::StrCat(winner));
    EXPECT_EQ(election["term"], term);
    return election["reason"].get<std::string>();
  };
  After(absl::Seconds(2));
  EXPECT_THAT(elect(2, 3), HasSubstr("1 was silent for 2s"));

  Json closed = Event("stream_closed", 2);
  closed["reason"] = "reset";
  traffic_.Add(closed);
  After(absl::Seconds(1));
  EXPECT_THAT(elect(3, 4), HasSubstr("its process ended"));

  After(absl::Minutes(1));
  traffic_.Add(Message("MsgTimeoutNow", 3, 1, 4, 0));
  EXPECT_THAT(elect(1, 5), HasSubstr("3 handed the leadership over to 1"));

  After(absl::Minutes(1));
  traffic_.Add(Message("MsgHeartbeat", 1, 2, 5, 0));
  EXPECT_EQ(elect(2, 6), "unknown");
  EXPECT_EQ(Summary()["elections"].size(), 4u);
}

TEST_F(TrafficTest, ARefusedCandidateIsNoElection) {
  traffic_.Add(Message("MsgHeartbeat", 1, 2, 2, 0));
  traffic_.Add(Message("MsgPreVote", 3, 1, 3, 1));
  EXPECT_EQ(Member(3)["role"], "candidate");
  After(absl::Seconds(2));
  traffic_.Add(Message("MsgHeartbeat", 1, 3, 2, 0));
  EXPECT_EQ(Member(3)["role"], "follower");
  EXPECT_TRUE(Summary()["elections"].empty());
}

TEST_F(TrafficTest, ADeadMemberIsSilentFromTheStart) {
  for (uint64_t index = 1; index <= 5; ++index) {
    Append(index, "x");
    Answer(2, index + 1);
    After(absl::Seconds(1));
  }
  EXPECT_EQ(Member(2)["silentSeconds"], 1);
  EXPECT_EQ(Member(3)["silentSeconds"], 5);
  EXPECT_TRUE(Member(3).contains("stall"));
  // The filter may hide its answers.
  traffic_.set_is_filtered();
  EXPECT_FALSE(Member(3).contains("silentSeconds"));
  EXPECT_FALSE(Member(3).contains("stall"));
}

TEST_F(TrafficTest, RemembersWhichMemberWasSlow) {
  const absl::Time start = now_;
  uint64_t index = 1;
  for (; index <= 10; ++index) {
    Append(index, "x");
    Answer(2, index + 1);
    if (index == 1) Answer(3, index + 1);
    After(absl::Seconds(1));
  }
  EXPECT_FALSE(Member(2).contains("stall"));
  EXPECT_EQ(Member(3)["stall"]["since"], JsonTime(start));
  EXPECT_EQ(Member(3)["stall"]["isSilent"], true);
  EXPECT_TRUE(Summary()["stalls"].empty());

  Answer(3, index);
  const absl::Time end = now_;
  EXPECT_FALSE(Member(3).contains("stall"));
  const Json stalls = Summary()["stalls"];
  ASSERT_EQ(stalls.size(), 1u);
  EXPECT_EQ(stalls[0]["member"], "3");
  EXPECT_EQ(stalls[0]["since"], JsonTime(start));
  EXPECT_EQ(stalls[0]["until"], JsonTime(end));
  // The chart has a line for a member that sends nothing.
  const Json lag = traffic_.timeline().ToJson(0)["series"]["lag/3"];
  EXPECT_EQ(lag[5], 5);
}

// `tail` may write its summary long after the last message.
TEST_F(TrafficTest, TheSummaryOfTailIsNoTraffic) {
  Append(1, "x");
  const absl::Time last = now_;
  After(absl::Minutes(1));
  traffic_.Add(EventRecord("summary", now_));
  EXPECT_EQ(traffic_.last_time(), last);
}

// etcd may refuse to add a member after its log has the change.
TEST_F(TrafficTest, AFailedConnectionDoesNotMakeAMember) {
  Append(1, "x");
  traffic_.Add(Event("stream_closed", 9));
  EXPECT_TRUE(Member(9).empty());
}

TEST_F(TrafficTest, LeasesAreAmongTheKeys) {
  Json message = Message("MsgApp", 1, 2, 2, 1);
  message["entries"] = {{{"index", 2},
                         {"term", 2},
                         {"bytes", 9},
                         {"op", {{"kind", "lease_grant"}, {"id", "5"}}}}};
  traffic_.Add(message);
  EXPECT_EQ(Summary()["keys"][0]["prefix"], "(lease grant)");
}

TEST_F(TrafficTest, ARemovedMemberStaysAway) {
  Append(1, "x");
  Json message = Message("MsgApp", 1, 2, 2, 2);
  message["entries"] = {{{"index", 3},
                         {"term", 2},
                         {"op",
                          {{"kind", "conf_change"},
                           {"changes", Json::array({{{"type", "remove_node"},
                                                     {"node", "3"}}})}}}}};
  traffic_.Add(message);
  Answer(3, 2);
  EXPECT_TRUE(Member(3).empty());
  EXPECT_FALSE(Member(2).empty());
}

// The old leader had entries that nobody else has.
TEST_F(TrafficTest, ANewLeaderReplacesEntries) {
  for (uint64_t index = 1; index <= 100; ++index) Append(index, "x");
  Answer(2, 10);
  traffic_.Add(Message("MsgApp", 2, 3, 3, 10));
  EXPECT_EQ(Member(2)["lagEntries"], 0);
  EXPECT_EQ(Member(1)["lagEntries"], 0);
}

TEST_F(TrafficTest, UsesWhatEtcdReports) {
  Append(4999, "x");
  for (int member = 1; member <= 3; ++member) {
    Json status = Event("etcd_status", member);
    status["name"] = absl::StrCat("m", member);
    status["term"] = 2;
    status["index"] = member == 3 ? 50 : 5000;
    status["databaseBytes"] = 20480;
    traffic_.Add(status);
  }
  EXPECT_EQ(Member(3)["name"], "m3");
  EXPECT_EQ(Member(3)["lagEntries"], 4950);
  EXPECT_EQ(Member(3)["etcd"]["databaseBytes"], 20480);
}

TEST_F(TrafficTest, AnHourAndMoreStaysSmall) {
  for (int second = 0; second < 3 * 3600; ++second) {
    for (int i = 0; i < 3; ++i) {
      traffic_.Add(Message("MsgHeartbeat", 1, 2 + i % 2, 2, 0));
    }
    After(absl::Seconds(1));
  }
  const Json timeline = traffic_.timeline().ToJson(0);
  EXPECT_EQ(timeline["width"], 4);
  EXPECT_EQ(timeline["series"]["type/MsgHeartbeat"][100], 12);
  EXPECT_LE(timeline["messages"].size(), 50'000u);
}

// Records come from files, too.
TEST_F(TrafficTest, StrangeRecordsDoNoHarm) {
  const std::string time = JsonTime(now_);
  for (Json record :
       {Json::object(), Json{{"time", time}},
        Json{{"time", time}, {"type", 5}, {"from", nullptr}, {"entries", 1}},
        Json{{"time", "1969-12-31T23:59:55Z"}, {"type", "MsgApp"}},
        Json{{"time", "infinite-future"}, {"type", "MsgApp"}},
        Json{{"time", time}, {"event", {1}}, {"member", "1"}},
        Json{{"time", time},
             {"event", "etcd_status"},
             {"member", "1"},
             {"isLearner", "yes"},
             {"index", -1}}}) {
    traffic_.Add(record);
  }
  Json append = Message("MsgApp", 1, 2, 2, 1);
  append["entries"] = {1, {{"op", {{"success", {1, {{"key", 1}}}}}}}};
  append["reject"] = "no";
  traffic_.Add(append);
  append["type"] = "MsgAppResp";
  traffic_.Add(append);
  EXPECT_TRUE(Summary().contains("members"));
}

TEST_F(TrafficTest, EntriesOfALogAndOfAWatchCount) {
  for (const char* const place : {"index", "revision"}) {
    Json record = {{"v", 1}, {"time", JsonTime(now_)}, {"bytes", 20}};
    for (int i = 0; i < 2; ++i) {
      record["entries"].push_back({{place, 7 + i},
                                   {"bytes", 10},
                                   {"op", {{"kind", "put"}, {"key", "/a/b"}}}});
    }
    traffic_.Add(record);
  }
  const Json summary = Summary();
  EXPECT_EQ(summary["entries"], 4);
  EXPECT_EQ(summary["keys"][0]["entries"], 4);
}

TEST_F(TrafficTest, AKeyNamesWhoWritesAndWhoCausesIt) {
  Json record = {{"v", 1}, {"time", JsonTime(now_)}};
  const auto add = [&record](const char* resource, const std::string& name,
                             const char* kind, const char* owner) {
    record["entries"].push_back(
        {{"revision", 7},
         {"bytes", 1000},
         {"op",
          {{"kind", "put"},
           {"key", absl::StrCat("/registry/", resource, "/sync/", name)}}},
         {"kubernetes",
          {{"kind", kind},
           {"namespace", "sync"},
           {"name", name},
           {"writer", "kube-controller-manager"},
           {"owner", owner}}}});
  };
  add("jobs", "config-1", "Job", "CronJob config");
  for (int i = 0; i < 20; ++i) {
    add("pods", absl::StrCat("config-1-", i), "Pod", "Job config-1");
  }
  traffic_.Add(record);
  const Json summary = Summary();
  const Json& key = summary["keys"][0];
  EXPECT_EQ(key["meaning"], "pods in sync") << key;
  EXPECT_EQ(key["writers"][0]["name"], "kube-controller-manager") << key;
  EXPECT_EQ(key["owner"], "CronJob config") << key;
}

// A watch shows no leader and no indexes, but the members report them.
TEST_F(TrafficTest, MembersReportWhoLeadsAndWhoIsBehind) {
  for (const int id : {1, 2}) {
    Json status = Event("etcd_status", id);
    status["leader"] = "1";
    status["term"] = 2;
    status["index"] = id == 1 ? 5000 : 100;
    traffic_.Add(status);
  }
  EXPECT_EQ(Summary()["leader"], "1");
  EXPECT_EQ(Member(2)["lagEntries"], 4900);
}

TEST_F(TrafficTest, MembersReportThatNobodyLeads) {
  const auto report = [this](int id, const char* leader, int term) {
    After(absl::Seconds(1));
    Json status = Event("etcd_status", id);
    if (leader == nullptr) {
      status["error"] = "connection refused";
    } else {
      status["leader"] = leader;
      status["term"] = term;
    }
    traffic_.Add(status);
  };
  report(1, "1", 2);
  report(2, "1", 2);
  // Member 1 is killed, and 2 is elected before anybody misses 1.
  report(2, "2", 3);
  report(1, nullptr, 0);
  EXPECT_THAT(Summary()["elections"][0]["reason"].get<std::string>(),
              HasSubstr("the leader 1 stopped answering"));
  report(2, "0", 3);
  EXPECT_EQ(Summary()["leader"], "");
}

TEST_F(TrafficTest, LostEntriesAreListed) {
  Json gap = EventRecord("gap", now_);
  gap["reason"] = "deleted";
  gap["after"] = 5;
  gap["until"] = 9;
  traffic_.Add(gap);
  EXPECT_EQ(Summary()["gaps"][0]["until"], 9);
}

TEST_F(TrafficTest, NamesAMemberThatAnswersLate) {
  const auto run = [this](absl::Duration late) {
    for (uint64_t index = 1; index <= 20; ++index) {
      Append(index, "a");
      After(absl::Milliseconds(2));
      Answer(2, index + 1);
      After(late);
      Answer(3, index + 1);
      After(absl::Milliseconds(500) - late);
    }
  };
  run(absl::Milliseconds(5));
  EXPECT_FALSE(Member(3).contains("stall"));
  run(absl::Milliseconds(100));
  EXPECT_FALSE(Member(2).contains("stall"));
  const Json late = Member(3);
  EXPECT_DOUBLE_EQ(late["stall"]["answerSeconds"], 0.102);
  EXPECT_DOUBLE_EQ(late["stall"]["othersSeconds"], 0.002);
  EXPECT_DOUBLE_EQ(late["appendAnswerSeconds"]["p99"], 0.102);
  run(absl::Milliseconds(5));
  EXPECT_FALSE(Member(3).contains("stall"));
  EXPECT_EQ(Summary()["stalls"].size(), 1);
}

}  // namespace
}  // namespace rafthttpctl
