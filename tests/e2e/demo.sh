#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Runs the demo with --keep-running: the address that it prints serves the dashboard, the nodes are
# under load, and a signal ends it and removes its files.
# Usage: demo.sh SOURCE_FOLDER BUILD_FOLDER
set -euo pipefail

folder=$(mktemp -d)
mkdir "$folder/tmp"
TMPDIR=$folder/tmp "$1/tests/demo/kv.sh" --keep-running "$2" >"$folder/output" 2>&1 &
demo=$!
trap 'kill "$demo" 2>/dev/null && wait "$demo"; cat "$folder/output"; rm -rf "$folder"' EXIT

# await COMMAND...: repeats it until it succeeds, and fails if the demo ends first.
await() {
  until "$@" >/dev/null; do
    kill -0 "$demo"
    sleep 0.2
  done
}

is_loaded() {
  curl -fs "${dashboard%/dashboard}/status" | jq -e '.health == "healthy" and
    all(.nodes[].report.load.commands_per_second[-3:][]; . > 0)'
}

await grep '^Open http' "$folder/output"
grep -q '^Nothing acknowledged was lost' "$folder/output"
dashboard=$(sed -n -E 's|^Open (http://[^ ]*/dashboard).*|\1|p' "$folder/output")
curl -fs -o "$folder/page" "$dashboard"
grep -q '<title>Parley</title>' "$folder/page"
await is_loaded

kill "$demo"
wait "$demo"
rmdir "$folder/tmp"
if curl -fs -o /dev/null "$dashboard"; then
  echo "a node outlived the demo" >&2
  exit 1
fi
