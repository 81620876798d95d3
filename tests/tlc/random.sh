#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# random.sh PARLEY WRITE_MODELS COUNT [SEED]
#
# Runs COUNT random programs through `parley check` and TLC. Both must hold with the same number of
# states, or both must fail. A program may have several faults, and the checkers need not find the
# same one first. Programs that `parley check` does not decide are counted and replaced by others.
set -euo pipefail

if (($# < 3 || $# > 4)) || [[ ! $3${4:-} =~ ^[0-9]+$ ]]; then
  echo "usage: random.sh PARLEY WRITE_MODELS COUNT [SEED]" >&2
  exit 2
fi
readonly parley=$1 write_models=$2 count=$3 states_max=20000
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# shellcheck source=tests/tlc/checkers.sh
source "$(dirname "$0")/checkers.sh"
require_tlc

holding=0 failing=0 undecided=0 disagreements=0
for ((seed = ${4:-1}; holding + failing + disagreements < count; ++seed)); do
  "$write_models" "$work" "$seed" 1 >/dev/null
  file=$work/Model$seed.mommie
  ours=$(by_check "$file" t none --states-max "$states_max")
  if [[ $ours == undecided* ]]; then
    undecided=$((undecided + 1))
    continue
  fi
  export_program "$file" "$work/spec"
  theirs=$(by_tlc "$work/spec" "$(module_of "$work/spec" t)" none)
  if [[ $ours == holds* && ${ours% *} == "${theirs% *}" ]]; then
    holding=$((holding + 1))
  elif [[ $ours =~ ^(violated|undefined) && $theirs =~ ^(violated|undefined) ]]; then
    failing=$((failing + 1))
  else
    disagreements=$((disagreements + 1))
    echo "seed $seed: parley check finds '$ours', and TLC '$theirs';" \
      "to see the program, run: $write_models . $seed 1"
  fi
  compared=$((holding + failing + disagreements))
  if ((compared % 25 == 0)); then echo "$compared of $count programs, up to seed $seed" >&2; fi
done
echo "$count programs: $holding hold with equal state counts, $failing fail in both checkers," \
  "$disagreements disagree; $undecided more were undecided or had over $states_max states"
((disagreements == 0))
