// Opens pages of `report` in a browser.
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "integration/child.h"
#include "nlohmann/json.hpp"

namespace rafthttp::integration {
namespace {

using nlohmann::json;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

constexpr absl::Duration kPatience = absl::Seconds(120);

int Shell(const std::string& command) {
  return Child::Run("/bin/sh", {"-c", command})->ExitCode(kPatience);
}

std::string ReadFile(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

class PageTest : public testing::Test {
 protected:
  void SetUp() override {
    if (Shell("command -v chromium") == 0) return;
    ASSERT_EQ(std::getenv("CI"), nullptr) << "chromium is not installed";
    GTEST_SKIP();
  }
  // Makes a page of these records, runs `script` in it, and returns the value
  // of `result`.
  json Run(const std::string& records, const std::string& script) {
    const std::string folder = testing::TempDir();
    std::ofstream(folder + "/records") << records;
    EXPECT_EQ(Shell(absl::StrCat("tools/rafthttpctl/rafthttpctl report ",
                                 folder, "/records -o ", folder, "/page")),
              0);
    std::ofstream(folder + "/page.html") << absl::StrReplaceAll(
        ReadFile(folder + "/page"),
        {{"</body>", absl::StrCat("<script>", script,
                                  "document.body.dataset.result = "
                                  "encodeURIComponent(JSON.stringify(result));"
                                  "</script></body>")}});
    // As root, chromium does not start with its own sandbox.
    EXPECT_EQ(
        Shell(absl::StrCat("HOME=", folder, " chromium --headless ",
                           geteuid() == 0 ? "--no-sandbox " : "",
                           "--disable-gpu --enable-logging=stderr "
                           "--virtual-time-budget=5000 --dump-dom file://",
                           folder, "/page.html >", folder, "/dom 2>", folder,
                           "/errors")),
        0);
    EXPECT_THAT(ReadFile(folder + "/errors"), Not(HasSubstr("CONSOLE")));
    dom_ = ReadFile(folder + "/dom");
    const size_t at = dom_.find("data-result=\"");
    if (at == std::string::npos) return json();
    const size_t begin = dom_.find('"', at) + 1;
    std::string text;
    for (size_t i = begin; dom_[i] != '"'; ++i) {
      if (dom_[i] != '%') {
        text.push_back(dom_[i]);
        continue;
      }
      text.push_back(
          static_cast<char>(std::stoi(dom_.substr(i + 1, 2), nullptr, 16)));
      i += 2;
    }
    return json::parse(text);
  }

  std::string dom_;
};

// The names of members are chosen by others.
TEST_F(PageTest, ASpreadsheetComputesNoName) {
  std::string records;
  for (const char* name :
       {"=1+1", "+1", "@SUM(A1)", "a;=1+1", "2e7", "m-1", "mar-1", "marcus"}) {
    const size_t id = 1 + static_cast<size_t>(
                              std::count(records.begin(), records.end(), '\n'));
    absl::StrAppend(&records, R"({"v":1,"time":"2026-11-22T08:05:12.123456Z",)",
                    R"("event":"etcd_status","member":")", id, R"(","name":")",
                    name, R"(","term":2,"index":9,"isLearner":false})", "\n");
  }
  const json result = Run(records, R"(
    timeline.series = {};
    for (const {id} of summary.members) timeline.series['lag/' + id] = [0];
    const chart = CHARTS.find(({prefix}) => prefix === 'lag/');
    const result = csvOf(chart).split('\n')[0].split(',');)");
  EXPECT_THAT(result, ElementsAre("time", "\"'=1+1\"", "\"'+1\"",
                                  "\"'@SUM(A1)\"", "\"a;'=1+1\"", "\"'2e7\"",
                                  "m-1", "\"'mar-1\"", "marcus"));
}

// The records of a write-ahead log have no time.
TEST_F(PageTest, TotalsNeedNoTimes) {
  const json result = Run(
      R"({"v":1,"source":"decode","entries":[{"index":9,"term":2,)"
      R"("type":"EntryNormal","bytes":2048,"op":{"kind":"put","key":"/a/b"}}]})",
      R"(const result = [...document.querySelectorAll('section')]
             .filter((section) => section.hidden).map(({id}) => id);)");
  EXPECT_THAT(result, ElementsAre("over-time", "one-second"));
  EXPECT_THAT(dom_, HasSubstr("These records have no time"));
  EXPECT_THAT(dom_, HasSubstr("<dd>/a/b: 1 entry, 2 KiB</dd>"));
  EXPECT_THAT(dom_, HasSubstr(">2 KiB</td>"));
  EXPECT_THAT(dom_, Not(HasSubstr("per second, at the end</th>")));
}

}  // namespace
}  // namespace rafthttp::integration
