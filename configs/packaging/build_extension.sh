#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Usage: build_extension.sh BUILD_DIRECTORY
#
# Packs apps/parley/editor with its client library as BUILD_DIRECTORY/parley.vsix. It installs the
# npm packages that it needs in the build directory, and needs no compiled program.
# `./dev package editor` provides Node.js, and runs it.
set -euo pipefail

readonly packager=@vscode/vsce@4.1.1
source_dir=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../..")
build=$(realpath -m "${1:?expected a build directory}")
tools=$build/node_extension
stage=$build/extension

# The packager's install scripts only fetch tools for signing and publishing.
install=(npm install --no-audit --no-fund --no-package-lock --ignore-scripts --loglevel=error)
rm -rf "$stage"
mkdir -p "$tools" "$stage"
"${install[@]}" --prefix "$tools" "$packager"
cp "$source_dir"/apps/parley/editor/*.{js,json,md} "$source_dir/LICENSE" "$stage"
rm "$stage/tsconfig.json"
cd "$stage"
"${install[@]}"
printf '%s\n' '**/*.d.ts' '**/*.map' >.vscodeignore
"$tools/node_modules/.bin/vsce" package --allow-missing-repository --no-rewrite-relative-links \
  --out "$build/parley.vsix"
