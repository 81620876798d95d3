# SPDX-License-Identifier: Apache-2.0
"""Tests `parley plan` and `parley apply` on real nodes, with `--found` and the schemas.

Usage: changes.py BUILD [ARGUMENTS OF UNITTEST]
"""

import contextlib
import json
import os
import pty
import shutil
import socket
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path
from unittest import mock

from hosts import BUILD, ROOT, Hosts, HostsTest, run_tests, table
from programs import submit
from servers import HOST, Reply, ask, wait_until

BELL = """PROGRAM Bell;
CONSTANT Set<Principal> N;
ROLE Node : N {
  INPUT push();
  OUTPUT ring();
  TRANSITION Ring WHEN INPUT push() @@{ OUTPUT ring(); @@}
}
"""
TICKETS = """ADO Pool {
  shared Nat sold := 0;
  method Nat take() { sold := sold + 1; return sold; }
}
DApp Shop(stock: Pool) { proc Nat sell() { return stock.take()!; } }
"""
TRIP = """CONSTANT Nat SEATS = 2;
ADO Leg {
  shared Nat sold := 0;
  method Bool book() { if (sold >= SEATS * 2) { return FALSE; } sold := sold + 1; return TRUE; }
  method Nat count() { return sold; }
  INVARIANT Bounded == sold <= SEATS * 2;
}
ADO Box[T] { shared Set<T> all := {}; method put(T x) { all := {x}; } LEMMA One == CARD(all) < 2; }
DApp Trip(out: Leg, back: Leg) {
  proc book() { selling: { out.book()!; back.book()!; } }
  INVARIANT BothLegs == CARD(AT selling) == 0 => out.sold == back.sold;
}
DApp Single(leg: Leg) { proc book() { leg.book()!; } }
DApp Report(leg: Leg) { proc Nat count() { return leg.count()!; } }
DApp Unproved(out: Leg, back: Leg) { proc book() { out.book()!; back.book()!; } }
"""
TALLY = """PROGRAM Tally;
CONSTANT Set<Principal> N;
CONSTANT Nat LIMIT;
ROLE Node : N {
  VAR Nat count = 0;
  INPUT add();
  OUTPUT added();
  TRANSITION Add WHEN INPUT add() @@{
    IF count < LIMIT * 2 { count <- count + 1; }
    OUTPUT added();
  @@}
}
INVARIANT Bounded == FORALL n IN N : Node[n].count <= LIMIT * 2;
INVARIANT Near == FORALL a IN N, b IN N : Node[a].count <= Node[b].count + LIMIT * 2;
"""
# The first node that gets the limit 0 makes the others count.
ECHO = TALLY.replace("ROLE", "RECORD Ping { Nat limit; } KEY (ISSUER, limit)\nROLE").replace(
    "  TRANSITION", """  TRANSITION Tell ON RECOVER @@{ PUBLISH [ME, N, NOONE] Ping(LIMIT); @@}
  TRANSITION Hear WHEN [n: N == 1, ME, NOONE] Ping {{ limit == 0; }} @@{
    IF count < LIMIT * 2 { count <- count + 1; }
  @@}
  TRANSITION""")
BULK = """ADO Heap { shared Nat puts := 0; method put(Seq<Bytes> all) { puts := puts + 1; } }
DApp Bulk(heap: Heap) {
  proc put(Bytes x, Nat times) {
    Bool done := FALSE;
    while (NOT done) {
      heap.pull();
      for i in 1..times {
        heap.put(<<x, x, x, x, x, x, x, x, x, x, x, x, x, x, x, x, x, x, x, x>>);
      }
      pushed := heap.push();
      done := pushed.status == Ok;
    }
  }
}
"""


def legs(out: int, back: int, back_source: str = "trip.ado") -> str:
    return (table("out", f"{{ source = 'trip.ado', ado = 'Leg', SEATS = {out} }}")
            + table("back", f"{{ source = '{back_source}', ado = 'Leg', SEATS = {back} }}"))


def dapp(use: str, parts: str = "out = 'out', back = 'back'", name: str = "") -> str:
    return (f"[[dapp]]\nname = '{name or use.lower()}'\nsource = 'trip.ado'\nuse = '{use}'\n"
            f"parts = {{ {parts} }}\n")


def solo(seats: int) -> str:
    kind = f"{{ source = 'trip.ado', ado = 'Leg', SEATS = {seats} }}"
    return table("solo", kind) + dapp("Single", "leg = 'solo'")


def spare(backend: str) -> str:
    """An object on r3 alone. It is not the first one, whose members vote on the first revision."""
    on_r3 = table("spare", "'register'", f"'{backend}'").replace("'replicas'", "['r3']")
    return table("voters", "'register'") + on_r3


def tally(limit: int) -> str:
    return ("[[program]]\nname = 'tally'\nsource = 'tally.mommie'\nstore = 'journal'\n"
            f"constants = {{ N = 'replicas', LIMIT = {limit} }}\n")


