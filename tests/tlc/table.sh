#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# table.sh compare PARLEY [PATTERN]   compares `parley check` with TLC's recorded results
# table.sh refresh PARLEY [PATTERN]   records TLC's results for the exports that have changed
#
# The table has a row for each TEST of the programs below, except those in left_out.txt. PATTERN is
# a regular expression that selects rows by "FILE TEST". See tests/tlc/README.md.
#
# The digest covers the exported modules and configurations. The states and steps are TLC's numbers
# of distinct and of generated states. Only the reduction is edited by hand, and a changed digest
# then forces a new run:
#   none      both checkers visit every state
#   symmetry  both use the test's SYMMETRIC sets
#   lockstep  TLC checks the invariants of a .pf protocol in the runs without message delay
set -euo pipefail

if (($# < 2 || $# > 3)) || [[ $1 != compare && $1 != refresh ]]; then
  echo "usage: table.sh compare|refresh PARLEY [PATTERN]" >&2
  exit 2
fi
parley=$(realpath "$2")
readonly parley pattern=${3:-} table=${PARLEY_TLC_TABLE:-tests/tlc/results.txt}
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# shellcheck source=tests/tlc/checkers.sh
source tests/tlc/checkers.sh

# Prints "FILE TEST" for every test.
list_all_tests() {
  local file
  for file in apps/examples/*/*.{mommie,pf,ado} tests/golden/tla/*.mommie tests/tlc/*/*; do
    sed -n -E "s|^ *TEST +(\w+).*|$file \1|p" "$file"
  done
}

list_all_tests >"$work/tests"
list_tests() { grep -v -x -F -f tests/tlc/left_out.txt "$work/tests"; }
list_left_out() { grep -v -e '^#' -e '^$' tests/tlc/left_out.txt; }
list_rows() { grep -v '^#' "$table" || true; }

# load_test FILE TEST: sets `module` and `digest` from the export, and the rest from the table.
load_test() {
  if [[ $1 != "${exported:-}" ]]; then export_program "$1" "$work/spec"; fi
  exported=$1
  module=$(module_of "$work/spec" "$2")
  digest=$(digest_of "$work/spec" "$module")
  local row
  row=$(list_rows | awk -v file="$1" -v test="$2" '$1 == file && $2 == test')
  read -r _ _ reduction recorded_digest verdict counts <<<"${row:-- - none - - - -}"
}

# Prints the rows whose tests no longer exist.
list_stale() { list_rows | awk '{ print $1, $2 }' | grep -v -x -F -f <(list_tests) || true; }

compare() {
  local file test found failures=0 compared=0 left_out=0
  fails() {
    echo "FAILED $*"
    failures=$((failures + 1))
  }
  while read -r file test; do
    load_test "$file" "$test"
    if [[ $digest != "$recorded_digest" ]]; then
      fails "$file $test: the TLA+ export is new or has changed; run ./dev tlc"
      continue
    fi
    if [[ $file == apps/examples/*.pf ]]; then
      # CheckHierarchyTest.TheTestsOfEveryExampleHold runs `parley check` and requires this verdict.
      found=holds
    else
      found=$(by_check "$file" "$test" "$reduction")
    fi
    # The export of a .pf protocol is a simpler model, so only the verdicts are comparable.
    if [[ $file == *.pf ]]; then found="${found%% *} $counts"; fi
    if [[ $verdict == holds ]] && grep -q '^-- TLC counts other steps' "$file"; then
      counts="${counts% *} ${found##* }"
    fi
    if [[ $verdict == unverified ]]; then
      echo "SKIPPED $file $test: TLC has not checked this export; run ./dev tlc with TLA2TOOLS_JAR"
    elif [[ $found != "$verdict $counts" ]]; then
      fails "$file $test: TLC found '$verdict $counts', and parley check finds '$found'"
    else
      compared=$((compared + 1))
    fi
    if [[ $file == */examples/* && $file != *.ado && $found != holds* ]]; then
      fails "$file $test: an example must hold, and parley check finds '$found'"
    fi
  done < <(list_tests | grep -E -e "$pattern")
  while read -r file test; do
    if ! grep -q -x -F "$file $test" "$work/tests"; then
      fails "$file $test: left_out.txt names a test that does not exist"
    elif ! grep -q "examples/\(.*/\)\?${file##*/} " "$table"; then
      fails "$file $test: the example needs a smaller test in tests/tlc/examples"
    elif [[ $file == *.mommie ]] && ! "$parley" check --test "$test" "$file" &>"$work/log"; then
      fails "$file $test: an example must hold: $(<"$work/log")"
    else
      left_out=$((left_out + 1))
    fi
  done < <(list_left_out | grep -E -e "$pattern")
  while read -r file test; do
    fails "$file $test: the table has a row for a test that does not exist; run ./dev tlc"
  done < <(list_stale)
  echo "$compared tests agree with TLC; $left_out are left out; $failures failures"
  ((failures == 0))
}

# write_table [ROW]: replaces the row of that test, and drops stale rows.
write_table() {
  {
    echo "# TLC's results for the exported specifications." \
      "Written by ./dev tlc; see tests/tlc/README.md."
    echo "# file test reduction digest verdict states steps"
    { list_rows && echo "$*"; } |
      awk 'NR == FNR { tests[$0]; next } ($1 " " $2) in tests { rows[$1 " " $2] = $0 }
           END { for (key in rows) print rows[key] }' <(list_tests) - | LC_ALL=C sort
  } >"$work/table"
  cp "$work/table" "$table"
}

refresh() {
  local file test found status=0
  if has_tlc; then require_tlc; fi
  write_table
  while read -r file test; do
    load_test "$file" "$test"
    if [[ $digest == "$recorded_digest" ]] && { [[ $verdict != unverified ]] || ! has_tlc; }; then
      continue
    fi
    # The row is written first, so that an interrupted run leaves no outdated result.
    found="unverified - -"
    write_table "$file $test $reduction $digest $found"
    if has_tlc; then found=$(by_tlc "$work/spec" "$module" "$reduction"); fi
    echo "$file $test: $found"
    if [[ $found == failed* ]]; then
      tail -n 40 "$work/spec/tlc.log" >&2
      status=1
    else
      write_table "$file $test $reduction $digest $found"
    fi
  done < <(list_tests | grep -E -e "$pattern")
  return "$status"
}

"$1"
