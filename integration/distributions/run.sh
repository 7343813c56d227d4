#!/usr/bin/env bash
# run.sh SUITE [FOLDER]: checks that this project builds on a Debian release.
#
# Makes a bare system, such as `trixie` or `bookworm`, and types the two commands
# of the README in it. The last line
# is `N passed, N failed`. It counts the demo and each test. The system is
# deleted at the end, unless FOLDER is given: then a later run continues there.
# Needs root, debootstrap and 15 GB of space.
set -euo pipefail
suite=${1:?"usage: run.sh SUITE [FOLDER]"}
root=${2:-$(mktemp -d)}
source=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)

clean_up() {
  umount -q -R "$root/dev" "$root/proc" "$root/sys" || true
  # Never delete through a mount that is still there.
  [ $# -gt 1 ] || rm -rf --one-file-system "$root"
}
trap 'clean_up "$@"' EXIT

if [ ! -e "$root/etc/debian_version" ]; then
  debootstrap --variant=minbase --include=ca-certificates "$suite" "$root"
fi
cp /etc/resolv.conf "$root/etc/"
# The lists of a mirror that is no longer updated count as expired.
echo 'Acquire::Check-Valid-Until "false";' >"$root/etc/apt/apt.conf.d/90mirror"
# Debian's installer writes this, debootstrap does not.
echo '127.0.0.1 localhost' >"$root/etc/hosts"
mount -t proc proc "$root/proc"
mount --rbind --make-rslave /sys "$root/sys"
mount --rbind --make-rslave /dev "$root/dev"
rm -rf "$root/srv/rafthttp"
mkdir "$root/srv/rafthttp"
git -C "$source" archive HEAD | tar -x -C "$root/srv/rafthttp"

# inside COMMAND...: types a command in the project's folder.
inside() {
  env -i HOME=/root TERM="${TERM:-dumb}" LANG=C.UTF-8 \
    PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    ${http_proxy:+http_proxy="$http_proxy"} \
    chroot "$root" /bin/sh -c 'cd /srv/rafthttp && exec "$@"' sh "$@"
}

passed=0 failed=0
if inside ./bazelw run //tools/rafthttpctl -- demo; then
  passed=1
else
  failed=1
fi
results=$root/results
inside ./bazelw test //... --keep_going --noshow_progress | tee "$results" || true
count() { grep -cE "^//[^ ]+ +(\(cached\) )?($1)" "$results" || true; }
passed=$((passed + $(count PASSED)))
failed=$((failed + $(count 'FAILED|TIMEOUT|NO STATUS')))
inside bazel shutdown || true
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ] && [ "$passed" -gt 1 ]
