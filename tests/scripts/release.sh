# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# `./dev check-release`: the checks that a release needs in addition to CI. Sourced by `dev`.

readonly release_stages=(sanitizers packages benchmarks backends monitoring upgrade distribution)
declare -rA release_commits=([0.2.0]=e11019e1 [0.3.0]=5099df82)

# The tests in tests/packaging would skip themselves, which must not pass for a release check.
require_namespaces() {
  as_root unshare --mount --pid --net --fork --mount-proc true ||
    fail "check-release: the stages packages and distribution need root and Linux namespaces"
}

# build_release RELEASE: unpacks it into build/releases, and builds it unless PARLEY_PREVIOUS_BUILD
# names an existing build of 0.3.0. Sets `release_build`.
build_release() {
  local folder=build/releases/$1
  mkdir -p "$folder"
  git archive "${release_commits[$1]}" | tar -x -C "$folder"
  release_build=$folder/build
  if [[ $1 == 0.3.0 && -n ${PARLEY_PREVIOUS_BUILD:-} ]]; then
    release_build=$PARLEY_PREVIOUS_BUILD
  else
    "$folder/dev" build parley every_plugin
  fi
}

check_upgrades() {
  local release_build scripts=$PWD/build/releases/0.3.0 name
  ensure_packages python3 curl redis-tools
  verb_build
  build_release 0.2.0
  # That release has no `parley apply`.
  stage python3 -B tests/compatibility/upgrade.py "$release_build" build --case never_applied
  build_release 0.3.0
  stage python3 -B tests/compatibility/upgrade.py "$release_build" build
  # The scripts of 0.3.0 run against this source. Two of their steps expect failures that Parley now
  # prevents (docs/upgrading.md): an upgrade that is abandoned, and the exit of an emptied node.
  sed -i -e 's/"abandoned", hosts.apply(1, status=1)/"trial", hosts.apply(1, status=78)/' \
    -e '/pop(2).wait(60), 74/,/hosts.start(2)/c\        hosts.apply(0, "--renew", "kv")' \
    "$scripts/tests/compatibility/changes.py"
  stage "$scripts/tests/e2e/run_documents.sh" "$scripts" "$PWD/build" \
    docs/runbooks/{backup-restore,grow-cluster,replace-node,rotate-keys,upgrade}.md \
    docs/operating/{apply,install,links,reload}.md
  for name in first_steps changes; do
    stage python3 -B "$scripts/tests/compatibility/$name.py" build
  done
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
      monitoring)
        ensure_service prometheus
        ensure_service prometheus-alertmanager
        ensure_browser
        verb_build
        stage env PARLEY_BROWSER_TEST=incidents_test.cjs tests/e2e/dashboard/run.sh build
        ;;
      upgrade) check_upgrades ;;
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
