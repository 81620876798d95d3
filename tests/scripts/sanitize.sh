# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# `./dev sanitize` and `./dev test --matrix`: tests under clang's sanitizers. Sourced by `dev`.

# ensure_sanitizers: llvm-19 provides the symbolizer, without which a report has no line numbers.
ensure_sanitizers() { ensure_packages clang-19 libclang-rt-19-dev llvm-19; }

# configure_sanitized FOLDER SANITIZERS [CMAKE_OPTION...]. Warnings are left to the GCC build.
# The simulations in the unit tests need -O1 under ASan. The TSan tests mostly wait, so for them the
# shorter build at -O0 matters more.
# The generator of random programs depends on the compiler's order of evaluating operands, and the
# build fails if over a tenth of its programs are invalid. With clang, seeds 5, 6 and 8 are invalid.
configure_sanitized() {
  local level=-O1
  if [[ $2 == thread ]]; then level=-O0; fi
  configure_clang "$1" -DPARLEY_SANITIZE="$2" -DCMAKE_BUILD_TYPE=Sanitize -DPARLEY_WERROR=OFF \
    -DCMAKE_CXX_FLAGS_SANITIZE="$level" -DPARLEY_RANDOM_SEED=9 "${@:3}"
}

# run_programs FOLDER PROGRAM...: builds and runs only these test programs.
run_programs() {
  local folder=$1 names
  shift
  (($# > 0)) || fail "no test programs were selected in $folder"
  compile "$folder" every_plugin "$@"
  names=$(IFS='|' && echo "$*")
  UBSAN_OPTIONS=${UBSAN_OPTIONS:-print_stacktrace=1} \
    run_tests "$folder" -j "$(nproc)" -R "^($names)\$"
}

# sanitize_address LABEL...: the mutation tests are left out, because they check the checkers,
# which does not depend on the compiler.
sanitize_address() {
  local programs
  configure_sanitized build-asan address,undefined
  mapfile -t programs < <(test_programs build-asan "$@" | grep -v mutations)
  run_programs build-asan "${programs[@]}"
}

# The programs whose subjects start threads.
sanitize_thread() {
  configure_sanitized build-tsan thread
  run_programs build-tsan unit_host_test unit_loader_test unit_health_test
}

verb_sanitize() {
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
  say "trace digest of 200 seeds: GCC $of_gcc, clang-19 $of_clang"
  [[ -n $of_gcc && $of_gcc == "$of_clang" ]] || fail "the trace digests differ"
}

test_matrix() {
  ensure_sanitizers
  configure_sanitized build-asan address,undefined
  compile build-asan apps/all
  sanitize_address tidy unit conformance sim fuzz
  compare_digests
  sanitize_thread
  say "matrix passed: GCC, and clang-19 with ASan + UBSan and with TSan"
}
