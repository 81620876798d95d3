#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Usage: cache_test.sh SOURCE_DIRECTORY
#
# Tests on a small project that clones share the results of GCC, clang and clang-tidy through
# ccache, and that no result outlives a change of what it depends on.
# shellcheck source=/dev/null
source "$1/tests/packaging/steps.sh"
source "$1/tests/scripts/dependencies.sh"
source "$1/tests/scripts/lint.sh"
make_work
cd "${work:?}" || exit
export CCACHE_DIR=$work/cache

compiler=$(clang_command)
linter=$(clang_tidy)
if ! available ccache "$compiler" "$linter"; then
  skip "needs ccache, clang and clang-tidy"
  exit
fi

# enter_clone NAME [CMAKE_OPTION...]
enter_clone() {
  mkdir "$work/$1"
  cd "$work/$1" || exit
  cat >CMakeLists.txt <<TEXT
cmake_minimum_required(VERSION 3.25)
project(small CXX)
add_library(parley_flags INTERFACE)
include("${source_dir:?}/core/cmake/parley_build_time.cmake")
add_executable(small main.cc)
target_include_directories(small PRIVATE \${PROJECT_SOURCE_DIR})
parley_precompile_headers(small <value.h>)
TEXT
  printf '#pragma once\n#define VALUE "first"\n' >value.h
  echo 'int main() { __builtin_printf(VALUE); }' >main.cc
  cmake -B build-lint -G Ninja -DCMAKE_CXX_COMPILER="$compiler" \
    -DCMAKE_EXPORT_COMPILE_COMMANDS=ON "${@:2}"
}

# has_hits COUNT COMMAND...
has_hits() {
  sleep 1.1 # ccache keeps no result for a file that was modified within the last second.
  ccache --zero-stats
  "${@:2}"
  ccache --print-stats | grep -x "direct_cache_hit.$1"
}

objects() {
  enter_clone one
  has_hits 0 ninja -C build-lint
  enter_clone two
  has_hits 1 ninja -C build-lint
  prints first build-lint/small
  enter_clone three
  sed -i s/first/other/ value.h
  has_hits 0 ninja -C build-lint
  prints other build-lint/small
  # An edit during a build, after the header was precompiled.
  sed -i s/other/later/ value.h
  refuses 'has been modified' env -C build-lint sh -c \
    "$(ninja -C build-lint -t commands -s CMakeFiles/small.dir/main.cc.o)"
}

# `./dev` calls the GCC of conda-forge through such a script.
objects_of_gcc() {
  local name hits=0
  printf '#!/bin/sh\nexec %s "$@"\n' "${CXX:-c++}" >"$work/c++"
  chmod +x "$work/c++"
  for name in gcc_one gcc_two; do
    enter_clone "$name" -DCMAKE_CXX_COMPILER="$work/c++"
    has_hits "$hits" ninja -C build-lint
    prints first build-lint/small
    hits=2 # The precompiled header and the object.
  done
  sed -i s/first/other/ value.h
  has_hits 0 ninja -C build-lint
  prints other build-lint/small
}

findings() {
  local name hits=0 tidy=("$source_dir/tests/scripts/tidy_unit.sh" main.cc other.cc)
  export TIDY_COMMAND=$linter TIDY_FILTER=. TIDY_SETTINGS=first
  echo '{Checks: "-*,modernize-use-nullptr", WarningsAsErrors: "*"}' >.clang-tidy
  for name in four five; do
    enter_clone "$name" -DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON
    sed -i '1i #include <value.h>' main.cc
    printf '#ifdef WRONG\nint* wrong = 0;\n#endif\n' >other.cc
    has_hits "$((hits++))" "${tidy[@]}"
  done
  TIDY_SETTINGS=second has_hits 0 "${tidy[@]}"
  for name in main.cc other.cc value.h; do
    echo 'int* pointer = 0;' >>"$name"
    has_hits 0 refuses 'use nullptr' "${tidy[@]}"
    refuses 'use nullptr' "${tidy[@]}"
    sed -i '$d' "$name"
  done
  has_hits 1 "${tidy[@]}"
  cmake -B build-lint -DCMAKE_CXX_FLAGS=-DWRONG
  refuses 'use nullptr' "${tidy[@]}"
}

step "clones share clang's objects until a precompiled file changes" objects
step "clones share GCC's objects, also if a script calls it" objects_of_gcc
step "clones share a pass of clang-tidy until a file or an option changes" findings
