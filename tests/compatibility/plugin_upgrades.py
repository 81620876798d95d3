# SPDX-License-Identifier: Apache-2.0
"""Changes the code of plugins and programs on real nodes (docs/plugins/changing.md).

Usage: plugin_upgrades.py BUILD [ARGUMENTS OF UNITTEST]
"""

import contextlib
import itertools
import json
import re
import shutil
import socket
import subprocess
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from hosts import BUILD, ROOT, Hosts, HostsTest, run_tests, table
from programs import COUNTER, CounterTest, submit
from servers import HOST, ask, wait_until

NODES = [0, 1, 2]
CALLER = """PROGRAM Caller;
CONSTANT Set<Principal> N;
ROLE Node : N {
  FUNCTION Nat count() EXTERNAL;
  INPUT push();
  OUTPUT has(Nat calls);
  TRANSITION Count WHEN INPUT push() @@{ OUTPUT has(count()); @@}
}
"""


def run(*words: object) -> None:
    done = subprocess.run([str(each) for each in words], capture_output=True, text=True)
    assert done.returncode == 0, (words, done.stdout, done.stderr)


def add_one(name: str) -> Callable[[Hosts, int], None]:
    def check(hosts: Hosts, count: int) -> None:
        hosts.expect(1, f"PARLEY.CALL {name} read", f"total {count - 1}.")
        assert ask(hosts.ports[1], f"PARLEY.CALL {name} tick") == f"total {count}."

    return check


def check_object(hosts: Hosts, count: int) -> None:
    hosts.expect(1, "PARLEY.CALL of_object get", str(count - 1))
    assert ask(hosts.ports[1], "PARLEY.CALL of_object add 1") == str(count)


def check_messages(hosts: Hosts, count: int) -> None:
    for index in NODES:
        hosts.expect(index, f"SET seen {count}", "OK")


def check_program(hosts: Hosts, count: int) -> None:
    submit(hosts, "of_program", f'greet("{count}")', f'heard("{count}")', 1)


def check_component(hosts: Hosts, count: int) -> None:
    submit(hosts, "of_component", "push()", f"has({count})")


def check_topology(hosts: Hosts, count: int) -> None:
    submit(hosts, "of_topology", f"Publish({count})", f"{count}}})", 1)


@dataclass(frozen=True)
class Kind:
    name: str
    language: str
    tables: str
    check: Callable[[Hosts, int], None]  # Uses the plugin once more, and expects the count.


KINDS = [
    Kind("object", "c", table("of_object", "'my_object'"), check_object),
    Kind("backend", "c++", table("of_backend", "'meter'", "'my_backend'"), add_one("of_backend")),
    Kind("store", "c++", table("of_store", "'meter'", store="my_store"), add_one("of_store")),
    Kind("authenticator", "c", "", check_messages),
    Kind(
        "disseminator",
        "c",
        "[[dissemination]]\nfrom = 'replicas'\n"
        "stages = [{ use = 'my_disseminator', escalate_after = '20ms' }]\n",
        check_messages,
    ),
    Kind(
        "program",
        "c++",
        "[[program]]\nname = 'of_program'\nuse = 'my_program'\nconstants.members = 'replicas'\n"
        "store = 'journal'\n",
        check_program,
    ),
    Kind(
        "component",
        "c++",
        "[[program]]\nname = 'of_component'\nsource = 'caller.mommie'\nconstants.N = 'replicas'\n"
        "component = 'my_component'\nstore = 'journal'\n",
        check_component,
    ),
    Kind(
        "topology",
        "c++",
        "[[topology]]\nname = 'tree'\nuse = 'my_topology'\nfanout = 3\nperiod = '50ms'\n"
        "[oracle]\nmembers = 'replicas'\nstore = 'journal'\n"
        "[[program]]\nname = 'of_topology'\nsource = 'gossip_set.pf'\ntopology = 'tree'\n",
        check_topology,
    ),
]


