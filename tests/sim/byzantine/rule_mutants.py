# SPDX-License-Identifier: Apache-2.0
"""Weakens the quorum, lock and view-change rules of pbft and hotstuff that mistakes.py leaves out.

It prints whether the adversary of `parley simulate` catches each mutant, and fails if one survives.
"""
import argparse
import shutil
import sys
import tempfile
from pathlib import Path

from mistakes import EXAMPLES, Mistake, deploy, find


def pbft(name: str, text: str, replacement: str, places: int = 1, lemma: str = "") -> Mistake:
    return Mistake("pbft", name, 1, text, replacement, places, lemma)


def hotstuff(name: str, text: str, replacement: str, places: int = 1, lemma: str = "") -> Mistake:
    return Mistake("hotstuff", name, 1, text, replacement, places, lemma)


def never_falls(variable: str) -> str:
    return f"FORALL r IN CORRECT : Replica[r].{variable}' >= Replica[r].{variable}"


# A new view hears from a correct member of every quorum that may have committed.
QUORUMS_INTERSECT = """FORALL r IN CORRECT : Replica[r].opened != NONE =>
  CARD({c.from : c IN GET(Replica[r].opened).changes} INTERSECT CORRECT) > CARD(R) - Q"""

UNSAFE = [
    pbft("a smaller certificate", "[R >= Q] Prepare", "[R >= Q - 1] Prepare", 2),
    pbft("fewer commits", "[R >= Q, ME, NOONE] Commit", "[R >= Q - 1, ME, NOONE] Commit"),
    pbft("one replica's decision", "[R > F, ME, NOONE] Decided", "[R >= F, ME, NOONE] Decided"),
    pbft("two votes for a slot", " AND p.slot NOT IN voted", ""),
    pbft("a vote before the new view", "active AND INSIDE(p.slot)", "INSIDE(p.slot)"),
    pbft("a commit in an old view", "] Prepare p {{ view == current; }}", "] Prepare p"),
    pbft("volatile votes", "VAR Set<Nat> voted", "VOLATILE VAR Set<Nat> voted"),
    pbft("a volatile view", "VAR Nat current", "VOLATILE VAR Nat current",
         lemma=never_falls("current")),
    pbft("a volatile view change", "VAR Bool active", "VOLATILE VAR Bool active"),
    pbft("a view change without certificates", "{prepared[s] : s IN KEYS(prepared)}", "{}"),
    pbft("a return to an old view", "n.view >= AWAITED AND ", ""),
    pbft("fewer view changes", "CARD(n.changes) == Q AND CARD({c.from : c IN n.changes}) == Q",
         "CARD({c.from : c IN n.changes}) >= Q - 1", lemma=QUORUMS_INTERSECT),
    hotstuff("a smaller certificate", "[R >= Q] Vote", "[R >= Q - 1] Vote", 2),
    hotstuff("two votes in a view", "p.view > MAX({voted,", "p.view >= MAX({voted,"),
    hotstuff("a lock that falls", "MAX({locked, GET(p.justify).parentView})",
             "GET(p.justify).parentView", lemma=never_falls("locked")),
    hotstuff("a commit after two blocks", "final <- chain[i].slot + 1",
             "final <- chain[i].slot + 2"),
    hotstuff("an unchecked fetched block", " AND SOME(DIGEST(h.block)) == wanted\n  @@{\n"
             "    blocks[DIGEST(h.block)]", " AND wanted != NONE\n  @@{\n    blocks[GET(wanted)]"),
]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parley")
    parley = parser.parse_args().parley
    failed = False
    with tempfile.TemporaryDirectory() as scratch:
        folder = shutil.copytree(EXAMPLES / "pbft", Path(scratch) / "pbft")
        for mutant in UNSAFE:
            found = find(parley, deploy(mutant, folder), mutant.seed)
            print(f"{mutant.program}, {mutant.name}: {found or 'NOT FOUND'}", flush=True)
            failed |= found is None
            if mutant.lemma:
                unchanged = mutant._replace(replacement=mutant.text)
                found = find(parley, deploy(unchanged, folder), mutant.seed)
                print(f"  its lemma in the unchanged program: {found or 'holds'}", flush=True)
                failed |= found is not None
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
