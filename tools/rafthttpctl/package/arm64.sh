#!/usr/bin/env bash
# Builds //tools/rafthttpctl:package for arm64, on Debian for x86-64. Debian's
# libraries for arm64 are unpacked into the cache folder, not installed.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."
for tool in aarch64-linux-gnu-g++ qemu-aarch64; do
  command -v "$tool" >/dev/null && continue
  echo "arm64.sh: first type: sudo apt-get install g++-aarch64-linux-gnu qemu-user" >&2
  exit 1
done
root=${XDG_CACHE_HOME:-$HOME/.cache}/rafthttp/arm64
packages=(lib{absl,bpf,c-ares,capstone,elf,grpc,grpc++,lz4,ncurses,protobuf}-dev
  lib{raft,re2,ssl,uv1,yaml,zstd}-dev zlib1g-dev)

rm -rf "$root"
mkdir -p "$root/lists/partial"
apt() {
  apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o APT::Sandbox::User=root \
    -o Dir::State::Lists="$root/lists" -o Dir::State::Status=/dev/null -o Dir::Cache="$root" "$@"
}
apt update
(cd "$root" && apt download "${packages[@]}")
for package in "$root"/*.deb; do dpkg-deb -x "$package" "$root"; done

# All other headers are the same as the installed ones.
headers=$root/usr/include/aarch64-linux-gnu
exec ./bazelw build //tools/rafthttpctl:package --define=architecture=arm64 \
  --repo_env=CC=aarch64-linux-gnu-gcc --action_env=CPLUS_INCLUDE_PATH="$headers" \
  --action_env=RAFTHTTP_LIBRARIES="$root/usr/lib/aarch64-linux-gnu" \
  --action_env=RAFTHTTP_MACHINE=aarch64 --copt=-Wno-psabi "$@"