class ProofTest(HostsTest):
    def put(self, name: str, source: str) -> None:
        for index in self.hosts.members:
            (self.hosts.home(index) / name).write_text(source)

    def run_on(self, verb: str, tables: str, *flags: str, status: int = 0) -> str:
        self.hosts.tables = tables
        self.hosts.write(0)
        return self.hosts.parley(0, verb, *flags, status=status)

    def test_a_new_file_meets_the_assumptions_or_is_told_what_is_not_checked(self) -> None:
        self.put("trip.ado", TRIP.replace("Nat SEATS", "0..9 SEATS"))
        self.put("wide.ado", TRIP)
        self.put("mint.ado", "CONSTANT Nat REWARD = 5;\nADO Mint { shared Nat n := 0; "
                 "method mint() { n := n + REWARD; } INVARIANT Natural == n >= 0; }")
        self.put("tally.mommie", TALLY + "ASSUME CARD(FAULTY) < LIMIT;")
        trip, single = legs(2, 2) + dapp("Trip"), dapp("Single", "leg = 'back'")
        wide = legs(2, 10, "wide.ado")
        cases: list[tuple[str, list[str], int, str]] = [
            (trip, [], 0, "a client name runs one procedure at a time"),
            (legs(5, 2) + dapp("Trip"), [], 78, "found 5 in object 'out', 2 in object 'back'"),
            (trip + "constants = { SEATS = 1 }\n", [], 0, "this value of SEATS has no effect"),
            (legs(5, 2) + dapp("Unproved"), ["out"], 0, "a proof of object 'out', object 'back'"),
            (wide + dapp("Trip", "out = 'back', back = 'out'"), [], 78, "SEATS in the range"),
            (trip + single, [], 0, "D0092.*DApp 'single' can change its part 'back'"),
            (trip + dapp("Report", "leg = 'out'") + dapp("Trip", name="twin"), [], 0, "'twin'"),
            (trip, ["out"], 0, "D0092.*clients can change its part 'out'"),
            (trip + "shared_parts = true\n" + single, ["out"], 0, "by calling single, out"),
            (legs(2, 2**62, "wide.ado"), [], 78, "object 'back': arithmetic on its constants"),
            (table("box", "{ source = 'trip.ado', ado = 'Box[Nat]' }", store="memory"), [], 0,
             r"(?s)instance Box\[Nat\].*no node restarts"),
            (table("mint", "{ source = 'mint.ado', REWARD = 4000000000 }"), [], 0,
             "line 2 of .*mint.ado does not overflow, although this file gives it a constant"),
            (tally(1), [], 0, "its ASSUME lines about FAULTY hold"),
            (tally(0), [], 78, "even if no member is faulty"),
            (tally(2**62), [], 78, "program 'tally': arithmetic on its constants"),
        ]
        for tables, served, status, text in cases:
            self.hosts.served = served
            with self.subTest(text):
                self.assertRegex(self.run_on("config check", tables, status=status), text)
        self.run_on("config check", trip)
        for flags in list[str](), ["--file-only"]:
            words = [str(BUILD / "bin/parley"), "config", "check", "kv.toml", "--json", *flags]
            done = subprocess.run(words, cwd=self.hosts.home(0), capture_output=True, text=True)
            self.assertEqual(json.loads(done.stdout), [])
            self.assertIn("not checked: a proof of DApp 'trip' assumes", done.stderr)
        self.run_on("config check", tally(0), "--file-only", status=78)
        self.hosts.schema = 2
        self.assertIn("error[D0091]", self.run_on("apply", tally(0), "--found", status=78))
        self.hosts.deployment = ", founding = 'never'"
        self.assertIn("warning[D0091]", self.run_on("config check", tally(0), "--file-only"))

    def test_a_change_keeps_the_assumptions_and_the_invariants(self) -> None:
        hosts = self.hosts
        self.put("trip.ado", TRIP)
        self.put("tally.mommie", TALLY)
        rest = dapp("Trip") + tally(1)
        # An earlier release has accepted these constants, so the nodes must start.
        hosts.tables, hosts.served = legs(2, 1) + rest, ["trip"]
        hosts.begin()
        self.assertIn("warning[D0091]", hosts.log(0))
        self.assertIn("warning[D0091]", hosts.parley(0, "config check"))
        self.assertIn("warning: no proof applies to DApp 'trip'", hosts.parley(0, "reload"))
        hosts.expect(0, "PARLEY.CALL ID alice 1 trip book", "OK")
        self.assertIn("Warning: no proof applies", self.run_on("plan", legs(2, 1) + rest))
        self.assertIn("found 3 in object", self.run_on("plan", legs(3, 1) + rest, status=78))
        output = self.run_on("plan", legs(0, 0) + rest, status=78)
        self.assertIn("object 'out' would violate INVARIANT Bounded", output)
        output = self.run_on("plan", legs(2, 2) + rest, "--delete", "back", status=78)
        self.assertIn("DApp 'trip' would violate INVARIANT BothLegs", output)
        hosts.served = ["trip", "out"]
        self.assertIn("clients can change", self.run_on("plan", legs(2, 1) + rest))
        hosts.served = ["trip"]
        self.put("trip.ado", TRIP.replace("back.sold;", "back.sold; LEMMA L == out.sold < 1;"))
        self.assertIn("would violate LEMMA L", self.run_on("plan", legs(2, 1) + rest, status=78))
        self.put("trip.ado", TRIP)

        # Only r2 has a count, so only its own check can refuse the lower limit.
        hosts.parley(2, "submit", "--node", "r2", "add()")
        hosts.parley(2, "watch", "--node", "r2", "--all", "--count", "1")
        lower = legs(2, 1) + dapp("Trip") + tally(0)
        self.assertIn("not checked: what the invariants of program", self.run_on("plan", lower))
        output = self.run_on("apply", lower, status=78)
        self.assertIn("r2 refuses: the stored state of program 'tally' would violate INVARIANT "
                      "Bounded;", output)

        # The unequal limits break the invariant, which must not prevent their repair.
        for sequence in 2, 3:
            hosts.expect(0, f"PARLEY.CALL ID alice {sequence} trip book", "OK")
        output = self.run_on("apply", legs(2, 2) + dapp("Trip") + tally(2))
        self.assertIn("DApp 'trip' already violates INVARIANT BothLegs", output)
        self.assertIn("Revision 1 is applied", output)
        twin = legs(2, 2) + dapp("Trip") + dapp("Trip", name="twin") + tally(2)
        self.assertIn("DApp 'twin' would violate", self.run_on("plan", twin, status=78))

    def expect_abandoned(self, tables: str, backend: str, name: str, step: str) -> None:
        """The change waits for r3, and meanwhile clients book three seats, where it allows two."""
        hosts, seen = self.hosts, len(self.hosts.log(0))
        hosts.kill(3)
        self.run_on("apply", spare(backend) + tables, "--without", "r3", "--no-wait")
        wait_until("the change waits", lambda: "hand over spare" in hosts.log(0)[seen:], 90)
        for sequence in 1, 2, 3:
            hosts.expect(1, f"PARLEY.CALL ID alice {sequence} {name} book", "OK")
        hosts.start(3)
        wait_until("the change ends", lambda: "would violate" in hosts.log(0)[seen:], 90)
        self.assertRegex(hosts.log(0)[seen:], f"abandoned at step .*: {step}.*INVARIANT Bounded")
        hosts.expect(2, f"PARLEY.CALL ID alice 4 {name} book", "OK")

    def test_calls_after_the_first_check_cannot_break_a_new_invariant(self) -> None:
        hosts = self.hosts
        self.put("trip.ado", TRIP)
        (hosts.home(3) / "trip.ado").write_text(TRIP)
        trip = legs(2, 2) + dapp("Trip")
        hosts.standbys, hosts.served = [3], ["trip", "single", "solo", "out", "back"]
        hosts.tables = spare("multi_paxos") + solo(2) + trip
        hosts.begin()
        self.expect_abandoned(solo(1) + trip, "raft", "single", "hand over solo")
        hosts.expect(0, "PARLEY.CALL solo count", "4")
        # The DApp that has `book` stays, too.
        self.put("trip.ado", TRIP.replace("proc book() { selling", "proc sell() { selling"))
        lower = solo(2) + legs(1, 1) + dapp("Trip")
        self.expect_abandoned(lower, "multi_paxos", "trip", "check the state")
        hosts.expect(0, "PARLEY.CALL back count", "4")

        # Both legs are full. A booking between their handovers would get a seat on only one.
        self.put("trip.ado", TRIP)
        higher = spare("multi_paxos") + solo(2) + legs(10**6, 10**6) + dapp("Trip")
        with ThreadPoolExecutor() as pool:
            change = pool.submit(self.run_on, "apply", higher)
            while not wait([change], 0.05).done:
                reply = ask(hosts.ports[1], "PARLEY.CALL trip book")
                self.assertRegex(str(reply), "OK|is waiting for `parley apply`")
            self.assertIn("hold the calls to DApp trip", change.result())
        hosts.expect(2, "PARLEY.CALL ID alice 5 trip book", "OK")
        out, back = (ask(hosts.ports[0], f"PARLEY.CALL {leg} count") for leg in ("out", "back"))
        self.assertEqual(out, back)
        self.assertGreater(int(str(out)), 4)

    def test_a_dapp_takes_no_calls_while_only_some_parts_have_changed(self) -> None:
        def tables(seats: int, backend: str) -> str:
            """The handover of `spare`, which waits for r3, lies between those of the parts."""
            leg = f"{{ source = 'trip.ado', ado = 'Leg', SEATS = {seats} }}"
            return table("out", leg) + spare(backend) + table("back", leg)

        hosts = self.hosts
        self.put("trip.ado", TRIP)
        (hosts.home(3) / "trip.ado").write_text(TRIP)
        hosts.standbys, hosts.served = [3], ["trip", "out", "back"]
        hosts.tables = tables(1, "multi_paxos") + dapp("Trip")
        hosts.begin()
        for sequence in 1, 2:
            hosts.expect(1, f"PARLEY.CALL ID alice {sequence} trip book", "OK")
        hosts.kill(3)
        higher = tables(9, "raft") + dapp("Trip")
        self.run_on("apply", higher, "--without", "r3", "--no-wait")
        wait_until("the change waits", lambda: "hand over spare" in hosts.log(0), 90)
        self.assertIn("DApp trip takes no calls", hosts.parley(0, "apply", "--cancel"))
        hosts.start(3)
        hosts.kill(1)
        hosts.start(1)
        hosts.expect(1, "PARLEY.CALL out count", "2")
        refusal = "is waiting for `parley apply`"
        self.assertIn(refusal, str(ask(hosts.ports[1], "PARLEY.CALL trip book")))
        self.assertIn("DApp trip takes no calls, because", hosts.parley(0, "status", status=1))
        with ThreadPoolExecutor() as pool:
            change = pool.submit(self.run_on, "apply", higher)
            while not wait([change], 0.05).done:
                self.assertRegex(str(ask(hosts.ports[1], "PARLEY.CALL trip book")), f"OK|{refusal}")
            self.assertIn("is applied", change.result())
        hosts.expect(2, "PARLEY.CALL ID alice 3 trip book", "OK")
        out, back = (ask(hosts.ports[0], f"PARLEY.CALL {leg} count") for leg in ("out", "back"))
        self.assertEqual(out, back)

    def test_a_node_keeps_its_program_if_its_state_has_outgrown_the_new_one(self) -> None:
        self.put("tally.mommie", ECHO)
        self.hosts.tables = tally(1)
        self.hosts.begin()
        output = self.run_on("apply", tally(0), status=1)
        self.assertRegex(output, "program 'tally' would violate INVARIANT Bounded")
        self.assertIn("Revision 2 is applied", self.run_on("apply", tally(1)))

    def test_the_simulator_checks_the_state_that_is_carried_over(self) -> None:
        self.put("trip.ado", TRIP)
        for seats, status, text in (9, 0, "0 violations"), (0, 1, "violate INVARIANT Bounded"):
            self.hosts.tables = legs(seats, seats) + dapp("Trip")
            self.hosts.write(1)
            flags = ["--apply", str(self.hosts.home(1) / "kv.toml"), "--seeds", "2", "--ideal"]
            output = self.run_on("simulate", legs(2, 2) + dapp("Trip"), *flags, status=status)
            self.assertIn(text, output)

    def test_a_dapp_names_what_is_wrong_with_a_call(self) -> None:
        hosts = self.hosts
        self.put("trip.ado", BULK)
        hosts.tables = table("heap", "{ source = 'trip.ado' }") + dapp("Bulk", "heap = 'heap'")
        hosts.served = ["bulk"]
        hosts.begin()
        hosts.expect(0, "PARLEY.CALL bulk put x 2", "OK")
        self.assertIn("type Nat, found '-5'", str(ask(hosts.ports[0], "PARLEY.CALL bulk put x -5")))
        for size, times, text in (
            (60_000, 1, r"a method of 12\d{5} bytes exceeds the limit of \d+ bytes"),
            (50_000, 9, "the methods of the branch would exceed 8 MiB"),
        ):
            reply = ask(hosts.ports[0], f"PARLEY.CALL bulk put {'x' * size} {times}")
            self.assertRegex(str(reply), f"heap.put.* was rejected: {text}")


