# SPDX-License-Identifier: Apache-2.0
"""Runs the cluster scenarios of `parley plugins validate` on the included backends.

It prints one table, and fails unless every cell is `works` or `refused`. On real processes, it also
fails if the manual's table says something else.
"""

import argparse
import json
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
PAGE = SOURCE / "docs/operating/backends.md"
TABLE = r"(?m)^\| Scenario \|.*\n(?:\|.*\n)*"
TOTAL = "Scenarios that work"
# The scenarios that must work, so that a backend cannot pass by declaring fewer guarantees.
WORKING_MIN = {
    "multi_paxos": 25,
    "raft": 25,
    "chain": 25,
    "primary_backup": 25,
    "vertical_paxos": 25,
    "caspaxos": 21,
    "proved_paxos": 25,
    "multi_paxos.mommie": 25,
    "pbft": 24,
    "hotstuff": 24,
}
# Five real nodes that hash and sign large values can use two cores, so these backends run alone.
BYZANTINE = {"pbft", "hotstuff"}

Verdicts = dict[str, str]


def validate(backend: str, options: argparse.Namespace) -> tuple[Verdicts, list[str]]:
    """Returns the verdict of each scenario, and a description of each problem."""
    if backend.endswith(".mommie"):
        file = SOURCE / "apps/examples" / Path(backend).stem / backend
    else:
        file = options.build / "plugins/backend" / f"{backend}.so"
    command = [options.build / "bin/parley", "plugins", "validate", file, "--json", "--keep"]
    command += [f"--cluster={options.cluster}", "--scenario=all", "--time-limit=300"]
    output = subprocess.run(command, stdout=subprocess.PIPE, check=False).stdout
    report = json.loads(output)["files"][0]
    cells = report.get("scenarios", [])
    problems = [finding["detail"] for finding in report["findings"] if not finding["passed"]]
    problems += [
        f"{cell['name']}: {cell['verdict']}: {cell['detail']}"
        for cell in cells
        if cell["verdict"] not in ("works", "refused")
    ]
    working = sum(cell["verdict"] == "works" for cell in cells)
    if working < WORKING_MIN[backend]:
        problems.append(f"expected {WORKING_MIN[backend]} scenarios to work")
    remarked = [cell for cell in cells if cell["verdict"] == "works" and cell["detail"]]
    notes = [f"{cell['name']}: works: {cell['detail']}" for cell in remarked] + problems
    print(f"{backend}: {working} of {len(cells)} work", *notes, sep="\n  ", flush=True)
    return {cell["name"]: cell["verdict"] for cell in cells}, problems


def markdown_table(columns: dict[str, Verdicts]) -> str:
    """Has a row for each scenario that does not work on every backend."""
    rows = [["Scenario", *(f"`{backend}`" for backend in columns)], ["---"] * (len(columns) + 1)]
    for name in max(columns.values(), key=len):
        cells = [column.get(name, "not run") for column in columns.values()]
        if set(cells) == {"works"}:
            continue
        rows.append([f"`{name}`", *(cell if cell == "works" else f"**{cell}**" for cell in cells)])
    totals = (list(column.values()).count("works") for column in columns.values())
    rows.append([TOTAL, *map(str, totals)])
    return "".join(f"| {' | '.join(row)} |\n" for row in rows)


def documented_verdicts(backend: str) -> Verdicts:
    """Returns the backend's column of the manual's table, without the cells that say `works`."""
    table = re.findall(TABLE, PAGE.read_text())[0]
    heading, _, *rows = ([cell.strip(" `*") for cell in line.strip("|").split("|")]
                         for line in table.splitlines())
    column = heading.index(backend)
    return {row[0]: row[column] for row in rows if row[column] != "works"}


def is_documented(backend: str, verdicts: Verdicts) -> bool:
    found = {name: verdict for name, verdict in verdicts.items() if verdict != "works"}
    found[TOTAL] = str(len(verdicts) - len(found))
    expected = documented_verdicts(backend)
    if found != expected:
        print(f"{backend}: {PAGE.name} says {expected}, found {found}; --write replaces its table")
    return found == expected


def main() -> int:
    """Returns the exit status."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("backends", nargs="*", help=f"default: {' '.join(WORKING_MIN)}")
    parser.add_argument("--build", type=Path, default=SOURCE / "build")
    parser.add_argument("--cluster", choices=("simulated", "processes"), default="processes")
    parser.add_argument("--jobs", type=int, default=3, help="backends that run at the same time")
    parser.add_argument("--write", action="store_true", help=f"replace the table in {PAGE.name}")
    options = parser.parse_args()
    if unknown := set(options.backends) - set(WORKING_MIN):
        parser.error(f"expected backends among {list(WORKING_MIN)}, found {sorted(unknown)}")
    if options.write and (options.backends or options.cluster != "processes"):
        parser.error("--write needs a run of all backends on real processes")

    backends = options.backends or list(WORKING_MIN)
    alone = [name for name in backends if name in BYZANTINE and options.cluster == "processes"]
    together = [name for name in backends if name not in alone]
    with ThreadPoolExecutor(options.jobs) as pool:
        runs = dict(zip(together, pool.map(lambda name: validate(name, options), together)))
    runs |= {name: validate(name, options) for name in alone}
    table = markdown_table({name: runs[name][0] for name in backends})
    print(table, end="")
    if options.write:
        text, count = re.subn(TABLE, table, PAGE.read_text())
        if count != 1:
            sys.exit(f"{PAGE}: expected one table of scenarios, found {count}")
        PAGE.write_text(text)
    if options.cluster == "processes":
        if not all([is_documented(name, runs[name][0]) for name in backends]):
            return 1
    return int(any(problems for _, problems in runs.values()))


if __name__ == "__main__":
    sys.exit(main())
