# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# Chooses the compiler and CMake: the defaults if they are recent enough, and otherwise those of
# conda-forge, because Debian 12 and 13 have only older ones. Sourced by `dev`.

# CMakeLists.txt requires the same versions.
readonly gcc_version_min=16 clang_version_min=22 cmake_version_min=4.4
readonly toolchain_folder=$PWD/build/toolchain

# is_recent_compiler COMMAND...: the version of libstdc++ is that of its GCC, also under clang.
is_recent_compiler() {
  "$@" -E -xc++ - >/dev/null 2>&1 <<TEXT
#include <version>
#if _GLIBCXX_RELEASE < $gcc_version_min || (__clang__ && __clang_major__ < $clang_version_min)
#error
#endif
TEXT
}

# is_recent_cmake COMMAND
is_recent_cmake() {
  [[ $("$1" --version 2>/dev/null) =~ ([0-9]+)\.([0-9]+) ]] &&
    ((BASH_REMATCH[1] * 1000 + BASH_REMATCH[2] >=
      ${cmake_version_min%.*} * 1000 + ${cmake_version_min#*.}))
}

# install_tool NAME PACKAGE: each has its own folder, so that the compiler finds no library that
# came with CMake.
install_tool() {
  say "installing $2 in $toolchain_folder/$1"
  rm -rf "${toolchain_folder:?}/$1"
  mkdir -p "$toolchain_folder/$1"
  micromamba create -y -q -p "$toolchain_folder/$1/conda-forge" --override-channels \
    -c conda-forge "$2" || fail "micromamba could not install $2"
  mkdir "$toolchain_folder/$1/bin"
}

install_gcc() {
  local folder=$toolchain_folder/gcc machine=$HOSTTYPE
  install_tool gcc "gxx_impl_linux-${machine/x86_64/64}=$gcc_version_min"
  # This compiler gives all that it links a run path to its libstdc++. Only programs need that. A
  # plugin would keep it in the packages, because plugins are installed as they were built.
  sed -i -E 's/%\{!static:(-rpath [^}]*)\}/%{!static:%{!shared:\1}}/' \
    "$folder"/conda-forge/lib/gcc/*/*/specs
  # With --sysroot, it uses the system's C library, headers and libraries instead of conda-forge's.
  printf '#!/bin/sh\nexec "%s" --sysroot=/ "$@"\n' \
    "$folder/conda-forge/bin/$machine-conda-linux-gnu-c++" >"$folder/bin/c++"
  chmod +x "$folder/bin/c++"
}

install_cmake() {
  install_tool cmake "cmake>=$cmake_version_min"
  ln -s ../conda-forge/bin/{ctest,cmake} "$toolchain_folder/cmake/bin"
}

# Sets CXX and PATH, unless the defaults are recent enough. It needs no Debian package.
ensure_toolchain() {
  local compiler name missing=() lines=''
  local -A requirements=([gcc]="GCC $gcc_version_min or later, as c++ or in CXX"
    [cmake]="CMake $cmake_version_min or later, as cmake")
  read -r -a compiler <<<"${CXX:-c++}"
  if ! is_recent_compiler "${compiler[@]}"; then
    export CXX=$toolchain_folder/gcc/bin/c++ PATH=$toolchain_folder/gcc/bin:$PATH
    [[ -x $CXX ]] || missing+=(gcc)
  fi
  if ! is_recent_cmake cmake; then
    export PATH=$toolchain_folder/cmake/bin:$PATH
    is_recent_cmake cmake || missing+=(cmake)
  fi
  ((${#missing[@]} > 0)) || return 0
  if ! command -v micromamba >/dev/null; then
    for name in "${missing[@]}"; do lines+=$'\n'"  ${requirements[$name]}"; done
    fail "install these, or install micromamba so that ./dev gets them from conda-forge:$lines"
  fi
  for name in "${missing[@]}"; do "install_$name"; done
}

# forget_old_toolchain FOLDER: CMake would keep the compiler and the CMake of its first run.
forget_old_toolchain() {
  local cache=$1/CMakeCache.txt compiler
  [[ -f $cache ]] || return 0
  compiler=$(sed -n 's/^CMAKE_CXX_COMPILER:[A-Z]*=//p' "$cache")
  # shellcheck disable=SC2046 # One word for each flag.
  if is_recent_cmake "$(sed -n 's/^CMAKE_COMMAND:INTERNAL=//p' "$cache")" &&
    is_recent_compiler "$compiler" $(sed -n 's/^CMAKE_CXX_FLAGS:STRING=//p' "$cache"); then
    return
  fi
  say "configuring $1 afresh, because its compiler or its CMake is too old"
  rm -rf "$cache" "$1/CMakeFiles"
}

# clang_options CLANG: prints the options of CMake that make it use the libstdc++ of the default
# compiler, one per line. By itself, clang finds only a GCC that is installed in /usr.
clang_options() {
  local compiler gcc library
  read -r -a compiler <<<"${CXX:-c++}"
  gcc=$(realpath "$("${compiler[@]}" -print-file-name=crtbegin.o)")
  [[ ! $("$1" -print-file-name=crtbegin.o) -ef $gcc ]] || return 0
  library=$(realpath "$("${compiler[@]}" -print-file-name=libstdc++.so.6)")
  echo "-DCMAKE_CXX_FLAGS=--gcc-install-dir=${gcc%/*}"
  echo "-DCMAKE_EXE_LINKER_FLAGS=-Wl,-rpath,${library%/*}"
}

# configure_with_clang FOLDER CLANG [CMAKE_OPTION...]
configure_with_clang() {
  local options
  mapfile -t options < <(clang_options "$2")
  configure "$1" -DCMAKE_CXX_COMPILER="$2" "${options[@]}" "${@:3}"
}

configure_clang() { configure_with_clang "$1" "$(clang_command)" "${@:2}"; }
