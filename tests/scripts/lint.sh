# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# `./dev lint`: the linters of each language, on every source that is not listed in
# lint_exempt.txt. Sourced by `dev`. It needs no Git, so it also works in a source archive.

readonly lint_exempt=tests/scripts/lint_exempt.txt

# The latest release, in which every unit has passed.
readonly linted_release=36a48179

# shellcheck disable=SC2154 # dependencies.sh sets the versions.
ensure_clang_tidy() { ensure_packages "$(any_of "${clang_versions[@]/#/clang-tidy-}")"; }
clang_tidy() { versioned_command clang-tidy "${clang_versions[@]}"; }

# Prints the files under the repository's root that match the given find(1) expression.
find_sources() {
  find . \( -path './build*' -o -path ./.git -o -path ./.cache -o -path ./installed \
    -o -path ./var \) -prune -o -type f \( "$@" \) -printf '%P\n' | LC_ALL=C sort
}

# Includes the C sources, and the templates of C plugins, which are valid C as they are.
cpp_sources() { find_sources -name '*.cc' -o -name '*.h' -o -name '*.c' -o -name '*.c.in'; }

shell_scripts() {
  {
    find_sources -name '*.sh'
    find_sources -perm -u+x | xargs -r -d '\n' awk \
      'FNR == 1 && /^#!.*[\/ ](ba)?sh( |$)/ { print FILENAME } { nextfile }'
  } | LC_ALL=C sort -u
}

without_exempt() { grep -v -x -F -f "$lint_exempt" || (($? == 1)); }

linted_files() {
  { cpp_sources && shell_scripts; } | without_exempt
  javascript_sources
  find_sources -name '*.py' -o -name '*.rb' -o -name '*.go' -o -name '*.php' -o -name '*.java'
}

# A stale entry would exempt a future file of the same name.
check_exempt_list() {
  local file status=0
  while read -r file; do
    if [[ $file == '#'* || -f $file ]]; then continue; fi
    echo "$lint_exempt: $file does not exist; update the line if it moved, or delete it" >&2
    status=1
  done <"$lint_exempt"
  return "$status"
}

# Prints the sources whose definitions or include paths differ from all others in their folder.
files_with_own_flags() {
  jq -r --arg root "$PWD/" 'unique_by(.file)
    | map({file: .file | ltrimstr($root),
      flags: [.command | scan(" -[DI]\\S+") | select(endswith("_EXPORTS") | not)]})
    | group_by(.file | sub("/[^/]*$"; ""))[] | group_by(.flags) | select(length > 1)[]
    | select(length == 1)[].file' build-lint/compile_commands.json
}

# tidy_units FILE...: prints one line per translation unit, with its main file first.
# clang-tidy spends most of its time in library headers, so files share the units that they
# have in the unity build. A file that defines main() or a plugin descriptor is on its own,
# and so is one that has its own compiler flags.
tidy_units() {
  local file key groups group alone
  alone=" $(files_with_own_flags | paste -s -d ' ') "
  mapfile -t groups < <(grep -v '^#' core/cmake/unity_groups.txt)
  local -A units=()
  for file in "$@"; do
    key=$(dirname "$file")
    for group in "${groups[@]}"; do
      if [[ $key =~ ^$group$ ]]; then
        key=$group
        break
      fi
    done
    if [[ $file == *plugin.cc || $alone == *" $file "* ]] || grep -q '^int main(' "$file"; then
      key=$file
    fi
    if [[ $file == *.cc ]]; then
      units[$key]="$file ${units[$key]:-}"
    else
      units[$key]="${units[$key]:-} $file"
    fi
  done
  # A unit that has only headers starts with a space, and gets an empty main file.
  printf '%s\n' "${units[@]}" | sed -E 's|^ |build-lint/generated/empty.cc |; s/ +$//' |
    LC_ALL=C sort
}

# Passes on the units in which a file differs from the latest release, or all of them. All are
# checked if the rules of clang-tidy have changed, or if this is no Git clone with that commit.
# `only_changed` is set by verb_lint.
select_units() {
  local changed
  if $only_changed && git cat-file -e "$linted_release" 2>/dev/null &&
    changed=$(changed_files "$linted_release") && [[ $changed != *.clang-tidy* ]]; then
    # A file that is no longer exempt has never been checked.
    changed+=$'\n'$(git diff "$linted_release" -- "$lint_exempt" | sed -n 's/^-//p')
    awk 'NR == FNR { changed[$0]; next }
      { for (i = 1; i <= NF; ++i) if ($i in changed) { print; next } }' <(echo "$changed") -
  else
    cat
  fi
}

# Prints what decides the findings in every unit. `requested_files` is set by verb_lint; together
# with the exempt list, it determines the files in which findings are reported.
tidy_settings() {
  echo "$requested_files"
  "$(clang_tidy)" --version
  find_sources -name .clang-tidy |
    xargs sha256sum "$lint_exempt" tests/scripts/{lint,tidy_unit}.sh
}

# run_clang_tidy FILE...: reports findings in these files only, not in other headers they include.
run_clang_tidy() {
  local filter compiler precompiled settings units
  filter="/($(IFS='|' && echo "$*"))\$"
  # clang-tidy reads only those precompiled headers that its own version of clang wrote, at the same
  # optimization level. A Debug build has one level for all files.
  compiler=$(dirname "$(readlink -f "$(command -v "$(clang_tidy)")")")/clang++
  # When the compiler of a folder changes, CMake forgets the other options.
  grep -q -s -F "=$compiler" build-lint/CMakeCache.txt || rm -rf build-lint
  configure_with_clang build-lint "$compiler" -DCMAKE_UNITY_BUILD=OFF \
    -DCMAKE_BUILD_TYPE=Debug -DPARLEY_WERROR=OFF
  mapfile -t precompiled < <(ninja -C build-lint -t targets all | sed -n 's/\.pch: .*/.pch/p')
  compile build-lint generated_headers "${precompiled[@]}" || return
  settings=$(tidy_settings | sha256sum) || return
  units=$(tidy_units "$@" | select_units) || return
  say "clang-tidy on $(grep -c . <<<"$units") units"
  TIDY_COMMAND=$(clang_tidy) TIDY_FILTER=$filter TIDY_SETTINGS=$settings \
    xargs -r -L 1 -P "$(nproc)" tests/scripts/tidy_unit.sh <<<"$units" 2>&1 |
    sed -E '/^[0-9]+ warnings? generated\.$/d'
}

# run_clang_tidy_on_c FILE...: C sources are plugins, which need one header and no build folder.
run_clang_tidy_on_c() {
  say "clang-tidy on $# C files"
  "$(clang_tidy)" --quiet "$@" -- -x c -std=c99 -I core/api 2>&1 |
    sed -E '/^[0-9]+ warnings? generated\.$/d'
}

lint_python() {
  local status=0
  ensure_packages flake8 mypy python3-typeshed
  say "flake8 and mypy on $# files"
  /usr/bin/flake8 --max-line-length 100 "$@" || status=1
  /usr/bin/mypy --strict --ignore-missing-imports --cache-dir build/mypy "$@" || status=1
  return "$status"
}

lint_ruby() {
  ensure_packages rubocop
  say "RuboCop on $# files"
  rubocop --cache false --enable-pending-cops --format quiet "$@"
}

# `go vet` needs the client's library, so `./dev redis failover` runs that.
lint_test_client() {
  case $1 in
    *.go) ensure_packages golang-go && gofmt "$1" | diff "$1" - ;;
    *.php) ensure_packages php-cli php-xml php-codesniffer && phpcs -n --standard=PSR12 "$1" ;;
    *.java)
      ensure_packages checkstyle && checkstyle -c /google_checks.xml "$1" |
        awk '/^\[/ { print; found = 1 } END { exit found }'
      ;;
  esac
}

