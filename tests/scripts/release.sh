# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# What each job of `./dev check-release` does. check_release.py chooses the jobs, and remembers
# their results. Sourced by `dev`.

declare -rA release_commits=([0.2.0]=e11019e1 [0.3.0]=5099df82 [0.4.0]=9cfddc7e [0.5.0]=36a48179)

# The tests in tests/packaging would skip themselves, which must not pass for a release check.
require_namespaces() {
  as_root unshare --mount --pid --net --fork --mount-proc true ||
    fail "the stages packages and distribution need root and Linux namespaces"
}

# release_build RELEASE [DEFAULT]: prints its build folder. A variable such as PARLEY_BUILD_0_4_0
# names an existing one, and PARLEY_PREVIOUS_BUILD one of 0.3.0. The test of the chart calls it too.
release_build() {
  local variable=PARLEY_BUILD_${1//./_}
  if [[ $1 == 0.3.0 && -z ${!variable:-} ]]; then variable=PARLEY_PREVIOUS_BUILD; fi
  echo "${!variable:-${2:-build/releases/$1/build}}"
}

# These releases were written for Debian's own GCC and CMake, which their `dev` installs.
build_release() {
  local folder=build/releases/$1
  mkdir -p "$folder"
  git archive "${release_commits[$1]}" | tar -x -C "$folder"
  if [[ $(release_build "$1") == "$folder/build" ]]; then
    PATH=/usr/bin:$PATH CC=/usr/bin/cc CXX=/usr/bin/c++ "$folder/dev" build parley every_plugin
  fi
}

# The scripts of earlier releases run against this source. Edit one only where it expects a result
# that CHANGELOG.md lists as corrected.
correct_old_scripts() {
  local of_0_3_0=build/releases/0.3.0/tests/compatibility
  local of_0_4_0=build/releases/0.4.0/tests/compatibility
  # Parley now prevents an upgrade that is abandoned, and the exit of an emptied node.
  sed -i -e 's/"abandoned", hosts.apply(1, status=1)/"trial", hosts.apply(1, status=78)/' \
    -e '/pop(2).wait(60), 74/,/hosts.start(2)/c\        hosts.apply(0, "--renew", "kv")' \
    "$of_0_3_0/changes.py"
  # A node that has lost its revision fetches it from a peer, instead of exiting.
  sed -i '/"revision is missing", hosts.parley(0, "run"/d' {"$of_0_3_0","$of_0_4_0"}/changes.py
  # A store that a majority has founded stops when the absent founder brings another history.
  sed -i '/"r1 meets r0"/,/"GET first", "2"/{/"r1 meets r0"/!d}' "$of_0_4_0/changes.py"
  # A pause needs a quorum instead of every node, so its errors no longer name absent nodes.
  sed -i -E '/expect\("(by r|not confirmed).*"CLIENT (PAUSE 0|UNPAUSE)"/d' \
    "$of_0_4_0/notifications.py"
  # A founder may compile its own build of a plugin.
  sed -i '/def test_a_founder_whose_build_differs_beyond/,/from another source/d' \
    "$of_0_4_0/plugin_upgrades.py"
  # The backend template is now a Raft. The script edits the text of the templates, so 0.4.0 writes
  # them, and they are built against the present headers.
  local of_old
  of_old=$(realpath "$(release_build 0.4.0)")
  sed -i "/\"plugins\", \"new\"/s|prefix|Path(r\"$of_old\")|" "$of_0_4_0/plugin_upgrades.py"
}

# The same for the manual of 0.5.0. Its commands stay as they are.
correct_old_manual() {
  local docs=build/releases/0.5.0/docs
  # Two messages were reworded.
  sed -i 's/tls, not private, clock drift at most 200000ppm/tls, .../' "$docs/guide/compose.md"
  sed -i 's/r1: limits of a full store: /r1: guaranteed size limits: /' "$docs/guide/log.md"
  # The prover now finds the lemma that the tutorial lacks at first.
  sed -i -e '59{/exit: 1/d}' -e '67,70c proved: OneLeader ...\n...' "$docs/tutorials/proof.md"
}

prepare_upgrades() {
  local release
  ensure_tools_of all
  build_whole_units parley parley_node every_plugin parley_torture
  for release in "${!release_commits[@]}"; do build_release "$release"; done
  correct_old_scripts
  correct_old_manual
}

# run_manual RELEASE: runs the pages that the release tested. They keep its order, since some pages
# of 0.4.0 use the files of earlier ones.
run_manual() {
  local old=$PWD/build/releases/$1 pages
  mapfile -t pages < <(cd "$old" && shopt -s nullglob &&
    printf '%s\n' *.md {docs,docs/*,oracle,apps/kv}/*.md apps/examples/*/README.md |
    grep -v ^docs/codes/ | LC_ALL=C sort)
  "$old/tests/e2e/run_documents.sh" "$old" "$PWD/build" "${pages[@]}"
}

# run_first_steps RELEASE: these scripts use `raft` as their example of a backend that does not
# exist, so they get a copy of the build without that plugin.
run_first_steps() {
  local copy=build/releases/without_raft
  rm -rf "$copy"
  mkdir "$copy"
  cp -a --link build/{bin,lib,plugins,share} "$copy"
  rm "$copy/plugins/backend/raft.so"
  /usr/bin/python3 -B "build/releases/$1/tests/compatibility/first_steps.py" "$copy"
}

# run_script_of_0_4_0 NAME: with the arguments that the tests of that release gave it.
run_script_of_0_4_0() {
  local script=build/releases/0.4.0/tests/compatibility/$1.py arguments
  local reworded=test_a_rebuilt_file_waits_for_an_apply
  case $1 in
    changes | losses) arguments=("$PWD/build") ;;
    plugin_upgrades)
      echo "SKIPPED $reworded, which compares the wording of a message"
      mapfile -t arguments < <(grep -o 'test_\w*(self)' "$script" | grep -v "$reworded" |
        sed 's/\(.*\)(self)/UpgradeTest.\1/')
      arguments=("$PWD/build" "${arguments[@]}")
      ;;
    hierarchy) arguments=("$PWD/build" 8) ;;
    notifications) arguments=(--build "$PWD/build") ;;
    follows) arguments=(--build "$PWD/build" --seeds 8) ;;
    failover)
      # The script takes node-redis 5 from the last folder.
      local -x NODE_PATH=$PWD/build/node_clients/node_modules
      NODE_PATH+=:$PWD/build/node_previous_clients/node_modules
      arguments=(--build "$PWD/build" --faults kill)
      ;;
    applications) arguments=(--build "$PWD/build" --jobs 600 redis-py bullmq) ;;
    backends) arguments=(--build "$PWD/build" --cluster simulated --jobs 1) ;;
    *) fail "release-job: release 0.4.0 ran no script '$1'" ;;
  esac
  /usr/bin/python3 -B "$script" "${arguments[@]}"
}

