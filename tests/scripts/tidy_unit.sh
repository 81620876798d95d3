#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# tidy_unit.sh MAIN [FILE...]: runs clang-tidy on one translation unit of build-lint, which consists
# of MAIN and the FILEs. lint.sh sets TIDY_COMMAND, TIDY_FILTER and TIDY_SETTINGS.
#
# ccache calls this script back as its compiler, and so keeps a pass as it would an object file.
# The unit is checked again if the settings, its compiler options or a file that it reads differ.
set -euo pipefail
readonly database=build-lint/compile_commands.json

check_unit() {
  local files others
  read -r -a files <<<"$TIDY_UNIT"
  others=("${files[@]:1}")
  GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864 \
    "$TIDY_COMMAND" -p build-lint --quiet --header-filter="$TIDY_FILTER" \
    --extra-arg="-I$PWD/build-lint/generated" --extra-arg="-Wp,-MD,$TIDY_RESULT.d" \
    "${others[@]/#/--extra-arg=-include}" "${files[0]}"
  echo passed >"$TIDY_RESULT.o"
}

# compile_commands [FILE]: prints those of one file or of all, without the path of the clone.
compile_commands() {
  jq -r --arg root "$PWD" --arg file "${1:-}" \
    '.[] | select($file == "" or .file == "\($root)/\($file)").command | split($root) | add' \
    "$database"
}

if [[ -v TIDY_UNIT ]]; then
  check_unit
  exit
fi

commands=$(compile_commands "$(realpath -s --relative-to=. "$1")")
# clang-tidy infers the options of a file that has no command from those of all other files.
key=$(echo "$TIDY_SETTINGS $* ${commands:-$(compile_commands)}" | sha256sum)
export TIDY_UNIT=$* TIDY_RESULT=$PWD/build-lint/tidy/${key%% *}
mkdir -p build-lint/tidy
# A file with several commands is checked with each, but only the last lists what it has read.
if [[ $commands == *$'\n'* ]] || ! command -v ccache >/dev/null; then
  check_unit
else
  CCACHE_BASEDIR=$PWD CCACHE_DEPEND=1 CCACHE_COMPILERCHECK="string:$key" \
    ccache "$0" -c "$1" -o "$TIDY_RESULT.o" -MD -MF "$TIDY_RESULT.d"
fi
