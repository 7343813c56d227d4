#include "tools/kubernetes/object_log.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace rafthttpctl::kubernetes {
namespace {

// Returns an object with these managers, each as MANAGER@SECOND.
std::string Value(const std::vector<std::string>& managers,
                  const std::string& more = "") {
  std::string list;
  for (const std::string& manager : managers) {
    const size_t at = manager.find('@');
    absl::StrAppend(&list, list.empty() ? "" : ",", "{\"manager\":\"",
                    manager.substr(0, at), "\",\"operation\":\"Update\"",
                    ",\"time\":\"2026-12-24T07:00:0", manager.substr(at + 1),
                    "Z\",\"fieldsV1\":{", more, "}}");
  }
  return absl::StrCat(
      "{\"apiVersion\":\"v1\",\"kind\":\"Thing\",\"metadata\":{\"name\":\"a\","
      "\"managedFields\":[",
      list, "]}}");
}

class ObjectLogTest : public testing::Test {
 protected:
  std::string WriterOf(const std::string& value, int64_t expected) {
    const auto change = log_.Put("k", value, expected, 0);
    EXPECT_TRUE(change.has_value());
    EXPECT_FALSE(change->is_refused);
    return change->writer;
  }
  ObjectLog log_;
};

TEST_F(ObjectLogTest, TheWriterIsWhoseEntryHasChanged) {
  EXPECT_EQ(WriterOf(Value({"kubectl@1"}), 0), "kubectl");
  // Both have the same time, but only one is new.
  EXPECT_EQ(WriterOf(Value({"kubectl@1", "controller@1"}), 5), "controller");
  EXPECT_EQ(WriterOf(Value({"kubectl@2", "controller@1"}), 6), "kubectl");
  // Nothing has changed, and both could have written.
  EXPECT_EQ(WriterOf(Value({"kubectl@2", "controller@2"}), 7), "controller");
  EXPECT_EQ(WriterOf(Value({"kubectl@2", "controller@2"}), 8), "");
}

TEST_F(ObjectLogTest, WithoutALastValueOnlyANewTimeProvesTheWriter) {
  EXPECT_EQ(WriterOf(Value({"a@3", "b@5"}), 4), "b");
  EXPECT_EQ(log_.Put("other", Value({"a@1"}), 9, 0)->writer, "");
  EXPECT_EQ(log_.Put("other2", Value({"a@5", "b@5"}), 9, 0)->writer, "");
  EXPECT_EQ(log_.Put("other3", Value({}), 9, 0)->writer, "");
}

// etcd's log has requests that etcd did not apply.
TEST_F(ObjectLogTest, KnowsWhichWritesWereRefused) {
  const std::string value = Value({"a@1"});
  EXPECT_FALSE(log_.Put("k", value, 0, 0)->is_refused);
  EXPECT_TRUE(log_.Put("k", value, 0, 0)->is_refused);
  EXPECT_FALSE(log_.Put("k", value, 7, 0)->is_refused);
  EXPECT_TRUE(log_.Put("k", value, 7, 0)->is_refused);
  EXPECT_TRUE(log_.Delete("k", 7).is_refused);
  const Change deletion = log_.Delete("k", 8);
  EXPECT_FALSE(deletion.is_refused);
  EXPECT_EQ(deletion.object.kind, "Thing");
  EXPECT_FALSE(log_.Put("k", value, 0, /*lease=*/3)->is_refused);
  log_.Revoke(3);
  EXPECT_FALSE(log_.Put("k", value, 0, 0)->is_refused);
}

TEST_F(ObjectLogTest, ForgetsARevisionFromBeforeARestore) {
  const std::string value = Value({"a@1"});
  log_.Put("k", value, 5000, 0);
  log_.Put("k", value, 300, 0);
  EXPECT_FALSE(log_.Put("k", value, 301, 0)->is_refused);
}

TEST_F(ObjectLogTest, RemembersALimitedNumberOfObjects) {
  for (int i = 0; i < 30000; ++i) {
    log_.Put(absl::StrCat(i), Value({"a@1"}), 0, 0);
  }
  EXPECT_TRUE(log_.Put("29999", Value({"a@1"}), 0, 0)->is_refused);
  EXPECT_FALSE(log_.Put("0", Value({"a@1"}), 0, 0)->is_refused);
}

}  // namespace
}  // namespace rafthttpctl::kubernetes
