#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# usage: all_kinds.sh BUILD [SEEDS]
#
# Upgrades and rolls back a plugin of each kind under the faults of plan.toml. Copies of built-in
# plugins stand for the user's.
set -euo pipefail
build=$1
here=$(dirname "$(readlink -f "$0")")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

for plugin in authenticator/ideal disseminator/optimistic_quorum topology/token_ring \
  backend/multi_paxos store/journal program/carrier component/counter; do
  cp "$build/plugins/$plugin.so" "$work"
done
sed "s|^deployment = .*|deployment = \"$here/all_kinds.toml\"|" "$here/plan.toml" >"$work/plan.toml"
"$build/bin/parley" simulate "$work/plan.toml" --apply "$here/all_kinds.toml" --no-digest \
  --verbose -d "$work" -d "$build/fixtures/object_table" --seeds "${2:-24}" | tee "$work/report"
grep '^notes never reached' "$work/report" >"$work/unreached"
if grep -oE 'node_(program_upgraded|kept_plugin_loaded)\w*' "$work/unreached"; then
  echo "expected the seeds to reach these notes" >&2
  exit 1
fi