class ExampleTest(HostsTest):
    WARNING = "agreement.pf as release 0.3.0 had it"

    def decides(self, index: int) -> None:
        """A node whose protocol differs from that of its peers is not admitted."""
        self.hosts.expect(index, "GET first", "1")
        submit(self.hosts, "agreement", "Propose(7)", "Decide(7)", index)

    def test_only_an_apply_takes_the_example_that_a_package_has_replaced(self) -> None:
        hosts = self.hosts
        shipped = ROOT / "apps/examples/agreement"
        installed = hosts.folder / "apps/examples/agreement"
        installed.mkdir(parents=True)
        shutil.copy(shipped / "0.3.0/agreement.pf", installed)
        hosts.tables = (
            "[oracle]\nmembers = 'replicas'\n[[topology]]\nname = 'rings'\nuse = 'token_ring'\n"
            "[[program]]\nname = 'agreement'\ntopology = 'rings'\nstore = 'journal'\n"
            "source = '../apps/examples/agreement/agreement.pf'\n"
        )
        hosts.begin()
        self.decides(0)
        shutil.copytree(shipped, installed, dirs_exist_ok=True)
        later_records = ["revision.0*", "settings.own", "contact", "histories", "cluster.known"]
        # The node knows the source from its document, from the age of its files, or from its peers.
        removals: list[list[str]] = [[], later_records, ["*"]]
        for index, removed in enumerate(removals):
            hosts.kill(index)
            for pattern in removed:
                for path in (hosts.home(index) / f"data/r{index}").glob(pattern):
                    shutil.rmtree(path) if path.is_dir() else path.unlink()
            hosts.start(index)
            self.decides(index)
            self.assertIn(self.WARNING, hosts.log(index))
        hosts.parley(1, "reload", "--node", "r1")
        self.assertIn("agreement.pf: the source changes", hosts.parley(1, "plan"))
        hosts.apply(1)
        warnings = hosts.log(2).count(self.WARNING)
        hosts.restart(2)
        self.decides(2)
        self.assertEqual(hosts.log(2).count(self.WARNING), warnings)
        self.assertIn("Nothing to do", hosts.parley(1, "plan"))


