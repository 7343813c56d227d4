# shellcheck shell=bash
# Functions for the scripts in this folder. .ci/run counts the lines that they print.
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit
cache=${XDG_CACHE_HOME:-$HOME/.cache}/rafthttp
work=$(mktemp -d)
failures=0
trap 'status=$?; rm -rf --one-file-system "$work"; exit $((status || failures))' EXIT

# check NAME COMMAND...: prints the output of the command only if it fails.
check() {
  if "${@:2}" >"$work/output" 2>&1; then
    echo "PASSED: $1"
  else
    cat "$work/output"
    echo "FAILED: $1"
    failures=$((failures + 1))
  fi
}

# from_conda FOLDER PACKAGE...: puts packages of conda-forge into the cache.
from_conda() {
  [ -e "$cache/$1/complete" ] && return
  micromamba create -y -q -p "$cache/$1" -c conda-forge "${@:2}" >&2 &&
    touch "$cache/$1/complete" && return
  echo "SKIPPED: micromamba is missing, or cannot get ${*:2}"
  return 1
}
