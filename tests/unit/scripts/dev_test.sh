#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Usage: dev_test.sh SOURCE_DIRECTORY
#
# Tests how `./dev setup` chooses tools and packages, how .ci/run treats a failed stage, and which
# commit a build reports. The installers and the stages are fakes, so nothing is installed or built.
# shellcheck source=/dev/null disable=SC2016 # The fake programs expand their own variables.
source "$1/tests/packaging/steps.sh"
make_work
cd "${work:?}" || exit

# fake PATH SCRIPT
fake() {
  printf '#!%s\n%s\n' "$BASH" "$2" >"$1"
  chmod +x "$1"
}

# setup [NAME=VALUE...]: runs a copy of `./dev setup` with only the programs in bin.
setup() { env -i "PATH=$work/bin" "$@" project/dev setup; }

old_toolchain() {
  local name
  mkdir bin project
  (cd "${source_dir:?}" && cp -r --parents dev tests/scripts "$work/project")
  for name in bash dirname readlink sed awk env; do ln -s "$(type -P "$name")" bin; done
  fake bin/cmake 'echo "cmake version ${CMAKE:-4.4.0}"'
  # The real preprocessor, with a header that names another release of libstdc++.
  echo '#define _GLIBCXX_RELEASE RELEASE' >version
  fake bin/c++ "PATH='$PATH' c++ -I '$work' -DRELEASE=\${GCC:-16} \"\$@\""
  refuses $'conda-forge:\n  GCC 16 or later, as c++ or in CXX\n  CMake 4.4' \
    setup GCC=15 CMAKE=3.31.6
  refuses $'conda-forge:\n  CMake 4.4' setup GCC=17 CMAKE=4.3.9
  refuses $'conda-forge:\n  GCC 16' setup CMAKE=4.10.0 'CXX=c++ -D__clang__ -D__clang_major__=21'
  refuses 'this system has no apt' setup CMAKE=5.0.0
}

without_apt() {
  local name
  fake bin/c++ '[[ $(</dev/stdin) != *__has_include* ]]'
  refuses 'libboost1.81-dev or later (header boost/url.hpp)' setup
  refuses 'ninja-build (command ninja)' setup
  for name in c++ ninja git curl redis-cli jq parallel; do fake "bin/$name" true; done
  fake bin/pkg-config '[[ $2 != $ABSENT ]]'
  refuses $'packages:\n  libbotan-3-dev or libbotan-2-dev (module botan-3)' setup 'ABSENT=botan-*'
  setup ABSENT=botan-3
}

with_micromamba() {
  local name folder=$work/project/build/toolchain
  for name in chmod ln mkdir rm; do ln -s "$(type -P "$name")" bin; done
  fake driver 'echo "$*"'
  fake cmake 'echo "cmake version 4.4.4"'
  fake bin/micromamba 'echo "${*: -1}" >>"$WORK/installed"
    mkdir -p "$5"/{bin,lib/gcc/machine/16}
    echo "%{!static:-rpath $5/lib}" >"$5/lib/gcc/machine/16/specs"
    ln -s "$WORK/driver" "$5/bin/$HOSTTYPE-conda-linux-gnu-c++"
    ln -s "$WORK/cmake" "$5/bin"'
  setup
  [[ ! -e project/build ]] || fail "setup installed a tool that the system has"
  setup "WORK=$work" CXX=absent CMAKE=3.25.1
  setup "WORK=$work" CXX=absent CMAKE=3.25.1
  [[ $(<installed) =~ ^gxx_impl_linux-[a-z0-9]+=16.cmake\>=4.4$ ]] || fail "found $(<installed)"
  prints '--sysroot=/ a.cc' "$folder/gcc/bin/c++" a.cc
  grep -F '!shared:-rpath' "$folder"/gcc/conda-forge/lib/gcc/*/*/specs
}

# The fake system has all packages but Boost and Botan, of which the variables list the versions.
with_apt() {
  fake bin/sudo '"$@"'
  fake bin/flock '"${@:3}"'
  fake bin/apt-get 'echo "$*."'
  fake bin/dpkg-query 'for p; do [[ $p == libbo* && $HAS != *$p* ]] || echo "$p installed"; done'
  fake bin/apt-cache 'for p; do echo "$p:"
    [[ $OFFERS == *$p* ]] && echo "  Candidate: 1:2" || echo "  Candidate: (none)"; done'
  prints 'recommends libboost1.81-dev libbotan-2-dev.' \
    setup "OFFERS=$(echo libboost1.{74,81}-dev libbotan-2-dev)"
  prints 'recommends libboost1.83-dev libbotan-3-dev.' \
    setup "OFFERS=$(echo libboost1.{83,88}-dev libbotan-{2,3}-dev)"
  prints 'recommends libbotan-3-dev.' \
    setup HAS=libboost1.88-dev 'OFFERS=libboost1.83-dev libbotan-3-dev'
  refuses $'do not offer:\n  libboost1.81-dev or later' setup HAS=libboost1.74-dev
}

