#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# configs.sh PARLEY SEEDS: runs `parley simulate` on every deployment in configs/.
set -euo pipefail

status=0
for file in "$(dirname "$0")"/../../configs/*.toml; do
  start=$SECONDS
  if report=$("$1" simulate "$file" --seeds "$2" --jobs 1 2>&1); then
    echo "${file##*/} passed in $((SECONDS - start)) s"
  else
    printf '%s FAILED with status %d\n%s\n' "${file##*/}" "$?" "$report"
    status=1
  fi
done
exit "$status"
