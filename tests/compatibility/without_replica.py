# SPDX-License-Identifier: Apache-2.0
"""Compares the Redis ports of a standby and of a gateway with that of a member.

Usage: without_replica.py BUILD [ARGUMENTS OF UNITTEST]
"""

import contextlib
import re
import select
import signal
import socket
import subprocess
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from hosts import Hosts, HostsTest, run_tests, table
from servers import HOST, Reply, ask, read_reply, wait_until

MEMBER, STANDBY, GATEWAY = 0, 3, 4
GROUP = "XGROUP CREATE s g $ MKSTREAM"
READ = "XREADGROUP GROUP g c BLOCK 0 STREAMS s >"
BOTH = "XREADGROUP GROUP g c BLOCK 0 STREAMS t s > >"
MOVE = "BLMOVE a b LEFT LEFT 0"
# What is written first, the command that then blocks, and the writes that follow one by one. A
# command that must outlast a write has a last write that serves it.
BLOCKED = [
    ("", MOVE, ["SADD a x", "DEL a;RPUSH a job"]),
    ("", MOVE, ["XADD a 1-1 f v", "SET a text", "DEL a;RPUSH a job"]),
    ("SET b text", MOVE, ["RPUSH a job"]),
    ("", MOVE, ["ZADD a 1 x", "SADD b x", "DEL a;RPUSH a job"]),
    ("", "BRPOPLPUSH a b 0", ["HSET a f v", "RPUSH c job;RENAME c a"]),
    ("", "BLPOP a b 0", ["SADD a x", "RPUSH b job"]),
    ("", "BLPOP a b 0", ["MULTI;RPUSH b second;RPUSH a first;EXEC"]),
    ("", "BLPOP a b 0", ["MULTI;RPUSH b job;SADD a x;EXEC"]),
    ("", "BZMPOP 0 2 a b MIN", ["RPUSH a x", "ZADD b 1 job"]),
    ("", "XREAD BLOCK 0 STREAMS s t 0 0", ["MULTI;XADD t 1-1 f v;XADD s 1-1 f v;EXEC"]),
    ("", "XREAD BLOCK 0 STREAMS s t $ $", ["RPUSH s x", "XADD t 1-1 f v"]),
    (GROUP, READ, ["DEL s"]),
    (GROUP, READ, ["SET s text"]),
    (GROUP, READ, ["RPUSH l x;RENAME l s"]),
    (GROUP, READ, ["RENAME s t"]),
    (GROUP, READ, ["FLUSHALL"]),
    (GROUP, READ, ["SWAPDB 0 1"]),
    (GROUP, READ, ["PEXPIRE s 1"]),
    (GROUP, READ, ["XGROUP DESTROY s g"]),
    (f"{GROUP};XGROUP CREATE t g $ MKSTREAM", BOTH, ["DEL s"]),
    (f"{GROUP};XGROUP CREATE t g $ MKSTREAM", BOTH, ["MULTI;XADD s 1 f v;XADD t 1 f v;EXEC"]),
]
DATA = "SET k v;SET e v EX 999;HSETEX h EX 999 FIELDS 1 f v;SELECT 1;SET cached v"
CACHE = "CONFIG SET maxmemory-databases 1 maxmemory-policy allkeys-lfu"
NO_CACHE = "CONFIG SET maxmemory-databases '' maxmemory-policy noeviction"
PIPELINES = [
    f"{DATA};INFO memory keyspace",
    f"{CACHE};{DATA};INFO memory keyspace;SELECT 0;INFO memory",
    f"{CACHE};{DATA};MULTI;INFO memory keyspace;CONFIG GET maxmemory*;SELECT 0;INFO memory;EXEC",
    f"{CACHE};{NO_CACHE};SELECT 1;MULTI;INFO memory;EXEC",
    "SET k v;DBSIZE;MEMORY USAGE k;CONFIG GET notify*;PUBSUB NUMPAT;CLIENT KILL USER none",
]
READER = '"#!lua flags=no-writes\\nreturn 7"'
READER_SHA = "699874ad3a279c5fdd0d58c418605cd156ef306f"
# A gateway has neither branches nor scripts.
PIPELINES_OF_A_STANDBY = [
    "PARLEY.PULL;PARLEY.INVOKE INCR n;PARLEY.INVOKE INCR n;EXISTS other;PARLEY.PUSH;GET n",
    "SET k v;PARLEY.PULL STATE;SELECT 1;PARLEY.INVOKE SET k w;PARLEY.PUSH;GET k;PARLEY.PUSH",
    "PARLEY.PULL;PARLEY.INVOKE SET k lost;SET k won;PARLEY.PUSH;GET k",
    "PARLEY.USE jobs;PARLEY.PULL;PARLEY.INVOKE push a;PARLEY.PUSH;PARLEY.CALL jobs pop",
    f"SCRIPT LOAD {READER};CLIENT PAUSE 99000 WRITE;EVALSHA {READER_SHA} 0;"
    f"MULTI;GET k;EVALSHA {READER_SHA} 0;EXEC;CLIENT UNPAUSE",
]
# Each process has its own size and samples its own peak, and each branch has its own position.
OF_THE_NODE = re.compile(
    r"(?<=used_memory_rss:)\d+|(?<=used_memory_peak:)\d+|(?<=used_memory_peak_human:)[\d.]+\w|"
    r"(?:(?<='branch', ')|(?<='time', ')|(?<='version', '))\d+"
)


