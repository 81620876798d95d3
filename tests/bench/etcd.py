# SPDX-License-Identifier: Apache-2.0
"""Compares three nodes of `parley start --api etcd` with three of etcd, and measures their pauses.

`./dev bench etcd` puts tests/compatibility on the path. h2load sends the gRPC requests.
"""

import argparse
import contextlib
import itertools
import json
import os
import re
import socket
import statistics
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from etcd_servers import EtcdStore, Gateway, Programs, encoded, find_program
from servers import HOST, wait_until

VALUE = "v" * 1000
KEYS = 48_000
BATCH = 100
FIRST_KEY = "/pods/0000000"


def field(tag: int, value: int | str | bytes) -> bytes:
    def varint(number: int) -> bytes:
        if number < 128:
            return bytes([number])
        return bytes([number % 128 + 128]) + varint(number >> 7)

    if isinstance(value, int):
        return varint(tag << 3) + varint(value)
    content = value.encode() if isinstance(value, str) else value
    return varint(tag << 3 | 2) + varint(len(content)) + content


PUT = field(1, FIRST_KEY) + field(2, VALUE)
PAGE = field(1, "/pods/") + field(2, "/pods0") + field(3, 500)
EXISTS = field(1, 1) + field(2, 0) + field(3, FIRST_KEY) + field(4, 0)
TXN = field(1, EXISTS) + field(2, field(2, PUT))
# Each has a name, a method, a request, how many are sent, how many at once, and the target.
LOADS = [
    ("a lone put", "Put", PUT, 1_000, 1, 0.8),
    ("a put, 64 at once", "Put", PUT, 20_000, 64, 0.3),
    ("a transaction, 64 at once", "Txn", TXN, 20_000, 64, 0.3),
    ("a linearizable get, 64 at once", "Range", field(1, FIRST_KEY), 40_000, 64, 0.15),
    ("a page of 500", "Range", PAGE, 300, 1, 0.1),
    ("a page of 500 in the past", "Range", PAGE + field(4, 1 + KEYS // BATCH), 300, 1, 0.1),
]


class Cluster:
    """Three servers, by their ports."""

    def __init__(self, programs: Programs, pids: dict[int, int]) -> None:
        self.programs = programs
        self.pids = pids
        self.leader = 0
        wait_until("a node leads", self.find_leader)

    def find_leader(self) -> bool:
        for port in self.pids:
            with contextlib.suppress(OSError):
                status = Gateway(port).call("maintenance/status", {})
                if "leader" in status and status["leader"] == status["header"]["member_id"]:
                    self.leader = port
        return self.leader != 0

    def cpu_seconds(self) -> float:
        stats = [Path(f"/proc/{pid}/stat").read_text() for pid in self.pids.values()]
        ticks = sum(int(each) for text in stats for each in text.rsplit(")")[1].split()[11:13])
        return ticks / os.sysconf("SC_CLK_TCK")

    def mebibytes(self) -> float:
        pages = [Path(f"/proc/{pid}/statm").read_text().split()[1] for pid in self.pids.values()]
        return max(map(int, pages)) * os.sysconf("SC_PAGE_SIZE") / 2**20

    def fill(self, count: int) -> int:
        """Returns the revision."""
        gateway, value = Gateway(self.leader), encoded(VALUE)
        for first in range(0, count, BATCH):
            puts = [{"request_put": {"key": encoded(f"/pods/{number:07}"), "value": value}}
                    for number in range(first, first + BATCH)]
            reply = gateway.call("kv/txn", {"success": puts})
            if "code" in reply:
                raise RuntimeError(reply["message"])
        return int(reply["header"]["revision"])

    def load(self, method: str, request: bytes, count: int, at_once: int) -> float:
        """Returns the microseconds of CPU time for each request."""
        (self.programs.folder / "body").write_bytes(len(request).to_bytes(5, "big") + request)
        clients = min(at_once, 8)
        before = self.cpu_seconds()
        report = self.programs.run(
            "h2load", f"-n{count}", f"-c{clients}", f"-m{at_once // clients}", "-dbody",
            "-Hcontent-type: application/grpc", "-Hte: trailers",
            f"http://{HOST}:{self.leader}/etcdserverpb.KV/{method}").stdout
        # A failed call has no message.
        received = re.search(r"\((\d+)\) data", report)
        if not received or int(received[1]) < 20 * count:
            raise RuntimeError(report)
        return (self.cpu_seconds() - before) / count * 1e6

    def load_compacted(self) -> float:
        """Without the compaction, each run would write larger snapshots than the one before."""
        gateway = Gateway(self.leader)
        revision = gateway.call("kv/range", {"key": encoded(FIRST_KEY)})["header"]["revision"]
        gateway.call("kv/compaction", {"revision": revision, "physical": True})
        return self.load("Put", PUT, 50_000, 64)

    def longest_wait(self, port: int, action: Callable[[], object]) -> float:
        """The longest time between two successful puts of one client, while the action runs."""
        times: list[float] = []
        stop = threading.Event()

        def write() -> None:
            gateway = Gateway(port)
            while not stop.wait(0.005):
                if "header" in gateway.call("kv/put", {"key": encoded("probe")}):
                    times.append(time.monotonic())

        writer = threading.Thread(target=write, daemon=True)
        writer.start()
        wait_until("the client writes", lambda: len(times) > 0)
        action()
        done = len(times)
        wait_until("the client writes again", lambda: len(times) > done + 20)
        stop.set()
        writer.join()
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def pause_at_failover(self) -> float:
        follower = min(set(self.pids) - {self.leader})
        return self.longest_wait(follower, lambda: os.kill(self.pids[self.leader], 9))


@contextlib.contextmanager
def parley_cluster(build: Path, backend: str) -> Iterator[Cluster]:
    with contextlib.closing(EtcdStore(build)) as store:
        store.begin("--nodes", "3", "--backend", backend)
        yield Cluster(store, {store.port_of[node]: pid for node, pid in store.pids.items()})


@contextlib.contextmanager
def etcd_cluster(build: Path) -> Iterator[Cluster]:
    with contextlib.closing(Programs(build)) as programs:
        peers = {programs.reserve_port(): programs.reserve_port() for _ in range(3)}
        members = ",".join(f"n{port}=http://{HOST}:{peer}" for port, peer in peers.items())
        pids = {}
        for port, peer in peers.items():
            url, peer_url = f"http://{HOST}:{port}", f"http://{HOST}:{peer}"
            pids[port] = programs.spawn(
                f"n{port}", find_program(build, "etcd"), "--name", f"n{port}",
                "--listen-client-urls", url, "--advertise-client-urls", url, "--listen-peer-urls",
                peer_url, "--initial-advertise-peer-urls", peer_url,
                "--initial-cluster", members).pid
        yield Cluster(programs, pids)


def figures_of(cluster: Cluster) -> list[float]:
    cluster.fill(KEYS)
    memory = cluster.mebibytes()
    return [*(cluster.load(*load[1:5]) for load in LOADS), memory, cluster.pause_at_failover()]


def compare(build: Path, backend: str) -> None:
    with etcd_cluster(build) as cluster:
        theirs = figures_of(cluster)
    with parley_cluster(build, backend) as cluster:
        ours = figures_of(cluster)
    rows = [(f"CPU for {load[0]} (us)", str(load[5])) for load in LOADS]
    rows += [("memory of a node (MiB)", "1.2"), ("pause when the leader is killed (s)", "1 s")]
    print(f"{'':44}{'etcd':>10}{'Parley':>10}{'ratio':>8}{'target':>8}")
    for (name, target), their, our in zip(rows, theirs, ours, strict=True):
        print(f"{name:44}{their:10.1f}{our:10.1f}{our / their:8.2f}{target:>8}", flush=True)


def measure_watches(build: Path, backend: str) -> None:
    """The client of the watches reads only their creations."""
    idle = [{"key": encoded(f"/idle/{n}/"), "range_end": encoded(f"/idle/{n}0")}
            for n in range(10_000)]
    with parley_cluster(build, backend) as cluster:
        for name, watches in (("10,000 idle watches", idle),
                              ("one unread watch", [{"key": encoded(FIRST_KEY)}])):
            body = "".join(json.dumps({"create_request": each}) for each in watches)
            ratios = []
            for _ in range(5):
                alone = cluster.load_compacted()
                with socket.create_connection((HOST, cluster.leader)) as client:
                    client.sendall(f"POST /v3/watch HTTP/1.1\r\nContent-Length: {len(body)}\r\n\r\n"
                                   f"{body}".encode())
                    created = (line for line in client.makefile("rb") if b'"created"' in line)
                    if len(list(itertools.islice(created, len(watches)))) < len(watches):
                        raise RuntimeError("the watches were not created")
                    ratios.append(cluster.load_compacted() / alone)
                    del created
            print(f"CPU for a put beside {name}: {statistics.median(ratios):.2f} (target 1.1)")


def measure_stalls(build: Path, backend: str, keys: int) -> None:
    with parley_cluster(build, backend) as cluster:
        cluster.fill(keys)
        revisions = []
        for name, action in (
                ("overwrites and snapshots", lambda: revisions.append(cluster.fill(keys))),
                ("a compaction", lambda: Gateway(cluster.leader).call(
                    "kv/compaction", {"revision": revisions[0], "physical": True}))):
            waited = cluster.longest_wait(cluster.leader, action)
            print(f"longest wait during {name}: {waited * 1000:.0f} ms (target 100)", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, default=Path("build"))
    parser.add_argument("--backend", default="multi_paxos")
    parser.add_argument("--keys", type=int, default=1_000_000, help="of 1 KB, for `stalls`")
    parser.add_argument("--only", choices=["compare", "watches", "stalls"])
    options = parser.parse_args()
    if options.only in (None, "compare"):
        compare(options.build, options.backend)
    if options.only in (None, "watches"):
        measure_watches(options.build, options.backend)
    if options.only in (None, "stalls"):
        measure_stalls(options.build, options.backend, options.keys)


if __name__ == "__main__":
    main()
