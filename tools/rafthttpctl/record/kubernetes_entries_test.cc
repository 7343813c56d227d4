#include "tools/rafthttpctl/record/kubernetes_entries.h"

#include <memory>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tools/etcdpb/raft_internal.pb.h"
#include "tools/rafthttpctl/record/decode_again.h"
#include "tools/rafthttpctl/record/record.h"

namespace rafthttpctl {
namespace {

using Json = nlohmann::ordered_json;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr char kPassword[] = "hunter2";
constexpr char kKey[] = "/registry/secrets/shop/db";

std::string Secret() {
  return absl::StrCat(
      R"({"apiVersion":"v1","kind":"Secret","metadata":{"name":"db",)"
      R"("namespace":"shop","managedFields":[{"manager":"kubectl",)"
      R"("time":"2026-12-24T07:00:00Z"}]},"data":")",
      kPassword, "\"}");
}

// Returns the entry with which the API server writes `value`.
raftpb::Entry Write(uint64_t index, const std::string& value,
                    int64_t expected) {
  etcdserverpb::InternalRaftRequest request;
  auto& txn = *request.mutable_txn();
  auto& compare = *txn.add_compare();
  compare.set_target(etcdserverpb::Compare::MOD);
  compare.set_key(kKey);
  compare.set_mod_revision(expected);
  auto& put = *txn.add_success()->mutable_request_put();
  put.set_key(kKey);
  put.set_value(value);
  raftpb::Entry entry;
  entry.set_term(1);
  entry.set_index(index);
  entry.set_data(request.SerializeAsString());
  return entry;
}

TEST(KubernetesEntriesTest, SaysWhatAnEntryDoes) {
  KubernetesEntries entries;
  const Json created = entries.Describe(Write(1, Secret(), 0));
  EXPECT_EQ(created["verb"], "create");
  EXPECT_EQ(created["kind"], "Secret");
  EXPECT_EQ(created["namespace"], "shop");
  EXPECT_EQ(created["writer"], "kubectl");
  EXPECT_EQ(created["bytes"], Secret().size());
  // Another member has received the same entry.
  EXPECT_EQ(entries.Describe(Write(1, Secret(), 0)), created);
  EXPECT_EQ(entries.Describe(Write(2, Secret(), 0))["refused"], true);
  const Json encrypted =
      entries.Describe(Write(3, "k8s:enc:aescbc:v1:key1:\x01", 5));
  EXPECT_EQ(encrypted["resource"], "secrets");
  EXPECT_EQ(encrypted["name"], "db");
  EXPECT_EQ(encrypted["encryption"], "aescbc key1");
  EXPECT_TRUE(entries.Describe(Write(4, "value", 6)).is_null());
}

TEST(KubernetesEntriesTest, NoOutputHasAPasswordUnlessItIsWanted) {
  for (const std::string& value :
       {Secret(), absl::StrCat(std::string("k8s\0\x12\x07", 6), kPassword),
        absl::StrCat("a token below a key of Kubernetes: ", kPassword)}) {
    const raftpb::Entry entry = Write(1, value, 0);
    const std::string base64 = absl::Base64Escape(entry.data());
    RecordOptions options;
    for (const char* const decoder : {"etcd", "raw"}) {
      options.entries = *NewEntryDecoder(decoder, /*shows_secrets=*/false);
      for (const auto payload : {PayloadMode::kNone, PayloadMode::kAuto,
                                 PayloadMode::kUtf8, PayloadMode::kBase64}) {
        options.payload = payload;
        options.shows_objects = false;
        const std::string hidden = ToLine(EntryJson(entry, options));
        EXPECT_THAT(hidden, Not(HasSubstr(kPassword))) << decoder;
        EXPECT_THAT(hidden, Not(HasSubstr(base64))) << decoder;
      }
      options.shows_objects = true;
      EXPECT_THAT(ToLine(EntryJson(entry, options)), HasSubstr(base64));
    }
  }
}

TEST(KubernetesEntriesTest, OldRecordingsHidePasswordsToo) {
  RecordOptions options;
  options.shows_objects = true;
  Json record = {{"v", 1}, {"type", "MsgApp"}};
  record["entries"] = Json::array({EntryJson(Write(1, Secret(), 0), options)});
  ASSERT_THAT(ToLine(record), HasSubstr(kPassword));
  const auto shown = DecodeAgain(record, options);
  ASSERT_TRUE(shown.ok());
  EXPECT_THAT(ToLine(*shown), HasSubstr(kPassword));
  options.shows_objects = false;
  const auto hidden = DecodeAgain(record, options);
  ASSERT_TRUE(hidden.ok());
  EXPECT_THAT(ToLine(*hidden), Not(HasSubstr(kPassword)));
  EXPECT_THAT(ToLine(*hidden), HasSubstr(kKey));
}

}  // namespace
}  // namespace rafthttpctl
