#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Usage: each_kind.sh BUILD_DIRECTORY
#
# Runs the conformance suite of every kind of plugin on one plugin of that kind. The suites are part
# of `parley`, so this test compiles nothing. conformance_plugins_test covers all plugins.
set -euo pipefail
build=$1
declare -A chosen=([authenticator]=hmac_sha256 [disseminator]=optimistic_quorum
  [topology]=token_ring [backend]=multi_paxos [store]=journal [object]=kv [program]=carrier
  [component]=counter)

for folder in "$build"/plugins/*/; do
  kind=$(basename "$folder")
  [[ $kind != CMakeFiles ]] || continue
  "$build/bin/parley" plugins validate "$folder${chosen[$kind]?choose a plugin of this kind}.so"
done