# Each command of the fake apt is refused twice before it ends with $RESULT.
with_locked_apt() {
  local offers='OFFERS=libboost1.81-dev libbotan-2-dev'
  fake bin/sleep true
  fake bin/apt-get 'echo -n x >>"$0.$2"
    [[ $(<"$0.$2") != xxx* ]] || { echo "$2 ended" >&2; exit "$RESULT"; }
    echo "E: Could not get lock /$2. It is held by process 7" >&2; exit 100'
  setup "$offers" RESULT=0 2>output
  [[ $(grep -c 'waiting until.*held by process 7' output) == 2 ]]
  grep 'install ended' output
  refuses 'update ended' setup "$offers" RESULT=100
}

# package_editor VERSION: runs `./dev package editor` on a system with that version of Node.js.
package_editor() { env -i "PATH=$work/node/bin" "VERSION=$1" node/dev package editor; }

node_versions() {
  local name
  mkdir -p node/{bin,tests,configs/packaging}
  cp "$source_dir/dev" node
  cp -r "$source_dir/tests/scripts" node/tests
  for name in bash dirname readlink cp mkdir; do ln -s "$(type -P "$name")" node/bin; done
  fake node/configs/packaging/build_extension.sh 'echo "packed with $(node --version)"'
  refuses 'needs Node.js 26 or later with npm, and found none' package_editor ''
  fake node/bin/npm true
  fake node/bin/node 'echo "$VERSION"'
  refuses 'and found v20.1.0' package_editor v20.1.0
  fake node/from_conda 'echo v26.1.0'
  fake node/bin/micromamba 'mkdir -p "$5/bin" && cp from_conda "$5/bin/node"'
  prints 'packed with v28.1.0' package_editor v28.1.0
  prints 'packed with v26.1.0' package_editor v20.1.0
  rm node/bin/micromamba
  prints 'packed with v26.1.0' package_editor v20.1.0
}

ci_stages() {
  local failing stages=('lint --changed' prove 'sanitize '{'--build-only ',}address setup
    test{,' -L ci'})
  mkdir ci
  (cd "$source_dir" && cp --parents .ci/run tests/scripts/stages.sh "$work/ci")
  fake ci/dev '[[ $1 == skipped ]] || echo "$*" >>ran; [[ $* != "$FAILING" ]]'
  FAILING='' ci/.ci/run
  for failing in "${stages[@]}"; do
    rm ci/ran
    FAILING=$failing refuses FAILED ci/.ci/run
    diff <(printf '%s\n' "${stages[@]}") <(LC_ALL=C sort ci/ran)
  done
}

commit_of() {
  cmake -D "ROOT=$work/$1" -D "OUTPUT=$work/commit.cc" -P "$1/write_commit.cmake"
  cat commit.cc
}

commits() {
  local commit script=$source_dir/core/cmake/write_commit.cmake
  git init -q clone
  cp "$source_dir/core/cmake/.gitattributes" clone
  # If these sources come from an archive, the script already contains a commit.
  sed -E 's/"[0-9a-f]{40,}"/"$Format:%H$"/' "$script" >clone/write_commit.cmake
  git -C clone add --all
  git -C clone -c user.name=test -c user.email=test@parley.invalid commit -q -m test
  commit=$(git -C clone rev-parse HEAD)
  prints "\"$commit\"" commit_of clone
  git -C clone archive --prefix=archive/ HEAD | tar -x
  prints "\"$commit\"" commit_of archive
  install -D -t clone/copy clone/write_commit.cmake
  prints '"unknown"' commit_of clone/copy
  echo >>clone/.gitattributes
  prints "\"$commit-dirty\"" commit_of clone
}

step "without micromamba, setup names the tools that are too old" old_toolchain
step "without apt, setup lists what is missing" without_apt
step "with micromamba, setup installs those tools once" with_micromamba
step "with apt, setup installs what the system offers" with_apt
step "setup waits for the locks of apt, and reports any other failure" with_locked_apt
step "an old Node.js is replaced from conda-forge, or refused" node_versions
step "CI runs every stage once, and fails if any stage fails" ci_stages
step "a clone and an archive know their commit, and a copy does not claim one" commits