class Template:
    """A plugin from `parley plugins new`. Its factory first runs a statement of each build."""

    def __init__(self, kind: Kind, hosts: Hosts, prefix: Path) -> None:
        self.name, self.hosts, self.is_c = f"my_{kind.name}", hosts, kind.language == "c"
        self.folder = hosts.folder / self.name
        options = ["--kind", kind.name, "--language", kind.language, "--directory", self.folder]
        run(prefix / "bin/parley", "plugins", "new", self.name, *options)
        names = r"Factory::create|Factory::open|create_protocol|void\* create"
        factory = re.compile(rf"((?:{names})\([^{{]*\{{)")
        sources = self.folder.glob("*.c" if self.is_c else "*.cc")
        [self.source] = [each for each in sources if factory.search(each.read_text())]
        text, found = factory.subn(r"\1 on_create();", self.source.read_text())
        assert found == 1
        self.source.write_text("void on_create(void);\n" + text)
        self.hook = self.source.with_stem("hook")
        self.hook.touch()
        if not self.is_c:
            with open(self.folder / "CMakeLists.txt", "a") as lists:
                lists.write(f"target_sources({kind.name}_{self.name} PRIVATE hook.cc)\n")
            options = [f"-DCMAKE_PREFIX_PATH={prefix}", "-DCMAKE_BUILD_TYPE=None", "-GNinja"]
            run("cmake", "-S", self.folder, "-B", self.folder / "build", *options)

    def install(self, statement: str) -> None:
        includes = "#include <stdio.h>\n#include <stdlib.h>\n"
        self.hook.write_text(f"{includes}void on_create(void) {{ {statement}; }}\n")
        built = self.folder / "build" / f"{self.name}.so"
        built.parent.mkdir(exist_ok=True)
        if self.is_c:
            run("cc", "-shared", "-fPIC", "-o", built, self.source, self.hook)
        else:
            run("cmake", "--build", built.parent)
        for index in NODES:
            shutil.copy(built, self.hosts.home(index) / "plugins")

    def install_edition(self, edition: int) -> None:
        self.install(f'fputs("{self.name} has edition {edition}\\n", stderr)')

    def editions(self, index: int, since: int = 0) -> set[str]:
        """Those that the node itself has run, after so many characters of its log."""
        return set(re.findall(rf"{self.name} has edition (\d)", self.hosts.log(index)[since:]))


