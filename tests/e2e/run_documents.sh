#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Runs every ```sh block of the given documents, in order, as a stranger would type
# them: in a scratch checkout that has configs/, programs and build/, with nothing set but
# the PATH. A block behind a line that begins with "This is `FILE`" is that file. A block that
# fails names its line. The blocks of a runbook that starts the practice cluster share one shell,
# and so do those of a page that says so.
# Usage: run_documents.sh SOURCE_DIR BUILD_DIR DOCUMENT...
set -euo pipefail

source_dir=$1
build_dir=$2
shift 2

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cp -r "$source_dir/configs" "$scratch/configs"
(cd "$source_dir" && cp --parents apps/examples/*/*.mommie apps/examples/*/*.pf \
  apps/examples/*/*.ado apps/examples/*/*/*.mommie docs/runbooks/practice.sh "$scratch")
ln -s "$(realpath "$build_dir")" "$scratch/build"
export PATH="$build_dir/bin:$PATH"
unset PARLEY_PLUGIN_PATH

blocks=0
for document in "$@"; do
  rm -f "$scratch"/block-*
  awk -v out="$scratch/block-" -v scratch="$scratch" '
    /^This is `([a-z_]+\/)?[A-Za-z_.]+`/ {
      split($0, part, "`"); named = scratch "/" part[2]
      if (split(part[2], path, "/") > 1) system("mkdir -p " scratch "/" path[1])
    }
    /^```sh$/ { inside = 1; file = sprintf("%s%05d", out, NR); print "# line " NR > file; next }
    /^```[a-z]/ && named { inside = 1; file = named; named = ""; printf "" > file; next }
    /^```/    { inside = 0 }
    inside    { print > file }' "$source_dir/$document"
  if grep -qx -e '[.] docs/runbooks/practice.sh' -e 'Run all blocks in one shell[.]' \
    "$source_dir/$document"; then
    sed 's/^# line .*/echo "&"/' "$scratch"/block-* >"$scratch/session"
    rm "$scratch"/block-*
    { echo '# line 1'; cat "$scratch/session"; } >"$scratch/block-all"
  fi
  for block in "$scratch"/block-*; do
    [ -e "$block" ] || continue
    blocks=$((blocks + 1))
    line=$(sed -n '1s/# line //p' "$block")
    # A block of its own process group, so that nothing it started outlives it.
    if ! (cd "$scratch" && timeout 120 bash -euo pipefail "$block") >"$scratch/log" 2>&1; then
      echo "$document:$line: this block failed:"
      cat "$block"
      tail -40 "$scratch/log"
      exit 1
    fi
    echo "$document:$line: ok"
  done
done
[ "$blocks" -gt 0 ] || { echo "no block was run"; exit 1; }
