#include "tools/rafthttpctl/model/write_totals.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace rafthttpctl {
namespace {

using ::testing::HasSubstr;

TEST(WriteTotalsTest, CountsByResourceNamespaceAndWriter) {
  WriteTotals totals;
  totals.Add("/registry/pods/shop/a", 100, "kubelet");
  totals.Add("/registry/pods/shop/b", 50, "kubelet");
  totals.Add("/registry/minions/w1", 7, "");
  totals.Add("/users/\"1\"", 3, "a\"\\\n");
  const std::string text = totals.MetricsText();
  for (const char* const line :
       {R"(entries_total{namespace="shop",resource="pods",writer="kubelet"} 2)",
        R"(bytes_total{namespace="shop",resource="pods",writer="kubelet"} 150)",
        R"(bytes_total{namespace="",resource="nodes",writer=""} 7)",
        R"(bytes_total{namespace="",resource="/users/",writer="a\"\\\n"} 3)"}) {
    EXPECT_THAT(text, HasSubstr(line));
  }
}

TEST(WriteTotalsTest, HasAtMostAThousandSeries) {
  WriteTotals totals;
  for (int i = 0; i < 5000; ++i) {
    totals.Add(absl::StrCat("/", i, "/key"), 1, "");
  }
  const std::string text = totals.MetricsText();
  EXPECT_EQ(std::count(text.begin(), text.end(), '{'), 2 * 1001);
}

}  // namespace
}  // namespace rafthttpctl