class UpgradeTest(CounterTest):
    def add_kind(self, kind: Kind) -> int:
        """Returns the revision."""
        hosts = self.hosts
        hosts.tables += kind.tables
        hosts.served += [f"of_{kind.name}"] if "[[object]]" in kind.tables else []
        if kind.name == "authenticator":
            hosts.mechanisms.append("my_authenticator")
            hosts.write()
            hosts.parley(0, "keys gen")
            hosts.apply(0)
            hosts.mechanisms.reverse()
        hosts.write()
        return int(json.loads(hosts.apply(0, "--json"))["revision"])

    def test_each_kind_is_added_upgraded_and_rolled_back_under_a_writer(self) -> None:
        hosts = self.hosts
        prefix = hosts.folder / "prefix"
        run("cmake", "--install", BUILD, "--prefix", prefix)
        hosts.install_meter(NODES)
        for home in map(hosts.home, NODES):
            (home / "caller.mommie").write_text(CALLER)
            shutil.copy(ROOT / "apps/examples/gossip_set/gossip_set.pf", home)
        hosts.begin()
        for kind in KINDS:
            print(kind.name, flush=True)
            plugin, counts = Template(kind, hosts, prefix), itertools.count(1)
            with hosts.writer(0):
                plugin.install_edition(1)
                first = self.add_kind(kind)
                kind.check(hosts, next(counts))

                plugin.install_edition(2)
                self.assertIn(f"plugin {kind.name} {plugin.name}: ", hosts.apply(0))
                kind.check(hosts, next(counts))
                self.assertEqual([plugin.editions(each) for each in NODES], [{"1", "2"}] * 3)

                plugin.install("abort()")
                self.assertRegex(hosts.apply(0, status=78), f"{plugin.name} .* SIGABRT")
                kind.check(hosts, next(counts))

                hosts.apply(0, "--revision", str(first))
                kind.check(hosts, next(counts))

                logged = len(hosts.log(2))
                hosts.restart(2)
                hosts.expect(2, "GET first", "1")
                kind.check(hosts, next(counts))
                self.assertEqual(plugin.editions(2, logged), {"1"})
                plugin.install_edition(1)
            self.assertEqual(hosts.exits(), "")

    def test_a_program_keeps_its_state_across_an_edit_and_restarts(self) -> None:
        hosts = self.hosts
        self.write_counter(100)
        hosts.begin()
        self.push(100)
        self.write_counter(10)
        next(hosts.home(0).glob("data/r0/[0-9]*.code")).unlink()
        hosts.restart(0)
        self.push(200)  # Without its record, the node keeps the source that it last ran.
        hosts.restart(*NODES)
        self.push(210)
        self.write_counter(1, COUNTER.replace("  VAR", "  VAR Bool is_new = TRUE;\n  VAR"))
        self.assertIn("upgrade r2 (program counter)", hosts.apply(0))
        self.push(211)
        self.write_counter(1)
        self.assertIn("program counter no longer has is_new", hosts.parley(0, "plan"))
        self.write_counter(1, COUNTER.replace("Nat total", "Int total"))
        self.assertIn("to keep its type", hosts.apply(0, status=78))
        hosts.restart(*NODES)
        self.push(212)
        hosts.kill(0)
        for record in hosts.home(0).glob("data/r0/[0-9]*.code"):
            record.write_bytes(record.read_bytes()[:-1])
        self.expect_refusal(0, "cannot tell which code wrote the log")

    def expect_refusal(self, index: int, reason: str) -> None:
        self.assertIn(reason, self.hosts.parley(index, "run", "--node", f"r{index}", status=78))

    def test_a_transition_that_has_fired_for_statements_cannot_be_renamed(self) -> None:
        source = COUNTER.replace("ROLE", "RECORD Ping { Nat number; }\nROLE").replace(
            "  TRANSITION",
            "  TRANSITION Got WHEN [r: N == 1, ME, NOONE] Ping @@{ total <- total + 1; @@}\n"
            "  TRANSITION",
        )
        self.write_counter(1, source)
        self.hosts.begin()
        self.write_counter(1, source.replace("Got", "Received"))
        self.assertIn("'Got' to keep its name", self.hosts.parley(0, "plan", status=78))

    def test_a_recorded_directory_of_format_13_keeps_the_state_of_its_program(self) -> None:
        hosts = self.hosts
        shutil.unpack_archive(ROOT / "tests/fixtures/format_13/counter.tar.xz", hosts.folder)
        hosts.members = [0, 1]
        self.write_counter(10)
        hosts.start(0, 1)
        self.push(120)

    def test_a_recorded_directory_of_format_17_has_its_snapshot_in_parts(self) -> None:
        hosts = self.hosts
        shutil.unpack_archive(ROOT / "tests/fixtures/format_17/proved_paxos.tar.xz", hosts.folder)
        hosts.backend = "'proved_paxos'"
        hosts.write()
        hosts.start(0, 1)
        hosts.expect(0, "GET first", "1")
        hosts.expect(1, "STRLEN large", "6000000")

    def test_a_build_with_the_same_version_replays_no_acknowledged_call(self) -> None:
        hosts = self.hosts
        hosts.tables, hosts.served = table("meter", "'meter'"), ["meter"]
        hosts.install_meter(NODES)
        hosts.begin()
        add_one("meter")(hosts, 1)
        totals = [1]
        with ThreadPoolExecutor() as pool:
            for before, after in [(1, 1000), (1000, 1), (1, 1000)]:
                hosts.install_meter(NODES, f"-DFACTOR={after}")
                applying, first = pool.submit(hosts.apply, 0), len(totals) - 1
                while not applying.done():
                    totals.append(int(str(ask(hosts.ports[1], "PARLEY.CALL meter tick"))[6:-1]))
                applying.result()
                steps = [b - a for a, b in itertools.pairwise(totals[first:])]
                self.assertEqual([step for step, _ in itertools.groupby(steps)], [before, after])

    def test_a_rebuilt_file_waits_for_an_apply(self) -> None:
        hosts = self.hosts
        hosts.tables, hosts.served = table("meter", "'meter'"), ["meter"]
        hosts.install_meter(NODES)
        hosts.begin()
        add_one("meter")(hosts, 1)
        hosts.install_meter(NODES, "-DFORMAT=2")
        hosts.restart(*NODES)
        add_one("meter")(hosts, 2)
        wait_until("the warning", lambda: "condition plugin_not_applied" in hosts.log(0))
        self.assertIn("rejects a snapshot of the running", hosts.parley(0, "plan", status=78))
        hosts.install_meter(NODES, "-DFORGETS")
        self.assertIn("restores an empty state", hosts.parley(0, "plan", status=78))
        for index in NODES:
            (hosts.home(index) / "plugins/meter.so").unlink()
        hosts.restart(*NODES)
        add_one("meter")(hosts, 3)
        hosts.parley(1, "reload")
        hosts.parley(1, "apply", "--cancel")

        hosts.kill(1)
        hosts.install_meter([1], "-DFACTOR=2")
        kept = hosts.home(1) / "data/r1/plugins.kept"
        verify = [str(BUILD / "bin/parley"), "store", "verify", str(kept.parent)]
        self.assertNotIn(b"damaged\n", subprocess.run(verify, capture_output=True).stdout)
        for record in kept.iterdir():
            intact = record.read_bytes()
            record.write_bytes(intact[:-1])
            report = subprocess.run(verify, capture_output=True, text=True).stdout
            self.assertIn(f"{record.name}: damaged", report)
            record.write_bytes(intact)
        for record in [kept / "versions", *kept.glob("*.pin")]:
            intact = record.read_bytes()
            record.write_bytes(intact[:-1])
            self.expect_refusal(1, f"{record.name} is damaged")
            record.write_bytes(intact)
        shutil.rmtree(kept)
        self.expect_refusal(1, "its log was written by meter 1.0.0 (sha256:")

    def test_a_host_with_its_own_build_recovers_only_with_that_build(self) -> None:
        hosts = self.hosts
        hosts.tables, hosts.served = table("meter", "'meter'"), ["meter"]
        for index in NODES:
            hosts.install_meter([index], f"-Wl,--build-id=0x0{index}")
        hosts.begin()
        add_one("meter")(hosts, 1)
        for index in NODES:
            hosts.expect(index, "PARLEY.CALL meter read", "total 1.")
        wait_until("the warning", lambda: "condition builds_differ" in hosts.log(0))
        hosts.restart(*NODES)
        add_one("meter")(hosts, 2)
        hosts.install_meter([2], "-DFACTOR=2")
        hosts.restart(2, wipes=True)
        wait_until("the refusal", lambda: "the peers run another build" in hosts.log(2))
        hosts.install_meter([2], "-Wl,--build-id=0x02")
        hosts.restart(2)
        hosts.expect(2, "PARLEY.CALL meter read", "total 2.")
        hosts.install_meter(NODES, "-Wl,--build-id=0x00")
        self.assertIn("one build of object meter", hosts.apply(0))
        hosts.restart(*NODES)
        add_one("meter")(hosts, 3)
        self.assertNotIn("Warning", hosts.parley(2, "plan"))

    def test_a_dapp_is_refused_while_the_builds_of_its_object_differ(self) -> None:
        hosts = self.hosts
        source = (ROOT / "apps/examples/kvlock/kvlock.ado").read_text()
        source += 'DApp Door(store: KV) { proc Nat open() { return store.getmeta("k")!; } }\n'
        # Under another name and without its digest, the compiled example is a user's plugin.
        compiled = (BUILD / "plugins/object/kvlock_kv.so").read_bytes()
        compiled = compiled.rpartition(b"\nparley-sha256 ")[0].replace(b"kvlock_kv", b"my_kvlock")
        for index in NODES:
            (hosts.home(index) / "door.ado").write_text(source)
            (hosts.home(index) / "plugins/my_kvlock.so").write_bytes(compiled + bytes([index]))
        hosts.served = ["door", "store"]
        hosts.tables = table("store", "'my_kvlock'") + (
            "[[dapp]]\nname = 'door'\nsource = 'door.ado'\nuse = 'Door'\nparts.store = 'store'\n"
        )
        hosts.begin()
        hosts.expect(0, "PARLEY.CALL store set k abc", "OK")
        for index in NODES:
            hosts.expect(index, "PARLEY.CALL store getmeta k", "3")
            self.assertIn("different builds", str(ask(hosts.ports[index], "PARLEY.CALL door open")))
        for index in NODES:
            (hosts.home(index) / "plugins/my_kvlock.so").write_bytes(compiled)
        hosts.apply(0)
        for index in NODES:
            hosts.expect(index, "PARLEY.CALL door open", "3")

    def test_a_founder_whose_build_gives_other_results_does_not_serve(self) -> None:
        self.expect_founder_refused(["-DFACTOR=2"], "that gives other results", "'multi_paxos'")

    def test_other_machine_code_is_refused_where_results_cannot_be_compared(self) -> None:
        self.expect_founder_refused(["-O2"], "from another source", "'caspaxos'")

    def test_founders_compile_their_own_builds_and_a_wrong_one_is_stopped(self) -> None:
        hosts = self.hosts
        hosts.tables, hosts.served = table("meter", "'meter'"), ["meter"]
        hosts.install_meter([0], "-O1", "-DFACTOR=(meter->total<9?1:2)")
        hosts.install_meter([1], "-O2")
        hosts.install_meter([2], "-O0")
        hosts.begin()
        for count in range(1, 10):
            add_one("meter")(hosts, count)
        for index in NODES:
            hosts.expect(index, "PARLEY.CALL meter read", "total 9.")
        self.assertRegex(str(ask(hosts.ports[0], "PARLEY.CALL meter tick")), r"total 10\.|UNKNOWN")
        self.assertNotEqual(ask(hosts.ports[0], "PARLEY.CALL meter read"), "total 11.")
        wait_until("the minority stops", lambda: "computed another result" in hosts.log(0))
        add_one("meter")(hosts, 11)
        hosts.install_meter([0], "-O2")
        hosts.restart(0, wipes=True)
        hosts.expect(0, "PARLEY.CALL meter read", "total 11.")
        hosts.install_meter(NODES, "-O2")
        self.assertIn("one build of object meter", hosts.apply(1))
        add_one("meter")(hosts, 12)

    def test_a_restart_takes_a_rebuilt_authenticator_that_passes_its_trial(self) -> None:
        hosts = self.hosts
        kind = next(each for each in KINDS if each.name == "authenticator")
        hosts.begin()
        plugin = Template(kind, hosts, BUILD)
        plugin.install_edition(1)
        first = self.add_kind(kind)

        def expect_after_restart(edition: int, *indexes: int) -> None:
            for index in indexes:
                logged = len(hosts.log(index))
                hosts.restart(index)
                kind.check(hosts, edition)
                self.assertEqual(plugin.editions(index, logged), {str(edition)})

        plugin.install_edition(2)
        expect_after_restart(2, *NODES)
        plugin.install("abort()")
        expect_after_restart(2, 2)
        self.assertRegex(hosts.log(2), "not starting with the installed file .* SIGABRT")
        plugin.install_edition(1)
        self.assertIn(f"plugin authenticator {plugin.name}: ", hosts.apply(0))
        plugin.install("abort()")
        expect_after_restart(1, 2)
        plugin.install_edition(3)
        hosts.apply(0)
        hosts.apply(0, "--revision", str(first))
        expect_after_restart(3, 2)

    def expect_founder_refused(self, options: list[str], reason: str, backend: str) -> None:
        hosts = self.hosts
        hosts.tables, hosts.served = table("meter", "'meter'", backend), ["meter"]
        hosts.install_meter([0])
        hosts.install_meter([1], "-g")
        hosts.install_meter([2], *options)
        hosts.begin()
        add_one("meter")(hosts, 1)
        self.assertIn(reason, hosts.log(2))
        self.assertNotIn("object meter: quorum reached", hosts.log(2))
        folders = [hosts.home(index) / f"data/r{index}/plugins.kept" for index in (0, 2)]
        shutil.copytree(folders[0], folders[1], dirs_exist_ok=True)
        hosts.restart(2)
        hosts.expect(2, "PARLEY.CALL meter read", "total 1.")

    def test_a_kept_build_finds_the_libraries_beside_its_plugin_folder(self) -> None:
        hosts = self.hosts
        hosts.tables, hosts.served = table("meter", "'meter'"), ["meter"]
        run("cc", "-shared", "-xc", "/dev/null", "-o", hosts.folder / "libempty.so")
        linking = [f"-L{hosts.folder}", "-Wl,--no-as-needed,-rpath,$ORIGIN/../..", "-lempty"]
        hosts.install_meter(NODES, *linking)
        hosts.begin()
        add_one("meter")(hosts, 1)
        hosts.kill(1)
        hosts.install_meter([1], "-DFACTOR=2", *linking)
        hosts.start(1)
        add_one("meter")(hosts, 2)
        (hosts.home(1) / "plugins/meter.so").unlink()
        hosts.restart(1)
        add_one("meter")(hosts, 3)

    def test_a_suspended_object_resumes_on_a_compatible_fix(self) -> None:
        hosts = self.hosts
        hosts.tables, hosts.served = table("meter", "'meter'"), ["meter"]
        hosts.install_meter(NODES)
        hosts.begin()
        hosts.apply(0)
        add_one("meter")(hosts, 1)
        with socket.create_connection((HOST, hosts.ports[0])) as connection:
            connection.sendall(b"PARLEY.CALL meter abort\r\n")
            wait_until("a node crashes", hosts.exits)

        def supervise() -> bool:
            with contextlib.suppress(RuntimeError):  # A node may crash again at once.
                hosts.restart(*(each for each in NODES if hosts.processes[each].poll()))
            return sum("suspended on this node" in hosts.log(index) for index in NODES) >= 2

        wait_until("a majority has suspended the object", supervise)
        hosts.install_meter(NODES, "-DFIXED")
        self.assertIn("must declare", hosts.apply(0, status=78))
        hosts.install_meter(NODES, "-DFIXED", "-DCOMPATIBLE")
        self.assertIn("under a new version", hosts.apply(0, status=78))
        hosts.install_meter(NODES, "-DFIXED", "-DVERSION=2", "-DCOMPATIBLE")
        hosts.apply(0)
        add_one("meter")(hosts, 2)