def pipeline(port: int, commands: str) -> list[Reply]:
    """Sends one command after the reply to the other. They are separated by semicolons."""
    with socket.create_connection((HOST, port), timeout=30) as connection:
        stream = connection.makefile("rb")
        replies = []
        for command in filter(None, commands.split(";")):
            connection.sendall(command.encode() + b"\r\n")
            replies.append(read_reply(stream))
        return replies


def figures(port: int, commands: str, *names: str) -> list[str | None]:
    fields = dict(re.findall(r"(\w+):([^\r]*)", "".join(map(str, flat(pipeline(port, commands))))))
    return [fields.get(name) for name in names]


def flat(reply: Reply) -> list[Reply]:
    return [leaf for item in reply for leaf in flat(item)] if isinstance(reply, list) else [reply]


def count_blocked(port: int) -> int:
    return int(str(figures(port, "INFO clients", "blocked_clients")[0]))


def await_node(port: int) -> None:
    """Returns once the node has the events of all earlier writes, and has acted on them."""
    with socket.create_connection((HOST, port), timeout=30) as connection:
        connection.sendall(b"BLPOP marker 0\r\n")
        listing = f"CLIENT LIST ADDR {HOST}:{connection.getsockname()[1]}"
        wait_until("the marker's client waits", lambda: "flags=b" in str(ask(port, listing)))
        ask(port, "RPUSH marker x")
        read_reply(connection.makefile("rb"))


def blocked(port: int, before: str, command: str, writes: list[str]) -> list[object]:
    """Returns the command's reply, and the replies to the writes that came before it."""
    pipeline(port, before)
    with socket.create_connection((HOST, port), timeout=30) as connection:
        connection.sendall(command.encode() + b"\r\n")
        wait_until("it blocks", lambda: count_blocked(port) == 1)
        replies: list[object] = []
        for write in writes:
            if replies:
                await_node(port)
            if select.select([connection], [], [], 0)[0]:
                break
            replies.append(pipeline(port, write))
        return [read_reply(connection.makefile("rb")), replies]


def last_reported(hosts: Hosts, port: int, *names: str) -> list[str | None]:
    """Stops the members for a moment, so that INFO can only show what they have last sent."""
    for member in hosts.members:
        hosts.processes[member].send_signal(signal.SIGSTOP)
    try:
        return figures(port, "SELECT 1;INFO memory", *names)
    finally:
        for member in hosts.members:
            hosts.processes[member].send_signal(signal.SIGCONT)


def download(hosts: Hosts, index: int, name: str) -> bytes:
    file = hosts.folder / f"{name}.rdb"
    words = ["redis-cli", "-h", HOST, "-p", str(hosts.ports[index]), "--rdb", str(file)]
    subprocess.run(words, check=True, capture_output=True, timeout=100)
    return file.read_bytes()


