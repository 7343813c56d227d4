#include "tools/rafthttpctl/verbs/tail.h"

#include <unistd.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "CLI/CLI.hpp"
#include "absl/status/status.h"
#include "tools/rafthttpctl/diagnostics.h"
#include "tools/rafthttpctl/source/status_poller.h"
#include "tools/rafthttpctl/source/tail_session.h"
#include "tools/rafthttpctl/verbs/record_flags.h"
#include "tools/rafthttpctl/verbs/source_flags.h"
#include "tools/rafthttpctl/view/quiet_text.h"

namespace rafthttpctl {
namespace {

struct TailFlags {
  SourceFlags source;
  std::optional<uint64_t> count;
  std::optional<absl::Duration> duration;
  RecorderFlags recorder;
  RecordFlags record;
};

ExitCode RunTail(const CommonOptions& common, TailFlags flags) {
  TailSession::Options options;
  options.count = flags.count;
  options.duration = flags.duration;
  options.timeout = common.time_left();
  options.printer.is_json = common.write_out == WriteOut::kJson;
  options.printer.uses_color = common.uses_color;
  if (isatty(STDOUT_FILENO) != 0) {
    options.printer.render_text =
        [text = QuietText({.uses_color = common.uses_color})](
            const nlohmann::ordered_json& record) mutable {
          return text.Render(record);
        };
  }
  const absl::Status status = ReadRecordFlags(
      flags.record, common, options.printer.record, options.printer.filter);
  if (!status.ok()) return Fail(status);
  const bool wants_raw = options.printer.record.payload == PayloadMode::kBase64;
  auto seat = PrepareSource(common, flags.source, options.printer, wants_raw);
  if (!seat.ok()) return Fail(seat.status());
  TailSession session(std::move(options));
  const absl::Status recorded = OpenRecorder(flags.recorder, session.printer());
  if (!recorded.ok()) return Fail(recorded);
  std::unique_ptr<StatusPoller> etcd;
  if (!flags.recorder.path.empty() && !common.endpoints.empty() &&
      flags.source.replay.empty()) {
    // A learner's messages do not show which member is slow. `report` does.
    etcd = std::make_unique<StatusPoller>(session, common);
  }
  return RunSource(common, flags.source, session, *std::move(seat), wants_raw);
}

}  // namespace

void AddTail(CLI::App& app, const CommonOptions& common, RunVerb& run) {
  CLI::App* verb = app.add_subcommand("tail", "print decoded raft traffic");
  verb->fallthrough();
  auto flags = std::make_shared<TailFlags>();
  AddSourceFlags(*verb, flags->source);
  AddNumberFlag(*verb, "--count", flags->count, "stop after N messages",
                /*least=*/1);
  AddDurationFlag(*verb, "--duration", flags->duration, "stop after this time");
  AddRecorderFlags(*verb, flags->recorder);
  AddRecordFlags(*verb, flags->record);
  verb->footer(
      "Examples:\n"
      "  rafthttpctl tail          follows the member on this host\n"
      "  rafthttpctl tail --data-dir /var/lib/etcd --from-start -w json\n"
      "  sudo rafthttpctl tail --pid  shows the raft messages themselves\n"
      "  rafthttpctl tail --watch --endpoints a:2379,b:2379 --key /jobs/\n"
      "  rafthttpctl tail --learner --endpoints a:2379,b:2379 --committed\n"
      "  rafthttpctl tail --stream http://127.0.0.1:2380 --id 2a7c96ad52bc3e9\n"
      "  rafthttpctl tail --inspect unix:///run/myraft/inspect.sock\n"
      "  rafthttpctl tail --record night.zst\n"
      "  rafthttpctl tail --replay night.zst --speed 10 --type MsgVote\n"
      "\n"
      "--pid copies the messages in the kernel, where etcd encrypts and "
      "decrypts\n"
      "them. It needs root and Linux 5.8. etcd goes on as it is.\n"
      "\n"
      "--learner adds a learner to the cluster and removes it at the end, "
      "also\n"
      "on SIGINT and SIGTERM. While it is there, the cluster version cannot\n"
      "rise, and no other member can join. A learner has no vote. Do not "
      "promote\n"
      "it: it cannot refuse, and leaves at once. Ctrl-Z stops only the "
      "output.\n"
      "\n"
      "Exit codes: 0 done, 1 a gap or a promotion, 2 usage, 3 unreachable,\n"
      "4 TLS or authorization, 5 another cluster or member, or removed.\n"
      "Common flags: rafthttpctl --help");
  verb->callback([&common, &run, flags] {
    run = [&common, flags] { return RunTail(common, *flags); };
  });
}

}  // namespace rafthttpctl
