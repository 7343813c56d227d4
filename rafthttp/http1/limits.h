#ifndef RAFTHTTP_HTTP1_LIMITS_H_
#define RAFTHTTP_HTTP1_LIMITS_H_

#include <cstddef>
#include <cstdint>

namespace rafthttp::http1 {

// Limits on what one peer can make us store or read. Every length from the wire
// is checked against a limit before it is used.
struct Limits {
  // etcd's heads have less than 1 KiB, unless a member has many peer URLs.
  size_t head_bytes_max = 64 << 10;
  // etcd sends about ten headers.
  size_t headers_max = 128;
  // Long enough for "X-Min-Cluster-Version" and for headers that proxies add.
  size_t header_name_bytes_max = 256;
  // Long enough for the X-PeerURLs of a member with a hundred long URLs.
  size_t header_value_bytes_max = 16 << 10;
  // The longest path that we serve is /raft/stream/msgapp/<16 digits>. Other
  // paths are answered with 404.
  size_t target_bytes_max = 8 << 10;
  // A body that is collected in memory: /members, /version and error texts.
  // Streams and snapshots are not collected.
  size_t body_bytes_max = 1 << 20;
  // Size of one chunk. Go writes each frame as one chunk, and a frame has at
  // most 512 MiB. We allocate nothing for the announced size.
  uint64_t chunk_bytes_max = uint64_t{1} << 30;
  // No known peer sends chunk extensions or trailers. Both are skipped.
  size_t chunk_extension_bytes_max = 256;
  size_t trailer_bytes_max = 4 << 10;
  // Number of interim (1xx) responses before the final response.
  int interim_responses_max = 8;
};

}  // namespace rafthttp::http1

#endif  // RAFTHTTP_HTTP1_LIMITS_H_
