#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Usage: wait.sh CHECKSUM
#
# Creates /run/wait/ready once the cluster has accepted the deployment file with this checksum. It
# only reads the pods' metrics. It keeps waiting after a refusal, because the pods retry: the keys
# that a file needs may arrive after it.
set -eu
ready=/run/wait/ready

# Prints nothing if there is no reason left to wait.
reason_to_wait() {
  digest=$(sha256sum </etc/parley/deployment.toml | cut -c 1-64)
  while read -r host; do
    state=$(curl --noproxy '*' -fs --max-time 5 "http://$host:9400/metrics" |
      sed -n "/^parley_followed_file_info{.*\"$digest\"/s/.*state=\"\([a-z_]*\)\".*/\1/p")
    case $state in
      # A rollback must finish, although it leaves an object in place that it would have to delete.
      applied | held | awaiting_restart | overridden) continue ;;
      refused) echo "The cluster refused the file. 'kubectl logs ${host%%.*}' shows why." ;;
      *) echo "${host%%.*} does not run the file yet: ${state:-it has not reported this file}." ;;
    esac
    return
  done </etc/parley/pods
}

trap exit TERM INT
reported=
while true; do
  if [ "$(cat /etc/parley/checksum)" != "$1" ]; then
    rm -f "$ready"
    report="The ConfigMap has another file than the one that this pod waits for."
  elif [ ! -e "$ready" ]; then
    report=$(reason_to_wait)
    [ -n "$report" ] || touch "$ready"
  fi
  report=${report:-The cluster has accepted the file.}
  [ "$report" = "$reported" ] || echo "$report"
  reported=$report
  sleep 2 &
  wait
done