# upgrade_job documents | first_steps | changes | RELEASE manual | 0.4.0 scripts NAME | RELEASE CASE
upgrade_job() {
  local old=$PWD/build/releases/0.3.0
  case $* in
    *' manual') run_manual "$1" ;;
    '0.4.0 scripts first_steps') run_first_steps 0.4.0 ;;
    '0.4.0 scripts '*) run_script_of_0_4_0 "$3" ;;
    documents)
      "$old/tests/e2e/run_documents.sh" "$old" "$PWD/build" \
        docs/runbooks/{backup-restore,grow-cluster,replace-node,rotate-keys,upgrade}.md \
        docs/operating/{apply,install,links,reload}.md
      ;;
    first_steps) run_first_steps 0.3.0 ;;
    changes) /usr/bin/python3 -B "$old/tests/compatibility/changes.py" build ;;
    *)
      /usr/bin/python3 -B tests/compatibility/upgrade.py "$(release_build "$1")" build --case "$2"
      ;;
  esac
}

# prepare_jobs STAGE [SANITIZER_BUILD]: installs and builds what the stage's jobs need.
prepare_jobs() {
  case $1/${2:-} in
    tests/)
      ensure_tools_of all
      PARLEY_ALL_SEEDS=1 build_whole_units all
      ;;
    sanitizers/)
      verb_sanitize --build-only address
      verb_sanitize --build-only full
      ;;
    sanitizers/*) verb_sanitize --build-only "$2" ;;
    proofs/) build_whole_units parley every_plugin write_models print_model_graph ;;
    packages/)
      require_namespaces
      verb_package
      ;;
    benchmarks/) prepare_benchmarks ;;
    backends/) build_whole_units parley every_plugin ;;
    migration/)
      ensure_packages python3 redis-tools
      ensure_current_servers
      build_whole_units parley every_plugin
      ;;
    monitoring/)
      ensure_service prometheus
      ensure_service prometheus-alertmanager
      ensure_browser
      build_whole_units
      ;;
    upgrade/) prepare_upgrades ;;
    libraries/) build_with_current_libraries ;;
    *) fail "release-job: there is no stage '$1'" ;;
  esac
}

# run_one_test FOLDER NAME: CTest runs in a folder of its own, so that several jobs can run at once.
# A test that skips itself as a whole has not passed.
run_one_test() {
  local folder status=0
  folder=$(mktemp -d -p "$PWD/$1" ctest.XXXXXX)
  echo "subdirs([==[$PWD/$1]==])" >"$folder/CTestTestfile.cmake"
  run_tests "$folder" -R "^$2\$" --output-junit result.xml || status=$?
  if grep -q '<skipped' "$folder/result.xml"; then status=1; fi
  sed 's/^/SKIPPED /' "$folder/skipped.txt"
  rm -r "$folder"
  return "$status"
}

# sanitizer_job server | digests | full|thread TEST SHARD SHARDS
sanitizer_job() {
  if (($# == 4)); then export GTEST_SHARD_INDEX=$(($3 - 1)) GTEST_TOTAL_SHARDS=$4; fi
  case $1 in
    server) verb_sanitize address ;;
    digests) compare_digests ;;
    full) PARLEY_ALL_ROUNDS=1 with_asan run_one_test build-asan-full "$2" ;;
    thread) with_tsan run_one_test build-tsan "$2" ;;
    *) fail "release-job: there is no sanitizer job '$1'" ;;
  esac
}

package_job() {
  test_packages "$1"
  [[ ! -s build/skipped_package.txt ]] || fail "a release needs the checks that were skipped"
}

benchmark_job() {
  local names=(kv) # It takes as long as all others together.
  if [[ $1 != kv ]]; then mapfile -t names < <(benchmark_names | grep -v -x kv); fi
  bench_smoke "${names[@]}"
}

distribution_job() {
  require_namespaces
  ensure_packages debootstrap debian-archive-keyring iproute2 git curl jq
  ensure_s3_server
  command -v micromamba >/dev/null ||
    fail "the stage distribution needs micromamba, to install GCC, CMake and MinIO"
  tests/packaging/distribution.sh build
}

# release-job NAME: runs one job in the build folders as they are, and remembers nothing.
verb_release_job() {
  local parts
  [[ $# == 1 && $1 == ?*/?* ]] || fail "release-job takes the name of one job; found '$*'"
  IFS=/ read -r -a parts <<<"$1"
  ensure_toolchain
  case $1 in
    prepare/*) prepare_jobs "${parts[@]:1}" ;;
    tests/*) PARLEY_ALL_SEEDS=1 run_one_test build "${parts[1]}" ;;
    sanitizers/*) sanitizer_job "${parts[@]:1}" ;;
    lint/changed) verb_lint --changed ;;
    lint/all) verb_lint ;;
    proofs/all) verb_prove ;;
    packages/*) package_job "${parts[1]}" ;;
    benchmarks/*) benchmark_job "${parts[1]}" ;;
    backends/*) /usr/bin/python3 -B tests/compatibility/backends.py "${parts[1]}" ;;
    migration/cut_overs) /usr/bin/python3 -B tests/compatibility/follows.py --all-rows --seeds 0 ;;
    monitoring/incidents) PARLEY_BROWSER_TEST=incidents_test.cjs tests/e2e/dashboard/run.sh build ;;
    upgrade/*) upgrade_job "${parts[@]:1}" ;;
    libraries/conda_forge) test_current_libraries ;;
    distribution/debian_13) distribution_job ;;
    *) fail "release-job: there is no job '$1'" ;;
  esac
}

# check-release [--minutes N] [STAGE...]
verb_check_release() {
  local toolchain
  [[ -e .git ]] || fail "check-release needs a Git clone"
  has_apt || fail "check-release builds Debian packages, so it needs a system with apt"
  verb_setup
  ensure_packages python3
  configure_gcc
  toolchain=$(build_package_versions)
  # No job installs these two programs, and some checks are skipped without them.
  toolchain+=$(rustc --version 2>/dev/null || true)$(micromamba --version 2>/dev/null || true)
  exec /usr/bin/python3 -B tests/scripts/check_release.py --toolchain "$toolchain" "$@"
}
