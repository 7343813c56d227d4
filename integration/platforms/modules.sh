#!/usr/bin/env bash
# Checks our MODULE.bazel with Bazel 9, as a consumer with two lines uses it.
#
# It uses no registry, so each other module is a stand-in with empty targets. Bazel
# loads all that //rafthttp needs, but compiles nothing; libraries.sh does that.
set -euo pipefail
# shellcheck source=integration/platforms/checks.sh
. "$(dirname "${BASH_SOURCE[0]}")/checks.sh"
from_conda bazel-9.0 bazel=9.0 || exit 0

mkdir "$work/consumer" "$work/registry"
cat >"$work/consumer/MODULE.bazel" <<MODULE
bazel_dep(name = "rafthttp")
local_path_override(module_name = "rafthttp", path = "$PWD")
MODULE

flags=(--registry="file://$work/registry")
# Bazel's own modules come first. Asking for any other module fails the check.
for module in apple_support buildozer platforms rules_java rules_license \
  rules_python zlib abseil-cpp bazel_skylib boringssl libuv nlohmann_json protobuf rules_cc \
  rules_shell; do
  mkdir "$work/$module"
  echo "module(name = '$module')" >"$work/$module/MODULE.bazel"
  flags+=(--override_module="$module=$work/$module")
done

# targets FOLDER NAME...
targets() {
  mkdir -p "$work/$1"
  for name in "${@:2}"; do echo "filegroup(name = '$name')"; done >>"$work/$1/BUILD"
}
targets boringssl crypto ssl
targets libuv libuv
targets nlohmann_json json
targets protobuf protobuf
grep -rhoE --include=BUILD.bazel --include=cc.bzl 'absl//absl/[a-z_:]+' bazel rafthttp raftpb snap |
  sed -E 's,.*/,,; s,^[^:]*$,&:&,' | sort -u | while IFS=: read -r package name; do
  targets "abseil-cpp/absl/$package" "$name"
done

# rules FILE RULE...: these rules only keep their dependencies.
rules() {
  targets "$(dirname "$1")"
  printf 'def %s(name, srcs = [], deps = [], **kwargs):
    native.filegroup(name = name, srcs = srcs + deps)\n' "${@:2}" >"$work/$1"
}
rules rules_cc/cc/defs.bzl cc_binary cc_library cc_test
for rule in protobuf/bazel/{cc_,}proto_library rules_shell/shell/sh_{binary,test}; do
  rules "$rule.bzl" "$(basename "$rule")"
done

cd "$work/consumer"
load() {
  JAVA_HOME=$cache/bazel-9.0/lib/jvm "$cache/bazel-9.0/bin/bazel" --ignore_all_rc_files \
    --output_user_root="$work/bazel" query "${flags[@]}" --noimplicit_deps "deps(@rafthttp//$1)"
}
names_lines_for() { grep "override_repo.*\"$2\"" <(load "$1" 2>&1); }
check "Bazel 9 loads the transport without the modules of the tools" load rafthttp
check "the Inspector says how to add gRPC" names_lines_for rafthttp/inspect grpc
