#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Usage: leader_bytes.sh PARLEY [BACKEND [CLIENTS [VALUE_BYTES [WRITES]]]]
# Prints what the leader of seven processes sends per write under each dissemination stage.
# It uses the loopback ports 28101 to 28307.
set -euo pipefail

parley=$(realpath "${1:?expected the path of parley}")
backend=${2:-multi_paxos} clients=${3:-16} size=${4:-4096} writes=${5:-2000}
nodes=(1 2 3 4 5 6 7)
work=$(mktemp -d)
pids=()
trap 'kill "${pids[@]}" 2>/dev/null || true; wait; rm -rf "$work"' EXIT
cd "$work"

write_deployment() {
  printf 'schema = 1\n[deployment]\nname = "bytes"\ndata_dir = "data"\n'
  for n in "${nodes[@]}"; do
    printf '[principals.r%s]\naddress = "127.0.0.1:2810%s"\n' "$n" "$n"
    printf 'metrics = "127.0.0.1:2820%s"\nresp = "127.0.0.1:2830%s"\n' "$n" "$n"
  done
  printf '[[authentication]]\nbetween = "* <-> *"\nmechanisms = ["hmac_sha256"]\n'
  printf '[[object]]\nname = "kv"\ntype = "kv"\nmembers = "*"\nstore = "journal"\n'
  printf 'backend = "%s"\n[resp]\nobject = "kv"\n' "$backend"
  [ "$1" = none ] || printf '[[dissemination]]\nfrom = "*"\nstages = [%s]\n' "$1"
} >kv.toml

# The sum of the series of node $1 whose names start with $2.
metric() {
  curl -fs "http://127.0.0.1:2820$1/metrics" |
    awk -v name="parley_$2" 'index($1, name) == 1 { sum += $NF } END { printf "%.0f", sum }'
}

leader() {
  for n in "${nodes[@]}"; do
    if [ "$(metric "$n" 'is_leader{instance="kv"')" = 1 ]; then echo "$n" && return; fi
  done
  echo "no node is the leader" >&2
  return 1
}

write_deployment none
"$parley" keys gen kv.toml >/dev/null
for n in "${nodes[@]}"; do
  "$parley" run kv.toml --node "r$n" >"r$n.log" 2>&1 &
  pids+=($!)
done
for n in "${nodes[@]}"; do
  curl -fs --retry 30 --retry-delay 1 --retry-all-errors "http://127.0.0.1:2820$n/readyz" \
    >/dev/null || { cat "r$n.log" >&2 && exit 1; }
done

head=$(leader)
printf '%-32s %16s %22s %12s\n' stage 'bytes per write' 'frames per 100 writes' escalations
for stage in none '"tree"' "{ use = \"via\", target = \"r$((head % 7 + 1))\" }" \
  '"optimistic_quorum"'; do
  write_deployment "$stage"
  "$parley" reload kv.toml >/dev/null
  bytes=$(metric "$head" link_sent_bytes) frames=$(metric "$head" link_sent_frames)
  escalations=$(metric "$head" dissemination_escalations)
  redis-benchmark -p "2830$head" -t set -n "$writes" -c "$clients" -d "$size" -q >/dev/null
  [ "$(leader)" = "$head" ] || { echo "the leader changed during the run" >&2 && exit 1; }
  printf '%-32s %16d %22d %12d\n' "$stage" \
    $((($(metric "$head" link_sent_bytes) - bytes) / writes)) \
    $((($(metric "$head" link_sent_frames) - frames) * 100 / writes)) \
    $(($(metric "$head" dissemination_escalations) - escalations))
done
