# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# Builds Parley against conda-forge's libraries, which are years newer than Debian's, and tests that
# build. The other libraries come from the system. Sourced by `dev`.

readonly current_prefix=build/current_libraries/conda-forge
readonly current_build=build/current_libraries/build
# Each package, with the start of its headers' names. The versions keep the solver from resolving a
# conflict with an old release.
declare -rA current_libraries=(
  ['cli11>=2.7']=CLI/ ['fmt>=12.2']=fmt/ ['gtest>=1.17']=gtest/ ['libboost-devel>=1.91']=boost/
  ['libcurl>=8.23']=curl/ ['nlohmann_json>=3.12']=nlohmann/ ['openssl>=3.6']=openssl/
  ['prometheus-cpp>=1.3']=prometheus/ ['pugixml>=1.15']=pugixml.hpp ['rocksdb>=11.8']=rocksdb/
  ['spdlog>=1.17']=spdlog/ ['tomlplusplus>=3.3']=toml++/ ['xxhash>=0.8.3']=xxhash.h
  ['zstd>=1.5.7']=zstd.h)

ensure_current_libraries() {
  # The programs run with the libstdc++ of this folder, so it must not be older than the compiler.
  local package others=("libstdcxx>=${gcc_version_min:?}") spdlog
  local options=(-y -q -p "$PWD/$current_prefix" --override-channels -c conda-forge)
  if [[ -d $current_prefix/include/spdlog ]]; then return; fi
  command -v micromamba >/dev/null ||
    fail "the stage libraries needs micromamba, to install conda-forge's libraries"
  for package in "${!current_libraries[@]}"; do
    if [[ $package == spdlog* ]]; then spdlog=$package; else others+=("$package"); fi
  done
  say "installing conda-forge's libraries in $current_prefix"
  micromamba create "${options[@]}" "${others[@]}" || fail "conda-forge's libraries cannot be had"
  # The package of spdlog pins the minor version of fmt, which is often not the latest.
  micromamba install "${options[@]}" --no-deps "$spdlog" || fail "$spdlog cannot be had"
}

configure_current_libraries() {
  local prefix=$PWD/$current_prefix
  local link="-L$prefix/lib -Wl,-rpath,$prefix/lib"
  configure "$current_build" -DPARLEY_BENCH=OFF -DCMAKE_PREFIX_PATH="$prefix" \
    -DCMAKE_BUILD_TYPE=Debug -DCMAKE_CXX_FLAGS_DEBUG=-O0 \
    -DCMAKE_CXX_FLAGS="-isystem $prefix/include" \
    -DCMAKE_{EXE,MODULE,SHARED}_LINKER_FLAGS="$link"
}

build_with_current_libraries() {
  ensure_current_libraries
  ensure_packages python3 redis-tools
  ensure_s3_server
  configure_current_libraries
  compile "$current_build" parley parley_node every_plugin parley_torture unit_plugins_store_test
}

# Prints the version of each library, and fails unless its headers came from conda-forge alone.
check_current_headers() {
  local package name ours others headers=$current_build/headers.txt
  ninja -C "$current_build" -t deps | awk '/^ / { print $1 }' | sort -u >"$headers"
  for package in $(printf '%s\n' "${!current_libraries[@]}" | sort); do
    name=${current_libraries[$package]}
    ours=$(grep -c -F "/conda-forge/include/$name" "$headers") ||
      fail "$current_build has included no $name of conda-forge"
    # Debian keeps some headers in a folder for the architecture.
    if others=$(grep -F -e "/include/$name" -e "-linux-gnu/$name" "$headers" |
      grep -v -F /conda-forge/include/); then
      fail "$current_build has included $name from elsewhere: ${others%%$'\n'*}"
    fi
    jq -r --arg count "$ours" '"\(.name) \(.version), \($count) of its headers"' \
      "$current_prefix/conda-meta/${package%>*}"-[0-9]*.json
  done
}

test_current_libraries() {
  [[ -x $current_build/bin/parley ]] ||
    fail "nothing is built with conda-forge's libraries; run ./dev release-job prepare/libraries"
  check_current_headers
  "$current_build/bin/parley" version
  run_one_test "$current_build" unit_plugins_store_test
  run_one_test "$current_build" torture_rocksdb
  MINIO=$PWD/build/current_servers/minio/bin/minio /usr/bin/python3 -B \
    tests/compatibility/buckets.py "$current_build" -k before_a_flush -k cannot_be_read_back
}
