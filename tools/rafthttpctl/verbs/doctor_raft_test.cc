#include "tools/rafthttpctl/verbs/doctor_raft.h"

#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tools/rafthttpctl/verbs/doctor_endpoints.h"

namespace rafthttpctl {
namespace {

using rafthttp::inspect::v1::Member;
using rafthttp::inspect::v1::Peer;
using rafthttp::inspect::v1::StatusResponse;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Two members that are connected and follow member 1.
StatusResponse Healthy() {
  StatusResponse status;
  for (uint64_t id = 1; id <= 2; ++id) {
    Member& member = *status.add_members();
    member.set_id(id);
    member.mutable_raft()->set_leader(1);
    member.mutable_raft()->set_commit(10'000);
    member.mutable_raft()->set_applied(9'990);
    Peer& peer = *member.add_peers();
    peer.set_id(3 - id);
    peer.mutable_active_since()->set_seconds(1);
    peer.add_streams()->set_is_open(true);
  }
  return status;
}

std::vector<std::string> CodesOf(const StatusResponse& status) {
  std::vector<std::string> codes;
  for (const Advice& advice : AdviseOnRaft(status)) {
    codes.push_back(advice.code);
  }
  return codes;
}

TEST(DoctorRaftTest, AHealthyClusterNeedsNoAdvice) {
  EXPECT_THAT(CodesOf(Healthy()), IsEmpty());
  EXPECT_THAT(CodesOf(StatusResponse()), IsEmpty());
}

TEST(DoctorRaftTest, NoLeader) {
  StatusResponse status = Healthy();
  status.mutable_members(0)->mutable_raft()->set_leader(0);
  EXPECT_THAT(CodesOf(status), IsEmpty());
  status.mutable_members(1)->mutable_raft()->set_leader(0);
  EXPECT_THAT(CodesOf(status), ElementsAre("no_leader"));
}

TEST(DoctorRaftTest, NoRaftState) {
  StatusResponse status = Healthy();
  for (Member& member : *status.mutable_members()) member.clear_raft();
  EXPECT_THAT(CodesOf(status), ElementsAre("not_checked"));
}

TEST(DoctorRaftTest, AMemberIsBehind) {
  StatusResponse status = Healthy();
  status.mutable_members(1)->mutable_raft()->set_applied(4'000);
  ASSERT_THAT(CodesOf(status), ElementsAre("behind"));
  EXPECT_THAT(AdviseOnRaft(status)[0].text, HasSubstr("6000"));
}

TEST(DoctorRaftTest, OneStreamOfALivePeerIsClosed) {
  StatusResponse status = Healthy();
  Peer& peer = *status.mutable_members(0)->mutable_peers(0);
  rafthttp::inspect::v1::Stream& stream = *peer.mutable_streams(0);
  stream.set_is_open(false);
  stream.set_is_incoming(true);
  stream.set_kind("msgapp");
  stream.set_last_close_reason("peer_closed");
  ASSERT_THAT(CodesOf(status), ElementsAre("stream_closed"));
  EXPECT_THAT(AdviseOnRaft(status)[0].text,
              HasSubstr("msgapp stream from 2 to 1 is closed (peer_closed)"));
  peer.clear_active_since();
  EXPECT_THAT(CodesOf(status), IsEmpty());
}

EndpointLook LookOf(const char* endpoint, uint64_t cluster,
                    const std::vector<std::string>& errors = {}) {
  etcdserverpb::StatusResponse status;
  status.mutable_header()->set_cluster_id(cluster);
  for (const std::string& error : errors) status.add_errors(error);
  return {endpoint, status};
}

TEST(DoctorRaftTest, EndpointsReportWhatIsWrong) {
  EXPECT_THAT(AdviseOnEndpoints({LookOf("a:1", 7), LookOf("b:1", 7)}),
              IsEmpty());
  const std::vector<Advice> advice = AdviseOnEndpoints(
      {LookOf("a:1", 7, {"memberID:2748 alarm:NOSPACE "}),
       LookOf("b:1", 7,
              {"memberID:2748 alarm:NOSPACE ", "etcdserver: no leader"}),
       LookOf("c:1", 8),
       {"d:1", absl::UnavailableError("d:1: Connection refused")}});
  ASSERT_EQ(advice.size(), 4u);
  EXPECT_EQ(advice[0].text, "d:1: Connection refused");
  EXPECT_EQ(advice[1].code, "other_cluster");
  EXPECT_THAT(advice[1].text, HasSubstr("7 at a:1, b:1; 8 at c:1"));
  EXPECT_THAT(advice[2].text,
              HasSubstr("no leader\" at b:1: this member runs"));
  EXPECT_THAT(advice[3].text, HasSubstr("memberID:abc alarm"));
  EXPECT_THAT(advice[3].text, HasSubstr("at a:1, b:1: a database"));
  EXPECT_THAT(advice[3].text, HasSubstr("etcdctl alarm disarm"));
}

TEST(DoctorRaftTest, MembersMustHaveTheSameData) {
  std::vector<EndpointLook> looks = {LookOf("a:1", 7), LookOf("b:1", 7),
                                     LookOf("c:1", 7)};
  for (EndpointLook& look : looks) {
    look.hash.emplace();
    look.hash->mutable_header()->set_revision(9);
    look.hash->set_hash(5);
  }
  EXPECT_THAT(AdviseOnEndpoints(looks), IsEmpty());
  looks[2].hash->set_hash(6);
  auto advice = AdviseOnEndpoints(looks);
  ASSERT_EQ(advice.size(), 1u);
  EXPECT_THAT(advice[0].text, HasSubstr("revision 9: a:1, b:1 against c:1."));
  // It is behind, so its hash says nothing.
  looks[2].hash->mutable_header()->set_revision(8);
  EXPECT_THAT(AdviseOnEndpoints(looks), IsEmpty());
  looks[0].cluster_read = absl::DeadlineExceededError("no answer");
  advice = AdviseOnEndpoints(looks);
  ASSERT_EQ(advice.size(), 1u);
  EXPECT_EQ(advice[0].code, "cut_off");
}

TEST(DoctorRaftTest, ADatabaseMayBeNearlyFull) {
  EndpointLook look = LookOf("a:1", 7);
  look.status->set_dbsize(95 << 20);
  EXPECT_THAT(AdviseOnEndpoints({look}), IsEmpty()) << "an old member";
  look.status->set_dbsizequota(100 << 20);
  const std::vector<Advice> advice = AdviseOnEndpoints({look});
  ASSERT_EQ(advice.size(), 1u);
  EXPECT_EQ(advice[0].code, "database_size");
  EXPECT_THAT(advice[0].text, HasSubstr("95.0 MiB, and its limit is 100 MiB"));
  look.status->set_dbsizeinuse(20 << 20);
  EXPECT_THAT(AdviseOnEndpoints({look})[0].text,
              HasSubstr("20.0 MiB are in use"));
  look.status->set_dbsize(75 << 20);
  EXPECT_THAT(AdviseOnEndpoints({look}), IsEmpty());
}

TEST(DoctorRaftTest, NamesASlowDisk) {
  EndpointLook look = {"a:1", etcdserverpb::StatusResponse()};
  look.counters->syncs = {{0.008, 995}, {0.512, 1000}};
  EXPECT_THAT(AdviseOnEndpoints({look}), IsEmpty());
  look.counters->syncs[0.008] = 900;
  const std::vector<Advice> advice = AdviseOnEndpoints({look});
  ASSERT_EQ(advice.size(), 1u);
  EXPECT_THAT(advice[0].text, HasSubstr("99 % of syncs took up to 512 ms"));
}

TEST(DoctorRaftTest, ComparesRevisionsOfMembersThatAreEquallyFar) {
  EndpointLook a = {"a:1", etcdserverpb::StatusResponse()};
  EndpointLook b = {"b:1", etcdserverpb::StatusResponse()};
  a.status->set_raftappliedindex(9000);
  a.status->mutable_header()->set_revision(8000);
  b.status->set_raftappliedindex(3000);
  b.status->mutable_header()->set_revision(2000);
  EXPECT_THAT(AdviseOnEndpoints({a, b}), IsEmpty());
  b.status->set_raftappliedindex(9000);
  const std::vector<Advice> advice = AdviseOnEndpoints({a, b});
  ASSERT_EQ(advice.size(), 1u);
  EXPECT_THAT(advice[0].text, HasSubstr("revision 2000 instead of 8000"));
}

// A wrong address that a member only advertises is no fault of
// the cluster.
TEST(DoctorRaftTest, SaysWhatWasNotChecked) {
  const std::vector<Advice> advice = AdviseOnEndpoints(
      {{"http://localhost:2379", absl::NotFoundError("cluster 8 answers here"),
        rafthttp::MemberId(0xabc)}});
  ASSERT_EQ(advice.size(), 1u);
  EXPECT_EQ(advice[0].code, "not_checked");
  EXPECT_EQ(advice[0].severity, Advice::Severity::kInfo);
  EXPECT_THAT(advice[0].text, HasSubstr("member abc: cluster 8 answers here"));
  EXPECT_THAT(advice[0].text, HasSubstr("doctor --endpoints"));
}

}  // namespace
}  // namespace rafthttpctl