# lint [--changed | FILE...]: checks all sources that are not exempt, or the given ones. --changed
# limits only clang-tidy, because the other linters are fast.
verb_lint() {
  local sources c_sources scripts javascript python_files ruby_files file failed=()
  local only_changed=false requested_files
  if [[ $* == --changed ]]; then
    only_changed=true
    shift
  fi
  requested_files=$*
  verb_setup
  ensure_packages clang-format shellcheck
  ensure_clang_tidy
  check_exempt_list || failed+=("the exempt list")
  if (($# == 0)); then
    mapfile -t sources < <(linted_files)
    ((${#sources[@]} > 0)) || fail "lint found no files to check"
    set -- "${sources[@]}"
  fi
  mapfile -t sources < <(printf '%s\n' "$@" | grep -E '\.(cc|h|c|c\.in)$')
  mapfile -t scripts < <(printf '%s\n' "$@" |
    grep -v -E '\.(cc|h|c|c\.in|c?js|ts|py|rb|go|php|java)$')
  mapfile -t javascript < <(printf '%s\n' "$@" | grep -E '\.(c?js|ts)$')
  mapfile -t python_files < <(printf '%s\n' "$@" | grep '\.py$')
  mapfile -t ruby_files < <(printf '%s\n' "$@" | grep '\.rb$')
  if ((${#scripts[@]} > 0)); then
    say "shellcheck on ${#scripts[@]} scripts"
    shellcheck "${scripts[@]}" || failed+=(shellcheck)
  fi
  if ((${#javascript[@]} > 0)); then
    lint_javascript "${javascript[@]}" || failed+=("ESLint or tsc")
  fi
  ((${#python_files[@]} == 0)) || lint_python "${python_files[@]}" || failed+=("flake8 or mypy")
  ((${#ruby_files[@]} == 0)) || lint_ruby "${ruby_files[@]}" || failed+=(RuboCop)
  for file in "$@"; do lint_test_client "$file" || failed+=("$file"); done
  if ((${#sources[@]} > 0)); then
    say "clang-format on ${#sources[@]} files"
    clang-format --dry-run --Werror "${sources[@]}" || failed+=("clang-format (run ./dev format)")
    mapfile -t c_sources < <(printf '%s\n' "${sources[@]}" | grep -E '\.c(\.in)?$')
    mapfile -t sources < <(printf '%s\n' "${sources[@]}" | grep -E '\.(cc|h)$')
    ((${#c_sources[@]} == 0)) || run_clang_tidy_on_c "${c_sources[@]}" || failed+=("clang-tidy (C)")
    ((${#sources[@]} == 0)) || run_clang_tidy "${sources[@]}" || failed+=(clang-tidy)
  fi
  ((${#failed[@]} == 0)) || fail "lint failed: ${failed[*]}"
  say "lint passed"
}
