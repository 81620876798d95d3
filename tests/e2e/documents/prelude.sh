# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# The runner sources this file in each page's shell. Hidden steps may call `eventually`,
# `shown_toml` and `stop_background`; the names that begin with `runner_` belong to shell.py.

set -o pipefail
declare -A runner_jobs=() runner_stopped=()

# eventually COMMAND...: repeats the command until it succeeds.
eventually() {
  local deadline=$((SECONDS + RUNNER_PATIENCE))
  until "$@"; do
    if ((SECONDS > deadline)); then
      echo "still failing after $RUNNER_PATIENCE s: $*" >&2
      return 1
    fi
    sleep 0.1
  done
}

# shown_toml PAGE LINE: prints the page's first block of TOML that has this line, from there on.
shown_toml() {
  awk -v first="$2" '/^```/ { if (found) exit; inside = $0 == "```toml" }
    inside && $0 == first && !found { found = 1; print "" } found; END { exit !found }' \
    "$SOURCE_DIR/$1"
}

# stop_background NAME [SIGNAL]: presses Ctrl-C in that command's terminal, or sends the signal,
# and waits until the command has ended.
stop_background() {
  local process=${runner_jobs[$1]}
  runner_stopped[$process]=1
  kill "-${2:-INT}" -- "-$process" || return
  wait "$process" 2>/dev/null || true
}

runner_strict() {
  set -eu
  trap 'echo "failed with status $? at line $LINENO: $BASH_COMMAND" >&2' ERR
}

runner_job_status() {
  if [ -n "${runner_stopped[$1]:-}" ] || kill -0 "$1"; then
    echo -1
  else
    wait "$1"
    echo $?
  fi
}
