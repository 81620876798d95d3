# SPDX-License-Identifier: Apache-2.0
"""Seeds mistakes in Byzantine protocols, and requires `parley simulate` to find each.

By default, only the adversary runs, from a seed that finds the mistake soon. With --search, the
command gets no hint, and the table shows the processor time that it needs.
"""
import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any, NamedTuple

HERE = Path(__file__).resolve().parent
EXAMPLES = HERE.parents[2] / "apps/examples"
SAFETY = {"agreement", "Agreement", "OneCertificate", "NoFork", "Final", "Lemma"}
ADVERSARY_ONLY = "--behaviours steer --faults crash_restart --ticks 1 --clients 1".split()
SEARCHES_MAX = 24
SEEDS_PER_SEARCH = 8


class Mistake(NamedTuple):
    program: str
    name: str
    seed: int
    text: str
    replacement: str
    places: int = 1
    lemma: str = ""  # A step of the safety argument, which is checked as a further invariant.


MISTAKES = [
    Mistake("pbft", "the oldest certificate", 7, "MAX({k.view", "MIN({k.view"),
    Mistake("pbft", "view changes of older views", 1, "c.view == n.view", "c.view <= n.view"),
    Mistake("pbft", "an unchecked fetched batch", 1,
            "WHERE MISSING(c.batch)", "WHERE applied IN KEYS(decided) AND NOT HELD"),
    Mistake("pbft", "volatile certificates", 1,
            "VAR Map<Nat, Prepared>", "VOLATILE VAR Map<Nat, Prepared>"),
    # Few seeds find this one, and any edit of the program changes which.
    Mistake("pbft", "several view changes of one replica", 35,
            " AND CARD({c.from : c IN n.changes}) == Q", ""),
    Mistake("hotstuff", "no lock", 5, "VIEW(p.justify) >= locked", "TRUE"),
    Mistake("hotstuff", "a commit without consecutive views", 6,
            "chain[i + 2].view == chain[i].view + 2", "TRUE"),
    Mistake("hotstuff", "a volatile lock", 2, "VAR Nat locked", "VOLATILE VAR Nat locked"),
    Mistake("hotstuff", "a volatile vote", 5, "VAR Nat voted", "VOLATILE VAR Nat voted"),
    Mistake("tendermint", "no lock", 3, "lockedRound <= since OR locked == SOME(v)", "TRUE"),
]

# Two quorums of three among five nodes may share only the Byzantine member.
SMALL_QUORUMS = """PROGRAM Small;
CONSTANT Set<Principal> N;
RECORD Vote { Bool yes; }
ROLE Node : N {
  VAR Bool voted = FALSE;
  VAR Set<Bool> result = {};
  INPUT vote(Bool yes);
  WHEN INPUT vote(yes) WHERE NOT voted @@{ voted <- TRUE; PUBLISH [ME, N, NOONE] Vote(yes); @@}
  WHEN [N >= 3, ME, NOONE] Vote v WHERE result == {} @@{ result <- {v.yes}; @@}
}
INVARIANT Agreement == CARD({r : n IN N MINUS FAULTY, r IN Node[n].result}) <= 1;
"""


def deploy(mistake: Mistake, folder: Path) -> Path:
    """Writes the program with the mistake, and returns a deployment that interprets it."""
    name = mistake.program
    home = EXAMPLES / name if (EXAMPLES / name).is_dir() else HERE
    source = (home / f"{name}.mommie").read_text()
    # No log has to be converted, and some mistakes would rule that out.
    source = re.sub(r"^SUCCEEDS .*", "", source, flags=re.M)
    if source.count(mistake.text) != mistake.places:
        sys.exit(f"{name}.mommie: '{mistake.text}' has changed; update the table of mistakes")
    if mistake.lemma:
        source = source.replace("INVARIANT", f"INVARIANT Lemma == {mistake.lemma};\nINVARIANT", 1)
    (folder / f"{name}.mommie").write_text(source.replace(mistake.text, mistake.replacement))
    deployment = folder / f"{name}.toml"
    text = (HERE / deployment.name).read_text()
    deployment.write_text(re.sub(r'^use = "(\w+)"', r'source = "\1.mommie"', text, flags=re.M))
    return deployment


def simulate(parley: str, deployment: Path, *options: str) -> Any:
    command = [parley, "simulate", str(deployment), "--byzantine", "1", "--json", *options]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode not in (0, 1):
        sys.exit(f"{' '.join(command)}: status {done.returncode}\n{done.stdout}{done.stderr}")
    return json.loads(done.stdout)


def find(parley: str, deployment: Path, hint: int | None) -> str | None:
    """Describes the first violation of safety."""
    for search in range(SEARCHES_MAX):
        if hint is None:
            options = [f"--first={1 + search * SEEDS_PER_SEARCH}", f"--seeds={SEEDS_PER_SEARCH}"]
        else:
            options = [f"--seed={hint + search}", *ADVERSARY_ONLY]
        for violation in simulate(parley, deployment, *options)["violations"]:
            if violation["invariant"] in SAFETY:
                return f"seed {violation['seed']} violates {violation['invariant']}"
    return None


def draws_the_steered_run(parley: str, folder: Path) -> bool:
    """Whether --html shows both results, although the seed's random run has only one."""
    (folder / "small.mommie").write_text(SMALL_QUORUMS)
    deployment, page = folder / "small.toml", folder / "small.html"
    deployment.write_text(
        'schema = 1\n[deployment]\nname = "small"\ndata_dir = "var"\n[principals]\n'
        + "".join(f'n{i} = {{ address = "127.0.0.1:700{i}" }}\n' for i in range(1, 6))
        + '[[authentication]]\nbetween = "* <-> *"\nmechanisms = ["hmac_sha256"]\n[[program]]\n'
        'name = "small"\nsource = "small.mommie"\nconstants = { N = "*" }\nstore = "journal"\n')
    simulate(parley, deployment, "--behaviours=steer", "--faults=none", "--seeds=30", "-j1",
             f"--html={page}")
    text = page.read_text()
    results = set(re.findall(r"result: \{\} -\S+ \{(\w+)\}", text))
    print(f"the diagram of a steered violation has the results {sorted(results)}")
    return results == {"TRUE", "FALSE"} and "The behaviour steer chose" in text


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parley")
    parser.add_argument("--search", action="store_true")
    options = parser.parse_args()
    failed = False
    with tempfile.TemporaryDirectory() as scratch:
        # Both backends import their client from a folder of this name.
        folder = shutil.copytree(EXAMPLES / "pbft", Path(scratch) / "pbft")
        for mistake in MISTAKES:
            began = os.times().children_user
            hint = None if options.search else mistake.seed
            found = find(options.parley, deploy(mistake, folder), hint)
            seconds = os.times().children_user - began
            print(f"{mistake.program}, {mistake.name}: {found or 'NOT FOUND'}, {seconds:.1f} s")
            failed |= found is None
        failed |= not draws_the_steered_run(options.parley, Path(scratch))
    for name, seed in {mistake.program: mistake.seed for mistake in MISTAKES}.items():
        report = simulate(options.parley, HERE / f"{name}.toml", f"--seed={seed}", *ADVERSARY_ONLY)
        rounds = report["behaviours"][0]["actions"]
        print(f"{name}, unchanged: {report['violations'] or 'no violation'} in {rounds} rounds")
        failed |= bool(report["violations"]) or rounds == 0
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
