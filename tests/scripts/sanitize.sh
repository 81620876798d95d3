# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# `./dev sanitize` and `./dev test --matrix`: tests under clang's sanitizers. Sourced by `dev`.

readonly slow_under_asan=tests/scripts/slow_under_asan.txt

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
    -DCMAKE_CXX_FLAGS_SANITIZE="$level" -DPARLEY_RANDOM_PROGRAMS=2 "${@:3}"
}

# run_programs FOLDER PROGRAM...: builds and runs only these test programs. `build_only` is set by
# verb_sanitize. Recording the stack of each allocation takes much of ASan's time, so a report shows
# only a few frames of it. Options that are already in the environment take precedence.
run_programs() {
  local folder=$1 names
  shift
  (($# > 0)) || fail "no test programs were selected in $folder"
  compile "$folder" "$@" || return
  if ${build_only:-false}; then return; fi
  names=$(IFS='|' && echo "$*")
  ASAN_OPTIONS=malloc_context_size=5:quarantine_size_mb=64:${ASAN_OPTIONS:-} \
    UBSAN_OPTIONS=print_stacktrace=1:${UBSAN_OPTIONS:-} \
    run_tests "$folder" -j "$(nproc)" -R "^($names)\$"
}

# sanitize_address LABEL...: the mutation tests are left out, because they check the checkers,
# which does not depend on the compiler.
sanitize_address() {
  local programs slow
  configure_sanitized build-asan address,undefined
  mapfile -t programs < <(test_programs build-asan "$@" | grep -v mutations)
  slow=$(grep -v '^#' "$slow_under_asan")
  if ! ${build_only:-false}; then
    sed '/^#/d; s/$/: too slow under ASan/' "$slow_under_asan" >build-asan/skipped_slow.txt
  fi
  # Instrumented stack frames are several times as large, and the parsers' tests nest deeply.
  ulimit -S -s 65536 || true
  GTEST_FILTER=-${slow//$'\n'/:} run_programs build-asan "${programs[@]}"
}

# A test may kill a node without reading its output or its exit status. Every process therefore
# writes its reports to a file, and any such file fails the stage. Subcommands that no node runs,
# such as `replay`, come from the GCC build, so that TSan need not compile the simulator.
sanitize_thread() {
  local reports=$PWD/build-tsan/reports status=0
  local programs=(unit_host_test unit_health_test unit_kv_test unit_libraries_test e2e_reload_test)
  if ! ${build_only:-false}; then verb_build; fi
  configure_sanitized build-tsan thread
  rm -rf "$reports"
  mkdir "$reports"
  TSAN_OPTIONS="${TSAN_OPTIONS:-}:log_path='$reports/process'" \
    PARLEY_TEST_TOOLS=$PWD/build/bin/parley \
    run_programs build-tsan "${programs[@]}" || status=$?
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
  [[ $# -le 1 && ${1:-address} =~ ^(address|thread)$ ]] ||
    fail "sanitize: expected 'address', 'thread' or no argument; found '$*'"
  verb_setup
  ensure_sanitizers
  if [[ ${1:-address} == address ]]; then sanitize_address unit fuzz; fi
  if [[ ${1:-thread} == thread ]]; then sanitize_thread; fi
}

trace_digest() {
  "$1/bin/parley" simulate configs/register.toml --seeds 200 --json |
    sed -n -E 's/^ *"digest": "([0-9a-f]+)".*/\1/p'
}

# Equal seeds must give equal traces with both compilers. Needs the GCC build.
compare_digests() {
  local of_gcc of_clang
  of_gcc=$(trace_digest build)
  of_clang=$(trace_digest build-asan)
  say "trace digest of 200 seeds: GCC $of_gcc, clang $of_clang"
  [[ -n $of_gcc && $of_gcc == "$of_clang" ]] || fail "the trace digests differ"
}

test_matrix() {
  ensure_sanitizers
  configure_sanitized build-asan address,undefined
  compile build-asan apps/all every_plugin
  sanitize_address tidy unit conformance sim fuzz
  compare_digests
  sanitize_thread
  say "matrix passed: GCC, and clang with ASan + UBSan and with TSan"
}
