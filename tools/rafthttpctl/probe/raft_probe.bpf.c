// SPDX-License-Identifier: (Apache-2.0 OR MIT OR GPL-2.0-only)
//
// Copies what a Go program sends and receives over chosen connections, before
// it is encrypted and after it was decrypted. The kernel runs these functions
// when the process enters or leaves Read and Write of crypto/tls.Conn, or of
// net.conn if there is no TLS. They only read its memory.
//
// The kernel lets only programs under the GPL read a process's memory. So this
// file, unlike the rest of the repository, may also be used under that licence
// or the MIT licence. It is not linked with any other file.

#include "tools/rafthttpctl/probe/raft_probe.h"

#include <bpf/bpf_helpers.h>
#include <linux/bpf.h>
#include <linux/ptrace.h>

char kLicense[] SEC("license") = "Dual MIT/GPL";

// Go's registers for arguments, results and the current goroutine.
#if defined(__x86_64__)
typedef struct pt_regs Registers;
#define ARGUMENT_1(registers) ((registers)->rax)
#define ARGUMENT_2(registers) ((registers)->rbx)
#define ARGUMENT_3(registers) ((registers)->rcx)
#define GOROUTINE(registers) ((registers)->r14)
#elif defined(__aarch64__)
typedef struct user_pt_regs Registers;
#define ARGUMENT_1(registers) ((registers)->regs[0])
#define ARGUMENT_2(registers) ((registers)->regs[1])
#define ARGUMENT_3(registers) ((registers)->regs[2])
#define GOROUTINE(registers) ((registers)->regs[28])
#endif

// Larger data is copied in pieces. An event takes the smallest of these sizes
// that suffices, because the kernel wants to know them in advance.
#define SMALL_BYTES 512
#define MEDIUM_BYTES 4096
#define LARGE_BYTES 16384
// Enough for what Go writes or reads at once.
#define PIECES_MAX 1024

struct {
  __uint(type, BPF_MAP_TYPE_HASH);
  __uint(max_entries, 65536);
  __type(key, __u64);
  __type(value, struct ProbeConnection);
} connections SEC(".maps");

// Calls of Read that have not returned, by goroutine.
struct Reading {
  __u64 connection;
  __u64 buffer;
};
struct {
  __uint(type, BPF_MAP_TYPE_HASH);
  __uint(max_entries, 65536);
  __type(key, __u64);
  __type(value, struct Reading);
} readings SEC(".maps");

struct {
  __uint(type, BPF_MAP_TYPE_RINGBUF);
  __uint(max_entries, 16 << 20);
} events SEC(".maps");

#define WORD(a, b, c, d, e, f, g, h)                                    \
  ((__u64)(a) | (__u64)(b) << 8 | (__u64)(c) << 16 | (__u64)(d) << 24 | \
   (__u64)(e) << 32 | (__u64)(f) << 40 | (__u64)(g) << 48 | (__u64)(h) << 56)

// The connections of raft that were open before the probe, by descriptor.
struct {
  __uint(type, BPF_MAP_TYPE_HASH);
  __uint(max_entries, 4096);
  __type(key, __s32);
  __type(value, __u32);
} descriptors SEC(".maps");

static __always_inline __u64 ReadWord(__u64 address) {
  __u64 word = 0;
  bpf_probe_read_user(&word, sizeof(word), (const void*)address);
  return word;
}

// Returns the descriptor of a Go net.conn; -1 if `address` is something else.
// It begins with a pointer to a net.netFD, where the descriptor, the family and
// the type of the socket stand at these places.
static __always_inline __s32 DescriptorOf(__u64 address) {
  const __u64 socket = ReadWord(address);
  const __u64 family = ReadWord(socket + 56);
  const int is_tcp = (family == 2 /* AF_INET */ || family == 10) &&
                     ReadWord(socket + 64) == 1 /* SOCK_STREAM */;
  return is_tcp ? (__s32)ReadWord(socket + 16) : -1;
}

#define SEND_PIECE(bytes_max)                                             \
  do {                                                                    \
    struct {                                                              \
      struct ProbeEvent head;                                             \
      char data[bytes_max];                                               \
    }* event = bpf_ringbuf_reserve(&events, sizeof(*event), 0);           \
    if (!event) return;                                                   \
    event->head = *head;                                                  \
    if (bpf_probe_read_user(event->data, size, (const void*)from) == 0) { \
      bpf_ringbuf_submit(event, BPF_RB_NO_WAKEUP);                        \
    } else {                                                              \
      bpf_ringbuf_discard(event, BPF_RB_NO_WAKEUP);                       \
    }                                                                     \
  } while (0)

// If there is no room, the offset of the next event shows that data is missing.
static __always_inline void SendPiece(const struct ProbeEvent* head,
                                      __u64 from) {
  __u32 size = head->size;
  if (size <= SMALL_BYTES) {
    SEND_PIECE(SMALL_BYTES);
  } else if (size <= MEDIUM_BYTES) {
    SEND_PIECE(MEDIUM_BYTES);
  } else if (size <= LARGE_BYTES) {
    SEND_PIECE(LARGE_BYTES);
  }
}

static __always_inline void Copy(__u64 connection,
                                 struct ProbeConnection* known, __u32 kind,
                                 __u64 from, __u64 size) {
  __u64* const total = kind == kProbeWritten ? &known->written : &known->read;
  struct ProbeEvent head = {.nanoseconds = bpf_ktime_get_ns(),
                            .connection = connection,
                            .offset = *total,
                            .descriptor = known->descriptor,
                            .kind = kind,
                            .begins_call = 1};
  *total += size;
  for (int piece = 0; piece < PIECES_MAX && size > 0; ++piece) {
    head.size = size < LARGE_BYTES ? size : LARGE_BYTES;
    SendPiece(&head, from);
    from += head.size;
    size -= head.size;
    head.offset += head.size;
    head.begins_call = 0;
  }
}

