#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# An installed parley_node loads the language module only for a deployment with a source, runs each
# language through it, and explains why it cannot use a missing or foreign module.
# Usage: language_module.sh SOURCE_DIR BUILD_DIR
set -euo pipefail

source_dir=$(readlink -f "$1")
build=$(readlink -f "$2")
scratch=$(mktemp -d)
program=$scratch/prefix/bin/parley_node
module=$scratch/prefix/lib/parley/languages.so
node=

stop() {
  if [[ -n $node ]]; then kill "$node" && wait "$node"; fi
  node=
}
trap 'stop || true; rm -rf "$scratch"' EXIT

fail() {
  cat "$scratch/log" >&2
  echo "language_module: $*" >&2
  exit 1
}

# await PATTERN COMMAND...: repeats the command until its output matches.
await() {
  local pattern=$1 output deadline=$((SECONDS + 60))
  shift
  until output=$("$@" 2>&1) && grep -qE "$pattern" <<<"$output"; do
    kill -0 "$node" || fail "the node has ended"
    ((SECONDS < deadline)) || fail "$*: expected $pattern, found $output"
    sleep 0.1
  done
}

# http PORT/PATH [CURL_OPTION...]
http() { curl -sS --fail-with-body "http://127.0.0.1:$1" "${@:2}"; }

# start DEPLOYMENT HTTP_PORT mapped|unmapped
start() {
  stop
  "$program" run "configs/$1.toml" >log 2>&1 &
  node=$!
  await '' http "$2/readyz"
  await '^parley_' http "$2/metrics"
  local found=unmapped
  if grep -q /languages.so "/proc/$node/maps"; then found=mapped; fi
  [[ $found == "$3" ]] || fail "$1: expected the module to be $3, found it $found"
}

submit() { "$build/bin/parley" submit "configs/$1.toml" --node "$2" "$3" >/dev/null; }

# is_refused REASON: every kind of source gives that error, and the store needs no module.
is_refused() {
  local name status
  for name in reliable_broadcast cleanup kvlock kv_pbft; do
    status=0
    timeout 60 "$program" run "configs/$name.toml" >log 2>&1 || status=$?
    ((status == 78)) || fail "$name: expected status 78, found $status"
    grep -qE "cannot load the language module: .*/languages.so: $1" log ||
      fail "$name: expected the reason '$1'"
  done
  "$program" config check configs/kv.toml >log
}

cd "$scratch"
cmake --install "$build" --prefix "$scratch/prefix" --component runtime >log
mkdir apps
cp -r "$source_dir/configs" .
cp -r "$source_dir/apps/examples" apps
"$build/bin/parley_node" config check configs/kvlock.toml >log

start kv 9411 unmapped
await '^OK' redis-cli -p 6401 SET greeting hello

start kv_pbft 9715 mapped
await '^OK' redis-cli -p 6431 SET greeting hello

printf '[check]\nprograms = true\n' >>configs/reliable_broadcast.toml
start reliable_broadcast 9471 mapped
submit reliable_broadcast n1 'broadcast("hello")'
await 'deliver\(..hello' http '9472/programs/reliable_broadcast/events?after=0'
await '^parley_conformance_violations_total.* 0$' http 9472/metrics

start cleanup 9501 mapped
for name in c{1..9}; do await '' submit cleanup "$name" 'Receive(1)'; done
await 'Cleanup' http '9501/programs/cleanup/events?after=0'

start kvlock 9801 mapped
await 'OK' redis-cli -p 6501 PARLEY.CALL store set greeting hello
await '^parley_dapp_calls_total.*outcome="ok".* [1-9]' http 9801/metrics
stop

LC_ALL=C sed -i -E 's/(, interface )[0-9a-f]{16}/\1of another build/' "$module"
is_refused 'expected Parley .*; found Parley .* of another build'
cp prefix/lib/parley/plugins/store/memory.so "$module"
is_refused 'expected Parley .*; found a library that is no language module'
rm "$module"
is_refused '.*No such file'