class ChangeTest(HostsTest):
    def test_a_plugin_is_added_and_upgraded_without_a_restart(self) -> None:
        hosts = self.hosts
        hosts.begin()
        hosts.tables, hosts.served = table("meter", "'meter'"), ["meter"]
        hosts.write(1)
        hosts.install_meter([0, 1])
        with hosts.writer(0):
            self.assertIn("start object meter", hosts.parley(1, "plan"))
            self.assertIn("r2 refuses", hosts.apply(1, status=78))
            self.assertEqual(list(hosts.folder.glob("*/data/*/revision")), [])
            hosts.install_meter([2])
            hosts.apply(1)
            hosts.expect(2, "PARLEY.CALL meter tick", "total 1.")
            self.assertEqual(json.loads(hosts.apply(1, "--json"))["state"], "unchanged")
            hosts.install_meter([0, 1], "-DVERSION=2", "-DFIXED")
            self.assertIn("expected version 2.0.0", hosts.apply(1, status=78))
            hosts.install_meter([2], "-DVERSION=2", "-DFIXED")
            self.assertIn("meter 1.0.0 -> 2.0.0", hosts.apply(1))
            self.assertEqual(ask(hosts.ports[0], "PARLEY.CALL meter abort"), "total 1.")
            # This version cannot read the state, so the second one stays, also after a restart.
            hosts.install_meter([0, 1, 2], "-DVERSION=3", "-DFORMAT=2")
            self.assertIn("rejects a snapshot", hosts.apply(1, status=78))
        hosts.restart(0, 1, 2)
        for index in hosts.members:
            hosts.expect(index, "PARLEY.CALL meter abort", "total 1.")
        hosts.tables, hosts.served = "", []
        hosts.write()
        self.assertIn("--delete meter", hosts.apply(0, status=78))
        hosts.apply(0, "--delete", "meter")
        self.assertRegex(str(ask(hosts.ports[2], "PARLEY.CALL meter read")), "^-NOTSERVED")

    def test_a_file_is_compared_with_the_running_name_and_settings(self) -> None:
        hosts = self.hosts
        hosts.begin()
        hosts.apply(0)
        file = hosts.home(0) / "kv.toml"
        text = file.read_text()
        file.write_text(text.replace("'30s'", "'40s'"))
        hosts.parley(0, "reload")
        file.write_text(text)
        for state in ("applied", "unchanged"):
            self.assertEqual(json.loads(hosts.apply(0, "--json"))["state"], state)
        other = text.replace("'kv', data_dir = 'data'", f"'test', data_dir = '{file.parent}/data'")
        (hosts.home(4) / "kv.toml").write_text(other)
        self.assertIn("found one of 'test'", hosts.apply(4, status=78))

    def test_applied_settings_reach_every_node_and_outlast_outdated_files(self) -> None:
        hosts = self.hosts
        hosts.begin()
        hosts.resp = ", idle_timeout = '1h'"
        hosts.write(2)
        hosts.parley(2, "reload")
        hosts.resp = ", clients_max = 77, clock_skew_max = '2s'"
        hosts.write(0)
        self.assertIn("resp.clients_max: (not set) -> 77", hosts.parley(0, "plan"))
        output = hosts.apply(0)
        self.assertIn('Note: r2 keeps resp.idle_timeout = "1h"', output)
        self.assertIn("Note: r0, r1, r2 need a restart for resp.clock_skew_max", output)
        hosts.parley(2, "reload")
        hosts.resp = ", clients_max = 'many'"
        hosts.write(1)
        hosts.restart(1, 2)
        for index in hosts.members:
            hosts.expect(index, "GET first", "1")
            self.assertEqual(hosts.setting(index, "maxclients"), "77")
        self.assertEqual(hosts.setting(2, "timeout"), "3600")
        differences = json.loads(hosts.apply(0, "--json"))["differences"]
        self.assertIn("r0 needs a restart for resp.clock_skew_max", differences)
        hosts.restart(2, wipes=True)
        hosts.expect(2, "GET first", "1")
        self.assertEqual(hosts.setting(2, "maxclients"), "77")

    def test_a_cluster_is_degraded_while_a_port_is_full(self) -> None:
        hosts = self.hosts
        hosts.resp = ", clients_max = 2"
        hosts.begin()

        def status() -> str:
            words = [str(BUILD / "bin/parley"), "status", "kv.toml"]
            return subprocess.run(words, cwd=hosts.home(0), capture_output=True, text=True).stdout

        address = (HOST, hosts.ports[1])
        with socket.create_connection(address), socket.create_connection(address):
            wait_until("the port is full", lambda: "New clients are refused by r1" in status())
            self.assertIn("kv: degraded", status())
        wait_until("the cluster is healthy", lambda: "kv: healthy" in status())

    def test_an_applied_password_replaces_the_old_one_for_good(self) -> None:
        hosts = self.hosts
        hosts.begin()
        hosts.resp = ", auth_file = 'password'"
        hosts.write(0, 1)
        hosts.put_password("old-secret", 0, 1)
        hosts.apply(0)
        self.assertEqual(hosts.accepting("old-secret"), [0, 1, 2])
        hosts.put_password("new-secret", 0)
        self.assertIn("the password changes", hosts.apply(0))
        hosts.parley(1, "reload")
        hosts.restart(1, 2)
        self.assertEqual(hosts.accepting("new-secret"), [0, 1, 2])
        self.assertIn("older than the cluster's password", hosts.apply(1, "--renew", "kv"))
        hosts.apply(1, "--revision", "1")
        self.assertEqual(hosts.accepting("old-secret"), [])
        hosts.resp = ""
        hosts.write(0)
        hosts.restart(0)
        self.assertEqual(hosts.accepting("new-secret"), [0, 1, 2])
        hosts.put_password("own-secret", 1)
        hosts.parley(1, "reload")
        hosts.apply(2, "--revision", "1")
        self.assertEqual(hosts.accepting("own-secret"), [])
        for file in hosts.folder.glob("*/data/**/*"):
            if file.is_file() and file.stat().st_size < 100_000:
                self.assertNotIn(b"-secret", file.read_bytes(), file)

    def test_revisions_are_listed_fetched_and_applied_again(self) -> None:
        hosts = self.hosts
        hosts.begin()
        hosts.parley(1, "config get", "--output", "kv.toml")
        hosts.resp = ", clients_max = 77"
        hosts.write(0)
        hosts.apply(0, "--if-revision", "0")
        self.assertIn("resp.clients_max: (not set) -> 77", hosts.apply(1, status=78))
        file = hosts.home(1) / "kv.toml"
        file.write_text(file.read_text().replace("'data'", "'./data'"))
        hosts.parley(1, "config get", "--output", "kv.toml")
        self.assertIn("./data", file.read_text())
        file.write_text(file.read_text().replace("= 77", "= 88"))
        hosts.apply(1)
        self.assertTrue(file.read_text().startswith("# parley: base revision 2\n"))
        hosts.apply(0, "--if-revision", "1", status=78)
        history = json.loads(hosts.parley(2, "config history", "--json"))
        self.assertEqual([each["revision"] for each in history], [0, 1, 2])
        edits = ['deployment.data_dir: "data" -> "./data"', "resp.clients_max: 77 -> 88"]
        self.assertEqual(history[2]["edits"], edits)
        # An earlier base is no conflict for a file that has every later change.
        text = file.read_text()
        for base, old, new, status in ((1, "= 88", "= 88", 0), (99, "= 88", "= 88", 0),
                                       (1, "= 88", "= 88, idle_timeout = '1h'", 0),
                                       (1, "= 88", "= 77", 78), (99, "= 88", "= 99", 78)):
            file.write_text(text.replace("revision 2", f"revision {base}").replace(old, new))
            hosts.parley(1, "plan", status=status)
        file.write_text(text)
        self.assertIn("(0, 1, 2), found 7", hosts.apply(2, "--revision", "7", status=78))
        hosts.apply(2, "--revision", "1")
        self.assertEqual([hosts.setting(index, "maxclients") for index in range(3)], ["77"] * 3)

    def test_nodes_come_and_go_by_name(self) -> None:
        hosts = self.hosts
        hosts.link = "tls"
        hosts.begin()
        with hosts.writer(1):
            hosts.members = [4, 3, 0, 1, 2]
            hosts.write()
            hosts.parley(0, "keys gen")
            hosts.start(3)
            wait_until("r3 waits", lambda: "waiting for `parley apply`" in hosts.log(3))
            self.assertIn("lists r3, but the cluster does not", hosts.parley(0, "status", status=3))
            hosts.apply(0, "--no-wait")
            hosts.start(4)
            hosts.apply(2)
            hosts.members = [4, 3, 1]
            hosts.write()
            hosts.kill(2)
            hosts.apply(3)
            self.assertEqual(hosts.processes.pop(0).wait(60), 0)
            self.assertIn("3 of 3 nodes are ready", hosts.parley(4, "status"))
            # r2 has missed its removal, and returns with its old directory.
            hosts.members = [4, 3, 1, 2]
            hosts.write()
            hosts.start(2)
            hosts.apply(4)
        hosts.restart(3, wipes=True)
        wait_until("r3 recovers", lambda: "recovered" in hosts.log(3))
        hosts.kill(1)
        hosts.expect(2, "SET first 1 GET", "1")

    def test_a_leaving_node_gives_its_place_to_a_late_member(self) -> None:
        hosts = self.hosts
        hosts.begin()
        hosts.members = [0, 1, 2, 3]
        hosts.write()
        hosts.parley(0, "keys gen")
        hosts.members, hosts.backend = [0, 1, 3], "'chain'"
        hosts.write()
        self.assertIn("confirm member r3", hosts.apply(0, "--no-wait"))
        wait_until("r3 is left out", lambda: "members changed" in hosts.log(0))
        hosts.start(3)
        hosts.apply(0)
        self.assertNotRegex(hosts.parley(0, "objects members", "kv"), "members .*r2")
        hosts.expect(3, "GET first", "1")

    def test_a_change_survives_the_crash_of_all_nodes(self) -> None:
        hosts = self.hosts
        hosts.begin()
        hosts.backend = "'caspaxos'"
        hosts.write()
        self.assertIn("parley objects export", hosts.parley(0, "plan", status=78))
        hosts.backend, hosts.store = "'chain'", "rocksdb"
        hosts.write()
        hosts.apply(0, "--no-wait")
        hosts.restart(0, 1, 2)
        hosts.expect(1, "GET first", "1")
        hosts.apply(1)
        hosts.members = [0, 1, 3]
        hosts.write()
        hosts.parley(0, "keys gen")
        self.assertIn("parley apply", hosts.parley(0, "reload", status=78))
        hosts.kill(2)
        hosts.start(3)
        hosts.apply(0)
        hosts.expect(3, "GET first", "1")
        hosts.parley(3, "reload")
        hosts.kill(0)
        hosts.parley(0, "config check", "--node", "r0")
        hosts.kill(1)
        hosts.kill(3)
        for file in hosts.home(0).glob("data/r0/revision*"):
            file.unlink()
        hosts.start(0)
        wait_until("r0 waits for a revision", lambda: "has lost both copies" in hosts.log(0))
        hosts.start(1, 3)
        hosts.expect(0, "GET first", "1")

    def test_one_process_runs_and_exports_the_nodes_of_its_revision(self) -> None:
        hosts = self.hosts
        hosts.write()
        with open(hosts.folder / "0.log", "ab") as log:
            process = subprocess.Popen(hosts.command(0)[:-2], stdout=log, stderr=log)
        hosts.processes[0] = process
        hosts.expect(0, "SET first 1", "OK")
        hosts.members = [2, 1]
        hosts.write()
        hosts.apply(0, "--renew", "kv")
        process.terminate()
        self.assertEqual(process.wait(60), 0)
        hosts.parley(0, "objects export", "kv", "kv.state")
        self.assertIn(b"first", (hosts.home(0) / "kv.state").read_bytes())

    def test_a_recorded_change_of_format_10_finishes(self) -> None:
        """The recording has r0 after `--renew kv`, while it waits for r1 before a move to chain."""
        hosts = self.hosts
        shutil.unpack_archive(ROOT / "tests/fixtures/format_10/kv_revision.tar.xz", hosts.folder)
        hosts.members, hosts.backend = [0, 1], "'chain'"
        hosts.write()
        hosts.start(0)
        hosts.expect(0, "GET first", "1")
        hosts.start(1)
        wait_until("the change ends", lambda: "revision 2 is applied" in hosts.log(1))
        hosts.expect(1, "GET first", "1")
        self.check_that_the_call_limit_stays_until_an_apply_sets_it()

    def check_that_the_call_limit_stays_until_an_apply_sets_it(self) -> None:
        hosts = self.hosts
        self.assertIn("stays at 20 s", hosts.parley(0, "config check", "--node", "r0"))
        hosts.restart(1, wipes=True)
        kept = 'r0, r1 keep plugins.call_limit = "20s", as the default'
        wait_until("the new directory has it too", lambda: kept in hosts.parley(0, "plan"))
        file = hosts.home(0) / "kv.toml"
        file.write_text(file.read_text().replace("['plugins']", "['plugins'], call_limit = '0s'"))
        self.assertIn("r0, r1 need a restart for plugins.call_limit", hosts.apply(0))
        self.assertNotIn("stays at 20 s", hosts.parley(1, "config check", "--node", "r1"))

    def test_a_recorded_directory_of_format_11_keeps_its_identity(self) -> None:
        """The recording has r0 and r1 after `--renew kv`. r1 got its keys after r0 had started."""
        hosts = self.hosts
        shutil.unpack_archive(ROOT / "tests/fixtures/format_11/kv_revision.tar.xz", hosts.folder)
        hosts.members = [0, 1]
        hosts.write()
        ids = (hosts.home(0) / "data/r0/histories").read_bytes()
        hosts.start(0, 1)
        hosts.expect(1, "GET first", "1")
        hosts.kill(0)
        self.assertEqual((hosts.home(0) / "data/r0/histories").read_bytes(), ids)
        hosts.restart(1, wipes=True)
        wait_until("r1 founds nothing", lambda: "its keys were added" in hosts.log(1))
        self.assertIn("run `parley apply` on one of them, such as r0", hosts.log(1))
        self.assertNotIn("--force-founding", hosts.log(1))

    def test_a_recorded_directory_of_format_12_keeps_its_settings(self) -> None:
        """The recording has r0 and r1 after an apply of a limit that the files here lack."""
        hosts = self.hosts
        shutil.unpack_archive(ROOT / "tests/fixtures/format_12/kv_revision.tar.xz", hosts.folder)
        hosts.members = [0, 1]
        hosts.write()
        hosts.start(0, 1)
        hosts.expect(1, "GET first", "1")
        self.assertEqual(hosts.setting(1, "maxclients"), "77")
        self.assertNotIn("call_limit", hosts.parley(1, "plan"))
        history = json.loads(hosts.parley(1, "config history", "--json"))
        self.assertEqual([each["revision"] for each in history], [0, 1])

    def test_a_directory_of_the_previous_cluster_harms_nobody(self) -> None:
        hosts = self.hosts
        hosts.begin()
        hosts.apply(0, "--renew", "kv")
        hosts.kill(0)
        shutil.move(hosts.home(0) / "data", hosts.home(0) / "old")
        hosts.restart(1, 2, wipes=True)
        hosts.start(0)
        hosts.expect(0, "SET first 2", "OK")

        def is_final() -> bool:
            words = [str(BUILD / "bin/parley"), "status", "kv.toml"]
            done = subprocess.run(words, cwd=hosts.home(1), capture_output=True)
            return done.returncode == 0 and b"provisional" not in done.stdout

        wait_until("all nodes know that r0 has joined", is_final)
        hosts.kill(0)
        shutil.rmtree(hosts.home(0) / "data")
        shutil.move(hosts.home(0) / "old", hosts.home(0) / "data")
        hosts.start(0)
        wait_until("r1 meets r0", lambda: "different clusters" in hosts.log(1))
        hosts.restart(2)
        hosts.expect(2, "GET first", "2")

    def test_a_node_restarts_whatever_its_file_says_of_instances(self) -> None:
        hosts = self.hosts
        hosts.begin()
        wait_until("r2 notes its history", (hosts.home(2) / "data/r2/histories").exists)
        hosts.backend = "'chain'"
        hosts.write()
        hosts.restart(2)
        hosts.expect(2, "GET first", "1")
        self.assertIn('object.kv.backend: "multi_paxos" -> "chain"', hosts.apply(2))
        hosts.tables = table("pool", "{ source = 'missing.ado' }")
        hosts.write(2)
        hosts.restart(2)
        hosts.expect(2, "GET first", "1")

    def test_a_terminal_confirms_a_destructive_plan_and_no_later_one(self) -> None:
        hosts = self.hosts
        hosts.begin()
        hosts.store = "memory"
        hosts.write(0)
        for answer, is_overtaken, status in ("no", False, 78), ("yes", True, 78), ("yes", False, 0):
            ours, theirs = pty.openpty()
            words = [str(BUILD / "bin/parley"), "apply", "kv.toml"]
            with subprocess.Popen(words, cwd=hosts.home(0), stdin=theirs, stdout=theirs) as command:
                os.close(theirs)
                shown = b""
                while b"Type yes" not in shown:
                    shown += os.read(ours, 4096)
                if is_overtaken:
                    hosts.apply(1)
                os.write(ours, answer.encode() + b"\n")
                self.assertEqual(command.wait(150), status)
            os.close(ours)
            self.assertIn(b"kv is no longer stored on disk", shown)

    def check_changes_of_an_ado(self) -> None:
        hosts, source = self.hosts, self.hosts.home(0) / "shop.ado"
        hosts.expect(1, "PARLEY.CALL ID alice 1 shop sell", "3")
        extended = TICKETS.replace("  method", "  shared Nat returned := 0;\n  method")
        source.write_text(extended)
        self.assertIn("same shared variables", hosts.apply(0, status=78))
        # A replaced DApp would reject this id.
        hosts.expect(1, "PARLEY.CALL ID alice 1 shop sell", "3")
        source.write_text(TICKETS.replace("sold + 1", "sold + 10"))
        hosts.apply(0)
        hosts.expect(1, "PARLEY.CALL ID alice 2 shop sell", "13")
        source.write_text(extended)
        hosts.apply(0, "--delete", "pool")
        hosts.expect(1, "PARLEY.CALL ID alice 3 shop sell", "1")

    def test_programs_and_dapps_come_and_go(self) -> None:
        hosts = self.hosts
        hosts.begin()
        (hosts.home(0) / "bell.mommie").write_text(BELL)
        (hosts.home(0) / "shop.ado").write_text(TICKETS)
        hosts.served = ["shop"]
        hosts.tables = table("pool", "{ source = 'shop.ado', ado = 'Pool' }") + (
            "[[dapp]]\nname = 'shop'\nsource = 'shop.ado'\nuse = 'Shop'\nparts.stock = 'pool'\n"
            "[[program]]\nname = 'bell'\nsource = 'bell.mommie'\nconstants.N = 'replicas'\n"
            "store = 'journal'\n"
        )
        hosts.write(0)
        hosts.apply(0)
        hosts.expect(1, "PARLEY.CALL shop sell", "1")
        (hosts.home(0) / "bell.mommie").write_text(BELL.replace("ring", "buzz"))
        self.assertIn("--delete bell", hosts.apply(0, status=78))
        hosts.apply(0, "--delete", "bell", "--renew", "pool", "--renew", "kv")
        hosts.parley(0, "submit", "--node", "r0", "push()")
        self.assertIn("buzz", hosts.parley(0, "watch", "--node", "r0", "--all", "--count", "2"))
        hosts.restart(2)
        hosts.expect(2, "PARLEY.CALL shop sell", "2")
        self.check_changes_of_an_ado()
        # The change waits for a node that never starts.
        hosts.members, hosts.tables, hosts.served = [0, 1, 2, 3], "", []
        hosts.write(0)
        hosts.parley(0, "keys gen")
        hosts.apply(0, "--no-wait", *(f"--delete={name}" for name in ("pool", "shop", "bell")))
        self.assertIn("still being applied", hosts.apply(1, status=69))
        self.assertIn("cancelled", hosts.apply(1, "--cancel"))
        self.assertIn("remove node r3", hosts.apply(1, "--delete", "pool"))
        hosts.kill(1)
        hosts.parley(1, "objects salvage", "kv", "data/r1", "kv.state")
        self.assertIn(b"first", (hosts.home(1) / "kv.state").read_bytes())

    def test_a_cache_yields_its_memory_to_another_object(self) -> None:
        hosts = self.hosts
        hosts.members, hosts.launcher = [0], ["prlimit", f"--data={256 << 20}"]
        hosts.tables, hosts.served = table("other", "'kv'"), ["other"]
        hosts.begin()
        port = hosts.ports[0]

        def figure(name: str) -> int:
            return int(str(ask(port, "INFO memory")).split(f"\n{name}:")[1].split()[0])

        def fill(prefix: str, count: int) -> list[Reply]:
            return [ask(port, f"{prefix} SETRANGE k{each} 999999 x") for each in range(count)]

        def grows() -> bool:
            ask(port, "PARLEY.CALL other FLUSHALL")
            return fill("PARLEY.CALL other", half) == ["1000000"] * half

        half = figure("maxmemory") // 2_000_000
        self.assertIn("OOM", str(fill("", 3 * half)[-1]))
        wait_until("durable keys hold their memory", lambda: not grows())
        ask(port, "PARLEY.CALL other FLUSHALL")
        self.assertGreater(figure("used_memory"), (2 * half - 3) * 1_000_000)
        hosts.expect(0, "CONFIG SET maxmemory-databases 0 maxmemory-policy allkeys-lru", "OK")
        wait_until("the other object grows", grows)
        wait_until("the cache shrinks", lambda: figure("used_memory") < (half + 3) * 1_000_000)
        self.assertGreater(figure("used_memory"), (half - 3) * 1_000_000)
        self.assertEqual(ask(port, "PARLEY.CALL other DBSIZE"), str(half))

    def test_a_move_to_memory_keeps_the_last_durable_copy_until_it_is_named(self) -> None:
        hosts = self.hosts
        hosts.begin()
        hosts.store = "memory"
        hosts.write()
        self.assertIn("stays on disk", hosts.apply(0))
        hosts.kill(1)
        hosts.parley(1, "objects salvage", "kv", "data/r1", "kv.state")
        self.assertIn(b"first", (hosts.home(1) / "kv.state").read_bytes())
        hosts.apply(0, "--delete", "kv", "--without", "r1")
        hosts.kill(0)
        hosts.parley(0, "objects salvage", "kv#1", "data/r0", "kv.state", status=78)

    def test_a_store_that_has_moved_to_memory_restarts_empty_any_number_of_times(self) -> None:
        hosts = self.hosts
        hosts.begin()
        hosts.store = "memory"
        hosts.write()
        hosts.apply(0)
        for _ in range(2):
            for node in range(3):
                hosts.kill(node)
            hosts.start(0, 1, 2)
            hosts.expect(0, "EXISTS first", "0")
            hosts.expect(0, "SET first 2", "OK")
        hosts.restart(1)
        hosts.expect(1, "GET first", "2")

    def test_renewal_repairs_a_backend_that_cannot_recover(self) -> None:
        hosts = self.hosts
        hosts.backend = f"{{ source = '{ROOT}/apps/examples/multi_paxos/multi_paxos.mommie' }}"
        hosts.begin()
        hosts.resp = ", clients_max = 77"
        hosts.write(1)
        hosts.restart(2, wipes=True)
        wait_until("the renewal", lambda: "revision 1 is applied" in hosts.log(0), 90)
        hosts.expect(2, "GET first", "1")
        self.assertNotEqual(hosts.setting(1, "maxclients"), "77")  # Nobody has applied the edit.
        hosts.kill(2)
        self.assertIn("--without", hosts.apply(0, "--renew", "kv", status=69))
        hosts.apply(0, "--renew", "kv", "--without", "r2")
        hosts.start(2)
        hosts.expect(2, "GET first", "1")
        hosts.kill(0)
        hosts.expect(2, "SET first 1 GET", "1")
        self.assertRegex(hosts.parley(1, "objects members", "kv", "remove", "r0"), "members +r1 r2")

    def test_only_gateways_change_a_byzantine_cluster(self) -> None:
        hosts = self.hosts
        hosts.begin()
        hosts.members, hosts.gateways, hosts.backend = [1, 2, 3, 4], [0], "'pbft'"
        hosts.write(0, 3, 4)
        hosts.parley(0, "keys gen")
        hosts.start(3, 4)
        with hosts.writer(0):
            self.assertIn("scripts", hosts.apply(0))
        self.assertIn("refused", str(ask(hosts.ports[1], "PING")))
        self.assertIn("only a trusted node", hosts.apply(3, "--renew", "kv", status=78))
        hosts.restart(0, wipes=True)
        hosts.expect(0, "GET first", "1")
        hosts.members, hosts.gateways, hosts.backend = [0, 1, 2], [], "'multi_paxos'"
        hosts.write(0)
        with hosts.writer(0):
            hosts.apply(0)
        hosts.expect(1, "GET first", "1")


