#!/usr/bin/env bash
# package.sh ARCHITECTURE VERSION FOLDER PROGRAM LIBRARIES LICENSE: writes the files
# of docs/install.md into FOLDER. LIBRARIES lists the static libraries in PROGRAM.
# The same input gives the same bytes.
set -euo pipefail
architecture=$1 version=$2 out=$3 program=$4 libraries=$5 license=$6
name=rafthttpctl
release=$name-$version-linux-$architecture
export LC_ALL=C SOURCE_DATE_EPOCH=946684800
umask 022
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root shares=$work/root/usr/share

# archive FOLDER FILE...
archive() {
  tar --format=gnu --owner=0 --group=0 --numeric-owner --sort=name \
    --mtime="@$SOURCE_DATE_EPOCH" -C "$1" -cf - "${@:2}"
}

run() {
  if [ "$architecture" = "$(dpkg --print-architecture)" ]; then
    "$program" "$@"
  else
    qemu-aarch64 "$program" "$@"
  fi
}

add_program() {
  install -D "$program" "$root/usr/bin/$name"
  mkdir -p "$shares"/{man/man1,bash-completion/completions} \
    "$shares"/{zsh/vendor-completions,fish/vendor_completions.d}
  run man | gzip -9n >"$shares/man/man1/$name.1.gz"
  run completion bash >"$shares/bash-completion/completions/$name"
  run completion zsh >"$shares/zsh/vendor-completions/_$name"
  run completion fish >"$shares/fish/vendor_completions.d/$name.fish"
}

# Prints the Debian packages of which the program or the image contains a part.
packages() {
  printf '%s\n' libcli11-dev libjs-chart.js ncurses-base nlohmann-json3-dev
  sed "s,^,/usr/lib*/$(uname -m)-linux-gnu*/," "$libraries" | xargs dpkg-query -S | cut -d: -f1
}

add_licenses() {
  local folder=$shares/doc/$name package list
  install -D -m 644 "$license" "$folder/copyright"
  # The files of Debian refer to these.
  cp -rL /usr/share/common-licenses "$folder/"
  cat >"$folder/NOTICE" <<NOTICE
$name is under the Apache-2.0 licence. Its kernel probe, raft_probe.bpf.c, may
also be used under the MIT licence or the GPL, version 2.

It contains parts of the Debian packages below; licenses/ has their terms. Some
are under the LGPL. To use other versions of them, build $name from its source.
"apt-get source NAME=VERSION" gets their sources.

NOTICE
  list=$(packages | sort -u)
  for package in $list; do
    install -D -m 644 "/usr/share/doc/$package/copyright" "$folder/licenses/$package"
    dpkg-query -W -f='${source:Package}=${source:Version}\n' "$package"
  done | sort -u >>"$folder/NOTICE"
}

write_deb() {
  mkdir "$root/DEBIAN"
  cat >"$root/DEBIAN/control" <<CONTROL
Package: $name
Version: $version
Architecture: $architecture
Maintainer: The rafthttp authors
Section: admin
Priority: optional
Description: inspects, tests and debugs the traffic between raft members
 It works with etcd, and with all programs that use the rafthttp library.
CONTROL
  dpkg-deb --root-owner-group -Zgzip -z6 --build "$root" "$out/$name.deb" >/dev/null
}

digest() { sha256sum "$1" | cut -c 1-64; }

# blob TYPE FILE: adds the file to the image, and prints the fields that describe it.
blob() {
  install -D -m 644 "$2" "$work/image/blobs/sha256/$(digest "$2")"
  printf '"mediaType":"application/vnd.oci.image.%s","digest":"sha256:%s","size":%s' \
    "$1" "$(digest "$2")" "$(stat -c %s "$2")"
}

# Writes an OCI image layout. manifest.json is for older versions of docker load.
write_image() {
  local layer=$work/layer config=$work/config tag=localhost/$name:$version
  # top needs descriptions of terminals and of UTF-8.
  cp -rL "$(dirname "$(dpkg-query -L ncurses-base | grep 'terminfo/x$')")" "$shares/terminfo"
  cp --parents -r /usr/lib/locale/C.utf8 "$root"
  mkdir -m 1777 "$root/tmp"
  archive "$root" tmp usr >"$layer"
  gzip -nk "$layer"
  cat >"$config" <<JSON
{"architecture":"$architecture","os":"linux",
 "config":{"Entrypoint":["/usr/bin/$name"],"Env":["PATH=/usr/bin","LANG=C.UTF-8"]},
 "rootfs":{"type":"layers","diff_ids":["sha256:$(digest "$layer")"]}}
JSON
  cat >"$work/manifest" <<JSON
{"schemaVersion":2,"mediaType":"application/vnd.oci.image.manifest.v1+json",
 "config":{$(blob config.v1+json "$config")},
 "layers":[{$(blob layer.v1.tar+gzip "$layer.gz")}]}
JSON
  cat >"$work/image/index.json" <<JSON
{"schemaVersion":2,"manifests":[{$(blob manifest.v1+json "$work/manifest"),
 "annotations":{"io.containerd.image.name":"$tag","org.opencontainers.image.ref.name":"$version"}}]}
JSON
  cat >"$work/image/manifest.json" <<JSON
[{"Config":"blobs/sha256/$(digest "$config")","RepoTags":["$tag"],
  "Layers":["blobs/sha256/$(digest "$layer.gz")"]}]
JSON
  echo '{"imageLayoutVersion":"1.0.0"}' >"$work/image/oci-layout"
  archive "$work/image" blobs index.json manifest.json oci-layout >"$out/$release.image.tar"
}

add_program
add_licenses
archive "$root" usr | gzip -n >"$out/$name.tar.gz"
archive "$root" --transform="s,^usr,$release," usr | gzip -n >"$out/$release.tar.gz"
write_deb
write_image
cd "$out"
sha256sum "$release".{tar.gz,image.tar} "$name".{deb,tar.gz} >SHA256SUMS
