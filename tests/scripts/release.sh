# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# `./dev check-release`: the checks that a release needs in addition to CI. Sourced by `dev`.

readonly release_stages=(sanitizers packages benchmarks backends upgrade distribution)
readonly previous_release=e11019e1

# The tests in tests/packaging would skip themselves, which must not pass for a release check.
require_namespaces() {
  as_root unshare --mount --pid --net --fork --mount-proc true ||
    fail "check-release: the stages packages and distribution need root and Linux namespaces"
}

# Sets up both builds for the stage `upgrade`. PARLEY_PREVIOUS_BUILD may name an existing one.
build_for_upgrade() {
  ensure_packages python3
  verb_build
  [[ -z ${PARLEY_PREVIOUS_BUILD:-} ]] || return 0
  mkdir -p build/previous
  git archive "$previous_release" | tar -x -C build/previous
  build/previous/dev build parley every_plugin
}

# check-release [STAGE...]
verb_check_release() {
  local name
  (($# > 0)) || set -- "${release_stages[@]}"
  for name in "$@"; do
    [[ $name =~ ^($(any_of "${release_stages[@]}"))$ ]] ||
      fail "check-release: expected one of ${release_stages[*]}; found '$name'"
  done
  if [[ $* =~ packages|distribution ]]; then require_namespaces; fi
  mkdir -p build
  for name in "$@"; do
    case $name in
      sanitizers) stage ./dev sanitize full ;;
      packages) stage ./dev package test ;;
      benchmarks) stage ./dev bench smoke ;;
      backends)
        ensure_packages python3
        verb_build parley every_plugin
        stage python3 -B tests/compatibility/backends.py --write
        ;;
      upgrade)
        build_for_upgrade
        stage python3 -B tests/compatibility/upgrade.py \
          "${PARLEY_PREVIOUS_BUILD:-build/previous/build}" build
        ;;
      distribution)
        ensure_packages debootstrap debian-archive-keyring iproute2 git curl jq
        say "building a clone on another distribution"
        stage tests/packaging/distribution.sh build
        ;;
    esac
  done
  if [[ $* == *packages* && -s build/skipped_package.txt ]]; then
    say "the package tests skipped these checks"
    cat build/skipped_package.txt
    record_stage "no package check is skipped" 1 "$SECONDS"
  fi
  report_stages
}
