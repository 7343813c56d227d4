#!/usr/bin/env bash
# Checks that the library compiles with BoringSSL, and with the newest absl,
# protobuf, libuv and OpenSSL.
set -euo pipefail
# shellcheck source=integration/platforms/checks.sh
. "$(dirname "${BASH_SOURCE[0]}")/checks.sh"

# Joins the sources of each folder.
./bazelw query --noimplicit_deps 'filter("^//.*\.cc$", kind("source file", deps(//rafthttp)))' \
  2>/dev/null | tr : / | cut -c 3- | while read -r file; do
  echo "#include \"$file\"" >>"$work/$(basename "$(dirname "$file")").cc"
done

compiler=(g++ -std=c++20 -fsyntax-only -fno-rtti -Wall -Wextra -Werror -Wno-subobject-linkage -I.)

with_boringssl() {
  mkdir "$work/debian" && protoc --cpp_out="$work/debian" raftpb/raft.proto &&
    "${compiler[@]}" -isystem "$work/debian" -isystem /usr/include/android "$work/tls.cc"
}
if [ -d /usr/include/android/openssl ]; then
  check "TLS compiles with BoringSSL" with_boringssl
else
  echo "SKIPPED: BoringSSL needs the package android-libboringssl-dev"
fi

with_newest() {
  mkdir "$work/newest" &&
    "$cache/newest/bin/protoc" --cpp_out="$work/newest" raftpb/raft.proto snap/snap.proto &&
    printf '%s\n' "$work"/*.cc | xargs -n 1 -P "$(nproc)" \
      "${compiler[@]}" -isystem "$work/newest" -isystem "$cache/newest/include"
}
if from_conda newest libabseil libprotobuf libuv nlohmann_json openssl; then
  check "the library compiles with the newest libraries" with_newest
fi
