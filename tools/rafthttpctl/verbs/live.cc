#include "tools/rafthttpctl/verbs/live.h"

#include <spawn.h>
#include <unistd.h>

#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "tools/rafthttpctl/diagnostics.h"
#include "tools/rafthttpctl/record/record.h"
#include "tools/rafthttpctl/top/terminal.h"
#include "tools/rafthttpctl/verbs/listen_address.h"
#include "tools/rafthttpctl/view/output.h"

namespace rafthttpctl {
namespace {

// Opens `url` in the browser of a desktop. Without a desktop, does nothing.
void OpenBrowser(std::string url) {
  if (std::getenv("DISPLAY") == nullptr &&
      std::getenv("WAYLAND_DISPLAY") == nullptr) {
    return;
  }
  std::string program = "xdg-open";
  char* const arguments[] = {program.data(), url.data(), nullptr};
  pid_t child = 0;
  // Ctrl-C must not end the browser.
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
  // A failure is harmless, because the URL is printed.
  posix_spawnp(&child, arguments[0], nullptr, &attributes, arguments, environ);
  posix_spawnattr_destroy(&attributes);
}

}  // namespace

Live::Live(TailSession& session) : session_(session) {
  if (session_.printer().is_filtered()) traffic_.set_is_filtered();
  session_.printer().set_view([this](const nlohmann::ordered_json& record) {
    traffic_.Add(record);
    const auto event = record.find("event");
    if (table_ != nullptr && event != record.end() && *event == "summary") {
      table_->OnSessionEnd();
    }
  });
  session_.set_on_source_end([this](ExitCode code) {
    if (table_ != nullptr) return table_->OnSourceEnd(code);
    // Later, all members would seem silent.
    ended_at_ = session_.Now();
    page_->SendNow();
    PrintNote("the source has ended; the page stays until Ctrl-C");
  });
}

absl::Status Live::ShowTable(const CommonOptions& common, bool is_replay,
                             bool is_learner) {
  std::unique_ptr<Terminal> terminal;
  if (common.write_out == WriteOut::kText) {
    auto opened = Terminal::Open(common.uses_color);
    if (!opened.ok()) return opened.status();
    terminal = *std::move(opened);
  }
  table_ = std::make_unique<LiveView>(session_, traffic_, std::move(terminal),
                                      is_replay, is_learner);
  if (!is_replay) AskEtcd(common);
  return absl::OkStatus();
}

absl::Status Live::ShowPage(const CommonOptions& common,
                            const std::string& listen, bool is_replay,
                            bool opens_browser) {
  const auto address = ParseListenAddress(listen);
  if (!address.ok()) return address.status();
  if (address->is_tls() || address->is_unix()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--listen ", listen, ": use http://HOST:PORT or HOST:PORT"));
  }
  page_ = std::make_unique<PageServer>(session_.loop(), traffic_, [this] {
    return ended_at_.value_or(session_.Now());
  });
  const auto url = page_->Listen(*address);
  if (!url.ok()) return url.status();
  std::string text = absl::StrCat("the page is at ", *url, "\n");
  if (common.write_out == WriteOut::kJson) {
    auto event = EventRecord("listening", absl::Now());
    event["url"] = *url;
    text = absl::StrCat(ToLine(event), "\n");
  }
  const absl::Status written = WriteAll(STDOUT_FILENO, text);
  if (!written.ok() && !absl::IsCancelled(written)) return written;
  if (opens_browser) OpenBrowser(*url);
  if (!is_replay) AskEtcd(common);
  return absl::OkStatus();
}

void Live::AskEtcd(const CommonOptions& common) {
  if (common.endpoints.empty()) return;
  etcd_ = std::make_unique<StatusPoller>(session_, common);
}

}  // namespace rafthttpctl
