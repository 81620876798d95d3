# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# The tools for the project's JavaScript: a browser for its tests, and the linter and the type
# checker for `./dev lint`. Sourced by `dev`.

readonly playwright=playwright-core@1.64.1
# Only the type declarations of chart.js are used. The page embeds Debian's copy of that version.
readonly node_lint=(eslint@9.39.1 @eslint/js@9.39.1 typescript@5.9.3 @types/node@20.19.25
  chart.js@3.9.1 "$playwright" @types/vscode@1.82.0 vscode-languageclient@9.0.1)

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
