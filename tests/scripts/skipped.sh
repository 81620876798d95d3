# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# `./dev skipped`: the tests that the latest run in each build folder skipped. Sourced by `dev`.
# CTest counts a program as passed even if GoogleTest skipped some of its tests, so the list is
# taken from the output of the programs.

# record_skipped FOLDER: writes FOLDER/skipped.txt from CTest's log of the run that just ended.
# GoogleTest prints "FILE:LINE: Skipped", the reason, and "[  SKIPPED ] NAME (N ms)".
# Python's unittest ends with "OK (skipped=N)". Other programs print a line "SKIPPED REASON".
record_skipped() {
  [[ -f $1/Testing/Temporary/LastTest.log ]] || return 0
  awk '
    /^[0-9]+\/[0-9]+ Test: / { program = $3 }
    /^\[ RUN      \] / { in_test = 1; reason = ""; in_reason = 0 }
    /^\[(       OK |  FAILED  )\] / { in_test = in_reason = 0 }
    /^\[  SKIPPED \] .* \([0-9]+ ms\)$/ {
      printf "%s %s:%s\n", program, $4, reason == "" ? " no reason given" : reason
      in_test = in_reason = 0
    }
    in_reason { sub(/^SKIPPED: /, ""); if ($0 != "") reason = reason " " $0; next }
    /:[0-9]+: Skipped$/ { in_reason = 1 }
    /^OK \(skipped=[0-9]+\)$/ { printf "%s: some cases %s\n", program, $2 }
    !in_test && sub(/^ *SKIPPED:? /, "") { printf "%s: %s\n", program, $0 }
  ' "$1/Testing/Temporary/LastTest.log" | LC_ALL=C sort -u >"$1/skipped.txt"
}

verb_skipped() {
  (($# == 0)) || fail "skipped takes no arguments"
  local list found=false
  for list in build*/skipped*.txt; do
    [[ -f $list ]] || continue
    found=true
    printf '\n== %s skipped (%s)\n' "$(wc -l <"$list")" "$list"
    sed 's/^/  /' "$list"
  done
  $found || say "no tests have run yet"
}
