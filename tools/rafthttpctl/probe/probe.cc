#include "tools/rafthttpctl/probe/probe.h"

#include <bpf/bpf.h>
#include <bpf/libbpf.h>

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "tools/rafthttpctl/probe/connections.h"
#include "tools/rafthttpctl/probe/go_program.h"
#include "tools/rafthttpctl/probe/raft_probe_object.h"

namespace rafthttpctl {
namespace {

constexpr char kTlsWrite[] = "crypto/tls.(*Conn).Write";
constexpr char kTlsRead[] = "crypto/tls.(*Conn).Read";
constexpr char kWrite[] = "net.(*conn).Write";
constexpr char kRead[] = "net.(*conn).Read";
constexpr char kClose[] = "net.(*conn).Close";

constexpr int kEventsMax = 100;  // of one Read

int IgnoreText(enum libbpf_print_level, const char*, va_list) { return 0; }

absl::Status KernelError(absl::string_view what, int error) {
  const std::string text =
      absl::StrCat(what, ": ", std::strerror(std::abs(error)),
                   "; this needs root and Linux 5.8, without lockdown. Without "
                   "them, use --data-dir or --watch");
  return std::abs(error) == EPERM || std::abs(error) == EACCES
             ? absl::PermissionDeniedError(text)
             : absl::UnimplementedError(text);
}

class KernelProbe final : public Probe {
 public:
  KernelProbe(int pid, Sink& sink) : pid_(pid), sink_(sink) {}
  ~KernelProbe() override {
    // For each of them, the kernel waits about 50 ms.
    std::vector<std::thread> ends;
    for (bpf_link* const link : links_) {
      ends.emplace_back([link] { bpf_link__destroy(link); });
    }
    for (std::thread& end : ends) end.join();
    ring_buffer__free(events_);
    bpf_object__close(object_);
  }

  absl::Status Start(const std::set<uint16_t>& peer_ports, bool has_tls) {
    const std::string program = absl::StrCat("/proc/", pid_, "/exe");
    const char* const write = has_tls ? kTlsWrite : kWrite;
    const char* const read = has_tls ? kTlsRead : kRead;
    const auto functions = FindGoFunctions(program, {write, read, kClose});
    if (!functions.ok()) return functions.status();
    for (const char* const name : {write, read, kClose}) {
      if (functions->count(name) == 0) {
        return absl::UnimplementedError(
            absl::StrCat("this program has no ", name));
      }
    }
    libbpf_set_print(IgnoreText);
    object_ =
        bpf_object__open_mem(kRaftProbeObject, kRaftProbeObjectBytes, nullptr);
    if (object_ == nullptr) return KernelError("cannot open the probe", errno);
    const int error = bpf_object__load(object_);
    if (error != 0) return KernelError("the kernel refuses the probe", error);
    events_ =
        ring_buffer__new(bpf_object__find_map_fd_by_name(object_, "events"),
                         OnEvent, this, nullptr);
    if (events_ == nullptr) return KernelError("cannot read the probe", errno);

    const auto attach = [&](const std::string& probe, uint64_t offset) {
      bpf_link* const link = bpf_program__attach_uprobe(
          bpf_object__find_program_by_name(object_, probe.c_str()),
          /*retprobe=*/false, pid_, program.c_str(), offset);
      if (link == nullptr) return false;
      links_.push_back(link);
      return true;
    };
    bool is_attached = attach("OnClose", functions->at(kClose).begin);
    // The returns come first: a Read that has begun already is ignored.
    for (const uint64_t offset : functions->at(read).returns) {
      is_attached = is_attached && attach("OnReadReturn", offset);
    }
    is_attached =
        is_attached &&
        attach(has_tls ? "OnTlsRead" : "OnRead", functions->at(read).begin) &&
        attach(has_tls ? "OnTlsWrite" : "OnWrite", functions->at(write).begin);
    if (!is_attached) return KernelError("cannot attach the probe", errno);
    // This comes last: the probe sees the request of each later connection.
    AddOpen(peer_ports);
    return absl::OkStatus();
  }

  bool Read() override {
    events_left_ = kEventsMax;
    return ring_buffer__consume(events_) >= 0;
  }

 private:
  // Chooses the connections of raft that are open already.
  void AddOpen(const std::set<uint16_t>& peer_ports) {
    const int map = bpf_object__find_map_fd_by_name(object_, "descriptors");
    const uint32_t yes = 1;
    for (const auto& [descriptor, connection] :
         ConnectionsOf(pid_, peer_ports)) {
      bpf_map_update_elem(map, &descriptor, &yes, BPF_ANY);
    }
  }

  // A negative result ends ring_buffer__consume after this event.
  static int OnEvent(void* self, void* data, size_t) {
    const auto& event = *static_cast<const ProbeEvent*>(data);
    auto& probe = *static_cast<KernelProbe*>(self);
    Sink& sink = probe.sink_;
    switch (event.kind) {
      case kProbeClosed:
        sink.OnClosed(event);
        break;
      default:
        sink.OnData(event,
                    {reinterpret_cast<const char*>(&event + 1), event.size});
    }
    return --probe.events_left_ > 0 ? 0 : -ECANCELED;
  }

  const int pid_;
  Sink& sink_;
  bpf_object* object_ = nullptr;
  ring_buffer* events_ = nullptr;
  int events_left_ = 0;  // of this Read
  std::vector<bpf_link*> links_;
};

}  // namespace

absl::Status HasProbes() { return absl::OkStatus(); }

absl::StatusOr<std::unique_ptr<Probe>> Probe::Attach(
    int pid, const std::set<uint16_t>& peer_ports, bool has_tls, Sink& sink) {
  auto probe = std::make_unique<KernelProbe>(pid, sink);
  const absl::Status status = probe->Start(peer_ports, has_tls);
  if (!status.ok()) return status;
  return probe;
}

}  // namespace rafthttpctl
