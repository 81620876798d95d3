# SPDX-License-Identifier: Apache-2.0
"""Runs two PostgreSQL servers under Patroni, which uses the JSON gateway, leases and a watch.

Usage: etcd_patroni.py BUILD [ARGUMENTS OF UNITTEST]
"""

import contextlib
import json
import os
import shutil
import subprocess
from pathlib import Path

from etcd_case import BUILD, EtcdStoreTest, run_tests_with
from etcd_servers import Json, Programs, encoded, find_program
from servers import HOST, wait_until

# PostgreSQL refuses to run as root.
ACCOUNT = {"user": "postgres", "group": "postgres"} if os.geteuid() == 0 else {}


class Databases(Programs):
    def __init__(self, store_ports: list[int]) -> None:
        super().__init__(BUILD)
        self.store_ports = store_ports
        self.port_of: dict[str, int] = {}
        self.programs = max(Path("/usr/lib/postgresql").glob("*/bin"))
        if ACCOUNT:
            shutil.chown(self.folder, "postgres")

    def add(self, name: str) -> subprocess.Popen[bytes]:
        self.port_of[name] = self.reserve_port()
        address, rest = (f"{HOST}:{port}" for port in (self.port_of[name], self.reserve_port()))
        (self.folder / f"{name}.yml").write_text(json.dumps({
            "name": name, "scope": "shop",
            "etcd3": {"hosts": [f"{HOST}:{port}" for port in self.store_ports]},
            "restapi": {"listen": rest, "connect_address": rest},
            "watchdog": {"mode": "off"},
            "bootstrap": {"initdb": [{"auth": "trust"}, "no-sync"],
                          "dcs": {"loop_wait": 1, "retry_timeout": 20, "ttl": 60}},
            "postgresql": {
                "listen": address, "connect_address": address, "bin_dir": str(self.programs),
                "data_dir": str(self.folder / name), "pgpass": str(self.folder / f"{name}.pgpass"),
                "authentication": {"superuser": {"username": "postgres"},
                                   "replication": {"username": "replicator"}},
                "basebackup": {"checkpoint": "fast"},
                "parameters": {"unix_socket_directories": "", "fsync": "off"}}}))
        return self.spawn(name, find_program(BUILD, "patroni"), f"{name}.yml", **ACCOUNT)

    def sql(self, name: str, statement: str) -> str:
        return self.run(str(self.programs / "psql"), "-XAt", "-h", HOST, "-U", "postgres",
                        "-p", str(self.port_of[name]), "-c", statement).stdout.strip()

    def is_primary(self, name: str) -> bool:
        return self.sql(name, "select pg_is_in_recovery()") == "f"


class PatroniTest(EtcdStoreTest):
    def key(self, name: str) -> Json:
        with contextlib.closing(self.store.gateway(min(self.store.pids))) as gateway:
            reply = gateway.call("kv/range", {"key": encoded(f"/service/shop/{name}")})
        return dict(reply["kvs"][0])

    def check_roles(self, databases: Databases) -> None:
        first = databases.add("first")
        wait_until("the first server is the primary", lambda: databases.is_primary("first"))
        databases.sql("first", "create table orders as select 1 as id")
        databases.add("second")
        wait_until("the second has the row", lambda: databases.sql("second", "table orders") == "1")
        lock = self.key("leader")
        self.store.kill_node(self.store.leading_node())
        self.store.leading_node()
        # The primary publishes its position in the WAL only after it has renewed its lease.
        position = self.key("status")["value"]
        databases.sql("first", "create table later as select 2")
        wait_until("the primary goes on", lambda: self.key("status")["value"] != position)
        self.assertEqual(self.key("leader"), lock)
        self.assertEqual([databases.is_primary(each) for each in ("first", "second")],
                         [True, False])
        first.terminate()
        wait_until("the second server takes over", lambda: databases.is_primary("second"))
        self.assertEqual(self.key("leader")["value"], encoded("second"))
        self.assertEqual(databases.sql("second", "table orders"), "1")

    def test_the_primary_outlasts_the_leader_of_the_store_and_then_fails_over(self) -> None:
        self.store.begin("--nodes", "3")
        with contextlib.closing(Databases(self.store.ports)) as databases:
            try:
                self.check_roles(databases)
            finally:
                (self.store.folder / "patroni.log").write_text(databases.last_lines())


if __name__ == "__main__":
    run_tests_with("patroni")
