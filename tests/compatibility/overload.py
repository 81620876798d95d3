# SPDX-License-Identifier: Apache-2.0
"""Measures three nodes at ten times the load that saturates their links or the processor.

Each workload doubles its clients until the throughput stops rising. Ten times that number of
clients must get 0.8 of the peak, with no error reply, no election and no node that is not ready.
"""

import argparse
import asyncio
import os
import re
import resource
import subprocess
import sys
import time
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

from servers import HOST, Parley, as_map, ask, running

SHARE_MIN = 0.8
IN_NAMESPACE = "PARLEY_OVERLOAD_NAMESPACE"
FILL = "for i = 1, 5000 do redis.call('ZADD', 'board', i, i) end"


def encode(*words: str) -> bytes:
    return (f"*{len(words)}\r\n" + "".join(f"${len(w)}\r\n{w}\r\n" for w in words)).encode()


@dataclass(frozen=True)
class Workload:
    request: bytes
    has_slow_links: bool
    pipeline: int = 1
    reply_lines: int = 1


WORKLOADS = {
    "set_10kB": Workload(encode("SET", "k", "x" * 10_000), True),
    "set_400kB": Workload(encode("SET", "k", "x" * 400_000), True),
    "set_3MB": Workload(encode("SET", "k", "x" * 3_000_000), True),
    "get_400kB": Workload(encode("GET", "large"), True, reply_lines=2),
    "set_pipelined": Workload(encode("SET", "k", "x" * 100), False, pipeline=64),
    "zunionstore": Workload(encode("ZUNIONSTORE", "sum", "1", "board"), False),
    "script": Workload(encode("EVAL", "for i = 1, 200000 do end return 1", "0"), False),
}


@dataclass
class Tally:
    acknowledged: int = 0
    is_over: bool = False
    faults: Counter[str] = field(default_factory=Counter)


def enter_namespace() -> None:
    """Restarts the program in a network namespace of its own."""
    if IN_NAMESPACE not in os.environ:
        unshare = ["unshare", "--net", "--map-root-user", sys.executable, "-B", *sys.argv]
        os.execvpe(unshare[0], unshare, {**os.environ, IN_NAMESPACE: "1"})
    os.environ["PATH"] += ":/usr/sbin"
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))


def limit_links(nodes: Parley, mbit: int) -> None:
    """Limits what each node receives from its peers. Clients are not limited."""
    lines = ["qdisc add dev lo root handle 1: htb"]
    ports = re.findall(r'address = "[\d.]+:(\d+)"', nodes.deployment.read_text())
    for number, port in enumerate(ports, 1):
        lines += [
            f"class add dev lo parent 1: classid 1:{number} htb rate {mbit}mbit quantum 65536",
            f"filter add dev lo parent 1: u32 match ip dport {port} 0xffff flowid 1:{number}",
        ]
    subprocess.run(["tc", "-batch", "-"], input="\n".join(lines) + "\n", text=True, check=True)


async def run_client(port: int, workload: Workload, tally: Tally) -> None:
    reader, writer = await asyncio.open_connection(HOST, port)
    while not tally.is_over:
        writer.write(workload.request * workload.pipeline)
        lines = workload.pipeline * workload.reply_lines
        while lines > 0:
            received = await reader.read(1 << 20)
            if not received or b"-" in received:
                error = received.partition(b"-")[2].partition(b"\r")[0].decode()
                tally.faults[error or "the connection was closed"] += 1
                return writer.close()
            lines -= received.count(b"\n")
        tally.acknowledged += workload.pipeline
    writer.close()


async def measure(
    nodes: Parley, workload: Workload, clients: int, seconds: float, faults: Counter[str]
) -> float:
    """Returns the acknowledged commands per second. The clients spread over the nodes."""
    tally = Tally(faults=faults)
    load = asyncio.gather(
        *(run_client(nodes.ports[i % len(nodes.ports)], workload, tally) for i in range(clients))
    )
    await asyncio.sleep(seconds / 4)
    began, before = time.monotonic(), tally.acknowledged
    while time.monotonic() < began + seconds:
        await asyncio.sleep(0.25)
        for port in nodes.ports:
            status = as_map(await asyncio.to_thread(ask, port, "PARLEY.STATUS"))
            if status.get("unready_because"):
                faults[f"not ready: {status['unready_because']}"] += 1
    rate = (tally.acknowledged - before) / (time.monotonic() - began)
    tally.is_over = True
    await load
    return rate


def leadership(nodes: Parley) -> str:
    status = as_map(ask(nodes.ports[nodes.leader()], "PARLEY.STATUS"))
    return f"{status['owner']} in epoch {status['epoch']} at time {status['time']}"


def run_workload(nodes: Parley, name: str, options: argparse.Namespace) -> bool:
    workload = WORKLOADS[name]
    faults: Counter[str] = Counter()
    ask(nodes.ports[0], f'EVAL "{FILL}" 0')
    ask(nodes.ports[0], "SETRANGE large 400000 x")
    leader = leadership(nodes)
    # A run must have enough requests for its rate to mean something.
    seconds = options.seconds * max(1, len(workload.request) // 1_000_000)

    def rate_of(clients: int, length: float) -> float:
        return asyncio.run(measure(nodes, workload, clients, length, faults))

    clients, peak = 3, rate_of(3, seconds)
    while True:
        clients, lower = 2 * clients, peak
        peak = max(peak, rate_of(clients, seconds))
        if peak <= 1.1 * lower:
            break
    share = rate_of(options.factor * clients, 3 * seconds) / max(peak, 1e-9)
    if leadership(nodes) != leader:
        faults[f"an election: {leader}, then {leadership(nodes)}"] += 1
    links = f"{options.mbit} Mbit/s" if workload.has_slow_links else "loopback"
    print(f"{name:14} {links:>11} {clients:8} {peak:10.1f} {share:10.2f}", flush=True)
    for fault, count in faults.items():
        print(f"  {count} x {fault}")
    return share >= SHARE_MIN and not faults


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev bench overload", description=__doc__)
    parser.add_argument("--build", type=Path, default=Path("build"))
    parser.add_argument("--backend", default="multi_paxos")
    parser.add_argument("--only", action="append", choices=WORKLOADS)
    parser.add_argument("--seconds", type=float, default=2, help="of each step up to saturation")
    parser.add_argument("--factor", type=int, default=10, help="of the overload")
    parser.add_argument("--mbit", type=int, default=100, help="the rate of the slow links")
    options = parser.parse_args()
    enter_namespace()
    print(f"{'workload':14} {'links':>11} {'clients':>8} {'peak/s':>10} {'overloaded':>10}")
    passed = []
    for name in options.only or WORKLOADS:
        nodes = Parley(options.build)
        nodes.use_backend(options.backend)
        with running(nodes):
            if WORKLOADS[name].has_slow_links:
                limit_links(nodes, options.mbit)
            passed.append(run_workload(nodes, name, options))
            if WORKLOADS[name].has_slow_links:
                subprocess.run(["tc", "qdisc", "del", "dev", "lo", "root"], check=True)
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
