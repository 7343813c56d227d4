#!/usr/bin/env bash
# Builds the package, and runs its program where no other file exists, in its
# image, and in a bare Debian 13. There it asks a real etcd, by name and with TLS.
set -euo pipefail
# shellcheck source=integration/platforms/checks.sh
. "$(dirname "${BASH_SOURCE[0]}")/checks.sh"
./bazelw build --noshow_progress //tools/rafthttpctl:package
cd bazel-bin/tools/rafthttpctl
archive=$(grep -o 'rafthttpctl-.*\.tar\.gz' SHA256SUMS)
check "the checksums are right" sha256sum --check SHA256SUMS
check "the program has at most 22 MiB" test "$(stat -Lc %s static/rafthttpctl)" -le $((22 << 20))
if [ "$(id -u)" -ne 0 ]; then
  echo "SKIPPED: the tests of the package need root, for chroot"
  exit
fi

# asks_etcd ROOT PROGRAM. etcd has a network of its own, so its ports are free. It
# ends with the first process of its namespace.
asks_etcd() {
  local etcds=("$cache"/etcd/*/etcd)
  mkdir -p "$1/etc"
  echo '127.0.0.1 member' >"$1/etc/hosts"
  timeout -s KILL 120 unshare --net --pid --kill-child bash -es "$1" "$2" "${etcds[-1]}" <<'INSIDE'
ip link set lo up
peer=https://127.0.0.1:2380
"$3" --name m1 --data-dir "$1/data" --peer-auto-tls --listen-peer-urls $peer \
  --initial-advertise-peer-urls $peer --initial-cluster m1=$peer 2>/dev/null &
until "$3ctl" put greeting hello; do :; done
chroot "$1" "$2" members --endpoints member:2379 | grep m1
chroot "$1" "$2" members https://member:2380 --insecure-skip-tls-verify | grep m1
chroot "$1" "$2" decode /data | grep greeting
INSIDE
}

in_empty_folder() {
  mkdir "$work/empty" &&
    tar -xf "$archive" -C "$work/empty" --strip-components=2 --wildcards '*/bin/rafthttpctl' &&
    asks_etcd "$work/empty" /rafthttpctl
}
check "the program runs in an empty folder" in_empty_folder

in_image() {
  mkdir "$work/image" && tar -xf "${archive%.tar.gz}.image.tar" -C "$work/image" &&
    umoci unpack --image "$work/image:$(dpkg-deb -f rafthttpctl.deb Version)" "$work/bundle" &&
    grep '"/usr/bin/rafthttpctl"' "$work/bundle/config.json" &&
    asks_etcd "$work/bundle/rootfs" /usr/bin/rafthttpctl
}
if command -v umoci >/dev/null; then
  check "the program runs in its image" in_image
else
  echo "SKIPPED: the test of the image needs umoci"
fi

in_debian() {
  cp rafthttpctl.deb "$work/debian" && chroot "$work/debian" dpkg -i /rafthttpctl.deb &&
    asks_etcd "$work/debian" rafthttpctl
}
if timeout 300 debootstrap --variant=minbase trixie "$work/debian" >/dev/null; then
  check "the Debian package runs in a bare Debian 13" in_debian
else
  echo "SKIPPED: debootstrap is missing, or cannot get Debian 13"
fi
