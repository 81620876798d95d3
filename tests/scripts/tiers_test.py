# SPDX-License-Identifier: Apache-2.0
"""Checks tests/durations.txt against the tests of a build folder, the only argument.

The budgets are compared with the listed times and never with a clock, so a slow machine passes.
"""
import sys
import unittest
from pathlib import Path

from catalog import (ROOT, TIERS, DeclaredTest, Durations, Row, declared_tests, parse_durations,
                     read_durations)
from check_release import CALL_MINUTES
from release_jobs import list_jobs

TESTS = declared_tests(Path(sys.argv.pop(1)))
# The rest of a call of `./dev check-release` is for a build that is nearly up to date.
JOB_SECONDS_MAX = 60 * (CALL_MINUTES - 5)
RELEASED = (ROOT / "tests/fixtures/jobs_0_4_0.txt").read_text().splitlines()


def problems(tests: list[DeclaredTest], durations: Durations) -> list[str]:
    rows = durations.rows
    names = {name for test in tests for name in (test.name, test.program) if name}
    found = [f"{name} has no tier; add it" for name in sorted(names - set(rows))]
    found += [f"{name} is no test; remove it" for name in rows
              if name not in names and "/" not in name]
    if found:
        return found
    for test in tests:
        tier = rows[test.name].tier
        if test.program and TIERS.index(rows[test.program].tier) > TIERS.index(tier):
            found.append(f"{test.name} makes the tier {tier} build {test.program}; move that too")
    for tier in TIERS:
        seconds = sum(row.seconds for row in rows.values() if row.tier == tier)
        budget = durations.budgets.get(tier, 0)
        if seconds > budget:
            found.append(f"the tier {tier} takes {seconds} s, and its budget is {budget} s; "
                         "make a test shorter, or move one to a later tier")
    jobs = list_jobs(tests, durations)
    found += [f"{job.name} is too long for one call of ./dev check-release; split it"
              for job in jobs if job.seconds > JOB_SECONDS_MAX]
    found += [f"{name} was checked in release 0.4.0, and is in no tier"
              for name in RELEASED if not name.startswith("#")
              and not any(f"{job.name}/".startswith(f"{name}/") for job in jobs)]
    return found


class TiersTest(unittest.TestCase):
    def test_every_test_has_a_tier_and_every_tier_fits(self) -> None:
        self.assertEqual(problems(TESTS, read_durations()), [], "in tests/durations.txt")

    def test_ctest_knows_the_tiers(self) -> None:
        rows = read_durations().rows
        for test in TESTS:
            if test.name in rows:
                self.assertEqual(set(test.labels) & set(TIERS), {rows[test.name].tier}, test.name)

    def test_each_mistake_is_found(self) -> None:
        budgets, rows = read_durations()
        cases: list[tuple[str, Row | None, str]] = [
            ("e2e_demo", None, "e2e_demo has no tier"),
            ("core_tests", None, "core_tests has no tier"),
            ("e2e_typo", Row("ci", 1), "e2e_typo is no test"),
            ("e2e_demo", Row("quick", budgets["quick"]), "the tier quick takes"),
            ("core_tests", Row("ci", 1), "makes the tier quick build core_tests"),
            ("lint/all", Row("release", JOB_SECONDS_MAX + 1), "lint/all is too long"),
            ("packages/chart", None, "packages/chart was checked in release 0.4.0"),
        ]
        for name, row, expected in cases:
            with self.subTest(expected):
                edited = {other: one for other, one in {**rows, name: row}.items() if one}
                self.assertIn(expected, "\n".join(problems(TESTS, Durations(budgets, edited))))

    def test_a_malformed_line_is_refused(self) -> None:
        for text in ("a 5", "a nightly 5", "a ci 0", "a ci 1.5", "a ci 1\na quick 1"):
            with self.subTest(text), self.assertRaisesRegex(ValueError, r"durations.txt:\d"):
                parse_durations(text)


if __name__ == "__main__":
    unittest.main()
