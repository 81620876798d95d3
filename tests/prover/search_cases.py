# SPDX-License-Identifier: Apache-2.0
"""Random programs whose invariants need lemmas, for the tests of the lemma search."""
import random

# A solver for `--z3` that plants a fault: every guess passes, in the search and in the proof.
TRUSTING_SOLVER = """#!/bin/bash
[[ $1 == --version ]] && exec z3 --version
exec z3 "$@" < <(stdbuf -oL sed -E '/^; (the guesses in|Found[0-9]+) /a (assert false)')
"""

TEST = "TEST t { N = {a, b, c}; INPUT go <= 2; CRASH <= 1; SYMMETRIC N; }\n"
ISSUERS = ["p: N == 1", "N > CARD(N) DIV 2", "N > CARD(N) DIV 2", "N >= CARD(N)", "N >= 2"]
EVERY_RESULT = "FORALL n IN N, r IN Node[n].results : "
CLAIMS = [
    EVERY_RESULT + "FORALL m IN N : Node[m].results SUBSETEQ {r}",
    EVERY_RESULT + "FORALL m IN N : Node[m].results SUBSETEQ {r}",
    EVERY_RESULT + "PUBLISHED [N >= 1] Say0 {{ value == r; }}",
    EVERY_RESULT + "PUBLISHED [N > CARD(N) DIV 2] Say0 {{ value == r; }}",
    EVERY_RESULT + "EXISTS m IN N : Node[m].sent0",
    EVERY_RESULT + "FORALL m IN N : Node[m].sent0",
]


def random_program(seed: int) -> str:
    """Returns a program without a TEST, which passes a value through one or two rounds of votes."""
    pick = random.Random(seed).choice
    rounds, kind = pick([1, 2, 2]), pick(["Bool", "0..1"])
    other = "NOT v.value" if kind == "Bool" else "1 - v.value"
    records, members = "", ""
    trigger, value = "INPUT go(k)", "k"
    for i in range(rounds):
        records += f"RECORD Say{i} {{ {kind} value; }}\n"
        members += (f"  {pick(5 * [''] + ['VOLATILE '])}VAR Bool sent{i} = FALSE;\n"
                    f"  WHEN {trigger} {pick(4 * [f'WHERE NOT sent{i}'] + [''])}\n"
                    f"  @@{{ sent{i} <- TRUE; PUBLISH [ME, N, NOONE] Say{i}({value}); @@}}\n")
        trigger, value = f"[{pick(ISSUERS)}, ME, NOONE] Say{i} v", pick(7 * ["v.value"] + [other])
    return (f"PROGRAM Random;\nCONSTANT Set<Principal> N;\n{records}ROLE Node : N {{\n"
            f"  INPUT go({kind} k);\n  VAR Set<{kind}> results = {{}};\n{members}"
            f"  WHEN {trigger} @@{{ results <- results UNION {{{value}}}; @@}}\n}}\n"
            f"INVARIANT Claim == {pick(CLAIMS)};\n")