OPERATOR = 4  # This folder has all keys, and no node.


class SeparateHosts(Hosts):
    """Under schema 2, and each host has only its own keys."""

    def __init__(self) -> None:
        super().__init__()
        self.schema, self.keys = 2, "keys"

    def deliver(self) -> None:
        self.write()
        self.parley(OPERATOR, "keys gen")
        for index in self.members if len(self.members) > 1 else []:
            keys = self.home(index) / "keys"
            keys.mkdir(mode=0o700, exist_ok=True)
            source = self.home(OPERATOR) / f"keys/r{index}"
            shutil.copytree(source, keys / f"r{index}", dirs_exist_ok=True)

    def start_waiting(self, *indexes: int) -> None:
        """Returns once each node has said that it waits for data."""
        text = "waiting for peers that have"
        for index in indexes:
            (self.folder / f"{index}.log").write_text("")
        self.start(*indexes)
        for index in indexes:
            wait_until(f"r{index} waits", lambda: text in self.log(index), 60)

    def found(self, index: int, status: int = 0, timeout: str = "60s") -> str:
        return self.parley(index, "apply", "--found", "--timeout", timeout, status=status)

    def wipe(self, *indexes: int) -> None:
        for index in indexes:
            self.kill(index)
            shutil.rmtree(self.home(index) / "data")

    def having(self, record: str) -> list[int]:
        files = {each: self.home(each) / f"data/r{each}/{record}" for each in self.members}
        return [each for each, file in files.items() if file.exists()]


