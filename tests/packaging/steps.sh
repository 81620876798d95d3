# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# Sourced by each test in this folder, whose argument is a build directory with packages in it.
# Sets $source_dir, $build and the scratch directory $work, and reports the steps of the test.
set -euo pipefail
shopt -s inherit_errexit

source_dir=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")
build=$(realpath "${1:?expected a build directory}")
export source_dir build

fail() {
  echo "$*" >&2
  exit 1
}

skip() { echo "SKIPPED $(basename "$0"): $*"; }

make_work() {
  work=$(mktemp -d)
  trap 'rm -rf --one-file-system "$work"' EXIT
}

# isolate [UNSHARE_OPTION...]: restarts the test as root with its own mounts and processes, so that
# none of them outlives it. Skips the test if this machine does not allow that.
isolate() {
  work=${PARLEY_ISOLATED_IN:-}
  [[ -z $work ]] || return 0
  local root=() unshare=(unshare --mount --pid --fork --kill-child --mount-proc) status=0
  ((EUID == 0)) || root=(sudo)
  if ! "${root[@]}" "${unshare[@]}" --net true; then
    skip "needs root and Linux namespaces"
    exit 0
  fi
  work=$(mktemp -d)
  trap : TERM # The test inside gets the signal too, and its files must still be removed.
  "${root[@]}" env "PATH=$PATH:/usr/sbin:/sbin" "PARLEY_ISOLATED_IN=$work" \
    "${unshare[@]}" "$@" "$0" "$build" || status=$?
  "${root[@]}" rm -rf --one-file-system "$work"
  exit "$status"
}

# step DESCRIPTION COMMAND...: ends the test at the first command that fails, and only then shows
# the output. The command runs in a subshell.
step() {
  local description=$1 start=$SECONDS
  shift
  ("$@") >"$work/step.log" 2>&1 &
  if ! wait $!; then
    tail -n 60 "$work/step.log"
    find "$work" -maxdepth 2 -path "$work/logs/*" -exec tail -v -n 20 {} +
    fail "FAILED: $description"
  fi
  echo "ok: $description ($((SECONDS - start)) s)"
}

# prints TEXT COMMAND...: the command must succeed, and its output must contain the text.
prints() {
  local output
  output=$("${@:2}" 2>&1) || { echo "${*:2}: failed: $output" && return 1; }
  [[ $output == *"$1"* ]] || { echo "${*:2}: expected '$1', found '$output'" && return 1; }
}

# refuses TEXT COMMAND...: the command must fail, and its output must contain the text.
refuses() {
  local output
  if output=$("${@:2}" 2>&1); then fail "${*:2}: expected a failure, found '$output'"; fi
  [[ $output == *"$1"* ]] || fail "${*:2}: expected '$1', found '$output'"
}

# eventually COMMAND...: repeats the command until it succeeds, for at most two minutes.
eventually() {
  local deadline=$((SECONDS + 120))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < deadline)) || { "$@" && return; } || fail "gave up waiting for: $*"
    sleep 0.2
  done
}

# available PROGRAM...: whether all of them are on the PATH.
available() { type -P "$@" >/dev/null; }

# Makes $work/parley.git from the files as they are now, also those that are not committed.
make_repository() {
  local git=(git --git-dir "$work/parley.git" --work-tree "${source_dir:?}")
  git init -q --bare --initial-branch main "$work/parley.git"
  "${git[@]}" add --all
  "${git[@]}" -c user.name=test -c user.email=test@parley.invalid commit -q -m test
}
