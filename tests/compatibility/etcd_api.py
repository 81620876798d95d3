# SPDX-License-Identifier: Apache-2.0
"""Operates a store of `parley start --api etcd`, with etcdctl and the JSON gateway as its clients.

Usage: etcd_api.py BUILD [ARGUMENTS OF UNITTEST]
"""

import contextlib
import json
import os
import re
import subprocess
from pathlib import Path

from etcd_case import EtcdStoreTest, run_tests_with
from etcd_servers import EtcdStore, Json, encoded, find_program
from servers import wait_until

BILLION = 10**9


class EtcdApiTest(EtcdStoreTest):
    def etcdctl(self, *words: str) -> str:
        done = self.store.run(*self.store.etcdctl(*self.store.pids), *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def revision(self) -> int:
        return int(json.loads(self.etcdctl("get", "x", "-w", "json"))["header"]["revision"])

    def call(self, node: str, method: str, request: Json, client: str = "client") -> Json:
        with contextlib.closing(self.store.gateway(node, client)) as gateway:
            return gateway.call(method, request)

    def watch(self, name: str, node: str) -> subprocess.Popen[bytes]:
        """Returns once the watch has delivered an event."""
        first = str(self.revision() + 1)
        watcher = self.store.spawn(
            name, *self.store.etcdctl(node), "watch", "--prefix", "w/", "--rev", first)
        self.etcdctl("put", "w/first", name)
        wait_until("the watch delivers", lambda: f"w/first\n{name}\n" in self.store.log(name))
        return watcher

    def assert_ended(self, name: str, watcher: subprocess.Popen[bytes], reason: str) -> None:
        self.assertNotEqual(watcher.wait(120), 0)
        self.assertIn(reason, self.store.log(name))

    def check_certificates(self) -> None:
        self.store.demand_certificates()
        self.assertEqual(self.etcdctl("get", "greeting"), "greeting\nhello\n")
        request = {"key": encoded("greeting")}
        self.assertEqual(self.call("r2", "kv/range", request)["kvs"][0]["value"], encoded("hello"))
        for client in ("", "node"):
            with self.assertRaises(OSError):
                self.call("r2", "kv/range", request, client)

    def check_failover(self) -> None:
        store = self.store
        leader = store.leading_node()
        follower = min(set(store.pids) - {leader})
        watcher = self.watch("failover", follower)
        store.kill_node(leader)
        self.assertNotEqual(store.leading_node(), leader)
        for count in range(5):
            self.etcdctl("put", f"w/{count}", "v")
        wait_until("the watch has caught up", lambda: "w/4\nv\n" in store.log("failover"))
        self.assertEqual(re.findall(r"w/(\d)", store.log("failover")), list("01234"))
        watcher.terminate()
        store.restart_node(leader)
        store.wait_until_healthy()

    def check_import(self) -> None:
        self.store.parley("objects", "export", "meta", "meta.export")
        watcher = self.watch("import", "r1")
        before = self.revision()
        self.store.parley("objects", "import", "meta", "meta.export", "--replace")
        self.assert_ended("import", watcher, "required revision has been compacted")
        self.assertGreaterEqual(self.revision(), before + BILLION)
        self.assertEqual(self.etcdctl("get", "w/first"), "w/first\nfailover\n")

    def check_recovery(self) -> None:
        store = self.store
        survivor = store.leading_node()
        # etcdctl asks for a leader, so its watch ends with the outage. The gateway's does not.
        watcher = self.watch("recovery", survivor)
        before = self.revision()
        gateway = self.enterContext(contextlib.closing(store.gateway(survivor)))
        replies = gateway.watch({"key": encoded("w/first")})
        self.assertTrue(next(replies)["created"])
        for node in set(store.pids) - {survivor}:
            store.kill_node(node)
        self.assert_ended("recovery", watcher, "no leader")
        store.parley("recover", "--yes", "--node", survivor)
        self.assertEqual(next(replies)["error"]["http_code"], 503)
        resumed = self.store.spawn(
            "resumed", *store.etcdctl(survivor), "watch", "w/first", "--rev", str(before + 1))
        self.assert_ended("resumed", resumed, "required revision has been compacted")
        self.assertGreaterEqual(self.revision(), before + 10**6)
        self.assertEqual(self.etcdctl("get", "w/first"), "w/first\nrecovery\n")

    def test_a_watch_misses_nothing_in_a_failover_and_ends_when_the_state_is_replaced(self) -> None:
        self.store.begin("--nodes", "3")
        self.assertRegex(self.store.log("start"), r"etcdctl --endpoints \S+:\d+,\S+,\S+\n")
        self.assertEqual(self.etcdctl("put", "greeting", "hello"), "OK\n")
        self.store.wait_until_healthy()
        status = self.store.parley("status")
        self.assertRegex(status, rf"(?s)PORT etcd.*:{self.store.ports[2]} ")
        self.assertIn("CALLS/S", status)
        self.assertNotIn("redis", status.lower())
        self.check_certificates()
        self.check_failover()
        self.check_import()
        self.check_recovery()

    def test_the_quota_of_an_object_changes_while_it_runs_and_compaction_frees_it(self) -> None:
        store = self.store
        store.begin()
        put = {"key": encoded("k"), "value": encoded("v" * 100_000)}

        def has_quota(mebibytes: int) -> bool:
            return bool(store.status()["instances"][0]["quota_bytes"] == mebibytes << 20)

        store.edit(r"# memory_quota = .*", 'memory_quota = "8MiB"')
        applied = store.parley("apply")
        self.assertIn('object.meta.memory_quota: (not set) -> "8MiB"', applied)
        self.assertNotIn("hand over", applied)
        wait_until("the apply has set the quota", lambda: has_quota(8))
        store.edit("8MiB", "2MiB")
        store.parley("reload")
        wait_until("the reload has set the quota", lambda: has_quota(2))
        replies = [self.call("r1", "kv/put", put) for _ in range(30)]
        self.assertIn("header", replies[15])
        self.assertIn("database space exceeded", replies[-1]["message"])
        wait_until("the store is degraded", lambda: store.status().get("health") == "degraded")
        self.assertRegex(store.run(store.program, "status").stdout, "(?s)quota_full.*compact")
        self.etcdctl("compact", str(self.revision()))
        wait_until("there is room", lambda: "header" in self.call("r1", "kv/put", put))

    def test_a_backup_is_verified_and_restored_without_its_deployment(self) -> None:
        store = self.store
        store.begin()
        store.edit(r"\Z", '\n[backup]\ndirectory = "backup"\ninterval = "1s"\n')
        self.etcdctl("put", "greeting", "hello")
        store.parley("apply")
        verify = [store.program, "backup", "verify", "", "--from", "backup"]
        wait_until("the backup is replayed", lambda: "are intact" in store.run(*verify).stdout)
        with contextlib.closing(EtcdStore(store.build)) as new:
            new.begin()
            backup = str(store.folder / "backup")
            new.parley("backup", "restore", "meta", "--from", backup, "--to", "latest")
            self.assertEqual(new.run(*new.etcdctl(), "get", "greeting").stdout, "greeting\nhello\n")

    def test_a_member_that_was_added_to_a_raft_store_can_be_salvaged(self) -> None:
        store = self.store
        store.begin("--backend", "raft")
        self.etcdctl("put", "greeting", "salvaged")
        store.parley("grow", "--hosts", "127.0.0.1,127.0.0.2,127.0.0.3")
        store.parley("apply")
        store.wait_until_healthy()
        store.processes[0].terminate()
        store.processes[0].wait()
        store.parley("objects", "salvage", "meta", "parley-data/r2", "meta.export")
        self.assertIn(b"salvaged", (store.folder / "meta.export").read_bytes())

    def test_new_files_have_the_port_on_every_host(self) -> None:
        store = self.store
        printed = store.parley("init", ".", "--api", "etcd", "--hosts", "a.example,b.example")
        self.assertIn("etcdctl --endpoints a.example:2379,b.example:2379 put", printed)
        self.assertIn("whoever reaches it can read and change all keys", printed)
        self.assertNotIn("redis", (printed + store.file.read_text()).lower())
        store.parley("grow", "--hosts", "c.example,r4=c.example")
        self.assertEqual(re.findall(r'etcd = "0.0.0.0:(\d+)"', store.file.read_text()),
                         ["2379", "2379", "2379", "2380"])
        store.parley("monitor", "config", "--out", "monitoring")
        panels = (store.folder / "monitoring/grafana/dashboards/parley.json").read_text()
        self.assertIn("parley_frontend_notes_total", panels)
        self.assertIn("Memory quota used", panels)
        self.assertNotRegex(panels, "parley_resp_|parley_kv_keys|Cache size")

    def test_options_that_do_not_fit_are_refused(self) -> None:
        for options, message in ((["--backend", "caspaxos"], "type mvcc needs one log"),
                                 (["--mode", "cluster"], "--mode concerns Redis clients")):
            printed = self.store.parley("start", "--api", "etcd", "-p", "0", *options, status=78)
            self.assertIn(message, printed)
            self.assertFalse(self.store.file.exists())
        self.store.parley("init", ".", "--api", "etcd", "--hosts", "127.0.0.1")
        self.assertIn("differs from --api", self.store.parley("start", "--api", "redis", status=78))

    def test_a_program_of_a_relative_build_folder_runs(self) -> None:
        """`./dev bench etcd` names the build by a relative path."""
        etcdctl = find_program(Path(os.path.relpath(self.store.build)), "etcdctl")
        self.assertIn("etcdctl version", self.store.run(etcdctl, "version").stdout)


if __name__ == "__main__":
    run_tests_with("etcdctl")
