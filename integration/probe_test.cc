// Tests tail --pid, which reads the messages of a running etcd by kernel
// probes. It needs root outside of Bazel's sandbox.
#include <signal.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "integration/cluster_fixture.h"

namespace rafthttp::integration {
namespace {

using nlohmann::json;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

uint64_t IndexOf(const json& entry) {
  const json& index = entry["index"];
  uint64_t number = 0;
  if (index.is_string()) {
    EXPECT_TRUE(absl::SimpleAtoi(index.get<std::string>(), &number));
    return number;
  }
  return index.get<uint64_t>();
}

class ProbeTest : public ClusterTest {
 protected:
  // Starts a tail. Skips the test if the kernel does not allow it.
  std::unique_ptr<Child> Follow(size_t member) {
    auto tail = RunCtl({"tail", "--pid", absl::StrCat(cluster().pid(member)),
                        "-w", "json", "--entries", "raw"});
    if (!tail->AwaitError("reading the raft messages", kPatience)) {
      reason_ = tail->Errors();
    }
    return tail;
  }
  bool IsPossible() const { return reason_.empty(); }
  const std::string& reason() const { return reason_; }

 private:
  std::string reason_;
};

// The appends and answers that the tails of all members have shown.
class Replication {
 public:
  void Add(const json& record) {
    EXPECT_FALSE(IsEvent(record, "dropped")) << record;
    const std::string type = record.value("type", "");
    absl::MutexLock lock(&mutex_);
    if (IsEvent(record, "member_started")) ++starts_;
    if (type == "MsgApp") {
      for (const json& entry : record["entries"]) {
        appended_[record["to"]].insert(IndexOf(entry));
        led_[record["from"]].insert(IndexOf(entry));
      }
    } else if (type == "MsgAppResp" && !record.value("reject", false)) {
      uint64_t& answered = answered_[record["from"]];
      answered = std::max(answered, IndexOf(record));
    }
  }

  // Waits until `member` has answered this entry, or has sent it itself.
  bool AwaitAnswer(const std::string& member, uint64_t index) {
    const auto is_answered = [&] {
      return answered_[member] >= index || led_[member].contains(index);
    };
    absl::MutexLock lock(&mutex_);
    return mutex_.AwaitWithTimeout(absl::Condition(&is_answered), kPatience);
  }

  // Waits until the tails have followed this number of restarts.
  bool AwaitStarts(int starts) {
    const auto has_started = [&] { return starts_ >= starts; };
    absl::MutexLock lock(&mutex_);
    return mutex_.AwaitWithTimeout(absl::Condition(&has_started), kPatience);
  }

  // Waits for all entries of a member's log, from the first one that was seen.
  // Returns those that nobody sent or received.
  std::vector<uint64_t> AwaitAll(const std::string& member,
                                 const std::vector<uint64_t>& log) {
    const auto has_all = [&] { return Missing(member, log).empty(); };
    absl::MutexLock lock(&mutex_);
    mutex_.AwaitWithTimeout(absl::Condition(&has_all), kPatience);
    return Missing(member, log);
  }

 private:
  std::vector<uint64_t> Missing(const std::string& member,
                                const std::vector<uint64_t>& log) {
    const std::set<uint64_t>& appended = appended_[member];
    std::vector<uint64_t> missing;
    for (const uint64_t index : log) {
      if (appended.empty() ||
          (index > *appended.begin() && !appended.contains(index) &&
           !led_[member].contains(index))) {
        missing.push_back(index);
      }
    }
    return missing;
  }

