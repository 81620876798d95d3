# shellcheck shell=bash
# SPDX-License-Identifier: Apache-2.0
#
# Runs one TEST of a program through `parley check` or through TLC. Sourced by the scripts in this
# folder, which set `parley` to the command and `work` to a temporary folder.
#
# Both checkers print "VERDICT STATES STEPS", where the steps include the initial states.
# The verdict is one of:
#   holds      every invariant and property holds; only this verdict has numbers
#   violated   an invariant or a property is violated
#   undefined  an expression has no value, or a range is too large to evaluate
#   undecided  `parley check` could not decide
#   unverified TLC did not finish within PARLEY_TLC_SECONDS
#   failed     the checker did not run to a verdict

: "${parley:?}" "${work:?}"

has_tlc() { [[ -n ${TLA2TOOLS_JAR:-} ]]; }

require_tlc() {
  if [[ ! -f ${TLA2TOOLS_JAR:-} ]] || ! command -v java >/dev/null; then
    echo "expected java, and the path of tla2tools.jar in TLA2TOOLS_JAR;" \
      "found '${TLA2TOOLS_JAR:-}'" >&2
    exit 2
  fi
  TLA2TOOLS_JAR=$(realpath "$TLA2TOOLS_JAR")
}

# export_program FILE FOLDER
export_program() {
  rm -rf "$2"
  "$parley" tla "$1" -o "$2" >"$work/export.log" 2>&1 || {
    cat "$work/export.log" >&2
    return 1
  }
}

# module_of FOLDER TEST: the module that the export made for the test. Other modules may have
# longer names with the same ending. That of an .ado test ends in _MC.
module_of() {
  find "$1" \( -name "*_$2.cfg" -o -name "*_$2_MC.cfg" \) -printf '%f\n' |
    awk '{ print length, $0 }' | sort -n |
    sed -n -E '1s/^[0-9]+ (.*)\.cfg$/\1/p'
}

# modules_under FOLDER MODULE: the file of the module, and those of the modules that it uses.
modules_under() {
  [[ -f $1/$2.tla ]] || return 0
  echo "$1/$2.tla"
  local other
  sed -n -E 's/^EXTENDS //p; s/.* INSTANCE (\w+) WITH$/\1/p' "$1/$2.tla" |
    tr -s ', ' '\n' | while read -r other; do modules_under "$1" "$other"; done
}

# digest_of FOLDER MODULE: a digest of everything that TLC reads for the module. Lines that are
# only a comment are left out, because they contain the line numbers of the source.
digest_of() {
  {
    modules_under "$1" "$2" | xargs -d '\n' grep -h -v '^ *\\\*'
    cat "$1/$2.cfg"
    if [[ -f $1/$2_live.cfg ]]; then cat "$1/$2_live.cfg"; fi
  } | sha256sum | cut -c 1-32
}

