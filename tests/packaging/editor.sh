#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Usage: editor.sh BUILD_DIRECTORY
#
# Installs the extension's package in code-server, which is Visual Studio Code for a browser.
# editor_test.cjs then uses that editor through Chromium.
# shellcheck source=/dev/null
source "$(dirname "$0")/steps.sh"

export NODE_PATH=${build:?}/node_browser/node_modules
if ! available code-server chromium node || [[ ! -d $NODE_PATH/playwright-core ]]; then
  skip "needs code-server, chromium, node and playwright-core"
  exit 0
fi
isolate --net
ip link set lo up

# The editor has a home and a network of its own, so it can neither use nor download anything else.
export HOME=${work:?}
unset "${!XDG_@}"
export EXTENSIONS_GALLERY={} # It must not look for updates of the extension.
# The code-server of conda-forge needs the Node.js that is installed beside it.
node=$(command -v node)
PATH=$(dirname "$(command -v code-server)"):$PATH
PARLEY_CHROMIUM=$(command -v chromium)
export PARLEY_CHROMIUM PARLEY_BUILD=$build

step "the package installs" \
  code-server --extensions-dir "$HOME/extensions" --install-extension "$build/parley.vsix"
step "the extension starts the language server, and shows its errors" \
  "$node" --test-reporter=spec "${source_dir:?}/tests/packaging/editor_test.cjs"
