#include "tools/rafthttpctl/page/page_server.h"

#include <arpa/inet.h>

#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "rafthttp/event/byte_stream.h"
#include "rafthttp/event/uv_listener.h"
#include "tools/rafthttpctl/page/page.h"
#include "tools/rafthttpctl/record/record.h"

namespace rafthttpctl {

using rafthttp::event::ByteStream;
using rafthttp::http1::Exchange;

namespace {

constexpr absl::Duration kInterval = absl::Seconds(1);

bool IsLocal(absl::string_view host) {
  in_addr address;
  return host == "localhost" || host == "::1" ||
         (inet_pton(AF_INET, std::string(host).c_str(), &address) == 1 &&
          ntohl(address.s_addr) >> 24 == 127);
}

}  // namespace

// A browser that shows the page.
class PageServer::Browser final : private ByteStream::Reader {
 public:
  explicit Browser(std::unique_ptr<ByteStream> stream)
      : stream_(std::move(stream)) {
    stream_->StartReading(*this);
  }

  bool has_gone() const { return has_gone_; }

  void Send(const Traffic& traffic, absl::Time now) {
    // It still reads the last data. The next ones will have what it misses.
    if (stream_->pending_write_bytes() > 0) return;
    const Timeline& timeline = traffic.timeline();
    // The last point was not complete. If points became wider, all have
    // changed.
    const bool is_same =
        std::exchange(width_, timeline.width()) == timeline.width();
    const size_t first = is_same && points_ > 1 ? points_ - 1 : 0;
    const std::string event =
        absl::StrCat("data: ", ToLine(PageData(traffic, now, first)), "\n\n");
    points_ = timeline.points();
    chunk_ = absl::StrCat(absl::Hex(event.size()), "\r\n", event, "\r\n");
    stream_->Write({absl::string_view(chunk_)}, [](const absl::Status&) {});
  }

 private:
  void OnBytes(absl::string_view) override {}
  void OnEnd(absl::Status) override { has_gone_ = true; }

  std::string chunk_;
  size_t points_ = 0;  // that the browser has
  int64_t width_ = 0;
  bool has_gone_ = false;
  const std::unique_ptr<ByteStream> stream_;
};

PageServer::PageServer(rafthttp::event::UvLoop& loop, Traffic& traffic,
                       std::function<absl::Time()> now)
    : loop_(loop),
      traffic_(traffic),
      now_(std::move(now)),
      server_(
          loop, *this, {}, [] { return absl::Now(); }, nullptr),
      timer_(loop.NewTimer([this] { Tick(); })) {
  traffic_.set_write_totals(&writes_);
  timer_->Start(kInterval);
}

PageServer::~PageServer() { traffic_.set_write_totals(nullptr); }

absl::StatusOr<std::string> PageServer::Listen(
    const rafthttp::http1::Url& url) {
  auto listener = rafthttp::event::UvListener::Listen(
      loop_, url.address(), {}, [this](std::unique_ptr<ByteStream> stream) {
        server_.Accept(std::move(stream));
      });
  if (!listener.ok()) return listener.status();
  is_local_ = IsLocal(url.host);
  listener_ = *std::move(listener);
  rafthttp::http1::Url bound = url;
  bound.port = listener_->port();
  return absl::StrCat(bound.ToString(), "/");
}

void PageServer::Serve(std::unique_ptr<Exchange> exchange) {
  const std::string host(exchange->head().headers.Get("Host").value_or(""));
  const auto address = rafthttp::event::ParseHostPort(host);
  if (is_local_ && !IsLocal(address.ok() ? address->host : host)) {
    return exchange->RespondText(403, "this page is only for localhost");
  }
  if (exchange->path() == "/") {
    exchange
        ->Respond(200,
                  {{"Content-Type", "text/html; charset=utf-8"},
                   {"Cache-Control", "no-store"}},
                  PageText(nullptr))
        .IgnoreError();
    return;
  }
  if (exchange->path() == "/metrics") {
    exchange
        ->Respond(
            200, {{"Content-Type", "text/plain; version=0.0.4; charset=utf-8"}},
            writes_.MetricsText())
        .IgnoreError();
    return;
  }
  if (exchange->path() != "/events" || exchange->head().method != "GET") {
    return exchange->RespondText(404, "404 page not found");
  }
  auto stream = exchange->TakeOver(200, {{"Content-Type", "text/event-stream"},
                                         {"Cache-Control", "no-store"}});
  if (!stream.ok()) return exchange->RespondText(503, "try again");
  browsers_.push_back(std::make_unique<Browser>(*std::move(stream)));
  browsers_.back()->Send(traffic_, now_());
}

void PageServer::Tick() {
  SendNow();
  timer_->Start(kInterval);
}

void PageServer::SendNow() {
  browsers_.remove_if([](const auto& browser) { return browser->has_gone(); });
  for (const auto& browser : browsers_) browser->Send(traffic_, now_());
}

}  // namespace rafthttpctl
