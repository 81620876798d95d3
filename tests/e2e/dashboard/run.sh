#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Runs dashboard_test.cjs, or exits with 77 if a tool is missing. With PARLEY_SCREENSHOTS=FOLDER,
# the test saves pictures of the pages there. PARLEY_BROWSER_TEST names another test of this folder.
# Usage: run.sh BUILD_FOLDER [NODE_OPTION...]
set -euo pipefail

PARLEY_BUILD=$(readlink -f "$1")
shift
export PARLEY_BUILD NODE_PATH=$PARLEY_BUILD/node_browser/node_modules
if ! PARLEY_CHROMIUM=$(command -v chromium) || ! command -v node >/dev/null ||
  [[ ! -d $NODE_PATH/playwright-core ]]; then
  echo "SKIPPED: needs chromium, node and playwright-core, which ./dev test --all installs"
  exit 77
fi
export PARLEY_CHROMIUM
test=${PARLEY_BROWSER_TEST:-dashboard_test.cjs}
exec node --test-reporter=spec "$@" "$(dirname "${BASH_SOURCE[0]}")/$test"
