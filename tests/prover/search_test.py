# SPDX-License-Identifier: Apache-2.0
"""Tests the lemma search of `parley prove`. It has the arguments of prover_test.py."""
import os
import re
import shutil
import tempfile
import unittest
from collections import Counter
from pathlib import Path
from typing import Any

import cases
import search_cases
from prover_test import CAMPAIGN, EXAMPLES, PROGRAMS, check, prove, run

BENCHMARKS = Path(__file__).resolve().parent / "benchmarks"
# The search does not prove these.
UNPROVED = {"crusader_agreement", "ring_election", "sharded_store", "suzuki_kasami"}


def without_lemmas(text: str) -> str:
    return re.sub(r"^LEMMA .*?;$", "", text, flags=re.MULTILINE | re.DOTALL)


class SearchTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)

    def write(self, text: str, name: str = "example.mommie") -> Path:
        (self.folder / name).write_text(text)
        return self.folder / name

    def stripped_proof(self, example: str) -> Path:
        shutil.copytree(EXAMPLES / example, self.folder / example)
        file = self.folder / cases.PROOFS[example]
        file.write_text(without_lemmas(file.read_text()))
        return file

    def prove_with_search(self, file: Path) -> Any:
        """The printed lemmas must give the same proof without a search."""
        began = sum(os.times()[2:4])
        queries = self.folder / f"{file.stem}_queries"
        status, report = prove(file, "--queries", queries)
        print(f"{file.stem}: {report['verdict']}, {len(report['found'])} lemmas, "
              f"{sum(os.times()[2:4]) - began:.1f} CPU seconds")
        self.assertEqual((status, report["verdict"]), (0, "proved"), report)
        self.assertTrue(report["found"])
        self.assertEqual(report["queries"],
                         sum(one.read_text().count("(check-sat)") for one in queries.iterdir()))
        file.write_text(file.read_text() + "".join(report["found"]))
        self.assertEqual(prove(file), (0, {**report, "found": []}))
        return report

    def test_two_phase_commit_needs_no_lemma(self) -> None:
        self.prove_with_search(self.stripped_proof("two_phase_commit"))

    def test_the_broadcasts_need_no_lemma(self) -> None:
        for example in "reliable_broadcast", "stable_broadcast":
            with self.subTest(example):
                self.prove_with_search(self.stripped_proof(example))

    @unittest.skipUnless(CAMPAIGN, "only in the campaign")
    def test_the_benchmarks(self) -> None:
        for source in sorted(BENCHMARKS.glob("*.mommie")):
            with self.subTest(source.stem):
                file = self.write(source.read_text(), source.name)
                if source.stem in UNPROVED:
                    self.assertEqual(prove(file)[0], 1)
                else:
                    self.prove_with_search(file)
                self.assertIn(check(file).returncode, (0, 3))

    def test_a_failed_search_says_why(self) -> None:
        relay = "VAR Nat y = 0;" + cases.on_input("x <- y; y <- $;")
        for value, claim, reason in (
                ("k", "X(n) != 2", "a random run violates Claim with N = {a, b}"),
                ("(y + 2 * k) MOD 8", "X(n) + 1 != 6", "no combination of the prover's own")):
            with self.subTest(reason):
                status, report = prove(self.write(cases.PROGRAM.format(
                    role=relay.replace("$", value), claim=claim, declarations="", limits="")))
                self.assertEqual((status, report["found"]), (1, []), report)
                self.assertEqual(report["failures"][0]["property"], "Claim")
                self.assertIn(reason, report["search"])

    def test_a_guess_avoids_the_names_of_the_program(self) -> None:
        text = search_cases.random_program(0).replace("value", "x").replace("Claim", "Found1")
        text = text.partition("INVARIANT Found1")[0] + (
            "CONSTANT Nat n = 0, m = 0;\nINVARIANT Found1 == FORALL i IN N, r IN Node[i].results : "
            "EXISTS j IN N : Node[j].sent0;")
        report = self.prove_with_search(self.write(text + "\n" + search_cases.TEST))
        self.assertIn("Found1_", report["lemmas"])

    def test_no_violated_random_program_is_proved(self) -> None:
        """Without the TEST, no run of the checker keeps the search from a false invariant."""
        solver = self.write(search_cases.TRUSTING_SOLVER, "solver")
        solver.chmod(0o700)
        outcomes: Counter[tuple[str, str]] = Counter()
        caught = 0
        for seed in range(CAMPAIGN or 12):
            text = search_cases.random_program(seed)
            tested, bare = self.write(text + search_cases.TEST), self.write(text, "bare.mommie")
            checked = check(tested)
            self.assertIn(checked.returncode, (0, 1, 3), checked.stderr)
            is_violated = checked.returncode == 1
            status, report = prove(bare if is_violated or seed % 2 else tested)
            self.assertIn(status, (1, 3) if is_violated else (0, 1, 3), text)
            outcomes[{0: "holds", 1: "violated", 3: "undecided"}[checked.returncode],
                     "found" if report["found"] else report["verdict"]] += 1
            if report["found"]:
                kept = self.write(text + search_cases.TEST + "".join(report["found"]))
                self.assertIn(check(kept).returncode, (0, 3), kept.read_text())
            if is_violated:
                planted = run(PROGRAMS / "parley", "prove", bare, "--z3", solver)
                caught += planted.returncode == 0
        print(f"random programs: {dict(outcomes)}")
        print(f"violated, but proved with the planted fault: {caught}")
        self.assertGreater(outcomes["holds", "found"], 0)
        self.assertGreater(caught, 0)


if __name__ == "__main__":
    unittest.main()
