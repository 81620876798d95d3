# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# `./dev package`: builds the Debian packages and the editor extension, and tests every way to
# install Parley with the scripts in tests/packaging. Sourced by `dev`.

readonly package_tests=(debian source chart image editor)
readonly kubernetes_tools=build/kubernetes_tools
readonly editor_tools=build/editor_tools

# Debian has neither Helm nor the Kubernetes API server. Without micromamba, the tests use the
# programs on the PATH, and skip what they cannot find.
ensure_kubernetes_tools() {
  if [[ -x $kubernetes_tools/bin/helm ]] || ! command -v micromamba >/dev/null; then return; fi
  say "installing Helm, Kubernetes and Compose in $kubernetes_tools"
  micromamba create -y -q -p "$PWD/$kubernetes_tools" -c conda-forge \
    kubernetes-helm kubernetes-server kubernetes-client etcd docker-compose
}

package_extension() {
  ensure_node
  say "packaging the editor extension"
  configs/packaging/build_extension.sh build
}

# Debian has no Visual Studio Code. Without micromamba, the test uses code-server from the PATH.
ensure_editor_tools() {
  ensure_browser
  if [[ -x $editor_tools/bin/code-server ]] || ! command -v micromamba >/dev/null; then return; fi
  say "installing code-server in $editor_tools"
  micromamba create -y -q -p "$PWD/$editor_tools" -c conda-forge code-server
}

test_packages() {
  local name failed=() log=build/package_tests.log
  ensure_packages lintian man-db debootstrap debian-archive-keyring iproute2 zsh fish
  command -v systemd-analyze >/dev/null || ensure_packages_quietly systemd
  if [[ $* =~ debian ]]; then ensure_s3_server; fi
  if [[ $* =~ chart ]]; then ensure_packages haproxy; fi
  if [[ $* =~ chart|image ]]; then ensure_kubernetes_tools; fi
  if [[ $* =~ editor ]]; then
    ensure_editor_tools
    package_extension
  fi
  : >"$log"
  for name in "$@"; do
    say "tests/packaging/$name.sh"
    PATH=$PWD/$kubernetes_tools/bin:$PATH:$PWD/$editor_tools/bin "tests/packaging/$name.sh" build \
      2>&1 | tee -a "$log" || failed+=("$name")
  done
  sed -n 's/^SKIPPED //p' "$log" >build/skipped_package.txt
  ((${#failed[@]} == 0)) || fail "package test failed: ${failed[*]}"
}

# package [editor | test [NAME...]]
verb_package() {
  local name
  if [[ $* == editor ]]; then
    package_extension
    return
  fi
  [[ ${1:-test} == test ]] || fail "package: expected 'editor', 'test' or nothing, found '$*'"
  for name in "${@:2}"; do
    [[ " ${package_tests[*]} " == *" $name "* ]] ||
      fail "package test: expected one of ${package_tests[*]}; found '$name'"
  done
  has_apt || fail "package: Debian packages can only be built on a system with apt"
  verb_setup
  ensure_packages build-essential debhelper
  configure_gcc
  compile build parley parley_node every_plugin
  say "packaging"
  configs/packaging/build_packages.sh build
  if (($# == 1)); then
    test_packages "${package_tests[@]}"
  elif (($# > 1)); then
    test_packages "${@:2}"
  fi
}
