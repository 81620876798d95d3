#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Usage: build_packages.sh BUILD_DIRECTORY
#
# Writes parley_*.deb and parley-dev_*.deb to BUILD_DIRECTORY/packages. It compiles nothing: the
# packages hold what `cmake --install` installs from that directory. `./dev package` runs it.
# DEBFULLNAME and DEBEMAIL name the maintainer, and SOURCE_DATE_EPOCH sets the date.
set -euo pipefail

if (($# != 1)) || [[ ! -x $1/bin/parley ]]; then
  echo "build_packages.sh: expected a build directory that contains bin/parley" >&2
  exit 2
fi
here=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
export PARLEY_BUILD
PARLEY_BUILD=$(realpath "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
umask 022

version=$(sed -n 's/^CMAKE_PROJECT_VERSION:STATIC=//p' "$PARLEY_BUILD/CMakeCache.txt")
maintainer="${DEBFULLNAME:-Parley maintainers} <${DEBEMAIL:-maintainers@parley.invalid}>"
date=${SOURCE_DATE_EPOCH:-$(date +%s)}

mkdir "$work/parley"
cp -r "$here/debian" "$work/parley"
cd "$work/parley"
sed -i '/^Source:/r /dev/stdin' debian/control <<<"Maintainer: $maintainer"
cat >debian/changelog <<TEXT
parley ($version) unstable; urgency=medium

  * Read /usr/share/parley/docs/upgrading.md before you upgrade a cluster.

 -- $maintainer  $(date -u -R -d "@$date")
TEXT

if ! dpkg-buildpackage --build=binary --no-sign >"$work/log" 2>&1; then
  cat "$work/log" >&2
  exit 1
fi
rm -rf "$PARLEY_BUILD/packages"
mkdir "$PARLEY_BUILD/packages"
mv "$work"/*.deb "$PARLEY_BUILD/packages"
printf '%s\n' "$PARLEY_BUILD"/packages/*.deb
