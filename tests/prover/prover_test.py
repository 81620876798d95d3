# SPDX-License-Identifier: Apache-2.0
"""Tests `parley prove`: it proves the examples, and nothing that `check` or `simulate` refutes.

usage: prover_test.py FOLDER_OF_PROGRAMS [UNITTEST_ARGUMENT...]
With PARLEY_PROOFS=COUNT, this is the campaign: that many random programs, all mistakes and
mutants, and cvc5. PARLEY_EXAMPLES="paxos pbft" selects examples.
"""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

import ado_cases
import cases
from example_table import example_table, stated_invariants

PROGRAMS = Path(sys.argv.pop(1)).resolve()
EXAMPLES = Path(__file__).resolve().parents[2] / "apps/examples"
CAMPAIGN = int(os.environ.get("PARLEY_PROOFS", "0"))
SEEDS_PER_PROGRAM = 5
SELECTED = os.environ.get("PARLEY_EXAMPLES", "").split() or list(cases.PROOFS)


def run(*command: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, capture_output=True, text=True, check=False)


def prove(file: Path, *options: str | Path) -> tuple[int, Any]:
    done = run(PROGRAMS / "parley", "prove", file, "--json", "--time-limit", "600", *options)
    return done.returncode, json.loads(done.stdout)


def without_liveness(text: str) -> str:
    """A proof says nothing about a PROPERTY or an AUDIT, so the checker must not either."""
    return re.sub(r"^(PROPERTY|AUDIT) .*?;$", "", text, flags=re.MULTILINE | re.DOTALL)


def check(file: Path, *options: str) -> subprocess.CompletedProcess[str]:
    return run(PROGRAMS / "parley", "check", file, "--states-max", "100000", *options)


def deploy(file: Path) -> Path:
    """Writes a deployment of the program, with the nodes N and clients C of its TEST."""
    groups = {name: members.split(", ")
              for name, members in re.findall(r"\b([NC]) = \{(.*?)\};", file.read_text())}
    nodes = sorted({node for members in groups.values() for node in members})
    deployment = file.with_suffix(".toml")
    deployment.write_text(cases.DEPLOYMENT.format(
        principals="\n".join(f'{node} = {{ address = "127.0.0.1:{7000 + i}" }}'
                             for i, node in enumerate(nodes)),
        source=file.name,
        constants=", ".join(f"{name} = {members}" for name, members in groups.items())))
    return deployment


def simulate(file: Path, seeds: int) -> subprocess.CompletedProcess[str]:
    return run(PROGRAMS / "parley", "simulate", deploy(file), "--ideal", "--seeds", str(seeds),
               "--faults", "crash_restart,partition,loss")


class ProverTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)

    def write(self, role: str, claim: str, declarations: str = "", limits: str = "") -> Path:
        file = self.folder / "example.mommie"
        file.write_text(cases.PROGRAM.format(role=role, claim=claim, declarations=declarations,
                                             limits=limits))
        return file

    def copy(self, example: str, edit: Callable[[str], str]) -> Path:
        """Returns the proof of an edited copy of the example."""
        shutil.copytree(EXAMPLES / example, self.folder / example, dirs_exist_ok=True)
        for file in (self.folder / example).rglob("*.mommie"):
            file.write_text(edit(file.read_text()))
        return self.folder / cases.PROOFS[example]

    def test_examples_are_proved(self) -> None:
        for name in SELECTED:
            with self.subTest(name):
                status, report = prove(EXAMPLES / cases.PROOFS[name], *cases.OPTIONS.get(name, []),
                                       "--queries", self.folder / name)
                self.assertEqual((status, report["verdict"]), (0, "proved"), report)
                self.assertEqual(report["never_fires"], [])
                self.assertLessEqual(example_table()[name].proved, set(report["invariants"]))
                scripts = sorted((self.folder / name).iterdir())
                checks = sum(script.read_text().count("(check-sat)") for script in scripts)
                self.assertEqual(checks, report["queries"])
                if CAMPAIGN:
                    answers = Counter(answer for script in scripts for answer in run(
                        "cvc5", "-i", "--enum-inst", "--rlimit-per=50000", script).stdout.split())
                    print(f"{name}: cvc5 confirms {answers['unsat']} of {checks} queries")
                    self.assertEqual(answers["unsat"] + answers["unknown"], checks, answers)

    def test_the_table_of_examples_is_true(self) -> None:
        table = example_table()
        sources = [file for file in EXAMPLES.glob("*/*") if file.stem == file.parent.name
                   and file.suffix in (".mommie", ".ado") and stated_invariants(file)]
        self.assertEqual(set(table), {file.stem for file in sources})
        self.assertEqual({name for name, row in table.items() if row.proved},
                         {*cases.PROOFS, *ado_cases.PROVED})
        for file in sources:
            with self.subTest(file.name):
                row = table[file.stem]
                self.assertLessEqual(stated_invariants(file), row.proved | row.unproved)
                if file.stem in ado_cases.PROVED:
                    self.assertLessEqual(row.proved, {
                        name for names in ado_cases.PROVED[file.stem].values() for name in names})
                elif row.unproved:
                    names = [f"--invariant={name}" for name in stated_invariants(file)]
                    done = run(PROGRAMS / "parley", "prove", file, "--time-limit", "1", *names)
                    self.assertNotEqual(done.returncode, 0, done)
                    self.assertEqual("M0223" in done.stderr, "refuses" in row.reason, done)

    def test_mistakes_have_counterexamples(self) -> None:
        for mistake in cases.MISTAKES:
            if mistake.example not in SELECTED or (mistake.is_slow and not CAMPAIGN):
                continue
            with self.subTest(mistake.new):
                file = self.copy(mistake.example, lambda old: old.replace(mistake.old, mistake.new))
                status, report = prove(file, *cases.OPTIONS.get(mistake.example, []))
                self.assertEqual(status, 1, report)
                self.assertIn(mistake.step, report["failures"][0]["step"])
                self.assertTrue(report["failures"][0]["after"], report)

    def test_no_violated_mutant_is_proved(self) -> None:
        for name in SELECTED if CAMPAIGN else ["two_phase_commit"]:
            with self.subTest(name):
                file = self.copy(name, without_liveness)
                status, proofs = prove(file, "--mutate", *cases.OPTIONS.get(name, []))
                self.assertEqual(status, 0, proofs)
                checks = json.loads(check(file, "--mutate", "--json",
                                          *cases.CHECK_OPTIONS.get(name, [])).stdout)
                outcomes: Counter[tuple[str, str]] = Counter()
                for checked, proof in zip(checks, proofs, strict=True):
                    pair = checked["outcome"], proof["outcome"]
                    self.assertNotEqual(pair, ("caught", "proved"), proof)
                    outcomes[pair] += 1
                print(f"{name}: mutants {dict(outcomes)}")
                self.assertGreater(outcomes["caught", "not proved"], 0)

    def test_a_late_vote_broke_the_multi_paxos_of_0_2_0(self) -> None:
        for bound, status, verdict in (("first", 0, "holds"), ("known", 1, "OneChoice does not")):
            self.copy("multi_paxos", lambda old: old.replace("slot >= first", f"slot >= {bound}"))
            done = check(self.folder / "multi_paxos/checks/late_vote.mommie", "--test", "late_vote")
            self.assertEqual(done.returncode, status, done.stdout + done.stderr)
            self.assertIn(verdict, done.stdout)

    def test_the_guarantees_of_a_log_exclude_more_than_disagreement(self) -> None:
        """The checker refutes the proof's claims for these edits, so no prover may accept them."""
        for old, new, claim in (
            ("leads(attempt, end)", "leads(attempt, known)", "Fence"),
            ("leads(attempt, end)", "leads(3, end)", "Began"),
            ("next <- end;", "next <- end + 1;", "StartsAtFirst"),
            ("next <- next + 1", "next <- next + 2", "ProposesInTurn"),
            ("unlogged <- unlogged + 1;", "unlogged <- unlogged + 1; next <- next + 1;",
             "SkipsNoSlot"),
            ("request(next, methods)", 'request(next, <<"x">>)', "RequestsOffered"),
        ):
            with self.subTest(new):
                proof = self.copy("multi_paxos",
                                  lambda text: without_liveness(text).replace(old, new))
                self.assertIn(f"violated: {claim} ", check(proof, "--test", "restarting").stdout)
                program = self.folder / "multi_paxos/multi_paxos.mommie"
                self.assertEqual(check(program, "--test", "restarting").returncode, 0)

    def test_the_simulator_checks_that_a_log_refines_the_object_model(self) -> None:
        study = EXAMPLES.parents[1] / "tests/sim/dapps/branches"
        shutil.copy(study.with_suffix(".ado"), self.folder)
        deployment = self.folder / "branches.toml"
        deployment.write_text(re.sub(
            r"standby = .*\nbackend = .*", "backend = {source = 'multi_paxos/multi_paxos.mommie'}",
            study.with_suffix(".toml").read_text().replace("hmac_sha256", "ed25519")))
        twice = "request(next + 1, methods); next <- next + 2;"
        for old, new, status, found in (
            ("", "", 0, r"ado_refinement: [\d,]{3,} events"),
            ("next <- next + 1;", twice, 1, "I3_contiguous_term"),
            ("leads(attempt, end)", "leads(3, end)", 1, "I2_unique_leader"),
        ):
            with self.subTest(new):
                self.copy("multi_paxos", lambda text: text.replace(old, new))
                done = run(PROGRAMS / "parley", "simulate", deployment, "--ideal", "--seeds", "5",
                           "--faults", "crash_restart,partition")
                self.assertEqual(done.returncode, status, done.stdout + done.stderr)
                self.assertRegex(done.stdout, found)

    def test_only_overflows_can_be_assumed_away(self) -> None:
        for role, limits, reason in cases.UNDEFINED:
            with self.subTest(role):
                file = self.write(role, "TRUE", limits=limits)
                status, report = prove(file, "--assume-no-overflow")
                self.assertEqual(status, 0 if reason == "overflows" else 1, report)
                if status == 0:
                    self.assertIn("example.mommie:8:", report["assumptions"][-1])

    def test_a_large_constant_makes_no_counter(self) -> None:
        large = "CONSTANT Nat C = 900000000000000000;"
        for declarations, body, status in (
                ("CONSTANT Nat C = 5;", "x <- x + C;", 0), (large, "x <- x + C;", 1),
                (large + "DEFINE D == C DIV 2;", "Nat d <- D; x <- x + d;", 1),
                (large + "DEFINE D == C + 1;", "IF x < D + 1 { x <- x + 1; }", 0),
                (large, "IF x < 7 AND C < 100 { x <- x + C; }", 0)):
            with self.subTest(declarations + body):
                code, report = prove(self.write(cases.on_input(body), "TRUE", declarations))
                self.assertEqual(code, status, report)
                self.assertTrue(all("overflows" in one["undefined"] for one in report["failures"]))

    def test_constructs_mean_what_they_mean_to_the_checker(self) -> None:
        for case in cases.CONSTRUCTS:
            for claim, expected in ((case.right, 0), (case.wrong, 1)):
                with self.subTest(case.name, claim=claim):
                    file = self.write(case.role, claim, case.declarations, case.limits)
                    checked = check(file)
                    self.assertEqual(checked.returncode, expected, checked.stderr)
                    status, report = prove(file, *case.options)
                    self.assertEqual(status, expected, report)

    def test_forgotten_issuers_count_as_on_running_nodes(self) -> None:
        for trigger, rest, holds in cases.FORGOTTEN:
            with self.subTest(trigger + rest):
                file = self.write(cases.REPORTING.replace("TRIGGER", trigger) + rest, "X(n) == 0",
                                  cases.REPORT + cases.OWN_REPORTS)
                simulated = simulate(file, 40)
                self.assertEqual(simulated.returncode, 0 if holds else 1, simulated)
                self.assertEqual(prove(file)[0], simulated.returncode)
                self.assertTrue(holds or "part of a quorum" in check(file).stdout)

    def test_assumptions_are_enforced_or_printed(self) -> None:
        for assumption in (*cases.VIOLATED, "ASSUME CARD(N) > 3 * CARD(FAULTY);"):
            with self.subTest(assumption):
                file = self.write(cases.on_input("x <- k;"), "X(n) < 3", assumption)
                self.assertIn(assumption, prove(file)[1]["assumptions"][0])
                for done in (check(file), simulate(file, 1),
                             run(PROGRAMS / "parley", "config", "check", deploy(file))):
                    self.assertEqual(done.returncode != 0, assumption in cases.VIOLATED, done)
                    self.assertIn("ASSUME", done.stdout + done.stderr)

    def test_an_undecided_proof_names_a_cause_and_a_next_step(self) -> None:
        role = "VAR Set<Nat> s = {};" + cases.on_input("s <- {k} UNION s; x <- CARD(s MINUS {0});")
        status, report = prove(self.write(role, "X(n) <= CARD(Node[n].s)"))
        self.assertEqual(status, 3, report)
        self.assertIn("the prover only approximates the CARD in line 8", report["causes"])
        self.assertEqual(report["missing_assumptions"], [])
        claim = "X(n) >= 0 AND (Q > 0 OR\n  X(n) <= CARD(Node[n].s)) AND R >= 0"
        constants = "CONSTANT Nat R = 1, Q = 1;"
        done = run(PROGRAMS / "parley", "prove", self.write(role, claim, constants))
        self.assertEqual(done.returncode, 3, done)
        self.assertEqual(re.findall(r"at \S+mommie:(\d+):\d+: \(?(.*?s\))", done.stdout),
                         [("12", "Q > 0 OR X(n) <= CARD(Node[n].s)")])
        advice = done.stdout.splitlines()[-1]
        self.assertEqual(advice, "ASSUME Q >= 1;")
        self.assertEqual(prove(self.write(role, claim, constants + advice))[0], 0)

    def test_undefined_expressions_prevent_a_proof(self) -> None:
        for role, limits, reason in cases.UNDEFINED:
            with self.subTest(role):
                status, report = prove(self.write(role, "TRUE", limits=limits))
                self.assertEqual(status, 1, report)
                self.assertIn(reason, report["failures"][0]["undefined"])

    def test_reports_explain_the_failure(self) -> None:
        for role, claim, declarations, expected in cases.REPORTS:
            with self.subTest(expected):
                done = run(PROGRAMS / "parley", "prove", self.write(role, claim, declarations))
                self.assertEqual(done.returncode, 1, done.stderr)
                self.assertRegex(done.stdout, expected)

    def test_refusals_name_the_line(self) -> None:
        for role, declarations, code, line in cases.REFUSED:
            with self.subTest(role + declarations):
                done = run(PROGRAMS / "parley", "prove", self.write(role, "FALSE", declarations))
                self.assertEqual(done.returncode, 65, done.stdout)
                self.assertRegex(done.stderr, rf"{code}.*\n.*example.mommie:{line}:")

    def test_a_missing_lemma_is_found_and_printed(self) -> None:
        file = self.write("VAR Nat y = 0;" + cases.on_input("x <- y; y <- k;"), "Node[n].x < 3")
        done = run(PROGRAMS / "parley", "prove", file)
        self.assertEqual(done.returncode, 0, done)
        report, _, lemmas = done.stdout.partition(f"append them to {file}:\n")
        self.assertIn("Node[n].y", lemmas)
        file.write_text(file.read_text() + lemmas)
        self.assertEqual(run(PROGRAMS / "parley", "prove", file).stdout.splitlines(),
                         report.splitlines()[:-1])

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
        for answer, status, text in (
                ("kill -KILL $! $$", 3, "the solver was killed by signal 9"),
                ("{ kill -KILL $!; exit 7; }", 3, "the solver exited with status 7"),
                ("echo '(error \"x\")'", 3, "the solver answered"),
                ('! mkdir "$0.died" || kill -KILL $! $$', 0, "proved:")):
            solver.write_text('#!/bin/bash\nwhile read -r line; do\n'
                              f'[ "$line" != unsat ] || {answer}\necho "$line"\n'
                              'done < <(exec z3 "$@" <&0)\n')
            solver.chmod(0o755)
            done = run(PROGRAMS / "parley", "prove", file, "--z3", solver)
            self.assertEqual(done.returncode, status, done.stdout)
            self.assertIn(text, done.stdout)
            self.assertNotIn("USING", done.stdout)

    def test_the_comparison_of_random_programs_catches_seeded_faults(self) -> None:
        """Each fault is seeded by hiding a part of the program from one of the two sides."""
        reporting = cases.REPORTING.replace("TRIGGER", "ANDWHEN " + cases.ANY_ROUND)
        claim = ("X(n) == 0", cases.REPORT + cases.OWN_REPORTS)
        small = (cases.on_input("IF CARD(N) <= 3 { x <- 1; }"), "X(n) == 0")
        for fault, proved, running in (
            ("the prover ignores FORGET",
             (reporting, *claim), (reporting + cases.forgetting("p: N == 1"), *claim)),
            ("a node drops an ASSUME with FAULTY", (*small, cases.VIOLATED[0]), small),
        ):
            with self.subTest(fault):
                self.assertEqual(prove(self.write(*proved))[0], 0)
                self.assertEqual(simulate(self.write(*running), SEEDS_PER_PROGRAM).returncode, 1)

    def test_no_violated_random_program_is_proved(self) -> None:
        run(PROGRAMS / "write_models", self.folder, "1", str(CAMPAIGN or 40)).check_returncode()
        outcomes: Counter[tuple[str, str]] = Counter()
        for file in sorted(self.folder.glob("*.mommie")):
            file.write_text(without_liveness(file.read_text()) + "INVARIANT IsDefined == TRUE;\n")
            proved = run(PROGRAMS / "parley", "prove", file)
            if proved.returncode == 65 and "M0223" in proved.stderr:
                outcomes["unchecked", "refused"] += 1
                continue
            checked = check(file)
            with self.subTest(file.name):
                self.assertIn(checked.returncode, (0, 1, 3), checked.stderr)
                self.assertIn(proved.returncode, (0, 1, 3), proved.stderr)
                self.assertNotIn("the solver answered", proved.stdout)
                self.assertNotEqual((checked.returncode, proved.returncode), (1, 0), checked.stdout)
                outcomes[{0: "holds", 1: "violated", 3: "undecided"}[checked.returncode],
                         proved.stdout.partition(":")[0]] += 1
                # An EXTERNAL function would need a component.
                if proved.returncode == 0 and "EXTERNAL" not in file.read_text():
                    simulated = simulate(file, SEEDS_PER_PROGRAM)
                    self.assertEqual(simulated.returncode, 0, simulated.stdout + simulated.stderr)
                    outcomes["simulated", "proved"] += 1
        print(f"random programs: {dict(outcomes)}")
        self.assertGreater(outcomes["violated", "not inductive"], 0)
        self.assertGreater(outcomes["holds", "proved"], 0)
        self.assertGreater(outcomes["simulated", "proved"], 0)


if __name__ == "__main__":
    unittest.main()
