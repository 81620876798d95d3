# SPDX-License-Identifier: Apache-2.0
"""Runs `parley check --mutate` on examples, and compares the survivors with the recorded ones.

EXAMPLE.txt in this folder lists the mutants that no test of the example catches. Its comments say
why. A mutant is named by its transition and source line, so that other edits do not outdate it.
"""
import argparse
import json
import re
import subprocess
import sys
from collections import Counter
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
EXAMPLES = HERE.parents[1] / "apps/examples"

# These examples have other tests too, which would take seconds for each surviving mutant.
SELECTED_TESTS = {
    "multi_paxos": ["rival_votes", "three_ballots", "catching_up", "restoring", "stale_own_vote",
                    "two_slots"],
    "paxos": ["two_proposers", "rivals_restart", "proposer_restarts", "late_promises"],
}


def mutate(parley: str, example: str, options: list[str]) -> Any:
    file = EXAMPLES / example / "checks/scenarios.mommie"
    done = subprocess.run(
        [parley, "check", "--mutate", "--json", "--time-limit", "3600", str(file), *options],
        capture_output=True, text=True, check=False)
    report = json.loads(done.stdout or "null")
    if not isinstance(report, list) or not report or "outcome" not in report[0]:
        sys.exit(f"{file}: expected a list of mutants, found:\n{done.stdout}{done.stderr}")
    return report


def describe(mutant: Any) -> str:
    lines = Path(mutant["file"]).read_text(encoding="utf-8").splitlines()[:mutant["line"]]
    scopes = re.findall(r"^ *(?:PROGRAM|ROLE|PROCEDURE|TRANSITION) (\w+)", "\n".join(lines), re.M)
    text = re.split(r";| AND\b|--| {(?: |$)", lines[-1][mutant["column"] - 1:])[0].strip()
    return f"{scopes[-1]}: {mutant['mutation']}: {text}"


def matches_record(parley: str, example: str) -> bool:
    selections = [["--test", test, "--states-max", "30000"]
                  for test in SELECTED_TESTS.get(example, [])] or [[]]
    reports = [mutate(parley, example, options) for options in selections]
    found = Counter(describe(results[0]) for results in zip(*reports, strict=True)
                    if all(result["outcome"] != "caught" for result in results))
    lines = (HERE / f"{example}.txt").read_text(encoding="utf-8").splitlines()
    recorded = Counter(line for line in lines if line and not line.startswith("#"))
    total = len(reports[0])
    print(f"{example}: {total - found.total()} of {total} mutants are caught")
    for line in (found - recorded).elements():
        print(f"  not caught, and not in {example}.txt: {line}")
    for line in (recorded - found).elements():
        print(f"  no longer survives, so remove it from {example}.txt: {line}")
    return found == recorded


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("parley")
    parser.add_argument("examples", nargs="*", default=sorted(f.stem for f in HERE.glob("*.txt")))
    arguments = parser.parse_args()
    results = [matches_record(arguments.parley, example) for example in arguments.examples]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
