# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# Runs the stages of .ci/run and of `./dev check`. Each stage runs exactly once, even if an
# earlier one failed, and report_stages fails if any did.

stage_results=()
stages_status=0

# record_stage NAME STATUS START
record_stage() {
  local result=passed
  if (($2 != 0)); then
    result=FAILED
    stages_status=1
  fi
  stage_results+=("$(printf '%-34.34s %s after %d s' "$1" "$result" "$((SECONDS - $3))")")
}

# stage COMMAND...
stage() {
  local start=$SECONDS status=0
  "$@" || status=$?
  record_stage "$*" "$status" "$start"
}

# begin_background_stage COMMAND...: runs it at the lowest priority, so that it gets only the
# processor time that the next stages leave unused. There is one such stage at a time.
begin_background_stage() {
  background_name=$*
  background_start=$SECONDS
  background_log=$(mktemp)
  # Job control gives the command a process group, so that all its processes can be stopped.
  set -m
  nice -n 19 "$@" >"$background_log" 2>&1 &
  background_group=$!
  set +m
  trap 'rm -f "$background_log"; kill -- "-$background_group"' EXIT
}

# Waits for the background stage, and shows its output.
end_background_stage() {
  local status=0
  printf '\n== output of %s\n' "$background_name"
  tail -n +1 -f -s 0.1 --pid="$background_group" "$background_log"
  wait "$background_group" || status=$?
  trap - EXIT
  rm "$background_log"
  record_stage "$background_name" "$status" "$background_start"
}

report_stages() {
  printf '\n== stages, %d s in total\n' "$SECONDS"
  printf '  %s\n' "${stage_results[@]}"
  return "$stages_status"
}