class WithoutReplicaTest(HostsTest):
    def begin(self, compatibility: str) -> Hosts:
        """Starts members with a standby, and returns a second cluster that has a gateway."""
        hosts, other = self.hosts, self.enterContext(contextlib.closing(Hosts()))
        hosts.standbys, hosts.served = [STANDBY], ["jobs"]
        hosts.tables = table("jobs", "'queue'") + f"standby = ['r{STANDBY}']\n"
        other.members, other.gateways, other.backend = [0, 1, 2, 3], [GATEWAY], "'pbft'"
        for each in (hosts, other):
            each.resp = f", compatibility = '{compatibility}', memory_quota = '8MiB'"
        with ThreadPoolExecutor() as pool:
            list(pool.map(Hosts.begin, (hosts, other)))
        self.ports = [hosts.ports[MEMBER], hosts.ports[STANDBY], other.ports[GATEWAY]]
        for port in self.ports:
            wait_until("the cluster version rises", lambda: ask(port, NO_CACHE) == "OK")
        return other

    def compare(
        self, case: object, run: Callable[[int], object], ports: list[int], attempts: int = 1
    ) -> None:
        """The first port is the member's."""

        def observe(port: int) -> str:
            pipeline(port, f"FLUSHALL;SCRIPT FLUSH;{NO_CACHE}")
            return OF_THE_NODE.sub("", repr(run(port)))

        for _ in range(attempts):
            seen = [observe(port) for port in ports]
            if len(set(seen)) == 1 and "PREEMPTED" not in seen[0]:
                break
        with self.subTest(case):
            self.assertNotRegex(seen[0], "CLUSTERDOWN|PREEMPTED|unknown command|NOSCRIPT")
            self.assertEqual(seen[1:], seen[:1] * len(ports[1:]))

    def compare_tables(self) -> None:
        for row in BLOCKED:
            self.compare(row, lambda port: blocked(port, *row), self.ports)
        for commands in PIPELINES:
            # INFO gives the store only 250 ms, and a follower's replica may lack the last write.
            self.compare(commands, lambda port: pipeline(port, commands), self.ports, attempts=5)

    def test_replies_are_those_of_a_member(self) -> None:
        other = self.begin("redis-7")
        self.compare_tables()
        for commands in PIPELINES_OF_A_STANDBY:
            # A pull is preempted while the leadership moves, and a client then repeats it.
            self.compare(commands, lambda port: pipeline(port, commands), self.ports[:2], 50)
        self.assertRegex(str(ask(self.ports[2], "PARLEY.PULL")), "no node has branches; use MULTI")
        self.check_downloads(other)
        self.check_figures_of_a_cache(other)

    def test_replies_are_those_of_a_member_as_valkey(self) -> None:
        other = self.begin("valkey-9")
        self.compare_tables()
        self.check_downloads(other)
        for port in self.ports[1:]:
            pipeline(port, "SET brief v PX 1")
            commands = "SET k v;INFO stats"
            wait_until("it counts", lambda: figures(port, commands, "expired_keys") != ["0"])
            self.assertGreater(int(str(figures(port, commands, "expired_keys")[0])), 0)

    def check_downloads(self, other: Hosts) -> None:
        """The file has several parts. More downloads follow each other than a node has room for."""
        large = ";".join(f"SETRANGE large{number} 300000 {number}" for number in range(5))
        for port in self.ports[1:]:
            pipeline(port, f"FLUSHALL;{large};HSET h f v;XADD s 1-1 f v;SELECT 2;SET k v")
        expected = download(self.hosts, MEMBER, "member")
        self.assertGreater(len(expected), 1_500_000)
        for _ in range(3):
            self.assertTrue(download(self.hosts, STANDBY, "standby") == expected)
        with ThreadPoolExecutor() as pool:
            files = pool.map(lambda name: download(other, GATEWAY, name), ("one", "two"))
            self.assertTrue(list(files) == [expected, expected])

    def check_figures_of_a_cache(self, other: Hosts) -> None:
        names = ("maxmemory_policy", "used_memory", "used_memory_evictable")
        counters = ("keyspace_hits", "keyspace_misses")
        for hosts, port in ((self.hosts, self.ports[1]), (other, self.ports[2])):
            writes = ";".join(f"SETRANGE c{number} 500000 x" for number in range(20))
            pipeline(port, f"FLUSHALL;SCRIPT FLUSH;{CACHE};SELECT 1;{writes};FLUSHDB")
            pipeline(port, "SELECT 1;SET k v;GET k;GET k;GET absent")
            wait_until("it counts", lambda: figures(port, "INFO stats", *counters) == ["2", "1"])
            self.assertGreater(int(str(figures(port, "INFO stats", "evicted_keys")[0])), 0)
            known = figures(port, "SELECT 1;INFO memory", *names)
            self.assertEqual(known, ["allkeys-lfu", "98", "98"])
            # Two current reports suffice for a gateway's counters, but a shrunken size needs three.
            wait_until("the sizes are sent", lambda: last_reported(hosts, port, *names) == known)
            for member in hosts.members:
                hosts.kill(member)
            self.assertEqual(figures(port, "SELECT 1;INFO memory", *names), known)
            # Until the node knows that, a transaction waits for the store.
            wait_until("the store is down", lambda: "state:fail" in str(ask(port, "CLUSTER INFO")))
            self.assertEqual(figures(port, "SELECT 1;MULTI;INFO memory;EXEC", *names), known)
            self.assertEqual(ask(port, "CONFIG GET maxmemory-*"), [])
        self.hosts.restart(STANDBY)
        wait_until("it answers", lambda: ask(self.ports[1], "PING") == "PONG")
        unknown = figures(self.ports[1], "INFO", *names, "evicted_keys", "ready")
        self.assertEqual(unknown, [None, None, None, None, "0"])


if __name__ == "__main__":
    run_tests()