class FoundingTest(HostsTest):
    @contextlib.contextmanager
    def case(self, name: str) -> Iterator[SeparateHosts]:
        with self.subTest(name), contextlib.closing(SeparateHosts()) as hosts:
            yield hosts

    def test_one_command_founds_the_store_once(self) -> None:
        for name, members, place in (
            ("on a host", [0, 1, 2], 1),
            ("with the keys of all nodes", [0, 1, 2], OPERATOR),
            ("a single node", [0], 0),
        ):
            with self.case(name) as hosts:
                hosts.members = members
                hosts.deliver()
                hosts.start_waiting(*members)
                self.assertIn("Founded the cluster kv.", hosts.found(place))
                hosts.expect(0, "SET first 1", "OK")
                self.assertIn("there is data on r0", hosts.found(place, 78))
                hosts.expect(members[-1], "GET first", "1")

    def test_two_nodes_of_one_process_get_their_orders(self) -> None:
        with self.case("r0 runs r1") as hosts:
            hosts.keys = f"../host{OPERATOR}/keys"
            hosts.write()
            hosts.parley(OPERATOR, "keys gen")
            both = [*hosts.command(0), "--node", "r1"]
            with mock.patch.object(hosts, "command", return_value=both):
                hosts.start_waiting(0)
            hosts.start_waiting(2)
            hosts.found(2)
            hosts.expect(1, "SET first 1", "OK")

    def test_a_refusal_says_why_and_orders_nobody(self) -> None:
        for name, tables, deployment, started, place, status, reason in (
            ("a silent host", "", "", [0, 1], 0, 69, "no answer from r2,"),
            ("another file", table("jobs", "'queue'"), "", [0, 1, 2], 0, 78, "r2 runs a file with"),
            ("forbidden", "", ", allow_founding = false", [0, 1, 2], 0, 78, "a new cluster on r2"),
            ("no keys", "", "", [0, 1, 2], 3, 78, "nor the keys of a peer"),
        ):
            with self.case(name) as hosts:
                hosts.deliver()
                hosts.tables, hosts.deployment = tables, deployment
                hosts.write(2)
                hosts.start_waiting(*started)
                refusal = hosts.found(place, status, "1s" if status == 69 else "60s")
                self.assertRegex(refusal, f"was not founded, because .*{reason}")
                self.assertEqual(hosts.having("cluster.founder"), [])

    def test_wrong_keys_found_nothing_until_they_are_corrected(self) -> None:
        with self.case("r2 has its own keys") as hosts:
            hosts.deliver()
            shutil.rmtree(hosts.home(2) / "keys")
            hosts.parley(2, "keys gen")
            hosts.start_waiting(0, 1, 2)
            self.assertIn("matching keys", hosts.found(0, 3, "3s"))
            self.assertNotIn(2, hosts.having("cluster.founder"))
            self.assertEqual(hosts.having("histories"), [])
            hosts.wipe(2)  # Its directory belongs to the wrong keys.
            hosts.deliver()
            hosts.start(2)
            hosts.found(0)
            hosts.expect(2, "SET first 1", "OK")

    def test_lost_disks_found_no_second_store(self) -> None:
        with self.case("two, and then all") as hosts:
            hosts.deliver()
            hosts.start_waiting(0, 1, 2)
            hosts.found(0)
            hosts.expect(2, "SET first 1", "OK")
            hosts.kill(2)
            hosts.wipe(0, 1)
            hosts.start_waiting(0, 1)
            self.assertIn("no answer from r2,", hosts.found(0, 69, "1s"))
            hosts.start(2)
            self.assertRegex(hosts.found(0, 78), "there is data on .*r2")
            hosts.wipe(0, 1, 2)
            hosts.start_waiting(0, 1, 2)
            self.assertEqual(hosts.having("cluster.founder"), [])
            hosts.found(0)  # It would refuse if the nodes had founded a store by themselves.
            hosts.expect(1, "EXISTS first", "0")

    def test_commands_say_that_a_node_waits_to_be_founded(self) -> None:
        with self.case("only r0 runs") as hosts:
            hosts.deliver()
            hosts.start_waiting(0)
            for verb in "plan", "apply", "recover --yes":
                self.assertIn("r0 has no data, and is waiting", hosts.parley(0, verb, status=69))
            hosts.kill(0)
            self.assertIn("no node runs", hosts.parley(0, "recover --yes", status=69))

    def test_a_single_host_grows_with_the_keys_that_it_is_given(self) -> None:
        for link in "tls", "tcp":
            with self.case(link) as hosts:
                hosts.members, hosts.link = [0], link
                hosts.deliver()
                hosts.start_waiting(0)
                hosts.found(0)
                hosts.expect(0, "SET first 1", "OK")
                hosts.members = [0, 1, 2]
                hosts.deliver()
                hosts.start(1, 2)
                hosts.apply(0)
                hosts.expect(2, "GET first", "1")
                self.assertEqual(os.listdir(hosts.home(0) / "keys"), ["r0"])

    def test_the_first_file_of_a_grown_store_founds_nothing(self) -> None:
        with self.case("one node grows to three") as hosts:
            hosts.members = [0]
            hosts.deliver()
            first = (hosts.home(0) / "kv.toml").read_text()
            hosts.start_waiting(0)
            hosts.found(0)
            hosts.expect(0, "SET first 1", "OK")
            hosts.members = [0, 1, 2]
            hosts.deliver()
            hosts.start(1, 2)
            hosts.apply(0)
            hosts.wipe(0)
            shutil.rmtree(hosts.home(0) / "keys")
            (hosts.home(0) / "kv.toml").write_text(first)
            hosts.start(0)
            wait_until("r0 is called", lambda: "the cluster is not new" in hosts.log(0), 60)
            self.assertIn("does not list has called r0", hosts.found(0, 78))
            self.assertEqual(hosts.having("histories"), [1, 2])
            hosts.expect(1, "GET first", "1")


