# SPDX-License-Identifier: Apache-2.0
"""Measures each backend with 1 to 512 clients, while every node receives at a low rate.

No number of clients may get less than 0.7 of what fewer clients got. `./dev bench thin_links` puts
tests/compatibility on the path.
"""

import argparse
import asyncio
import os
import shutil
import sys
import time
from pathlib import Path

from machines import execute
from overload import Tally, encode, enter_namespace, limit_links
from servers import HOST, Parley, running

SHARE_MIN = 0.7
BYZANTINE = ["pbft", "hotstuff"]
BACKENDS = ["multi_paxos", "raft", "proved_paxos", "chain", "primary_backup", "vertical_paxos",
            "caspaxos", *BYZANTINE]


class Store(Parley):
    """Three replicas that all serve clients, or four Byzantine ones and a gateway."""

    def __init__(self, build: Path, backend: str) -> None:
        super().__init__(build)
        text = self.deployment.read_text().replace("multi_paxos", backend)
        self.count = 5 if backend in BYZANTINE else 3
        if backend in BYZANTINE:
            self.ports = [self.reserve_port()]
            rows = [f'r{index} = {{ address = "{HOST}:{self.reserve_port()}" }}\n'
                    for index in range(self.count)]
            rows[-1] = rows[-1].replace(" }", f', resp = "{HOST}:{self.ports[0]}" }}')
            text = (
                f"{text.partition('[principals]')[0]}[principals]\n{''.join(rows)}"
                '[[non_repudiation]]\nfrom = "*"\nmechanism = "ed25519"\n[[authentication]]'
                + text.partition("[[authentication]]")[2].replace('"r2"]', '"r2", "r3"]')
                + 'clients = "r4"\n'
            )
        self.deployment.write_text(text)
        for earlier in "keys", "data":
            shutil.rmtree(self.folder / earlier, ignore_errors=True)
        execute(self.program, "keys", "gen", self.deployment)

    def start(self, *indexes: int) -> None:
        for index in set(range(self.count)) - set(indexes):
            self.launch(index)
        super().start(*indexes)


async def write_for_ever(port: int, key: str, size: int, tally: Tally) -> None:
    reader, writer = await asyncio.open_connection(HOST, port)
    while not tally.is_over:
        writer.write(encode("SET", key, os.urandom(size // 2).hex()))
        reply = await reader.readline()
        if reply == b"+OK\r\n":
            tally.acknowledged += 1
        else:
            tally.faults[reply.decode().partition(" ")[0] or "closed"] += 1
            await asyncio.sleep(0.1)
    writer.close()


async def measure(store: Store, clients: int, size: int, seconds: float) -> tuple[float, int]:
    """Returns the acknowledged writes per second, and the number of error replies."""
    tally = Tally()
    load = asyncio.gather(
        *(write_for_ever(store.ports[i % len(store.ports)], f"key{i}", size, tally)
          for i in range(clients))
    )
    await asyncio.sleep(seconds / 2)
    began, before = time.monotonic(), tally.acknowledged
    await asyncio.sleep(seconds)
    rate = (tally.acknowledged - before) / (time.monotonic() - began)
    tally.is_over = True
    await load
    return rate, tally.faults.total()


def run_backend(backend: str, options: argparse.Namespace) -> bool:
    cells, peak, lowest = [], 1e-9, 1.0
    store = Store(options.build, backend)
    with running(store):
        limit_links(store, options.mbit)
        for clients in options.clients:
            # Replies come in batches, so a run must last several times as long as a write.
            seconds = max(3, 5 * clients * options.size * 8 / (options.mbit * 1e6))
            rate, errors = asyncio.run(measure(store, clients, options.size, seconds))
            peak = max(peak, rate)
            lowest = min(lowest, rate / peak)
            cells.append(f"{rate:.0f}" + (f" ({errors} errors)" if errors else ""))
        execute("tc", "qdisc", "del", "dev", "lo", "root")
    print(f"| `{backend}` | {' | '.join(cells)} | {lowest:.2f} |", flush=True)
    return lowest >= SHARE_MIN


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev bench thin_links", description=__doc__)
    parser.add_argument("--build", type=Path, default=Path("build"))
    parser.add_argument("--backends", nargs="+", default=BACKENDS)
    parser.add_argument("--clients", type=int, nargs="+", default=[1, 8, 64, 512])
    parser.add_argument("--size", type=int, default=1_000, help="of a value, in bytes")
    parser.add_argument("--mbit", type=int, default=2, help="what each node can receive")
    options = parser.parse_args()
    enter_namespace()
    execute("ip", "link", "set", "lo", "mtu", "1500")
    print(f"| Backend | {' | '.join(map(str, options.clients))} | Lowest share of the peak |")
    print("|---|" + "--:|" * (len(options.clients) + 1))
    passed = [run_backend(backend, options) for backend in options.backends]
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
