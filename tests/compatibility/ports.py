# SPDX-License-Identifier: Apache-2.0
"""Tests the ports of [[frontend]] on real nodes, with one folder per host.

Usage: ports.py BUILD [ARGUMENTS OF UNITTEST]
"""

import contextlib
import importlib.util
import os
import shutil
import socket
import ssl
import subprocess
import sys
import threading
import unittest
import urllib.request
from collections.abc import Iterator
from pathlib import Path

from hosts import BUILD, Hosts, HostsTest, run_tests
from servers import HOST, Reply, as_map, ask, make_certificate, read_reply, wait_until

LIBRARIES = Path(__file__).resolve().parent / "libraries"
MEMCACHED = "[[frontend]]\ntype = 'memcached'\nobject = 'kv'\n"
SENTINEL = "[[frontend]]\ntype = 'sentinel'\n"
TLS = "tls_certificate_file = 'node.pem'\ntls_key_file = 'node.key'\n"
SECURE = "[[frontend]]\nname = 'secure'\ntype = 'redis'\n" + TLS


def has_modules(*names: str) -> bool:
    return all(importlib.util.find_spec(name) is not None for name in names)


def send(connection: socket.socket, command: str) -> Reply:
    connection.sendall(command.encode() + b"\r\n")
    return read_reply(connection.makefile("rb"))


def is_refused(port: int) -> bool:
    return "refused" in str(ask(port, "PING"))