# by_check FILE TEST REDUCTION [OPTION...]: REDUCTION is `none` or `symmetry`. The export lacks
# ENDS, so a test that expects only its violation is compared by its other properties and states.
by_check() {
  local options=(--no-reduction --json --test "$2" "${@:4}")
  [[ $3 == symmetry ]] || options+=(--no-symmetry)
  "$parley" check "${options[@]}" "$1" >"$work/check.json" 2>"$work/check.log" || true
  jq -r -s '.[0][0] // {verdict: "failed"} |
    if .verdict == "holds" or
      (.verdict == "expected" and [.properties[]? | select(.verdict != "holds").name] == ["ENDS"])
    then "holds \(.states) \(.initial_states + .steps)"
    elif .limits_hit == ["range size"] then "undefined - -"
    elif .verdict == "violated" and (.violation.message // "" | test("is undefined"))
    then "undefined - -"
    elif .verdict == "expected" then "violated - -"
    else "\(.verdict) - -" end' "$work/check.json"
}

# The behaviours of a .pf export in which new values travel at once and in a fixed order. Rounds
# still end in any order, and inputs and faults happen between any two.
write_lockstep_spec() {
  cat <<'end'
LockstepMembers == (up \cup DOMAIN Members) \ {Root}
LockstepFirst(all, Step(_)) ==
  Step(CHOOSE self \in all : TRUE) /\ UNCHANGED <<past, given, answers, faults>>
LockstepNext ==
  LET announcing == {self \in DOMAIN Members : announced[self] # Announcement(self)}
      learning == {self \in LockstepMembers : heard[self] # Learnt(self)}
      contributing == {self \in LockstepMembers : said[self] # has[self]}
  IN  IF ~Quiet \/ MayRefresh THEN CheckedNext
      ELSE IF announcing # {} THEN LockstepFirst(announcing, Announce)
      ELSE IF learning # {} THEN LockstepFirst(learning, Learn)
      ELSE IF contributing # {} THEN LockstepFirst(contributing, Contribute)
      ELSE CheckedNext
LockstepSpec == CheckedInit /\ [][LockstepNext]_all_vars
end
}

# write_run FOLDER MODULE REDUCTION: writes the module Run, which asks TLC everything in one
# search. For each SOMETIMES, an invariant prints a line when it first sees the property.
write_run() {
  local config=$1/$2.cfg live=$1/$2_live.cfg never number=0
  {
    if [[ $3 == lockstep ]]; then
      sed 's/^SPECIFICATION .*/SPECIFICATION LockstepSpec/' "$config"
    elif [[ -f $live ]]; then
      cat "$live"
      sed -n '/^INVARIANT/,$p' "$config"
    else
      cat "$config"
    fi
    if [[ $3 == symmetry ]]; then echo "SYMMETRY Symmetry"; fi
  } >"$1/Run.cfg"
  printf -- '---- MODULE Run ----\nEXTENDS %s\n' "$2" >"$1/Run.tla"
  if [[ $3 == lockstep ]]; then write_lockstep_spec >>"$1/Run.tla"; fi
  while read -r never; do
    number=$((number + 1))
    echo "INVARIANT ${number}Seen" >>"$1/Run.cfg"
    echo "ASSUME TLCSet($number, FALSE)"
    echo "${number}Seen == TLCGet($number) \\/ $never \\/"
    echo "  (TLCSet($number, TRUE) /\\ PrintT(\"reached $number\"))"
  done < <(sed -n 's/^  \\\* \(Never.*\)/\1/p' "$config") >>"$1/Run.tla"
  echo "====" >>"$1/Run.tla"
}

# run_tlc FOLDER: writes FOLDER/tlc.log. Most searches take less time than the start of the JVM,
# so it skips the optimizing compiler and loads its classes from an archive.
run_tlc() {
  local java=(-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -Xmx1g)
  local archive=$work/classes.jsa
  if [[ -f $archive ]]; then
    java+=("-XX:SharedArchiveFile=$archive")
  else
    java+=("-XX:ArchiveClassesAtExit=$archive")
  fi
  # Without this file, TLC asks a server whether it may send usage statistics.
  mkdir -p "$1/.tlaplus"
  echo NO_STATISTICS >"$1/.tlaplus/esc.txt"
  (cd "$1" && timeout --foreground "${PARLEY_TLC_SECONDS:-3600}" java "${java[@]}" -Xss16m \
    -Duser.home=. -Djava.io.tmpdir=. -cp "$TLA2TOOLS_JAR" tlc2.TLC -noGenerateSpecTE \
    -lncheck final -fpmem 0.1 -workers 1 Run) >"$1/tlc.log" 2>&1 </dev/null
}

# What TLC prints for an expression without a value. Any other error is a fault of the export.
readonly tlc_undefined='Invariant InRange is violated|"out of range"|CHOOSE from an empty set'\
'|range is too large|is out of bounds|not in (its|the) domain|but no element of S satisfied P'\
'|second argument of (\\div|%)|apply Tail to the empty sequence'
readonly tlc_violated='^Error: ((Invariant|Action property) .* is violated'\
'|Temporal propert.* violated|The invariant of .* is equal to FALSE)'

# by_tlc FOLDER MODULE REDUCTION
by_tlc() {
  local log=$1/tlc.log wanted reached status=0
  write_run "$1" "$2" "$3"
  run_tlc "$1" || status=$?
  wanted=$(grep -c '^ASSUME' "$1/Run.tla" || true)
  reached=$(sed -n '/^"reached /p' "$log" | sort -u | wc -l)
  if ((status == 124)); then
    echo "unverified - -"
  elif grep -q 'No error has been found' "$log" && ((reached == wanted)); then
    sed -n -E 's/^([0-9]+) states generated, ([0-9]+) distinct .*, 0 .*/holds \2 \1/p' "$log"
  elif grep -q 'No error has been found' "$log"; then
    echo "violated - -"
  elif grep -q -E "$tlc_undefined" "$log"; then
    echo "undefined - -"
  elif grep -q -E "$tlc_violated" "$log"; then
    echo "violated - -"
  else
    echo "failed - -"
  fi
}
