#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Usage: keys.sh once|watch
#
# Unpacks the keys and the password of the pod PARLEY_NODE from the Secret into /run/parley, so that
# the node sees no other pod's keys. With "watch", it does so again whenever the Secret changes.
set -eu
cd /run/parley
bundle=/bundles/$PARLEY_NODE.tar
release=${PARLEY_NODE%-*}

# One rename replaces all files, so the node never reads half of a bundle.
unpack() {
  folder=$(mktemp -d bundle.XXXXXX)
  cp "$bundle" "$folder/tar" && tar -C "$folder" -xf "$folder/tar" keys redis.password || return
  # Every release has the first three pods. Any other only joins them, and never founds a store.
  if [ "${PARLEY_NODE##*-}" -ge 3 ]; then
    printf '%s\n' "$release-0" "$release-1" "$release-2" >"$folder/keys/$PARLEY_NODE/joins" ||
      return
  fi
  ln -sfn "$folder" next && mv -T next current
}

remove_unused() {
  for folder in bundle.*; do [ "$folder" = "$(readlink current)" ] || rm -rf "$folder"; done
}

if [ "$1" = once ]; then
  unpack
  ln -sf current/keys current/redis.password .
  exit
fi
trap exit TERM INT
while true; do
  if ! cmp -s "$bundle" current/tar; then
    if unpack; then echo "Unpacked the new $bundle."; else echo "Kept the previous keys."; fi
    remove_unused
  fi
  sleep 2 &
  wait
done
