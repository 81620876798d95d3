# SPDX-License-Identifier: Apache-2.0
"""Tests `parley prove`: it proves the examples, and nothing that `parley check` refutes.

usage: prover_test.py FOLDER_OF_PROGRAMS [UNITTEST_ARGUMENT...]
With PARLEY_PROOFS=COUNT, this is the campaign: that many random programs, all mistakes, and cvc5.
"""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from collections import Counter
from pathlib import Path
from typing import Any

import cases

PROGRAMS = Path(sys.argv.pop(1)).resolve()
EXAMPLES = Path(__file__).resolve().parents[2] / "apps/examples"
CAMPAIGN = int(os.environ.get("PARLEY_PROOFS", "0"))


def run(*command: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, capture_output=True, text=True, check=False)


def prove(file: Path, *options: str | Path) -> tuple[int, Any]:
    done = run(PROGRAMS / "parley", "prove", file, "--json", "--time-limit", "600", *options)
    return done.returncode, json.loads(done.stdout)


def check(file: Path) -> subprocess.CompletedProcess[str]:
    return run(PROGRAMS / "parley", "check", file, "--states-max", "100000")


class ProverTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)

    def write(self, role: str, claim: str, declarations: str = "", limits: str = "") -> Path:
        file = self.folder / "example.mommie"
        file.write_text(cases.PROGRAM.format(role=role, claim=claim, declarations=declarations,
                                             limits=limits))
        return file

    def test_examples_are_proved(self) -> None:
        for name, file in cases.PROOFS.items():
            with self.subTest(name):
                status, report = prove(EXAMPLES / file, "--queries", self.folder / name)
                self.assertEqual((status, report["verdict"]), (0, "proved"), report)
                self.assertEqual(report["never_fires"], [])
                scripts = sorted((self.folder / name).iterdir())
                checks = sum(script.read_text().count("(check-sat)") for script in scripts)
                self.assertEqual(checks, report["queries"])
                if CAMPAIGN:
                    answers = Counter(answer for script in scripts for answer in run(
                        "cvc5", "-i", "--enum-inst", "--tlimit-per=5000", script).stdout.split())
                    print(f"{name}: cvc5 confirms {answers['unsat']} of {checks} queries")
                    self.assertEqual(answers["unsat"] + answers["unknown"], checks, answers)

    def test_mistakes_have_counterexamples(self) -> None:
        for mistake in (one for one in cases.MISTAKES if CAMPAIGN or not one.is_slow):
            with self.subTest(mistake.new):
                copy = self.folder / mistake.example
                shutil.copytree(EXAMPLES / mistake.example, copy, dirs_exist_ok=True)
                for file in copy.rglob("*.mommie"):
                    file.write_text(file.read_text().replace(mistake.old, mistake.new))
                status, report = prove(self.folder / cases.PROOFS[mistake.example])
                self.assertEqual(status, 1, report)
                self.assertIn(mistake.step, report["failures"][0]["step"])
                self.assertTrue(report["failures"][0]["after"], report)

    def test_constructs_mean_what_they_mean_to_the_checker(self) -> None:
        for case in cases.CONSTRUCTS:
            for claim, expected in ((case.right, 0), (case.wrong, 1)):
                with self.subTest(case.name, claim=claim):
                    file = self.write(case.role, claim, case.declarations, case.limits)
                    checked = check(file)
                    self.assertEqual(checked.returncode, expected, checked.stderr)
                    status, report = prove(file)
                    self.assertEqual(status, expected, report)

    def test_undefined_expressions_prevent_a_proof(self) -> None:
        for role, limits, reason in cases.UNDEFINED:
            with self.subTest(role):
                status, report = prove(self.write(role, "TRUE", limits=limits))
                self.assertEqual(status, 1, report)
                self.assertIn(reason, report["failures"][0]["undefined"])

    def test_refusals_name_the_line(self) -> None:
        for role, declarations, code, line in cases.REFUSED:
            with self.subTest(role + declarations):
                done = run(PROGRAMS / "parley", "prove", self.write(role, "FALSE", declarations))
                self.assertEqual(done.returncode, 65, done.stdout)
                self.assertRegex(done.stderr, rf"{code}.*\n.*example.mommie:{line}:")

    def test_lemmas_are_proved_and_checked_too(self) -> None:
        lemma = "LEMMA Zero == FORALL n IN N : X(n) == 0 USING Claim;"
        file = self.write(cases.on_input("x <- k;"), "X(n) == 0 USING Zero", lemma)
        self.assertEqual(prove(file, "--invariant", "Claim")[0], 1)
        self.assertEqual(check(self.write(cases.on_input("x <- k;"), "TRUE", lemma)).returncode, 1)

    def test_the_new_keywords_are_still_names(self) -> None:
        role = "VAR Nat LEMMA = 0; VAR Nat USING = 0;" + cases.on_input("LEMMA <- USING;")
        self.assertEqual(prove(self.write(role, "Node[n].LEMMA == Node[n].USING"))[0], 0)

    def test_a_failing_solver_proves_nothing(self) -> None:
        file = self.write(cases.on_input("x <- k;"), "X(n) < 3")
        solver = self.folder / "solver"
        self.assertEqual(prove(file, "--z3", solver)[0], 69)
        for answer in ("kill -KILL $$", "echo '(error \"x\")'; echo unsat"):
            # The first two calls ask for the version, and whether the assumptions can be met.
            (self.folder / "solver.calls").write_text("")
            solver.write_text('#!/bin/sh\necho >>"$0.calls"\n'
                              f'[ "$(wc -l <"$0.calls")" -le 2 ] && exec z3 "$@"\n{answer}\n')
            solver.chmod(0o755)
            self.assertEqual(prove(file, "--z3", solver)[0], 3)

    def test_no_violated_random_program_is_proved(self) -> None:
        run(PROGRAMS / "write_models", self.folder, "1", str(CAMPAIGN or 12)).check_returncode()
        outcomes: Counter[tuple[bool, int]] = Counter()
        for file in sorted(self.folder.glob("*.mommie")):
            # A proof says nothing about liveness, so the checker must not either.
            lines = file.read_text().splitlines(keepends=True)
            file.write_text("".join(one for one in lines if not one.startswith("PROPERTY"))
                            + "INVARIANT IsDefined == TRUE;\n")
            checked = check(file)
            proved = run(PROGRAMS / "parley", "prove", file, "--time-limit", "20")
            with self.subTest(file.name):
                self.assertIn(checked.returncode, (0, 1, 3), checked.stderr)
                self.assertIn(proved.returncode, (0, 1, 3, 65), proved.stderr)
                self.assertNotIn("the solver answered", proved.stdout)
                self.assertNotEqual((checked.returncode, proved.returncode), (1, 0), checked.stdout)
            outcomes[checked.returncode == 1, proved.returncode] += 1
        for (is_violated, status), count in sorted(outcomes.items()):
            print(f"violated: {is_violated}, prove exits with {status}: {count} programs")
        self.assertGreater(outcomes[True, 1], 0)
        self.assertGreater(outcomes[False, 0], 0)


if __name__ == "__main__":
    unittest.main()
