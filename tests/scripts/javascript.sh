# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# The tools for the project's JavaScript: Node.js, a browser for its tests, and the linter and the
# type checker for `./dev lint`. Sourced by `dev`.

readonly node_major=26
readonly node_prefix=$PWD/build/nodejs
readonly playwright=playwright-core@1.66.1
# Only the type declarations of chart.js are used. The page embeds Debian's copy of that version.
readonly node_lint=(eslint@10.17.0 @eslint/js@10.0.1 typescript@7.1.2 @types/node@26.6.13
  chart.js@3.9.1 "$playwright")
# The extension runs in Visual Studio Code 1.82, which contains Node.js 18. Later releases of the
# client library need Visual Studio Code 1.91. Its package.json names the same versions.
readonly node_editor_types=(@types/vscode@1.82.0 @types/node@18.19.130 vscode-languageclient@9.0.1)

# The jobs of a release run in other processes than the one that has installed their tools.
if [[ -d $node_prefix ]]; then PATH=$node_prefix/bin:$PATH; fi

has_current_node() {
  local version
  version=$(node --version 2>/dev/null) && command -v npm >/dev/null &&
    [[ $version =~ ^v([0-9]+) ]] && ((BASH_REMATCH[1] >= node_major))
}

# Debian's Node.js is too old.
ensure_node() {
  if ! has_current_node && command -v micromamba >/dev/null; then
    say "installing Node.js $node_major in $node_prefix"
    micromamba create -y -q -p "$node_prefix" -c conda-forge "nodejs=$node_major"
    PATH=$node_prefix/bin:$PATH
  fi
  has_current_node || fail "this needs Node.js $node_major or later with npm, and found" \
    "$(node --version 2>/dev/null || echo none); install them, or micromamba so that ./dev can"
}

ensure_browser() {
  command -v chromium >/dev/null || ensure_packages chromium fonts-dejavu-core
  ensure_node_packages node_browser "$playwright"
}

# The .cjs files of tests/e2e/{kv,mommie} are from release 0.1.0, and are not checked.
javascript_sources() {
  find_sources -name '*.js' -o -path '*/dashboard/*.cjs' -o -path '*/compatibility/*.cjs' \
    -o -path '*/packaging/*.cjs'
}

# lint_javascript FILE...: ESLint checks these files, and tsc the projects that contain them.
lint_javascript() {
  local tools=build/node_lint/node_modules project status=0
  ensure_node_packages node_lint "${node_lint[@]}" || return
  ensure_node_packages node_editor_types "${node_editor_types[@]}" || return
  ensure_test_applications || return # For their type declarations.
  ensure_proxied_queues || return
  say "ESLint and tsc on $# files"
  NODE_PATH=$PWD/$tools "$tools/.bin/eslint" --max-warnings 0 --no-warn-ignored "$@" || status=1
  for project in apps/host/dashboard apps/parley/{checking,editor,monitor} tests/e2e/dashboard \
    tests/compatibility/libraries tests/packaging; do
    "$tools/.bin/tsc" --project "$project" || status=1
  done
  return "$status"
}
