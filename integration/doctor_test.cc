// Tests doctor with a healthy cluster, with a failed member, and without a
// cluster.
#include <signal.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "integration/cluster_fixture.h"
#include "tools/throwaway_etcd/child_process.h"
#include "tools/throwaway_etcd/etcd_cluster.h"
#include "tools/throwaway_etcd/reserved_ports.h"

namespace rafthttp::integration {
namespace {

using nlohmann::json;
using testing::Contains;
using testing::HasSubstr;

class DoctorTest : public ClusterTest {
 protected:
  // Runs doctor and returns all its records.
  std::vector<json> Look(std::vector<std::string> arguments, int code) {
    arguments.insert(arguments.begin(), "doctor");
    arguments.insert(arguments.end(), {"-w", "json"});
    const auto child = RunCtl(std::move(arguments));
    std::vector<json> records;
    while (const auto record = ReadRecord(*child, kPatience)) {
      records.push_back(*record);
    }
    EXPECT_EQ(child->ExitCode(kPatience), code) << child->Errors();
    return records;
  }
  static size_t Count(const std::vector<json>& records, const char* event) {
    size_t count = 0;
    for (const json& record : records) count += record["event"] == event;
    return count;
  }
  static std::vector<std::string> Codes(const std::vector<json>& records) {
    std::vector<std::string> codes;
    for (const json& record : records) {
      if (record["event"] == "advice") codes.push_back(record["code"]);
    }
    return codes;
  }
};

TEST_P(DoctorTest, TellsAHealthyClusterFromOneThatHasLostAMember) {
  StartCluster(3);
  ASSERT_FALSE(HasFatalFailure());
  // doctor finds the other members from one URL.
  std::vector<json> records = Look({cluster().peer_url(0)}, 0);
  EXPECT_EQ(Count(records, "member"), 3u);
  EXPECT_EQ(Count(records, "pair"), 3u);
  EXPECT_EQ(Count(records, "advice"), 0u);
  for (const json& record : records) {
    if (record["event"] != "pair") continue;
    EXPECT_EQ(record["listsAgree"], true);
  }
  records = Look({"--endpoints", cluster().client_endpoints()}, 0);
  size_t leaders = 0;
  for (const json& record : records) leaders += record.contains("isLeader");
  EXPECT_EQ(leaders, 1u);

  cluster().Kill(2);
  records = Look({cluster().peer_url(0)}, 1);
  EXPECT_THAT(Codes(records), Contains("unreachable"));
  EXPECT_THAT(Codes(records), Contains("quorum_margin"));
}

// etcd accepts a second member at another name of an address that is in use.
TEST_P(DoctorTest, TwoMembersAtOneAddress) {
  StartCluster(1);
  ASSERT_FALSE(HasFatalFailure());
  const std::string alias =
      absl::StrReplaceAll(cluster().peer_url(0), {{"127.0.0.1", "localhost"}});
  ASSERT_EQ(Etcdctl({"member", "add", "dup", "--learner",
                     absl::StrCat("--peer-urls=", alias)})
                .first,
            0);
  const std::vector<json> records = Look({cluster().peer_url(0)}, 1);
  EXPECT_THAT(Codes(records), Contains("shared_url"));
  const auto dial = RunCtl({"dial", alias, "-w", "json"});
  EXPECT_EQ(dial->ExitCode(kPatience), 1);
  EXPECT_THAT(dial->Errors(), HasSubstr("two members"));
}

// Only client ports report alarms, and doctor gets only a peer URL.
TEST_P(DoctorTest, FindsAFullDatabaseFromAPeerUrl) {
  StartCluster(1, {"--quota-backend-bytes=1000000"});
  ASSERT_FALSE(HasFatalFailure());
  const auto client = Client();
  etcdserverpb::PutRequest request;
  request.set_value(std::string(300'000, 'x'));
  absl::Status status;
  for (int i = 0; i < 100 && status.ok(); ++i) {
    request.set_key(absl::StrCat(i));
    status = client->Put(request).status();
  }
  ASSERT_THAT(status.message(), HasSubstr("space exceeded"));
  const std::vector<json> records = Look({cluster().peer_url(0)}, 1);
  EXPECT_THAT(Codes(records), Contains("etcd_alarm"));
}

// Before 3.6, only the metrics have the limit.
TEST_P(DoctorTest, WarnsOfADatabaseThatIsNearlyFull) {
  constexpr int kLimit = 4'000'000;
  StartCluster(1, {absl::StrCat("--quota-backend-bytes=", kLimit),
                   "--backend-batch-limit=1"});
  ASSERT_FALSE(HasFatalFailure());
  const auto client = Client();
  for (int i = 0; i < 500; ++i) {
    Put(absl::StrCat(i), std::string(20'000, 'x'));
    const auto status = client->Status();
    if (status.ok() && status->dbsize() > 0.82 * kLimit) break;
  }
  const std::vector<json> records = Look({cluster().peer_url(0)}, 0);
  EXPECT_THAT(Codes(records), Contains("database_size"));
  EXPECT_THAT(json(records).dump(), HasSubstr("are in use, and this "));
}

// Many members advertise http://localhost:2379, where another etcd may answer.
TEST_P(DoctorTest, AnotherEtcdAtAnAdvertisedUrlDoesNotCount) {
  const auto other = rafthttpctl::EtcdCluster::Start(
      {.binary = GetParam(), .members = 1, .extra_flags = {}});
  ASSERT_TRUE(other.ok()) << other.status();
  StartCluster(1, {absl::StrCat("--advertise-client-urls=http://",
                                (*other)->client_endpoint(0))});
  ASSERT_FALSE(HasFatalFailure());
  const std::vector<json> records = Look({cluster().peer_url(0)}, 0);
  EXPECT_THAT(Codes(records), Contains("not_checked"));
  for (const json& record : records) EXPECT_FALSE(record.contains("isLeader"));
}

// etcd adds a learner some minutes before a new control-plane node starts it.
TEST_P(DoctorTest, AMemberThatIsAboutToJoinIsNoError) {
  StartCluster(1);
  ASSERT_FALSE(HasFatalFailure());
  ASSERT_EQ(Etcdctl({"member", "add", "new", "--learner",
                     "--peer-urls=http://127.0.0.1:1"})
                .first,
            0);
  const std::vector<json> records = Look({cluster().peer_url(0)}, 0);
  EXPECT_THAT(Codes(records), Contains("unstarted"));
}

// It has a port of its own, but no name.
TEST_P(DoctorTest, ATailFromTheStartIsNoFault) {
  StartCluster(1);
  ASSERT_FALSE(HasFatalFailure());
  const auto tail = TailLearner({"--from-start"});
  ASSERT_TRUE(AwaitFollowing(*tail));
  const std::vector<json> records = Look({cluster().peer_url(0)}, 0);
  EXPECT_EQ(Count(records, "member"), 2u);
  EXPECT_THAT(Codes(records), Contains("learner"));
  tail->Signal(SIGINT);
  EXPECT_TRUE(EndsWithSummary(*tail));
}

// Somebody has promoted a tail that no longer runs.
TEST_P(DoctorTest, ExplainsAQuorumThatIsLostToATail) {
  StartCluster(1);
  ASSERT_FALSE(HasFatalFailure());
  ASSERT_EQ(
      Etcdctl({"member", "add", "tail", "--peer-urls=http://127.114.1.2:1"})
          .first,
      0);
  std::vector<std::string> codes;
  const absl::Time deadline = absl::Now() + kPatience;
  do {  // until the leader has noticed that it has lost its majority
    codes = Codes(Look({cluster().peer_url(0)}, 1));
  } while (absl::c_linear_search(codes, "promoted_tail") &&
           absl::Now() < deadline);
  EXPECT_THAT(codes, Contains("no_quorum"));
}

// A proxy answers for the cluster, but names no peer URL.
TEST_P(DoctorTest, AGrpcProxyIsNoMember) {
  StartCluster(1);
  ASSERT_FALSE(HasFatalFailure());
  const auto ports = rafthttpctl::ReservedPorts::Create(1);
  ASSERT_TRUE(ports.ok()) << ports.status();
  const std::string endpoint = absl::StrCat("127.0.0.1:", (*ports)[0]);
  rafthttpctl::ChildProcess::Options options;
  options.program = GetParam().etcd;
  options.arguments = {
      "grpc-proxy", "start",
      absl::StrCat("--endpoints=", cluster().client_endpoints()),
      absl::StrCat("--listen-addr=", endpoint)};
  const auto proxy = rafthttpctl::ChildProcess::Spawn(std::move(options));
  ASSERT_TRUE(proxy.ok()) << proxy.status();
  std::string errors;
  const absl::Time deadline = absl::Now() + kPatience;
  do {  // until the proxy listens
    const auto doctor = RunCtl({"doctor", "--endpoints", endpoint});
    EXPECT_EQ(doctor->ExitCode(kPatience), 3);
    errors = doctor->Errors();
  } while (absl::StrContains(errors, "refused") && absl::Now() < deadline);
  EXPECT_THAT(errors, HasSubstr("grpc-proxy"));
}

TEST_P(DoctorTest, NobodyThere) {
  const std::vector<json> records = Look({"http://127.0.0.1:1"}, 3);
  EXPECT_THAT(Codes(records), Contains("unreachable"));
  const auto bad = RunCtl({"doctor", "nonsense"});
  EXPECT_EQ(bad->ExitCode(kPatience), 2);
}

INSTANTIATE_TEST_SUITE_P(Etcds, DoctorTest, testing::ValuesIn(EtcdsToTest()),
                         NameOfEtcd);

}  // namespace
}  // namespace rafthttp::integration