// Returns the connection at `address`, and adds a new one. Returns null if
// there is none.
static __always_inline struct ProbeConnection* Know(__u64 address) {
  struct ProbeConnection* const known =
      bpf_map_lookup_elem(&connections, &address);
  if (known) return known;
  const __s32 descriptor = DescriptorOf(address);
  if (descriptor < 0) return 0;
  const struct ProbeConnection connection = {.descriptor = descriptor};
  bpf_map_update_elem(&connections, &address, &connection, BPF_NOEXIST);
  return bpf_map_lookup_elem(&connections, &address);
}

// The same for the net.conn under a crypto/tls.Conn, and sets `address` to it.
// Each layer begins with, or contains, an interface or a pointer to the next
// one. etcd adds up to two layers of its own.
static __always_inline struct ProbeConnection* Below(__u64* address) {
  __u64 layer = ReadWord(*address + 8);
  for (int i = 0; i < 3; ++i) {
    const __u64 candidates[2] = {layer, ReadWord(layer)};
    for (int j = 0; j < 2; ++j) {
      *address = candidates[j];
      struct ProbeConnection* const known = Know(*address);
      if (known) return known;
    }
    layer = ReadWord(layer + 8);
  }
  return 0;
}

// Whether a connection is, or becomes, one of raft: each of them begins with a
// request for /raft.
static __always_inline int IsRaft(struct ProbeConnection* known, __u64 data) {
  if (known->is_raft) return 1;
  const __s32 descriptor = known->descriptor;
  if (bpf_map_lookup_elem(&descriptors, &descriptor)) {
    known->is_raft = 1;
    return 1;
  }
  // "GET /raft" and "POST /raft" are longer than a word.
  const __u64 begin = ReadWord(data);
  known->is_raft =
      (begin == WORD('G', 'E', 'T', ' ', '/', 'r', 'a', 'f') &&
       ReadWord(data + 1) == WORD('E', 'T', ' ', '/', 'r', 'a', 'f', 't')) ||
      (begin == WORD('P', 'O', 'S', 'T', ' ', '/', 'r', 'a') &&
       ReadWord(data + 2) == WORD('S', 'T', ' ', '/', 'r', 'a', 'f', 't'));
  return known->is_raft;
}

static __always_inline int BeginWriting(Registers* registers, __u64 connection,
                                        struct ProbeConnection* known) {
  const __u64 data = ARGUMENT_2(registers);
  if (known && IsRaft(known, data)) {
    Copy(connection, known, kProbeWritten, data, ARGUMENT_3(registers));
  }
  return 0;
}

static __always_inline int BeginReading(Registers* registers, __u64 connection,
                                        struct ProbeConnection* known) {
  if (!known) return 0;
  const __u64 goroutine = GOROUTINE(registers);
  const struct Reading reading = {.connection = connection,
                                  .buffer = ARGUMENT_2(registers)};
  bpf_map_update_elem(&readings, &goroutine, &reading, BPF_ANY);
  return 0;
}

SEC("uprobe")
int OnWrite(Registers* registers) {
  const __u64 address = ARGUMENT_1(registers);
  return BeginWriting(registers, address, Know(address));
}

SEC("uprobe")
int OnTlsWrite(Registers* registers) {
  __u64 address = ARGUMENT_1(registers);
  struct ProbeConnection* const known = Below(&address);
  return BeginWriting(registers, address, known);
}

SEC("uprobe")
int OnRead(Registers* registers) {
  const __u64 address = ARGUMENT_1(registers);
  return BeginReading(registers, address, Know(address));
}

SEC("uprobe")
int OnTlsRead(Registers* registers) {
  __u64 address = ARGUMENT_1(registers);
  struct ProbeConnection* const known = Below(&address);
  return BeginReading(registers, address, known);
}

// At each return instruction of Read.
SEC("uprobe")
int OnReadReturn(Registers* registers) {
  const __u64 goroutine = GOROUTINE(registers);
  const struct Reading* const found =
      bpf_map_lookup_elem(&readings, &goroutine);
  if (!found) return 0;
  const struct Reading reading = *found;
  bpf_map_delete_elem(&readings, &goroutine);
  struct ProbeConnection* const known =
      bpf_map_lookup_elem(&connections, &reading.connection);
  const __s64 size = ARGUMENT_1(registers);
  if (known && size > 0 && IsRaft(known, reading.buffer)) {
    Copy(reading.connection, known, kProbeRead, reading.buffer, size);
  }
  return 0;
}

SEC("uprobe")
int OnClose(Registers* registers) {
  const __u64 address = ARGUMENT_1(registers);
  // The next connection may get the same number.
  const __s32 descriptor = DescriptorOf(address);
  bpf_map_delete_elem(&descriptors, &descriptor);
  const struct ProbeConnection* const known =
      bpf_map_lookup_elem(&connections, &address);
  if (!known) return 0;
  const __u32 was_raft = known->is_raft;
  bpf_map_delete_elem(&connections, &address);
  if (!was_raft) return 0;
  struct ProbeEvent* const event =
      bpf_ringbuf_reserve(&events, sizeof(*event), 0);
  if (!event) return 0;
  *event = (struct ProbeEvent){.nanoseconds = bpf_ktime_get_ns(),
                               .connection = address,
                               .kind = kProbeClosed};
  bpf_ringbuf_submit(event, BPF_RB_NO_WAKEUP);
  return 0;
}
