#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Usage: distribution.sh BUILD_DIRECTORY
#
# Clones Parley in a fresh Debian 13 root and runs `./dev package` there, with the GCC and CMake
# that it gets through this machine's micromamba. Installs the package in a second fresh root, and
# runs the store on three copies of it, and a backup to a bucket on a fourth.
# The compiler's cache is kept in ~/.cache/parley of root, so that a later run compiles only what
# has changed.
# shellcheck source=/dev/null
source "$(dirname "$0")/steps.sh"
isolate
source "$(dirname "$0")/hosts.sh"
source "$(dirname "$0")/service.sh"
source "$(dirname "$0")/bucket.sh"

release=trixie
builder=${work:?}/builder
cache=$HOME/.cache/parley/$release

# Each run installs the compiler again, so ccache must not identify it by its date.
in_clone() {
  in_root "$builder" env -C /parley HOME=/root CCACHE_DIR=/ccache \
    'CCACHE_COMPILERCHECK=%compiler% --version' "$@"
}

clone() {
  new_root "$builder" "$release"
  mkdir -p "$cache" "$builder/ccache"
  mount --bind "$cache" "$builder/ccache"
  make_repository
  mv "$work/parley.git" "$builder"
  in_root "$builder" apt-get install -y --no-install-recommends git ca-certificates
  in_root "$builder" git clone file:///parley.git /parley
}

set_up() {
  refuses 'GCC 16 or later' in_clone ./dev setup
  cp "$(type -P micromamba)" "$builder/usr/bin"
  # A mirror of conda-forge may have a certificate that only this machine trusts.
  cp /etc/ssl/certs/ca-certificates.crt "$builder/usr/local/share/ca-certificates/machine.crt"
  in_root "$builder" update-ca-certificates
  in_clone ./dev setup
}

build_packages() {
  in_clone ./dev package
  prints libbotan-3 dpkg-deb --field "$builder"/parley/build/packages/parley_*.deb Depends
}

test_authenticators() {
  in_clone ./dev build unit_plugins_authenticator_test
  in_clone build/bin/plugin_tests --area=unit/plugins/authenticator
}

install_package() {
  new_root "${root:?}" "$release"
  install_runtime "$builder/parley/build/packages"
  prints "commit $(in_clone git rev-parse HEAD)" in_root "$root" parley version
}

step "a clone in a fresh root of Debian $release" clone
step "./dev setup finds and installs what the build needs" set_up
step "./dev package builds the packages with Botan 3" build_packages
step "the authenticators pass their tests, also with the keys of Botan 2" test_authenticators
step "the package installs in another fresh root, and names its commit" install_package
step "three hosts serve the store over TLS, as the service user" start_cluster
bucket_step
