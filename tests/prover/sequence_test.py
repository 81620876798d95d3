# SPDX-License-Identifier: Apache-2.0
"""Tests `parley prove` on sequences and sums. The arguments are prover_test.py's.

With PARLEY_PROOFS=COUNT, it compares that many random programs with the checker.
"""
import shutil
import tempfile
import unittest
from collections import Counter
from pathlib import Path

import sequence_cases as cases
from prover_test import CAMPAIGN, EXAMPLES, PROGRAMS, check, prove, run

SOURCES = Path(__file__).resolve().parent / "programs"
UNBOUNDED = "--assume-no-overflow"


def tutorial_bank() -> str:
    """The source as the reader has it at the end of the tutorial."""
    page = (EXAMPLES.parents[1] / "docs/tutorials/ado.md").read_text()
    source = page.partition("```ado\n")[2].partition("```")[0]
    lemma = page.partition("<<'END'\n")[2].partition("END\n")[0]
    return source.replace("(amount)+;", "(amount)!;").replace(
        "  INVARIANT NothingLost", lemma + "  INVARIANT NothingLost")


class SequenceTest(unittest.TestCase):
    def write(self, name: str, text: str) -> Path:
        file = Path(tempfile.mkdtemp()) / name
        self.addCleanup(shutil.rmtree, file.parent)
        file.write_text(text)
        return file

    def test_the_bank_of_the_tutorial_is_proved_and_its_variants_are_not(self) -> None:
        status, reports = prove(self.write("bank.ado", tutorial_bank()))
        self.assertEqual((status, reports[0]["invariants"]), (0, ["NothingCreated", "NothingLost"]))
        for old, new in cases.BANK_MISTAKES:
            with self.subTest(old):
                file = self.write("bank.ado", tutorial_bank().replace(old, new))
                self.assertEqual((check(file).returncode, prove(file)[0]), (1, 1))

    def test_a_queue_a_log_and_a_ledger_are_proved(self) -> None:
        for name in ("queue.ado", "log.mommie", "ledger.mommie"):
            with self.subTest(name):
                self.assertEqual(check(SOURCES / name).returncode, 0)
                status, report = prove(SOURCES / name, UNBOUNDED)
                self.assertEqual(status, 0, report)

    def test_their_mistakes_have_counterexamples(self) -> None:
        for name, old, new, invariant in cases.MISTAKES:
            with self.subTest(name, old=old):
                file = self.write(name, (SOURCES / name).read_text().replace(old, new))
                done = run(PROGRAMS / "parley", "prove", file, UNBOUNDED)
                self.assertRegex(done.stdout, f"^not inductive: .* {invariant}\n")
                self.assertEqual(check(file).returncode, 1)

    def test_no_violated_random_program_is_proved_unless_a_fault_is_planted(self) -> None:
        outcomes: Counter[tuple[int, int]] = Counter()
        caught: dict[str, int] = {}

        def verdict(name: str, text: str) -> int:
            done = run(PROGRAMS / "parley", "prove", self.write(name, text), UNBOUNDED,
                       "--time-limit", "20")
            self.assertIn(done.returncode, (0, 1, 3), text + done.stderr)
            self.assertNotIn("the solver answered", done.stdout, text)
            return done.returncode

        for seed in range(CAMPAIGN or 16):
            suffix, text = cases.random_program(seed)
            name = "random" + suffix
            checked = check(self.write(name, text))
            self.assertIn(checked.returncode, (0, 1, 3), text + checked.stdout + checked.stderr)
            pair = checked.returncode, verdict(name, text)
            self.assertNotEqual(pair, (1, 0), text)
            outcomes[pair] += 1
            for fault, (old, new) in cases.PLANTED_FAULTS.items():
                if (checked.returncode == 1 and fault not in caught
                        and verdict(name, text.replace(old, new, 1)) == 0):
                    caught[fault] = seed
        print(f"random programs, by the exit codes of check and prove: {dict(outcomes)}")
        print(f"planted faults, by the first program that caught them: {caught}")
        self.assertTrue(outcomes[0, 0] and outcomes[1, 1] and caught)
        # A search that reaches its limit of states can refute nothing, so that must be rare.
        undecided = sum(count for (status, _), count in outcomes.items() if status == 3)
        self.assertLessEqual(undecided, CAMPAIGN // 20)
        if CAMPAIGN >= 100:
            self.assertEqual(set(caught), set(cases.PLANTED_FAULTS))


if __name__ == "__main__":
    unittest.main()
