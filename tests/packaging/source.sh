#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Usage: source.sh BUILD_DIRECTORY
#
# Uses Parley through a git URL: installs a clone with CMake, and builds a project that gets
# Parley with FetchContent. The clone compiles nothing that ccache has from the build directory.
# shellcheck source=/dev/null
source "$(dirname "$0")/steps.sh"
make_work
cd "${work:?}" || exit

url=file://$work/parley.git
parley=$work/prefix/bin/parley

# cached PATTERN: prints the matching settings of the build directory as options of cmake.
cached() { sed -n -E "s/^($1):[A-Z]+=/-D\1=/p" "${build:?}/CMakeCache.txt"; }

install_clone() {
  local options
  mapfile -t options < <(cached 'CMAKE_CXX_COMPILER|CMAKE_BUILD_TYPE|CMAKE_CXX_FLAGS_SANITIZE' &&
    cached PARLEY_WERROR)
  git clone -q "$url" clone
  cmake -S clone -B clone/build -G Ninja -DPARLEY_TESTS=OFF "${options[@]}"
  cmake --build clone/build --target parley parley_node every_plugin
  cmake --install clone/build --prefix "$work/prefix"
  rm -rf clone
  prints "$work/prefix/lib/parley/plugins/store/journal.so" "$parley" plugins list --json
  prints "ExecStart=\"$parley\" run" cat prefix/lib/systemd/system/parley@.service
}

# Debian adds its own documents, compresses the manual and has another folder for zsh.
compare_with_packages() {
  local package
  for package in "$build"/packages/*.deb; do dpkg-deb --extract "$package" packages; done
  rm -r packages/usr/share/{doc,lintian}
  mv packages/usr/share/zsh/{vendor-completions,site-functions}
  diff <(cd prefix && find . ! -type d | sort) \
    <(cd packages/usr && find . ! -type d | sed 's/[.]1[.]gz$/.1/' | sort)
  diff -r prefix/include packages/usr/include
  diff -r prefix/lib/cmake packages/usr/lib/cmake
}

write_consumer() {
  "$parley" plugins new --kind disseminator mine --directory consumer
  cat >consumer/CMakeLists.txt <<CMAKE
cmake_minimum_required(VERSION 4.4)
project(consumer LANGUAGES CXX)
enable_testing()
include(FetchContent)
FetchContent_Declare(parley GIT_REPOSITORY "$url" GIT_TAG main)
FetchContent_MakeAvailable(parley)
add_executable(application main.cc)
target_link_libraries(application PRIVATE parley::api)
set_property(TARGET application PROPERTY CXX_SCAN_FOR_MODULES OFF)
parley_add_plugin(disseminator mine plugin.cc mine.cc)
CMAKE
  printf '#include "core/api/object.h"\nint main() { int unused; }\n' >consumer/main.cc
}

# configure_consumer BUILD_TYPE FLAGS: the application must get these flags and no others.
configure_consumer() {
  local flags
  cmake -S consumer -B consumer/build -G Ninja "$(cached CMAKE_CXX_COMPILER)" \
    ${1:+"-DCMAKE_BUILD_TYPE=$1"} -DCMAKE_EXPORT_COMPILE_COMMANDS=ON
  grep -x "CMAKE_BUILD_TYPE:STRING=$1" consumer/build/CMakeCache.txt
  flags=$(jq -r '.[] | select(.file | endswith("consumer/main.cc")) | .command | split(" ")
    | map(select(test("^-[^Ico]"))) | join(" ")' consumer/build/compile_commands.json)
  [[ $flags == "$2" ]] || fail "expected the flags '$2', found '$flags'"
  prints 'Total Tests: 0' ctest --test-dir consumer/build --show-only
}

build_consumer() {
  cmake --build consumer/build
  consumer/build/application
  "$parley" plugins validate consumer/build/plugins/disseminator/mine.so
  cmake --install consumer/build --prefix "$work/consumer/prefix"
  local path
  for path in prefix build/{bin,generated,lib,unity} build/_deps/parley-build/bin/parley; do
    [[ ! -e consumer/$path ]] || fail "Parley made $path in the project that includes it"
  done
}

step "a repository" make_repository
step "a clone builds and installs" install_clone
step "it installs the same files as the packages" compare_with_packages
step "a project with FetchContent" write_consumer
# The headers need C++20, which is the default of GCC 16.
step "it keeps its empty build type and gains no flag" configure_consumer '' ''
step "it keeps its Release flags" configure_consumer Release '-O3 -DNDEBUG'
step "it builds a plugin that the installed command accepts" build_consumer
