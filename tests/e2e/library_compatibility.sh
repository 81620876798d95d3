#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Usage: library_compatibility.sh BUILD_DIRECTORY COMPILER VERSION
#
# Checks that an installation reports VERSION, and that it serves the applications of release 0.2.0:
# their find_package calls, the sonames and symbols that they need, and the layout of their types.
# shellcheck source=/dev/null
source "$(dirname "$0")/../packaging/steps.sh"
make_work
cd "${work:?}" || exit
compiler=$2
version=$3

reports_version() {
  prints "parley $version" prefix/bin/parley version
  prefix/bin/parley version --json | jq -e '.commit | test("^([0-9a-f]{40,}(-dirty)?|unknown)$")'
  prefix/bin/parley plugins list --json |
    jq -e --arg version "$version" '[.. | objects | .version // empty] |
      map(select(startswith("source-") | not)) | unique == [$version]'
}

find_parley() {
  printf '%s\n' 'cmake_minimum_required(VERSION 3.25)' 'project(old LANGUAGES CXX)' \
    "find_package(Parley $1 REQUIRED PATHS [[$work/prefix]] NO_DEFAULT_PATH)" >CMakeLists.txt
  cmake -S . -B found -G Ninja -D "CMAKE_CXX_COMPILER=$compiler"
}

finds_versions() {
  local wanted
  for wanted in 0.1 0.1.0 0.2 0.3 "$version EXACT"; do find_parley "$wanted"; done
  refuses "version: $version" find_parley "$version.1"
}

keeps_symbols() {
  local library=prefix/lib/libparley_$1.so.0.1 lost
  prints "[libparley_$1.so.0.1]" readelf --dynamic "$library"
  export LC_ALL=C
  lost=$(nm -D --defined-only --format=just-symbols "$library" | sort | comm -13 - "$1.symbols")
  [[ -z $lost ]] || fail "$library no longer exports: $(c++filt <<<"$lost")"
}

runs_old_programs() {
  cd embedded || exit
  "$compiler" -std=c++20 -I .. counter.cc ../prefix/lib/libparley_node.so.0.1 -o counter
  "$compiler" -std=c++20 -I .. add.cc ../prefix/lib/libparley_client.so.0.1 -o add
  export LD_LIBRARY_PATH=$work/prefix/lib
  ./counter counter.toml '' & # An empty name runs all three nodes.
  local nodes=$! status=0
  prints $'1\n2\n3' ./add 3 || status=$?
  kill "$nodes"
  wait "$nodes"
  return "$status"
}

tar -xf "${source_dir:?}/tests/fixtures/libraries_0_2_0/libraries.tar.xz"
step "install" cmake --install "${build:?}" --prefix "$work/prefix"
step "the command and every hand-written plugin report $version" reports_version
step "find_package accepts earlier versions and refuses a later one" finds_versions
step "parley::client keeps its soname and its symbols" keeps_symbols client
step "parley::node keeps its soname and its symbols" keeps_symbols node
step "programs that are compiled with the old headers run" runs_old_programs