class PortsTest(HostsTest):
    hosts: Hosts

    def setUp(self) -> None:
        self.ports: dict[str, list[int]] = {}
        self.metrics = self.hosts.reserve_port()

    def port(self, name: str) -> list[int]:
        if name not in self.ports:
            self.ports[name] = [self.hosts.reserve_port() for _ in self.hosts.ports]
        return self.ports[name]

    def describe(self, names: list[str], tables: str) -> None:
        lines = [f"r{index}.listen.{name} = '{HOST}:{self.port(name)[index]}'\n"
                 for index in self.hosts.members for name in names]
        self.hosts.tables = f"r0.metrics = '{HOST}:{self.metrics}'\n" + "".join(lines) + tables

    def apply(self, names: list[str], tables: str, status: int = 0) -> str:
        self.describe(names, tables)
        self.hosts.write(0)
        return self.hosts.apply(0, status=status)

    def metric(self, series: str) -> float:
        with urllib.request.urlopen(f"http://{HOST}:{self.metrics}/metrics") as page:
            lines = page.read().decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(series))

    def leader(self, password: str = "") -> int:
        def role(index: int) -> Reply:
            with socket.create_connection((HOST, self.hosts.ports[index]), 30) as connection:
                send(connection, f"AUTH {password}" if password else "PING")
                return as_map(send(connection, "PARLEY.STATUS")).get("role")

        wait_until("a node leads", lambda: "owner" in map(role, self.hosts.processes))
        return max(self.hosts.processes, key=lambda index: role(index) == "owner")

    def install_memcached(self, *indexes: int) -> None:
        for index in indexes:
            shutil.copy(BUILD / "fixtures/frontend_memcached/memcached.so",
                        self.hosts.home(index) / "plugins")

    def install_certificates(self, *indexes: int) -> None:
        for name in ("node", "client", "stranger"):
            if not (self.hosts.folder / f"{name}.pem").exists():
                make_certificate(self.hosts.folder, name)
        for index in indexes:
            for file in ("node.pem", "node.key", "client.pem"):
                shutil.copy(self.hosts.folder / file, self.hosts.home(index))

    def connect_tls(self, port: int, client: str = "") -> ssl.SSLSocket:
        context = ssl.create_default_context(cafile=self.hosts.folder / "node.pem")
        if client:
            context.load_cert_chain(self.hosts.folder / f"{client}.pem",
                                    self.hosts.folder / f"{client}.key")
        return context.wrap_socket(socket.create_connection((HOST, port), 30), server_hostname=HOST)

    @unittest.skipUnless(has_modules("pymemcache"), "SKIPPED: pymemcache is not installed")
    def test_a_memcached_client_shares_keys_with_redis_through_a_leader_kill(self) -> None:
        client = importlib.import_module("pymemcache.client.base").Client
        hosts = self.hosts
        self.describe([], "")
        hosts.begin()
        self.install_memcached(0, 1)
        self.assertIn("r2", self.apply(["memcached"], MEMCACHED, status=78))
        self.assertTrue(is_refused(self.port("memcached")[0]))
        self.install_memcached(2)
        with hosts.writer(0):
            self.apply(["memcached"], MEMCACHED)
        leader = self.leader()
        first, second = (index for index in hosts.members if index != leader)
        cache = client((HOST, self.port("memcached")[first]), default_noreply=False, timeout=60)
        self.addCleanup(cache.close)
        for count in range(20):
            if count == 10:
                hosts.kill(leader)
            self.assertTrue(cache.set("shared", f"v{count}", expire=1000))
            self.assertEqual(ask(hosts.ports[second], "GET shared"), f"v{count}")
            self.assertEqual(ask(hosts.ports[second], f"SET other w{count}"), "OK")
            self.assertEqual(cache.get_many(["other", "none"]), {"other": f"w{count}".encode()})
        self.assertGreater(int(str(ask(hosts.ports[second], "TTL shared"))), 0)
        self.assertEqual([cache.delete("shared"), cache.delete("shared")], [True, False])
        hosts.start(leader)  # Its own file still lacks the port.
        wait_until("the port is back", lambda: not is_refused(self.port("memcached")[leader]))
        self.apply(["memcached"], MEMCACHED + "value_max = '2B'\n")
        self.assertIn(b"too large", self.store(first, b"abc"))
        leader = self.leader()
        for index in set(hosts.members) - {leader}:
            hosts.kill(index)
        reply = self.store(leader, b"ab")
        for index in set(hosts.members) - {leader}:
            hosts.start(index)
        hosts.expect(leader, "SET again 1", "OK")
        if b"outcome is unknown" not in reply:
            self.assertIn(b"has not applied", reply)
            self.assertNotEqual(ask(hosts.ports[leader], "GET shared"), "ab")
        self.apply([], "")
        for index in hosts.members:
            self.assertTrue(is_refused(self.port("memcached")[index]))

    def store(self, index: int, value: bytes) -> bytes:
        with socket.create_connection((HOST, self.port("memcached")[index]), 60) as connection:
            connection.sendall(b"set shared 0 0 %d\r\n%s\r\n" % (len(value), value))
            return connection.makefile("rb").readline()

    def test_an_apply_names_the_ports_that_are_unsafe_or_not_open(self) -> None:
        hosts = self.hosts
        self.install_memcached(*hosts.members)
        self.describe([], "")
        hosts.begin()
        other = self.port("other")[0]
        tables = (f"r0.listen.memcached = '0.0.0.0:{self.port('memcached')[0]}'\n"
                  f"r0.listen.other = '0.0.0.0:{other}'\nr0.announce.resp = 'outside.example:1'\n"
                  f"{MEMCACHED}[[frontend]]\nname = 'other'\ntype = 'redis'\n")
        printed = self.apply([], tables)
        self.assertIn("do not apply to a plugin", printed)
        self.assertIn("the port resp of r2 is unsafe", printed)
        self.assertIn(f"server r0 {HOST}:{other} track kv.other.ready",
                      hosts.parley(0, "config haproxy", "--port", "other"))
        for address in (HOST, "0.0.0.0"):
            client = self.enter(socket.create_connection((HOST, other), 30))
            self.assertIn(f"laddr={HOST}:{other} ", str(send(client, "CLIENT INFO")))
            self.assertEqual(ask(hosts.ports[0], f"CLIENT KILL LADDR {address}:{other}"), "1")
        # Two paths of one socket are both free until the node binds the first.
        (hosts.folder / "link").symlink_to(hosts.folder)
        printed = self.apply([], (
            f"r1.listen = {{ a = 'unix:{hosts.folder}/s', b = 'unix:{hosts.folder}/link/s' }}\n"
            "[[frontend]]\nname = 'a'\ntype = 'redis'\n[[frontend]]\nname = 'b'\ntype = 'redis'\n"
        ), status=1)
        self.assertIn("does not listen on all of its addresses", printed)
        self.assertNotIn("is applied", printed)
        self.assertIn("degraded", hosts.parley(0, "status", status=1))
        self.apply([], "")
        self.assertIn("healthy", hosts.parley(0, "status"))

    def test_a_frontend_survives_rude_clients(self) -> None:
        hosts = self.hosts
        hosts.resp = ", io_threads = 3"
        self.install_memcached(*hosts.members)
        self.describe(["memcached"], MEMCACHED + "clients_max = 3\n")
        hosts.begin()
        for threads in (3, 1):
            hosts.resp = f", io_threads = {threads}"
            hosts.write(0)
            hosts.parley(0, "reload", "--node", "r0")
            with contextlib.ExitStack() as stack:
                wait_until("no client is left", lambda: self.metric(
                    'parley_port_connections{port="memcached"}') == 0)
                slow, brief, _, surplus = (
                    stack.enter_context(socket.create_connection((HOST, self.port("memcached")[0]),
                                                                 60)) for _ in range(4))
                self.assertEqual(surplus.recv(1), b"")
                value = b"x" * 1_000_000
                slow.sendall(b"set big 0 0 1000000\r\n" + value + b"\r\n" + b"get big\r\n" * 60)
                # This client has sent its last byte, and still gets all of its replies.
                brief.sendall(b"set a 0 0 1\r\n1\r\n" + b"get a\r\n" * 300)
                brief.shutdown(socket.SHUT_WR)
                self.assertEqual(brief.makefile("rb").read(),
                                 b"STORED\r\n" + b"VALUE a 0 1\r\n1\r\nEND\r\n" * 300)
                self.assertLess(self.metric('parley_resp_buffer_bytes{kind="replies"}'), 4e6)
                found = b"VALUE big 0 1000000\r\n" + value + b"\r\nEND\r\n"
                expected = b"STORED\r\n" + found * 60
                self.assertTrue(slow.makefile("rb").read(len(expected)) == expected)
                slow.sendall(b"set huge 0 0 2000000\r\n" + value * 2)
                self.assertIn(b"too large", slow.makefile("rb").read())

    def test_clients_move_to_tls_one_by_one(self) -> None:
        hosts = self.hosts
        self.describe([], "")
        hosts.begin()
        self.install_certificates(0, 1)
        self.assertIn("node.", self.apply(["secure"], SECURE, status=78))
        self.install_certificates(2)
        secure = self.port("secure")
        with hosts.writer(1):
            self.apply(["secure"], SECURE)
            moved = self.enter(self.connect_tls(secure[0]))
            self.assertEqual(send(moved, "SET moved 1"), "OK")
            self.assertIn(f"laddr={HOST}:{secure[0]} ", str(send(moved, "CLIENT INFO")))
            leader = self.leader()
            for connection, ports in ((moved, secure), (self.plain(0), hosts.ports)):
                self.assertEqual(send(connection, "SENTINEL GET-MASTER-ADDR-BY-NAME kv"),
                                 [HOST, str(ports[leader])])
            self.assertEqual(self.metric('parley_port_connections{port="secure"}'), 1)
            file = hosts.home(0) / "kv.toml"
            file.write_text("".join(line for line in file.read_text().splitlines(True)
                                    if ".resp = " not in line))
            hosts.apply(0)
            self.assertTrue(all(is_refused(hosts.ports[index]) for index in hosts.members))
            self.assertEqual(send(moved, "INCR moved"), "2")
            self.assertEqual(len(str(send(moved, "CLIENT LIST")).splitlines()), 3)
        hosts.restart(2)
        wait_until("r2 listens again", lambda: not is_refused(secure[2]))
        self.assertEqual(send(self.enter(self.connect_tls(secure[2])), "GET moved"), "2")
        self.assertTrue(is_refused(hosts.ports[2]))

    def enter(self, connection: socket.socket) -> socket.socket:
        self.addCleanup(connection.close)
        return connection

    def plain(self, index: int) -> socket.socket:
        return self.enter(socket.create_connection((HOST, self.hosts.ports[index]), 30))

    def test_client_certificates_unix_sockets_and_announced_addresses(self) -> None:
        hosts = self.hosts
        hosts.members = [0]
        self.install_certificates(0)
        self.install_memcached(0)
        clients = "tls_client_ca_file = 'client.pem'\n"
        self.describe(["secure", "memcached", "sentinel"], (
            "r0.listen.local = 'unix:redis.sock'\n"
            "r0.announce = { secure = 'outside.example:1', sentinel = 'outside.example:2' }\n"
            f"{SECURE}{clients}{MEMCACHED}{TLS}{clients}{SENTINEL}redis_port = 'secure'\n"
            "[[frontend]]\nname = 'local'\ntype = 'redis'\n"))
        hosts.begin()
        for name, request, reply in (("secure", b"GET first\r\n", b"$1\r\n"),
                                     ("memcached", b"get first\r\n", b"VALUE first 0 1\r\n")):
            for client in ("client", "stranger", ""):
                try:
                    with self.connect_tls(self.port(name)[0], client) as connection:
                        connection.sendall(request)
                        found = connection.makefile("rb").readline()
                except OSError:
                    found = b""
                self.assertEqual(found, reply if client == "client" else b"", (name, client))
        wait_until("they are counted",
                   lambda: self.metric("parley_port_failed_handshakes_total") == 4)
        self.assertEqual(ask(self.port("sentinel")[0], "SENTINEL GET-MASTER-ADDR-BY-NAME kv"),
                         ["outside.example", "1"])
        hosts.restart(0)  # The killed node has left its socket behind.
        hosts.expect(0, "GET first", "1")
        local = self.enter(socket.socket(socket.AF_UNIX))
        local.connect(str(hosts.home(0) / "redis.sock"))
        self.assertEqual(send(local, "GET first"), "1")
        shutil.copy(hosts.folder / "stranger.pem", hosts.home(0) / "client.pem")

        def admits_stranger() -> bool:
            with contextlib.suppress(OSError), self.connect_tls(self.port("secure")[0],
                                                                "stranger") as connection:
                return send(connection, "PING") == "PONG"
            return False

        wait_until("the node has noticed the new CA", admits_stranger, 30)
        self.apply([], "")
        self.assertFalse((hosts.home(0) / "redis.sock").exists())

    def test_each_port_announces_its_own_addresses_after_a_failover(self) -> None:
        hosts = self.hosts
        self.describe(["other", "sentinel"],
                      f"[[frontend]]\nname = 'other'\ntype = 'redis'\n{SENTINEL}")
        hosts.begin()
        old = self.leader()
        at = (old + 1) % 3
        listeners = []
        for own, named in ((hosts.ports, hosts.ports), (self.port("other"), self.port("other")),
                           (self.port("sentinel"), hosts.ports)):
            wait_until("the node knows the leader", lambda: ask(
                own[at], "SENTINEL GET-MASTER-ADDR-BY-NAME kv") == [HOST, str(named[old])])
            connection = self.enter(socket.create_connection((HOST, own[at]), 60))
            self.assertEqual(send(connection, "SUBSCRIBE +switch-master"),
                             ["subscribe", "+switch-master", "1"])
            listeners.append((connection.makefile("rb"), named))
        peers = ask(self.port("sentinel")[at], "SENTINEL SENTINELS kv")
        self.assertEqual({as_map(each)["port"] for each in peers or []},
                         {str(self.port("sentinel")[i]) for i in hosts.members if i != at})
        hosts.kill(old)
        for stream, named in listeners:
            words = str((read_reply(stream) or [])[2]).split()
            self.assertEqual(words[:3], ["kv", HOST, str(named[old])])
            self.assertIn(int(words[4]), set(named) - {named[old]})
            self.assertTrue(str((read_reply(stream) or [])[2]).startswith("mymaster "))

    @contextlib.contextmanager
    def client(self, *words: str) -> Iterator[list[str]]:
        """Runs a program that gets only the data password, and collects its lines."""
        environment = dict(os.environ, NODE_PATH=str(BUILD / "node_clients/node_modules"))
        ports = [str(self.port("sentinel")[index]) for index in self.hosts.members]
        lines: list[str] = []
        with subprocess.Popen([*words, "secret", *ports], stdout=subprocess.PIPE, text=True,
                              env=environment, cwd=self.hosts.folder) as process:
            reader = threading.Thread(target=lambda: lines.extend(process.stdout or []))
            reader.start()
            try:
                yield lines
            finally:
                process.kill()
                reader.join()

    @unittest.skipUnless(has_modules("redis", "celery"), "SKIPPED: Celery is not installed")
    @unittest.skipUnless((BUILD / "node_clients").exists(), "SKIPPED: ioredis is not installed")
    def test_libraries_fail_over_with_only_the_data_password(self) -> None:
        hosts = self.hosts
        self.describe([], "")
        hosts.begin()
        hosts.put_password("secret", *hosts.members)
        hosts.resp = ", auth_file = 'password', on_outage = 'close'"
        self.apply(["sentinel"], SENTINEL)
        self.assertIn("serves no data", str(ask(self.port("sentinel")[0], "GET first")))
        script = str(LIBRARIES / "sentinel_port_client.py")
        with contextlib.ExitStack() as stack:
            results = {name: stack.enter_context(self.client(*words)) for name, words in (
                ("redis-py", [sys.executable, "-B", script, "redis-py"]),
                ("celery", [sys.executable, "-B", script, "celery"]),
                ("ioredis", ["node", str(LIBRARIES / "sentinel_port_client.cjs")]))}

            def await_progress() -> None:
                for name, lines in results.items():
                    count = len(lines) + 3
                    wait_until(f"{name} continues", lambda: len(lines) >= count)

            await_progress()
            hosts.kill(self.leader("secret"))
            await_progress()


if __name__ == "__main__":
    run_tests()
