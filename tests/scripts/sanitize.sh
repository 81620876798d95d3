# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# `./dev sanitize` and `./dev test --matrix`: tests under clang's sanitizers. Sourced by `dev`.

# LLVM provides the symbolizer, without which a report has no line numbers.
ensure_sanitizers() {
  local version
  ensure_clang
  version=$("$(clang_command)" -dumpversion)
  ensure_packages "libclang-rt-${version%%.*}-dev" "llvm-${version%%.*}"
}

# configure_sanitized FOLDER SANITIZERS [CMAKE_OPTION...]. Warnings are left to the GCC build.
# The simulations in the unit tests need -O1 under ASan. The TSan tests mostly wait, so for them the
# shorter build at -O0 matters more.
configure_sanitized() {
  local level=-O1
  if [[ $2 == thread ]]; then level=-O0; fi
  configure_clang "$1" -DPARLEY_SANITIZE="$2" -DCMAKE_BUILD_TYPE=Sanitize -DPARLEY_WERROR=OFF \
    -DCMAKE_CXX_FLAGS_SANITIZE="$level" -DPARLEY_RANDOM_PROGRAMS=4 "${@:3}"
}

# run_areas FOLDER PATTERN: builds the areas that the folder was configured with, and runs the tests
# whose names match. `build_only` is set by verb_sanitize. Recording the stack of each allocation
# takes much of ASan's time, so a report shows only a few frames of it. Options that are already in
# the environment take precedence.
run_areas() {
  compile "$1" test_areas || return
  if ${build_only:-false}; then return; fi
  ASAN_OPTIONS=malloc_context_size=5:quarantine_size_mb=64:${ASAN_OPTIONS:-} \
    UBSAN_OPTIONS=print_stacktrace=1:${UBSAN_OPTIONS:-} \
    run_tests "$1" -j "$(nproc)" -R "^($2)\$"
}

# Instrumented stack frames are several times as large, and the parsers' tests nest deeply.
enlarge_stack() { ulimit -S -s 65536 || true; }

# Of the simulated clusters, only the samples of tests/test_programs.cmake run.
sanitize_address() {
  configure_sanitized build-asan address,undefined \
    -DPARLEY_TEST_AREAS='(unit|fuzz)/.*|sim/(operator|redis|reload)'
  enlarge_stack
  run_areas build-asan '(unit|fuzz)_.*_test|sim_sample_.*'
}

# A test may kill a node without reading its output or its exit status. Every process therefore
# writes its reports to a file, and any such file fails the stage. Subcommands that no node runs,
# such as `replay`, come from the GCC build, so that TSan need not compile the simulator.
sanitize_thread() {
  local reports=$PWD/build-tsan/reports status=0
  if ! ${build_only:-false}; then verb_build; fi
  configure_sanitized build-tsan thread \
    -DPARLEY_TEST_AREAS='unit/(host|health|kv|libraries)|e2e/reload'
  rm -rf "$reports"
  mkdir "$reports"
  TSAN_OPTIONS="${TSAN_OPTIONS:-}:log_path='$reports/process'" \
    PARLEY_TEST_TOOLS=$PWD/build/bin/parley \
    run_areas build-tsan '.*_test' || status=$?
  if compgen -G "$reports/*" >/dev/null; then
    cat "$reports"/* >&2
    fail "TSan reported errors, which are also in $reports"
  fi
  return "$status"
}

verb_sanitize() {
  local build_only=false
  if [[ ${1:-} == --build-only ]]; then
    build_only=true
    shift
  fi
  [[ $# -le 1 && ${1:-address} =~ ^(address|thread|full)$ ]] ||
    fail "sanitize: expected 'address', 'thread', 'full' or no argument; found '$*'"
  verb_setup
  ensure_sanitizers
  if [[ ${1:-address} == address ]]; then sanitize_address; fi
  if [[ ${1:-thread} == thread ]]; then sanitize_thread; fi
  if [[ ${1:-} == full ]]; then sanitize_fully; fi
}

trace_digest() {
  "$1/bin/parley" simulate configs/register.toml --seeds 200 --json |
    sed -n -E 's/^ *"digest": "([0-9a-f]+)".*/\1/p'
}

# Equal seeds must give equal traces with both compilers.
compare_digests() {
  local of_gcc of_clang
  verb_build
  of_gcc=$(trace_digest build)
  of_clang=$(trace_digest build-asan-full)
  say "trace digest of 200 seeds: GCC $of_gcc, clang $of_clang"
  [[ -n $of_gcc && $of_gcc == "$of_clang" ]] || fail "the trace digests differ"
}

# Everything that CI's ASan stage leaves out. The mutation tests check the checkers, which does not
# depend on the compiler, so they do not run.
sanitize_fully() {
  local simulations
  simulations=$(find tests/sim -mindepth 1 -maxdepth 1 -type d ! -name mutations -printf '%f|')
  configure_sanitized build-asan-full address,undefined -DPARLEY_SANITIZE_FULL=ON \
    -DPARLEY_TEST_AREAS="(tidy|unit|conformance|fuzz)/.*|sim/(${simulations%|})"
  enlarge_stack
  compile build-asan-full parley every_plugin
  if ! ${build_only:-false}; then compare_digests; fi
  PARLEY_ALL_ROUNDS=1 run_areas build-asan-full '.*_test'
}

test_matrix() {
  ensure_sanitizers
  sanitize_fully
  sanitize_thread
  say "matrix passed: GCC, and clang with ASan + UBSan and with TSan"
}
