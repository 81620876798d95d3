#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Run by `helm test`. Succeeds once every pod runs the release's deployment file and the cluster is
# healthy. Unlike wait.sh, it also fails if a part of the file is not in effect.
set -eu
digest=$(sha256sum </etc/parley/parley.toml | cut -c 1-64)
# Helm waits five minutes by default.
deadline=$(($(date +%s) + 240))

get() { curl --noproxy '*' -fsS --max-time 5 "http://$1:9400$2" || true; }

fail() {
  echo "$*"
  exit 1
}

retry() {
  [ "$(date +%s)" -lt "$deadline" ] || fail "$*"
  sleep 1
}

state_of() {
  get "$1" /metrics | grep "^parley_followed_file_info{.*\"$digest\"" |
    sed 's/.*state="\([a-z_]*\)".*/\1/'
}

while read -r host; do
  pod=${host%%.*}
  while true; do
    state=$(state_of "$host")
    case $state in
      applied) break ;;
      refused) fail "The cluster refused the file. 'kubectl logs $pod' shows why." ;;
      held) fail "The file waits for apply.delete. See 'kubectl logs $pod'." ;;
      overridden) fail "Another file was applied after that of this release." ;;
      awaiting_restart) fail "Some settings take effect only when $pod restarts." ;;
      *) retry "$pod does not run the file yet: ${state:-it has not reported this file}." ;;
    esac
  done
  until get "$host" /status | grep -q '"health": *"healthy"'; do
    retry "The cluster is not healthy. 'kubectl exec $pod -- parley status' shows why."
  done
done </etc/parley/pods
echo "Every pod runs the file of this release, and the cluster is healthy."