  absl::Mutex mutex_;
  int starts_ = 0;
  // By member.
  std::map<std::string, std::set<uint64_t>> appended_;
  std::map<std::string, std::set<uint64_t>> led_;
  std::map<std::string, uint64_t> answered_;
};

// The logs of the members say what must have been sent.
TEST_P(ProbeTest, ShowsEachAppendAndItsAnswerThroughTwoLeaderKills) {
  StartTlsCluster(3);
  ASSERT_FALSE(HasFatalFailure());
  std::vector<std::unique_ptr<Child>> tails;
  for (size_t i = 0; i < cluster().size(); ++i) {
    tails.push_back(Follow(i));
    if (!IsPossible()) GTEST_SKIP() << reason();
  }
  Replication replication;
  std::vector<std::thread> readers;
  for (const auto& tail : tails) {
    readers.emplace_back([&replication, &tail] {
      while (const auto record = ReadRecord(*tail, kPatience)) {
        replication.Add(*record);
      }
    });
  }
  PutMany(100);
  for (int kill = 0; kill < 2; ++kill) {
    const size_t leader = Leader();
    cluster().Kill(leader);
    Leader();
    PutMany(100);
    EXPECT_TRUE(cluster().Restart(leader).ok());
    EXPECT_TRUE(replication.AwaitStarts(kill + 1));
    PutMany(100);
  }
  Put("last", "value");
  std::map<std::string, std::vector<uint64_t>> logs;
  for (size_t i = 0; i < cluster().size(); ++i) {
    std::vector<uint64_t>& log = logs[IdOf(i)];
    const auto tail = RunCtl({"tail", "--data-dir", cluster().data_folder(i),
                              "--from-start", "-w", "json"});
    while (const auto record = ReadRecord(*tail, kPatience)) {
      if (!record->contains("entries")) continue;
      for (const json& entry : (*record)["entries"]) {
        log.push_back(IndexOf(entry));
      }
      const std::vector<std::string> keys = KeysPut(*record);
      if (std::count(keys.begin(), keys.end(), "last") > 0) break;
    }
    EXPECT_GT(log.size(), 500);
    EXPECT_TRUE(replication.AwaitAnswer(IdOf(i), log.back())) << log.back();
  }
  for (const auto& [member, log] : logs) {
    EXPECT_THAT(replication.AwaitAll(member, log), IsEmpty()) << member;
  }
  for (size_t i = 0; i < tails.size(); ++i) {
    tails[i]->Signal(SIGINT);
    readers[i].join();
    EXPECT_EQ(tails[i]->ExitCode(kPatience), 0) << tails[i]->Errors();
  }
}

// Most appends do not name their receiver; only their connection shows it.
TEST_P(ProbeTest, NamesReceiversAfterTheirConnectionsHaveEnded) {
  StartTlsCluster(3);
  ASSERT_FALSE(HasFatalFailure());
  PutMany(10);
  const size_t leader = Leader();
  const auto tail = Follow(leader);
  if (!IsPossible()) GTEST_SKIP() << reason();
  tail->Signal(SIGSTOP);
  PutMany(100);
  cluster().Kill(leader);
  tail->Signal(SIGCONT);
  // A follower can only answer an append that was sent to it.
  std::map<std::string, std::set<uint64_t>> sent;
  int answers = 0;
  std::vector<json> records;
  while (const auto record = ReadRecord(*tail, kPatience)) {
    if (IsEvent(*record, "member_stopped")) break;
    records.push_back(*record);
    if (record->value("type", "") != "MsgApp") continue;
    for (const json& entry : (*record)["entries"]) {
      sent[(*record)["to"]].insert(IndexOf(entry));
    }
  }
  for (const json& record : records) {
    if (record.value("type", "") != "MsgAppResp") continue;
    const std::set<uint64_t>& indexes = sent[record["from"]];
    ASSERT_FALSE(indexes.empty()) << record;
    if (IndexOf(record) < *indexes.begin()) continue;
    ++answers;
    EXPECT_TRUE(indexes.contains(IndexOf(record))) << record;
  }
  EXPECT_GT(answers, 0);
}

TEST_P(ProbeTest, AKilledTailLeavesNoTrace) {
  StartTlsCluster(3);
  ASSERT_FALSE(HasFatalFailure());
  for (int i = 0; i < 3; ++i) {
    const auto tail = Follow(0);
    if (!IsPossible()) GTEST_SKIP() << reason();
    PutMany(20);
    tail->Signal(SIGKILL);
    EXPECT_EQ(tail->ExitCode(kPatience), -SIGKILL);
  }
  PutMany(20);
  for (size_t i = 0; i < cluster().size(); ++i) {
    EXPECT_TRUE(cluster().IsRunning(i));
  }
}

INSTANTIATE_TEST_SUITE_P(Etcds, ProbeTest, testing::ValuesIn(EtcdsToTest()),
                         NameOfEtcd);

class ProbeErrorTest : public ClusterTest {};

TEST_P(ProbeErrorTest, NamesTheMembersThatRun) {
  StartCluster(1);
  ASSERT_FALSE(HasFatalFailure());
  const auto tail = RunCtl({"tail", "--pid", "1"});
  EXPECT_NE(tail->ExitCode(kPatience), 0);
  const std::string pid = absl::StrCat("(PID ", cluster().pid(0), ")");
  if (tail->Errors().find("needs root") == std::string::npos) {
    EXPECT_THAT(tail->Errors(), HasSubstr("process 1 is no etcd member"));
    EXPECT_THAT(tail->Errors(), HasSubstr(pid));
  }
}

INSTANTIATE_TEST_SUITE_P(Etcds, ProbeErrorTest,
                         testing::ValuesIn(OldestAndNewestEtcd()), NameOfEtcd);

}  // namespace
}  // namespace rafthttp::integration
