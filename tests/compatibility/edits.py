# SPDX-License-Identifier: Apache-2.0
"""Tests that `config check` agrees with `plan`, and that a planned change raises no false alarm.

Usage: edits.py BUILD [ARGUMENTS OF UNITTEST]
"""

import json
import os
import re
import signal
import subprocess
import sys
import threading
import unittest
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import urlopen

from servers import HOST, Servers, wait_until

PARLEY = str(Path(sys.argv.pop(1)).resolve() / "bin/parley")
NODES = ("r1", "r2", "r3")


def table(name: str, kind: str, backend: str = "multi_paxos", members: str = '"*"') -> str:
    return (f'\n[[object]]\nname = "{name}"\ntype = "{kind}"\nmembers = {members}\n'
            f'backend = "{backend}"\nstore = "journal"\n')


class EditsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.servers = Servers(0)
        self.addCleanup(self.servers.close)
        self.file = self.servers.folder / "parley.toml"
        self.log = self.servers.folder / "log"

    def start(self, *options: str) -> str:
        """Returns the generated file."""
        with open(self.log, "wb") as log:
            self.store = subprocess.Popen(
                [PARLEY, "start", "--port", "0", "--schema", "2", *options],
                cwd=self.servers.folder, stdout=log, stderr=log)
        self.addCleanup(self.stop)
        wait_until("the store is ready",
                   lambda: self.store.poll() is not None or "Ctrl-C" in self.log.read_text())
        self.assertIsNone(self.store.poll(), self.log.read_text())
        text = self.file.read_text()
        self.http = dict(re.findall(r'(?m)^(r\d) = .*metrics = "(.*?)"', text))
        wait_until("the store is healthy", lambda: self.parley("status")[0] == 0)
        return text

    def stop(self) -> None:
        self.store.terminate()
        self.store.wait()

    def parley(self, *words: str) -> tuple[int, str]:
        done = subprocess.run([PARLEY, *words], cwd=self.servers.folder, text=True, timeout=300,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return done.returncode, done.stdout

    def expect(self, status: int, text: str, *words: str) -> None:
        found, output = self.parley(*words)
        self.assertEqual(found, status, f"{words}: {output}")
        self.assertIn(text, output)

    def get(self, node: str, path: str) -> str:
        try:
            with urlopen(f"http://{self.http[node]}{path}", timeout=60) as answer:
                return str(answer.read().decode())
        except HTTPError as error:
            return error.read().decode()

    def edits_of(self, text: str) -> dict[str, tuple[str, int, str]]:
        """Each edited file, with the status and a part of the output of both commands."""
        port = re.findall(r'etcd = "(.*?)"', text)[1]
        fourth = f'r4 = {{ address = "{HOST}:{self.servers.reserve_port()}" }}\nr3 = '
        stores = "".join(
            table(name, "kv").replace('"journal"', f'{{ use = "faulty", sync_delay = "{delay}" }}')
            for name, delay in (("a", "1ms"), ("b", "2ms")))
        return {
            "backend": (text.replace('"multi_paxos"', '"raft"', 1), 0, "parley apply"),
            "oracle": (text.replace('"multi_paxos"', '"chain"', 1), 0, "parley apply"),
            "store": (text.replace('"journal"', '"memory"', 1), 0, "parley apply"),
            "type": (text.replace('history = "0s"', 'history = "1h"'), 0, "parley apply"),
            "new object": (text + table("second", "kv"), 0, ""),
            "new node": (text.replace("r3 = ", fourth), 0, "parley apply"),
            "fewer nodes": (re.sub(r'(?m)^r3 = .*|, "r3"', "", text), 0, "parley apply"),
            "no log": (text + table("second", "mvcc", "caspaxos"), 78, "needs one log"),
            "port of another type": (
                text.replace('object = "meta"', 'object = "second"') + table("second", "kv"),
                78, "expected an object of type mvcc"),
            "missing folder": (text.replace(port, "unix:absent/etcd"), 78, "cannot create"),
            "two settings of a store": (text + stores, 78, "configured differently"),
            "other name": (text.replace('name = "parley"', 'name = "other"'), 78, "other"),
            "backend and link": (
                text.replace('"multi_paxos"', '"raft"', 1).replace('"tcp"', '"udp"'),
                78, "[[link]] kind"),
        }

    def test_check_and_plan_agree_before_and_after_the_first_apply(self) -> None:
        text = self.start("--nodes", "3", "--api", "etcd")
        edits = self.edits_of(text)
        for revision in (0, 1):
            for name, (edited, status, part) in edits.items():
                with self.subTest(revision=revision, edit=name):
                    self.assertNotEqual(edited, text)
                    self.file.write_text(edited)
                    self.expect(status, part, "config", "check")
                    self.expect(status, part if status else "Revision", "plan")
            # An option of `apply` can allow the first of these, and a restart the second.
            self.file.write_text(text.replace('"meta"', '"renamed"'))
            self.expect(78, "add --delete meta", "plan")
            self.expect(0, "add --delete meta", "config", "check")
            self.file.write_text(text.replace('"tcp"', '"udp"'))
            self.expect(78, "[[link]] kind", "plan")
            self.expect(0, "a restart takes this file", "config", "check")
            self.file.write_text(text + '\n[log]\nlevel = "warn"\n')
            self.expect(0, "", "apply")

    def test_check_judges_a_change_of_stopped_nodes_and_leaves_their_files(self) -> None:
        text = self.start("--nodes", "3", "--api", "etcd")
        self.stop()

        def contents() -> dict[Path, bytes]:
            files = (self.servers.folder / "parley-data").rglob("*")
            return {each: each.read_bytes() for each in files if each.is_file()}

        before = contents()
        for name, (edited, status, part) in self.edits_of(text).items():
            with self.subTest(edit=name):
                self.file.write_text(edited)
                self.expect(status, part, "config", "check")
        self.assertTrue(contents() == before)

    def test_an_edit_that_no_start_takes_is_valid_only_while_the_nodes_run(self) -> None:
        text = self.start("--backend", "pbft", "--nodes", "4")
        self.file.write_text(text.replace('use = "pbft"', 'use = "pbft", INTERVAL = 32'))
        self.expect(0, "hand over kv", "plan")
        self.expect(0, "a node would not start with it yet", "config", "check")
        self.stop()
        self.expect(78, "INTERVAL=32", "config", "check")

    def test_nodes_stay_ready_while_objects_start(self) -> None:
        text = self.start("--nodes", "3")
        alarms: set[str] = set()
        done = threading.Event()

        def watch(node: str) -> None:
            while not done.wait(0.005):
                if not (answer := self.get(node, "/readyz")).startswith("ready"):
                    alarms.add(answer)
                if (status := json.loads(self.get(node, "/status")))["health"] == "unavailable":
                    alarms.add(status["summary"])

        watchers = [threading.Thread(target=watch, args=(node,)) for node in NODES]
        for watcher in watchers:
            watcher.start()
        try:
            for backend in ("multi_paxos", "raft", "chain", "caspaxos"):
                text += table(f"on_{backend}", "register", backend)
                self.file.write_text(text)
                self.expect(0, "is applied", "apply")
                for node in NODES:
                    self.assertRegex(self.get(node, f"/readyz?object=on_{backend}"), "^ready")
        finally:
            done.set()
            for watcher in watchers:
                watcher.join()
        self.assertEqual(alarms, set())

    def test_an_object_that_cannot_start_makes_its_node_unready(self) -> None:
        text = self.start("--nodes", "3")
        os.kill(int(re.findall(r"r3 +process (\d+)", self.log.read_text())[0]), signal.SIGKILL)
        wait_until("the others serve",
                   lambda: all(self.get(node, "/readyz") == "ready\n" for node in NODES[:2]))
        self.file.write_text(text + table("pair", "register", members='["r2", "r3"]'))
        with subprocess.Popen([PARLEY, "apply", "--without", "r3"], cwd=self.servers.folder,
                              stdout=subprocess.DEVNULL) as apply:
            answers = set()
            while apply.poll() is None:
                answers.add(self.get("r2", "/readyz?object=pair"))
        self.assertEqual(apply.returncode, 0)
        self.assertNotIn("ready\n", answers)
        self.assertIn("object pair", self.get("r2", "/readyz"))
        wait_until("the status names it", lambda: "can serve pair" in self.parley("status")[1])


if __name__ == "__main__":
    unittest.main()
