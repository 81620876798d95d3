#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# usage: api_digest.sh SOURCE_DIRECTORY
#
# Checks which edits of the headers change the digest of which kinds of plugin.
set -euo pipefail

source=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
failed=0

fail() {
  echo "not ok: $1" >&2
  failed=1
}

copy_headers() {
  rm -rf "$work/tree"
  mkdir -p "$work/tree/core" "$work/tree/plugins"
  cp -r "$source/core/api" "$source/core/base" "$work/tree/core"
  cp -r "$source/plugins/kit" "$work/tree/plugins"
}

digests() {
  cmake -D ROOT="$work/tree" -D OUTPUT="$work/digests.h" -P "$source/core/cmake/api_digest.cmake"
  grep ' case ' "$work/digests.h"
}

# expect_kinds DESCRIPTION KINDS SED_SCRIPT HEADER...: the edit changes exactly these digests.
expect_kinds() {
  local description=$1 expected=$2 script=$3 header changed
  shift 3
  copy_headers
  for header in "$@"; do
    sed -i -E "$script" "$work/tree/$header"
    if cmp -s "$source/$header" "$work/tree/$header"; then fail "$header was not edited"; fi
  done
  digests >"$work/after"
  changed=$(comm -13 "$work/before" "$work/after" | awk '{ print $NF }' | xargs)
  [[ $changed == "$expected" ]] || fail "$description: expected '$expected', found '$changed'"
}

copy_headers
digests >"$work/before"
every_kind='authenticator disseminator topology backend store program object component frontend'
mapfile -t every_header < <(cd "$work/tree" && find . -name '*.h')

expect_kinds 'comments' '' 's|^(///?) |\1 Changed: |; s|^#pragma once|/* a\n b */ & // c|' \
  "${every_header[@]}"
expect_kinds 'an inline body' 'backend object' 's/flags > 3/flags > 7/' core/api/object.h
expect_kinds 'an interface' 'disseminator' 's/on_answer/on_reply/' core/api/disseminator.h
expect_kinds 'an extension' 'backend object' 's/return 0;/return 1;/' core/api/managed_object.h
expect_kinds 'an indirect include' "$every_kind" 's/bits = 64/bits = 32/' core/base/principal_set.h
expect_kinds 'the kit' 'topology' 's/^namespace parley/namespace other/' \
  plugins/kit/topology/round_token.h

copy_headers
echo 'int added;' >"$work/tree/core/api/unlisted.h"
digests >"$work/after"
[[ -z $(comm -12 "$work/before" "$work/after") ]] || fail 'an unlisted header must count for all'

cat >"$work/tokens.cmake" <<'END'
cmake_minimum_required(VERSION 3.25)
include(${SOURCE}/core/cmake/header_tokens.cmake)
parley_header_tokens(${FILE} tokens)
message("${tokens}")
END

tokens() {
  printf '%b' "$1" >"$work/text.h"
  cmake -D SOURCE="$source" -D FILE="$work/text.h" -P "$work/tokens.cmake" 2>&1
}
same() { [[ $(tokens "$1") == "$(tokens "$2")" ]] || fail "'$1' must equal '$2'"; }
different() { [[ $(tokens "$1") != "$(tokens "$2")" ]] || fail "'$1' must differ from '$2'"; }

same 'int a[2];\n' 'int\n  a [ 2 ] ;  // "b"; [\r\n'
same 'int a;' 'int/* " **/a; /* // */'
same 'a; // b\\\nc\nd;' 'a; d;'
same "c = '\"'; // a\"" "c = '\"'; // b\""
same "n = 1'000; // a'" "n = 1'000; // b'"
same 's = "\\\\"; // a"' 's = "\\\\"; // b"'
same '#define A 1 \\\n + 2 // c\nint a;' '# define A 1 /* \n */ + 2\n\nint a;'
same '#define A // c\n' '#define A'
different 's = "http://a";' 's = "http://b";'
different 's = "/* a */";' 's = "/* b */";'
different 's = "\\"//a";' 's = "\\"//b";'
different 's = "a b";' 's = "a  b";'
different 's = R"(" // a)";' 's = R"(" // b)";'
different 'int/**/a;' 'inta;'
different 'a + ++b;' 'a++ + b;'
different 'a[b];' 'a;b];'
different '#define A 1\n+ 2' '#define A 1 + 2\n'
different '#define F(x) x' '#define F (x) x'
different '#define F(x) x' '#define F/**/(x) x'

exit "$failed"
