#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# table_test.sh PARLEY: table.sh notices outdated and wrong rows, and never needs TLC to do so.
set -euo pipefail

readonly parley=$1 row='stranger.mommie members'
here=$(dirname "$0")
PARLEY_TLC_TABLE=$(mktemp)
export PARLEY_TLC_TABLE
unset TLA2TOOLS_JAR
trap 'rm -f "$PARLEY_TLC_TABLE"' EXIT

# edit SED_COMMAND: the committed table, with that change in one row.
edit() { sed -E "/$row /$1" "$here/results.txt" >"$PARLEY_TLC_TABLE"; }

# expect VERB STATUS TEXT
expect() {
  local output status=0
  output=$("$here/table.sh" "$1" "$parley" "$row" 2>&1) || status=$?
  if ((status != $2)) || [[ $output != *"$3"* ]]; then
    echo "$1: expected status $2 and '$3', found status $status and: $output"
    exit 1
  fi
}

edit 's/( [^ ]+){3}$/ holds 5 5/'
expect compare 1 "TLC found 'holds 5 5', and parley check finds 'holds 4 5'"
edit 's/( [^ ]+){3}$/ violated - -/'
expect compare 1 "TLC found 'violated - -'"
edit 'd'
expect compare 1 "the TLA+ export is new or has changed"
edit 'a tests/tlc/programs/stranger.mommie removed none 0 holds 1 1'
expect compare 1 "a test that does not exist"
edit 's/ [0-9a-f]{32} / 0 /'
expect compare 1 "the TLA+ export is new or has changed"
expect refresh 0 "$row: unverified"
expect compare 0 "SKIPPED tests/tlc/programs/$row"
