#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# usage: source_compatibility.sh BUILD_DIRECTORY COMPILER FIXTURE_DIRECTORY
#
# Checks that sources written against release 0.1.0 compile unchanged against an installed prefix:
# every header by the path it had then, and four plugins. One plugin is also linked and validated.
set -eu

build=$1
compiler=$2
fixture=$3

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
prefix=$work/prefix

# step DESCRIPTION COMMAND...: shows the command's output only if it fails.
step() {
  description=$1
  shift
  if ! "$@" >"$work/log" 2>&1; then
    cat "$work/log"
    echo "source_compatibility: failed: $description" >&2
    exit 1
  fi
  echo "ok: $description"
}

# compiles FILE...: as one translation unit, without generating code.
compiles() {
  printf '#include "%s"\n' "$@" >"$work/unit.cc"
  "$compiler" -std=c++20 -fsyntax-only -I "$prefix/include/parley" -I "$work/old" "$work/unit.cc"
}

step "install" cmake --install "$build" --prefix "$prefix"
mkdir "$work/old"
cd "$work/old"
tar -xf "$fixture/plugins.tar.xz"

# shellcheck disable=SC2046 # One header per line, and no path contains a space.
step "every header of 0.1.0 compiles" compiles $(cat "$fixture/headers.txt")
for plugin in backend/multi_paxos object/kv store/memory; do
  step "$plugin of 0.1.0 compiles" compiles "plugins/$plugin"/*.cc
done

cat >CMakeLists.txt <<'CMAKE'
cmake_minimum_required(VERSION 3.25)
project(token_ring LANGUAGES CXX)
find_package(Parley 0.1.0 REQUIRED)
include_directories(.)
parley_add_plugin(topology token_ring
  plugins/topology/token_ring/plugin.cc plugins/topology/token_ring/token_ring.cc)
CMAKE
step "token_ring of 0.1.0 configures" \
  cmake -S . -B build -D CMAKE_PREFIX_PATH="$prefix" -D CMAKE_CXX_COMPILER="$compiler"
step "token_ring of 0.1.0 builds" cmake --build build
step "token_ring of 0.1.0 is valid" \
  "$prefix/bin/parley" plugins validate build/plugins/topology/token_ring.so
