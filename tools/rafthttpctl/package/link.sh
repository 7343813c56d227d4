#!/usr/bin/env bash
# link.sh ARCHITECTURE PROGRAM LIST ARCHIVE...: links our archives and Debian's
# static libraries. Writes the names of the latter to LIST.
set -euo pipefail
architecture=$1 program=$2 list=$3
shift 3
case $architecture in
  amd64) compiler=x86_64-linux-gnu-g++ foreign=AArch64 ;;
  arm64) compiler=aarch64-linux-gnu-g++ foreign=X86 ;;
  *) echo "link.sh: unknown architecture $architecture" >&2 && exit 2 ;;
esac

read -ra libraries <<<"-lgrpc++_reflection -llz4 -lresolv $(pkg-config --static --libs-only-l \
  grpc++ protobuf absl_flat_hash_set absl_random_random absl_statusor capstone libbpf \
  libuv-static libzstd ncursesw raft yaml-0.1)"
# Capstone has 4 MB of tables for other processors. With a null pointer in their
# place, it reports that it does not know them.
unused=()
for processor in "$foreign" ARM EVM M680X M68K Mips PPC Sparc SystemZ TMS320C64x XCore; do
  unused+=("-Wl,--defsym=${processor}_global_init=0,--defsym=${processor}_option=0")
done

# The linker warns of each function that static_libc.cc has made safe.
"$compiler" -static -s -o "$program" -Wl,--gc-sections,--trace "${unused[@]}" \
  ${RAFTHTTP_LIBRARIES:+"-L$RAFTHTTP_LIBRARIES"} \
  -Wl,--whole-archive "$@" -Wl,--no-whole-archive \
  -Wl,--start-group "${libraries[@]}" -Wl,--end-group \
  2> >(grep -vE "in statically linked applications|: in function " >&2) |
  sed -n 's,^/.*/\(lib[^/]*\.a\)$,\1,p' | sort -u >"$list"