class ExactCodeTest(HostsTest):
    """The meter gets its factor from code that the dynamic linker likes to share."""

    def setUp(self) -> None:
        super().setUp()
        self.versions, self.total = itertools.count(1), 0
        self.hosts.tables, self.hosts.served = table("meter", "'meter'"), ["meter"]
        self.hosts.install_meter(NODES, "-DVERSION=0")
        self.hosts.begin()
        self.hosts.apply(0)

    def source(self, name: str, text: str) -> str:
        (self.hosts.folder / name).write_text(text)
        return str(self.hosts.folder / name)

    def put_library(self, name: str, text: str, *options: str) -> list[str]:
        """Replaces the library, and returns the options that link it."""
        folder = self.hosts.folder
        run("cc", "-shared", "-fPIC", "-o", folder / "new", self.source("lib.cc", text), *options)
        (folder / "new").rename(folder / f"lib{name}.so")
        return [f"-L{folder}", "-Wl,--no-as-needed", f"-l{name}"]

    def install(self, text: str, *options: str, name: str = "meter.so") -> None:
        """`text` is C++ that defines factor()."""
        header = self.source("factor.h", "#ifndef __cplusplus\nint factor(void);\n#endif\n")
        source = self.source("factor.cc", '#include <dlfcn.h>\nextern "C" int factor();\n' + text)
        macros = [f"-DVERSION={next(self.versions)}", "-DFACTOR=factor()", f"-include{header}"]
        for index in NODES:
            for old in (self.hosts.home(index) / "plugins").iterdir():
                old.unlink()
        self.hosts.install_meter(NODES, *macros, source, *options)
        for built in (self.hosts.home(index) / "plugins/meter.so" for index in NODES):
            built.rename(built.with_name(name))

    def expect_factor(self, factor: int, *words: str) -> int:
        """Applies, and returns the revision."""
        revision = int(json.loads(self.hosts.apply(0, "--json", *words))["revision"])
        self.total += factor
        self.assertEqual(ask(self.hosts.ports[1], "PARLEY.CALL meter tick"), f"total {self.total}.")
        return revision

    def expect_total_after_restarts(self) -> None:
        self.hosts.restart(*NODES)
        for index in NODES:
            self.hosts.expect(index, "PARLEY.CALL meter read", f"total {self.total}.")

    def test_a_new_build_shares_no_variable_and_no_library(self) -> None:
        origin = "-Wl,-rpath,$ORIGIN/../.."
        for factor in (2, 3):
            self.install(
                f"inline int fee = {factor};\n"
                f"template <class T> T& rate() {{ static T value = {factor}; return value; }}\n"
                "int factor() { return fee * rate<int>(); }"
            )
            self.expect_factor(factor * factor)
        # This library stays the same, but its static data belongs to one build.
        linking = self.put_library("sum", "int sum; int add(int more) { return sum += more; }")
        for factor in (4, 5):
            text = f"int add(int); int own = add({factor}); int factor() {{ return add(0); }}"
            self.install(text, *linking, f"-Wl,-rpath,{self.hosts.folder}")
            self.expect_factor(factor)
        # This one changes behind another library, and has a soname and symbol versions.
        revisions = []
        for factor in (6, 7):
            text = f"inline int cost = {factor}; int price() {{ return cost; }}"
            inner = self.put_library("inner", text, "-Wl,-soname,libinner.so,--default-symver")
            text = "int price(); int outer() { return price(); }"
            linking = self.put_library("outer", text, *inner, "-Wl,-rpath,$ORIGIN")
            self.install("int outer(); int factor() { return outer(); }", *linking, origin)
            revisions.append(self.expect_factor(factor))
        self.expect_factor(6, "--revision", str(revisions[0]))
        self.expect_total_after_restarts()

    def test_a_log_is_replayed_with_the_libraries_that_wrote_it(self) -> None:
        fee, text = "int fee() { return %d; }", "int fee(); int factor() { return fee(); }"
        self.install(text, *self.put_library("fee", fee % 2), "-Wl,-rpath,$ORIGIN/../..")
        self.expect_factor(2)
        self.put_library("fee", fee % 3)
        self.expect_total_after_restarts()
        self.expect_factor(3)
        (self.hosts.folder / "libfee.so").unlink()
        self.expect_total_after_restarts()
        # A library that asks for its own path cannot run from a copy.
        fee = "#include <dlfcn.h>\nvoid* asks = (void*)dladdr;\n" + fee
        self.install(text, *self.put_library("own", fee % 4), f"-Wl,-rpath,{self.hosts.folder}")
        self.expect_factor(4)
        self.hosts.kill(1)
        self.put_library("own", fee % 5)
        done = subprocess.run(self.hosts.command(1), capture_output=True, text=True, timeout=50)
        self.assertRegex(done.stderr, r"libown.so.*put the earlier libraries back")
        self.put_library("own", fee % 4)
        self.hosts.start(1)
        self.expect_total_after_restarts()
        # The kept copy of this one runs from a temporary folder, which no message may name.
        self.install(text, *self.put_library("near", fee % 6), "-Wl,-rpath,$ORIGIN/../..")
        self.expect_factor(6)
        self.hosts.kill(1)
        (self.hosts.folder / "libnear.so").unlink()
        done = subprocess.run(self.hosts.command(1), capture_output=True, text=True, timeout=50)
        self.assertRegex(done.stderr, r"data/r1/plugins.kept/object.meter.*libnear.so")
        self.assertNotIn("parley-plugin-", done.stderr)

    def test_a_file_that_cannot_be_copied_is_upgraded_as_the_refusal_says(self) -> None:
        def install(library: str, factor: int, name: str, *options: str) -> None:
            self.put_library(library, f'extern "C" int fee() {{ return {factor}; }}')
            text = (
                f"inline int extra = {10 * factor};\n"
                f'static void* opened = dlopen("$ORIGIN/../../lib{library}.so", RTLD_NOW);\n'
                'int factor() { return extra + ((int (*)())dlsym(opened, "fee"))(); }'
            )
            self.install(text, *options, name=name)

        install("first", 2, "meter.so")
        self.expect_factor(22)
        install("first", 3, "meter.so")
        refusal = self.hosts.apply(0, status=78)
        self.assertRegex(refusal, r"needs \S*libfirst.so .* give the new file a name")
        self.assertRegex(refusal, r"needs \S*meter.so .* give the new file a name")
        install("second", 3, "meter2.so")
        self.assertIn("-fno-gnu-unique", self.hosts.apply(0, status=78))
        install("second", 3, "meter2.so", "-fno-gnu-unique")
        self.expect_factor(33)
        self.expect_total_after_restarts()

    def test_a_trial_counts_and_ends_the_processes_that_a_plugin_starts(self) -> None:
        lock = self.source("lock", "")
        self.install(
            "#include <fcntl.h>\n#include <stdlib.h>\n#include <string.h>\n"
            "#include <sys/file.h>\n#include <unistd.h>\n"
            "int factor() {\n"
            f'  close(1), close(2), flock(open("{lock}", O_RDONLY), LOCK_EX);\n'
            "  if (fork() == 0) setsid(), memset(malloc(640 << 20), 1, 640 << 20);\n"
            "  return sleep(100);\n"
            "}"
        )
        self.assertRegex(self.hosts.apply(0, status=78), r"used more than 51\d MiB while running")
        run("flock", "--timeout", 50, lock, "true")
        self.install("int factor() { return 2; }")
        self.expect_factor(2)


if __name__ == "__main__":
    run_tests()
