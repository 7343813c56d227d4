#include "tools/rafthttpctl/model/key_sketch.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace rafthttpctl {
namespace {

using ::testing::ElementsAre;

const absl::Time kStart = absl::FromUnixSeconds(1'000'000);

std::vector<std::string> Prefixes(const KeySketch& sketch) {
  std::vector<std::string> prefixes;
  for (const auto& row :
       sketch.Hottest(kStart + absl::Seconds(1), /*since_start=*/false, 5)) {
    prefixes.push_back(row.prefix);
  }
  return prefixes;
}

TEST(PrefixesOfTest, FollowTheKey) {
  EXPECT_THAT(
      PrefixesOf("/registry/pods/default/web-1"),
      ElementsAre("/registry/", "/registry/pods/", "/registry/pods/default/",
                  "/registry/pods/default/web-1"));
  EXPECT_THAT(PrefixesOf("user:17:name"),
              ElementsAre("user:", "user:17:", "user:17:name"));
  EXPECT_THAT(PrefixesOf("key123"), ElementsAre("key", "key123"));
  EXPECT_THAT(PrefixesOf("123"), ElementsAre("123"));
  EXPECT_THAT(PrefixesOf("/"), ElementsAre("/"));
}

TEST(KeySketchTest, GoesAsDeepAsItExplains) {
  KeySketch sketch;
  for (int i = 0; i < 1000; ++i) {
    sketch.Add(kStart, absl::StrCat("/registry/leases/node/n", i % 5), 100);
    sketch.Add(kStart, absl::StrCat("/registry/pods/default/p", i), 100);
    if (i % 2 == 0) sketch.Add(kStart, absl::StrCat("user", i), 10);
  }
  // Five leases are written again and again, but each pod only once. Each lease
  // has less than a tenth of all.
  EXPECT_THAT(Prefixes(sketch), ElementsAre("/registry/pods/default/",
                                            "/registry/leases/node/", "user"));
  const auto rows =
      sketch.Hottest(kStart + absl::Seconds(1), /*since_start=*/true, 1);
  EXPECT_EQ(rows[0].entries, 1000u);
  EXPECT_EQ(rows[0].entries_per_second, 1000);
  EXPECT_THAT(rows[0].meaning, testing::EndsWith(" in default"));
}

TEST(KeySketchTest, RowsStayAndCoverAllEntries) {
  KeySketch sketch;
  // 10 % of all is near the limit for an own row.
  for (int second = 0; second < 60; ++second) {
    const absl::Time time = kStart + absl::Seconds(second);
    for (int i = 0; i < 100; ++i) {
      const char* const kind = i < 60                ? "pods"
                               : i < 91 + second % 3 ? "leases"
                                                     : "events";
      sketch.Add(time, absl::StrCat("/registry/", kind, "/a/", i), 1);
    }
    if (second < 20) continue;
    const auto rows = sketch.Hottest(time, /*since_start=*/false, 5);
    ASSERT_EQ(rows.size(), 3u);
    EXPECT_EQ(rows[0].prefix, "/registry/pods/a/");
    EXPECT_EQ(rows[1].prefix, "/registry/leases/a/");
    EXPECT_EQ(rows[2].prefix, "(others)");
    EXPECT_EQ(rows[0].entries + rows[1].entries + rows[2].entries,
              static_cast<uint64_t>(second + 1) * 100);
  }
}

TEST(KeySketchTest, AFewLargeObjectsComeFirst) {
  KeySketch sketch;
  for (int i = 0; i < 20; ++i) {
    sketch.Add(kStart, absl::StrCat("/registry/leases/a/", i), 400);
  }
  for (int i = 0; i < 12; ++i) {
    sketch.Add(kStart, absl::StrCat("/registry/configmaps/shop/", i), 900'000);
  }
  // Rare and small, so they are forgotten first.
  for (int i = 0; i < 5000; ++i) sketch.Add(kStart, absl::StrCat("job", i), 1);
  const auto rows =
      sketch.Hottest(kStart + absl::Seconds(1), /*since_start=*/true, 5);
  EXPECT_EQ(rows[0].meaning, "configmaps in shop");
  EXPECT_EQ(rows[0].bytes, 10'800'000u);
}

// A cluster of Kubernetes has everything under one prefix.
TEST(KeySketchTest, APrefixThatCoversAllIsSplit) {
  KeySketch sketch;
  for (int i = 0; i < 5000; ++i) {
    const char kind = static_cast<char>('a' + i % 20);
    sketch.Add(kStart,
               absl::StrCat("/registry/", std::string(1, kind), "/x/", i), 100);
  }
  const auto rows =
      sketch.Hottest(kStart + absl::Seconds(1), /*since_start=*/true, 20);
  EXPECT_EQ(rows.size(), 20u);
  for (const auto& row : rows) EXPECT_EQ(row.prefix.size(), 14u) << row.prefix;
}

TEST(KeySketchTest, AStormGetsItsRowAtOnce) {
  KeySketch sketch;
  const absl::Time end = kStart + absl::Hours(1);
  for (int i = 0; i < 100'000; ++i) sketch.Add(kStart, "/a/b", 1);
  for (int i = 0; i < 500; ++i) sketch.Add(end, absl::StrCat("/storm/", i), 1);
  const auto rows =
      sketch.Hottest(end + absl::Seconds(1), /*since_start=*/false, 5);
  ASSERT_FALSE(rows.empty());
  EXPECT_EQ(rows[0].prefix, "/storm/");
}

TEST(KeySketchTest, AKeyIsNoPrefixOfItsNeighbours) {
  KeySketch sketch;
  for (int i = 0; i < 1000; ++i) {
    sketch.Add(kStart, "lock", 1);
    sketch.Add(kStart, "lock/a", 1);
  }
  EXPECT_THAT(Prefixes(sketch),
              testing::UnorderedElementsAre("lock", "lock/a"));
}

TEST(KeySketchTest, FindsAHotKeyAmongMillions) {
  KeySketch sketch;
  for (int i = 0; i < 200'000; ++i) {
    sketch.Add(kStart, absl::StrCat("/", i, "/", i), 1);
    if (i % 2 == 0) sketch.Add(kStart, "/hot/key", 1);
  }
  const auto rows =
      sketch.Hottest(kStart + absl::Seconds(1), /*since_start=*/false, 3);
  ASSERT_FALSE(rows.empty());
  EXPECT_EQ(rows[0].prefix, "/hot/key");
  EXPECT_GE(rows[0].entries, 100'000u);
  EXPECT_LE(rows[0].entries - rows[0].error, 100'000u);
}

TEST(KeySketchTest, AnIdleClusterShowsItsTotals) {
  KeySketch sketch;
  const absl::Time start = absl::FromUnixSeconds(1'700'000'000);
  for (int i = 0; i < 100; ++i) {
    sketch.Add(start, absl::StrCat("/registry/events/a/", i), 500);
    sketch.Add(start, absl::StrCat("/registry/pods/a/", i), 5000);
  }
  const auto rows =
      sketch.Hottest(start + absl::Hours(1), /*since_start=*/false, 20);
  ASSERT_EQ(rows.size(), 2u);
  EXPECT_EQ(rows[0].prefix, "/registry/pods/a/");
}

}  // namespace
}  // namespace rafthttpctl
