# SPDX-License-Identifier: Apache-2.0
"""Prints the tests that `./dev check` runs for some changed files.

A C++ file affects the tests whose targets are built from it. Most tests link most of the product,
so the affected tests are ordered by their distance from the change, and the nearest ones that fit
into a time budget are chosen. The others are named on standard error.
"""
import argparse
import os
import re
import shlex
import sys
import textwrap
from collections.abc import Iterable
from dataclasses import dataclass
from enum import IntEnum
from functools import cache
from pathlib import Path

from catalog import ROOT, declared_tests, output_of, read_durations

BUDGET_SECONDS = 300  # The sum of the tests' durations. Four of them run at once on two cores.
CPP = (".cc", ".h")


class Distance(IntEnum):
    PART_OF_TEST = 0
    NAMED_AFTER_FILE = 1  # As engine_test.cc is after engine.cc.
    FILE_NAMED = 2
    FOLDER_NAMED = 3
    FOLDER_INCLUDED = 4  # Through a header of the product.
    INDIRECT = 5


@cache
def text_of(file: str) -> str:
    path = ROOT / file
    return path.read_text(errors="replace") if path.is_file() else ""


@cache
def includes_of(file: str) -> list[str]:
    """The installed headers are included as <parley/NAME>, and include each other by name."""
    if not file.endswith(CPP):
        return []
    names = re.findall(r'^#include ["<](.+\.\w+)[">]', text_of(file), re.M)
    paths = (os.path.join(folder, name) for name in names
             for folder in ("", "apps/libraries", os.path.dirname(file)))
    return [path for path in paths if text_of(path)]


def with_includes(files: Iterable[str]) -> set[str]:
    found: set[str] = set()
    new = set(files)
    while new:
        found |= new
        new = {header for file in new for header in includes_of(file)} - found
    return found


@dataclass
class Test:
    name: str
    seconds: float
    is_area: bool
    reads_all_files: bool
    own_files: set[str]  # Its sources, or the files on its command line.
    included: set[str]  # Those, and their headers.
    inputs: set[str]  # Everything that its target is built from.

    def names(self, path: str) -> bool:
        return any(path in text_of(file) for file in self.included if file.startswith("tests/"))

    def distance(self, file: str) -> Distance | None:
        """Returns None if the file cannot affect this test."""
        if file in self.own_files:
            return Distance.PART_OF_TEST
        folder, name = os.path.split(file)
        if file.endswith(CPP):
            name = os.path.splitext(file)[0] + ".h"
            is_unused = file not in self.inputs and (ROOT / file).exists()
            if is_unused or file.endswith("_test.cc"):
                return None
        if self.names(name):
            is_namesake = any(own.endswith(f"/{Path(file).stem}_test.cc") for own in self.own_files)
            return Distance.NAMED_AFTER_FILE if is_namesake else Distance.FILE_NAMED
        if folder and self.names(folder + "/"):
            return Distance.FOLDER_NAMED
        if folder and any(os.path.dirname(other) == folder for other in self.included):
            return Distance.FOLDER_INCLUDED
        # The build does not know which scripts and data files a test reads.
        return Distance.INDIRECT


def read_tests(build: Path) -> list[Test]:
    tests = []
    rows = read_durations().rows
    for test in declared_tests(build):
        own = [ROOT / word for word in test.command if (ROOT / word).is_file()]
        if test.area:
            own += (ROOT / "tests" / test.area).rglob("*_test.cc")
        own_files = {os.path.relpath(path, ROOT) for path in own}
        # Ninja prints an absolute path for each source, in quotes if a shell would need them.
        lines = output_of("ninja", "-C", str(build), "-t", "inputs", test.name).splitlines()
        paths = (shlex.split(line)[0] if line.startswith("'") else line for line in lines)
        inputs = with_includes(path.removeprefix(f"{ROOT}/") for path in paths)
        # The tidy tests report a test that is not listed.
        seconds = rows[test.name].seconds if test.name in rows else 0
        tests.append(Test(test.name, seconds, test.area is not None, "tidy" in test.labels,
                          own_files, with_includes(own_files), inputs))
    return tests


def choose(tests: list[Test], files: list[str], budget: float) -> tuple[list[str], list[str]]:
    """Returns the affected tests that run, and those that do not.

    A test that has itself changed runs whatever the budget, and so does each file's nearest test.
    """
    seconds = {test.name: test.seconds for test in tests}
    chosen = {test.name for test in tests if test.reads_all_files}
    candidates = []
    for file in files:
        ranked = sorted((distance, test.seconds, test.name) for test in tests
                        if not test.reads_all_files
                        and (distance := test.distance(file)) is not None)
        chosen.update(name for place, (distance, _, name) in enumerate(ranked)
                      if place == 0 or distance == Distance.PART_OF_TEST)
        candidates += ranked
    for _, duration, name in sorted(candidates):
        if sum(seconds[other] for other in chosen) + duration <= budget:
            chosen.add(name)
    return sorted(chosen), sorted({name for _, _, name in candidates} - chosen)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--all", action="store_true", help="ignore the time budget")
    parser.add_argument("build", type=Path)
    parser.add_argument("files", nargs="+", help="paths from the root of the repository")
    options = parser.parse_args()
    tests = read_tests(options.build.resolve())
    for file in options.files:
        if all(test.reads_all_files or test.distance(file) is None for test in tests):
            print(f"No test of `./dev test --all` is built from {file}.", file=sys.stderr)
    chosen, omitted = choose(tests, options.files, float("inf") if options.all else BUDGET_SECONDS)
    print("\n".join(chosen))
    if omitted:
        print(textwrap.fill(f"The change may affect {len(omitted)} more tests, which only "
                            f"`./dev check --all` runs: {' '.join(omitted)}", 100), file=sys.stderr)


if __name__ == "__main__":
    main()
