#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Usage: hook.sh pre|post [OPTION_OF_APPLY...]
#
# Applies the next deployment file before Helm changes anything, so that a refusal leaves the
# release as it is, and no pod is deleted while it is a member. New pods exist only afterwards, so
# the second hook waits for them to join.
set -eu
phase=$1
shift
installed=/etc/parley
next=/etc/parley-next

# Status 69 means that the node does not answer, as when a rolling update replaces its pod.
apply() {
  for _ in $(seq 30); do
    status=0
    parley apply --node "$PARLEY_NODE" "$@" || status=$?
    [ "$status" = 69 ] || break
    sleep 2
  done
  return "$status"
}

has_revision() { [ -e "/var/lib/parley/$PARLEY_NODE/revision" ]; }

if [ "$phase" = post ]; then
  if has_revision; then apply $next/parley.toml "$@"; fi
elif [ ! -e $installed/layout.sha256 ]; then
  echo "The pods are of an earlier chart, so nothing is applied."
elif cmp -s $installed/layout.sha256 $next/layout.sha256; then
  echo "The nodes and objects are unchanged."
elif [ "$(cat $next/replicas)" -gt "$(cat $installed/replicas)" ]; then
  # Without a stored revision, a pod that restarts meanwhile would take its members from the file.
  has_revision || apply $installed/parley.toml
  apply $next/parley.toml --no-wait "$@"
else
  apply $next/parley.toml "$@"
fi