class SchemaTest(HostsTest):
    DEFAULTS = (
        ("deployment", "founding", "majority", "never"),
        ("plugins", "call_limit", "0s", "20s"),
        ("resp", "on_outage", "error", "close"),
        ("resp", "compatibility", "redis-7", "valkey-9"),
        ("resp", "mode", "cluster", "standalone"),
    )

    def shown(self) -> str:
        self.hosts.write()
        return self.hosts.parley(0, "config show")

    def test_a_running_cluster_moves_by_a_plan_that_lists_the_defaults(self) -> None:
        hosts = self.hosts
        hosts.begin()
        before = self.shown()
        self.assertIn("cluster_enabled:1", str(ask(hosts.ports[1], "INFO cluster")))
        hosts.schema = 2
        after, plan = self.shown(), hosts.parley(0, "plan")
        for name, key, old, new in self.DEFAULTS:
            self.assertIn(f'{key} = "{old}"', before)
            self.assertIn(f'{key} = "{new}"', after)
            self.assertRegex(plan, f'{name}.{key}: .* -> "{new}"')
        with hosts.writer(1):
            hosts.apply(0)
        self.assertIn("cluster_enabled:0", str(ask(hosts.ports[1], "INFO cluster")))
        hosts.resp = ", mode = 'cluster'"
        self.assertIn('mode = "cluster"', self.shown())

    def test_an_implied_oracle_has_the_members_of_its_objects(self) -> None:
        hosts = self.hosts
        for schema, backend, oracle, members in (
            (1, "chain", "", 1),
            (2, "chain", "", 3),
            (2, "chain", "members = 'r0'", 1),
            (2, "multi_paxos", "", 1),
        ):
            with self.subTest(schema=schema, backend=backend, oracle=oracle):
                hosts.schema, hosts.backend = schema, f"'{backend}'"
                hosts.tables = f"[oracle]\n{oracle}\n"
                hosts.write()
                hosts.parley(0, "keys gen")
                report = hosts.parley(0, "config check")
                self.assertIn(f"'oracle' on multi_paxos with {members} initial member", report)

    def test_only_the_option_changes_a_generated_file(self) -> None:
        released = (ROOT / "tests/fixtures/starter_0_5_0.toml").read_text()
        for number, (option, schema, has_note) in enumerate(
            (("", 1, True), ("--schema 1", 1, False), ("--schema 2", 2, False))
        ):
            with self.subTest(option=option):
                folder, options = self.hosts.home(number), option.split()
                words = [str(BUILD / "bin/parley"), "init", "new", "--hosts", "a,b,c", *options]
                done = subprocess.run(words, cwd=folder, capture_output=True, text=True, check=True)
                text = (folder / "new/parley.toml").read_text()
                self.assertEqual(text == released, schema == 1)
                self.assertEqual("apply --found" in done.stdout, schema == 2)
                started, errors = self.start_store(folder, options)
                for file, notes in ((text, done.stderr), (started, errors)):
                    self.assertIn(f"\nschema = {schema}\n", file)
                    self.assertEqual(notes.count("`--schema 2`"), has_note)
                    for _, key, _, _ in self.DEFAULTS:
                        self.assertEqual(f"\n{key} = " in file, schema == 1)

    def start_store(self, folder: Path, options: list[str]) -> tuple[str, str]:
        """Returns the file and the standard error of a `parley start` whose store has served."""
        words = [str(BUILD / "bin/parley"), "start", "--port", "0", *options]
        output, errors = folder / "output", folder / "errors"
        with open(output, "wb") as out, open(errors, "wb") as err:
            with subprocess.Popen(words, cwd=folder, stdout=out, stderr=err) as store:
                try:
                    wait_until("it is ready", lambda: "Parley is ready" in output.read_text(), 60)
                finally:
                    store.terminate()
        return (folder / "parley.toml").read_text(), errors.read_text()


if __name__ == "__main__":
    run_tests()
