# SPDX-License-Identifier: Apache-2.0
"""Tests `parley prove` on .ado sources. The arguments and PARLEY_PROOFS are prover_test.py's."""
import random
import re
import shutil
import tempfile
import unittest
from collections import Counter
from pathlib import Path

import ado_cases as cases
import ado_refinements as refinements
from prover_test import CAMPAIGN, EXAMPLES, PROGRAMS, check, prove, run


def example(name: str) -> str:
    """A proof says nothing about SOMETIMES, so the checker must not either."""
    return re.sub(r"SOMETIMES .*", "", (EXAMPLES / name / f"{name}.ado").read_text())


def without_refinement(text: str) -> str:
    """Removes REFINES, and its proof at the end of each DApp."""
    return re.sub(r" REFINES \w+|LINEARIZE (.*\n)+?(?=\})", "", text)


class AdoTest(unittest.TestCase):
    def write(self, text: str) -> Path:
        file = Path(tempfile.mkdtemp()) / "example.ado"
        self.addCleanup(shutil.rmtree, file.parent)
        file.write_text(text)
        return file

    def forgetting(self, fault: int) -> tuple[str, Path]:
        """Returns the options that plant a fault in the translation of REFINES."""
        solver = self.write("").with_name("solver")
        solver.write_text(refinements.FORGETFUL_SOLVER.format(fault=fault))
        solver.chmod(0o700)
        return "--z3", solver

    def test_examples_are_proved(self) -> None:
        for name, expected in cases.PROVED.items():
            status, reports = prove(EXAMPLES / name / f"{name}.ado", *cases.OPTIONS[name])
            self.assertEqual(status, 0, reports)
            self.assertEqual({one["program"]: one["invariants"] for one in reports}, expected)
            self.assertEqual([step for one in reports for step in one["never_fires"]], [])
            self.assertIn("ENDS", reports[0]["not_covered"])
            self.assertIn("only the procedures of", reports[0]["assumptions"][1])

    def test_mistakes_have_counterexamples(self) -> None:
        for name, invariant, old, new in cases.MISTAKES[:None if CAMPAIGN else 2]:
            with self.subTest(invariant, old=old):
                file = self.write(without_refinement(example(name)).replace(old, new))
                status, reports = prove(file, "--invariant", invariant, *cases.OPTIONS[name])
                self.assertEqual(status, 1, reports)

    def test_steps_mean_what_they_mean_to_the_checker(self) -> None:
        for name, body, right, wrong, claim in cases.BEHAVIOURS:
            for expected, text in enumerate((right, wrong)):
                with self.subTest(name, text=text):
                    file = self.write(
                        cases.SOURCE.format(body=body, claim=claim).replace("$", text))
                    checked = check(file)
                    self.assertEqual(checked.returncode, expected, checked)
                    status, reports = prove(file)
                    self.assertEqual(status, expected, reports)

    def test_wrong_refinements_are_rejected(self) -> None:
        for name, test, old, new in refinements.MISTAKES[:None if CAMPAIGN else 3]:
            with self.subTest(name, old=old):
                text = example(name).partition("\nTEST ")[0].replace(old, new, 1)
                # Only Decided needs these lemmas, which take much of the time.
                text = re.sub(r"-- These are for Decided(.+\n)+", "", text)
                file = self.write(f"{text}\nTEST t OF {test}")
                self.assertRegex(check(file).stdout, "REFINES does not hold")
                status, reports = prove(file, "--invariant", test.split()[0] + ".REFINES",
                                        *cases.OPTIONS[name])
                # The solver need not find a counterexample, but it does for the first three.
                self.assertIn(status, (1, 3) if CAMPAIGN else (1,), reports)

    def test_refines_means_what_it_means_to_the_checker(self) -> None:
        for name, method, body, proof, right, wrong, fault in refinements.BEHAVIOURS:
            source = refinements.SOURCE.format(method=method, run=body, read=refinements.READ,
                                               proof=proof)
            for expected, text in enumerate((right, wrong)):
                with self.subTest(name, text=text):
                    file = self.write(source.replace("$", text))
                    checked = check(file)
                    self.assertEqual(checked.returncode, expected, checked)
                    status, reports = prove(file)
                    self.assertEqual(status, expected, reports)
                    if expected and fault:
                        self.assertEqual(reports[0]["failures"][0]["property"], "REFINES")
                        self.assertEqual(prove(file, *self.forgetting(fault))[0], 0)

    def test_refines_is_proved_only_on_request(self) -> None:
        source = """
          ADO A { shared Nat n := 0; method f() { n := 1; } method Nat g() { return n; } }
          ADO S { shared Nat n := 0; shared Nat m := 1; LEMMA One == m == 1;
            method f() { n := 1 DIV m; } method Nat g() { return n; } }
          DApp D(a: A) REFINES S { proc f() { a.f()!; } proc Nat g() { return a.g()!; }
            INVARIANT Low == a.n <= 1; $ }"""
        proof = ("LINEARIZE c IN RUNNING(f) : TRUE; LEMMA Same == S.g() == a.n;"
                 "LEMMA Once == FORALL c IN RUNNING(f) : c.linearized == c.stopped;")
        expecting = "} TEST t OF D { a: f(); EXPECT REFINES;"
        for more, selected, proved in (
                ("", "", ["Low"]), (proof, "", ["Low", "REFINES"]),
                (proof + expecting, "", ["Low"]), (proof, "Low", ["Low"]),
                (proof, "REFINES", ["REFINES"])):
            options = ["--invariant", selected] if selected else []
            status, reports = prove(self.write(source.replace("$", more)), *options)
            self.assertEqual((status, reports[0]["invariants"]), (0, proved), reports)
            self.assertEqual("REFINES" in reports[0]["not_covered"], "REFINES" not in proved)
        self.assertEqual(prove(self.write(source.replace("$", "")), "--invariant", "REFINES")[0], 1)

    def test_an_object_takes_any_call(self) -> None:
        source = ("ADO Even { shared Nat n := 0; shared Nat m := 0; INVARIANT Claim == n != 3;"
                  "method step(Nat k) { n := m; if (k < 9) { m := 2 * k; } } $ }")
        for more, expected in (("", 1), ("LEMMA L == m != 3;", 0), ("LEMMA L == m == 0;", 1)):
            self.assertEqual(prove(self.write(source.replace("$", more)))[0], expected, more)

    def test_a_report_hides_nothing(self) -> None:
        file = self.write("""
          ADO A { shared Nat n := 0; method f() { } LEMMA Safe == n == 0; }
          ADO B { shared Nat n := 0; method f() { n := 1; } INVARIANT Safe == n == 0; }
          DApp D(a: A, b: B) { proc p() { b.f()!; } }""")
        self.assertEqual(prove(file, "--invariant", "D.Safe")[0], 1)
        file = self.write("""
          ADO A { shared Set<Nat> s := {1}; INVARIANT I == FORALL i IN s : i > 0;
            method f() { s := {i + 2000000000 : i IN s}; } }
          ADO B { shared Nat n := 0; method f() { } }
          ADO G[T] { shared Set<T> s := {}; method f() { } INVARIANT J == s == {}; }
          TEST t OF B { a: f(); }""")
        report = prove(file)[1][-1]
        self.assertIn("B", report["not_covered"])
        self.assertIn("G", report["not_covered"])
        self.assertIn("example.ado:3", " ".join(report["assumptions"]))

    def test_shared_constants_are_assumed_equal(self) -> None:
        file = self.write("""
          CONSTANT Nat LIMIT = 2;
          CONSTANT Nat OWN = 2;
          ADO A { shared Nat n := 0; method f() { n := LIMIT; } }
          ADO B { shared Nat n := 0; method f() { n := OWN; } }
          DApp Two(a: A, b: A, c: B) { proc p() { a.f()!; } INVARIANT I == b.n == 0; }
          DApp One(a: A, c: B) { proc p() { a.f()!; } INVARIANT I == c.n == 0; }""")
        shared = {report["program"]: [line for line in report["assumptions"] if "same" in line]
                  for report in prove(file)[1]}
        self.assertEqual(
            shared, {"Two": ["all parts and procedures have the same value of LIMIT"], "One": []})

    def test_refusals_name_the_line(self) -> None:
        for body, claim, construct in cases.REFUSED:
            file = self.write(cases.SOURCE.format(body=body, claim=claim))
            done = run(PROGRAMS / "parley", "prove", file)
            self.assertEqual(done.returncode, 65, done)
            self.assertRegex(done.stderr, rf"{construct}.*\n.*example.ado:{12 if body else 13}:")

    def test_no_violated_random_source_is_proved(self) -> None:
        outcomes: Counter[tuple[str, int, int]] = Counter()
        planted = self.forgetting(refinements.WRONG_RESULT)
        caught = 0
        for seed in range(CAMPAIGN // 10 or 7):
            for kind, text in (("INVARIANT", cases.random_source(seed)),
                               ("REFINES", refinements.random_source(seed))):
                file = self.write(text)
                pair = check(file).returncode, prove(file)[0]
                self.assertNotEqual(pair, (1, 0), text)
                self.assertLessEqual(set(pair), {0, 1, 3}, text)
                outcomes[(kind, *pair)] += 1
                if kind == "REFINES" and pair[0] == 1:
                    caught += prove(file, *planted)[0] == 0
        print(f"random sources, by the exit codes of check and prove: {dict(outcomes)}")
        print(f"violated, but proved with the planted fault: {caught}")
        for kind in ("INVARIANT", "REFINES"):
            self.assertTrue(outcomes[kind, 0, 0] and outcomes[kind, 1, 1], kind)
        self.assertGreater(caught, 0)

    def test_no_violated_mutant_is_proved(self) -> None:
        for name, subject, test in (("kvlock", "KVLock", "two_clients"),
                                    ("kvlock", "KVLockRetry", "retry"),
                                    ("kvlock_free", "KVLockFree", "lengths"),
                                    ("replicated_commit", "TM", "recovery"))[:4 if CAMPAIGN else 1]:
            mutants = list(cases.mutants(example(name)))
            random.Random(1).shuffle(mutants)
            outcomes: Counter[int] = Counter()
            for text in mutants:
                file = self.write(text)
                if check(file, "--test", test).returncode != 1:
                    continue
                status = prove(file, "--invariant", subject, *cases.OPTIONS[name])[0]
                self.assertIn(status, (1, 3), text)
                outcomes[status] += 1
                if outcomes.total() > CAMPAIGN // 100:
                    break
            print(f"{subject}: violated mutants, by the exit code of prove: {dict(outcomes)}")
            self.assertGreater(outcomes[1], 0)


if __name__ == "__main__":
    unittest.main()
