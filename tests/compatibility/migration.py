# SPDX-License-Identifier: Apache-2.0
"""Moves a loaded server into three Parley nodes with `parley objects import --follow`.

Meanwhile the link to the server breaks and the cluster's leader is killed. The run passes if the
command finds both sides equal, and the cluster has counted each write once.
"""

import argparse
import random
import signal
import socket
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from servers import HOST, Parley, Redis, ask, read_reply, running, wait_until

# {a} and {b} are small numbers, {key} is one of the initial keys, and {ms} is a short lifetime. A
# server refuses the commands that it does not have.
WRITES = """SET {key} {ms}
APPEND {key} x
PEXPIRE {key} {ms}
SET s{a} {b} PX {ms}
INCR s{a}
INCRBYFLOAT f{a} 0.{ms}
PERSIST s{a}
RENAME s{a} s{b}
COPY s{a} s{b} DB 1 REPLACE
MSETEX 2 s{a} 1 s{b} 2 NX PX {ms}
RPUSH l{a} {ms}
LMOVE l{a} l{b} LEFT RIGHT
PEXPIRE l{a} {ms}
PEXPIRE l{a} 9999999
HINCRBY h{a} f{b} 1
HPEXPIRE h{a} {ms} FIELDS 1 f{b}
HSETEX h{a} EX 9999 FIELDS 1 f{b} 1
HPERSIST h{a} FIELDS 1 f{b}
SADD e{a} {ms} m{b}
SPOP e{a}
ZINCRBY z{a} 0.{ms} m{b}
ZPOPMIN z{a}
GEOADD g{a} {a}.{ms} {b} m{b}
PFADD p{a} {key}
PFCOUNT p{a}
XADD x{a} MAXLEN ~ 100 * f {ms}
XGROUP CREATE x{a} g 0
XREADGROUP GROUP g c{b} COUNT 1 STREAMS x{a} >
XAUTOCLAIM x{a} g c{b} 0 0 COUNT 1
EVAL "redis.call('set', KEYS[1], redis.call('time')[2])" 1 t{a}""".splitlines()


class Source(Redis):
    def __init__(self, program: str) -> None:
        super().__init__()
        self.program = program

    def command(self, index: int) -> list[str]:
        return [self.program, *super().command(index)[1:], "--repl-diskless-sync-delay", "0"]


def write(port: int, keys: int, rate: int, stop: threading.Event) -> int:
    """Returns how often it has incremented the key `rounds`."""
    draw = random.Random(1)
    rounds = 0
    with socket.create_connection((HOST, port)) as connection:
        replies = connection.makefile("rb")
        while not stop.wait(0.01):
            lines = ["INCR rounds"] + [
                line.format(
                    a=draw.randrange(20),
                    b=draw.randrange(20),
                    key=f"key:{draw.randrange(keys)}",
                    ms=draw.randrange(1, 2000),
                )
                for line in draw.choices(WRITES, k=rate // 100)
            ]
            connection.sendall("".join(line + "\r\n" for line in lines).encode())
            for _ in lines:
                read_reply(replies)
            rounds += 1
    return rounds


def migrate(port: int, cluster: Parley, options: argparse.Namespace) -> bool:
    if ask(port, f"DEBUG POPULATE {options.keys} key 100") != "OK":
        raise RuntimeError("the server could not create the keys")
    command = [cluster.program, "objects", "import", str(cluster.deployment), "kv", "--replace"]
    command += ["--follow", f"redis://{HOST}:{port}"]
    stop = threading.Event()
    with ThreadPoolExecutor() as pool, subprocess.Popen(command) as follower:
        try:
            writer = pool.submit(write, port, options.keys, options.rate, stop)
            wait_until(
                "the snapshot is imported",
                lambda: follower.poll() or str(ask(cluster.ports[0], "GET rounds")).isdigit(),
                seconds=600,
            )
            time.sleep(options.seconds / 3)
            ask(port, "CLIENT KILL TYPE replica")
            with cluster.killed(cluster.leader()):
                time.sleep(options.seconds / 3)
            time.sleep(options.seconds / 3)
            stop.set()
            rounds = writer.result()
            follower.send_signal(signal.SIGINT)
            return follower.wait() == 0 and ask(cluster.ports[0], "GET rounds") == str(rounds)
        finally:
            stop.set()
            follower.kill()


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev redis migration", description=__doc__)
    parser.add_argument("--build", type=Path, default=Path("build"))
    parser.add_argument("--server", default="build/current_servers/valkey/bin/valkey-server")
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--rate", type=int, default=10_000, help="most commands per second")
    parser.add_argument("--seconds", type=float, default=30, help="of load after the snapshot")
    options = parser.parse_args()
    cluster = Parley(options.build)
    with running(cluster), running(Source(options.server)) as source:
        passed = migrate(source.ports[0], cluster, options)
    print("passed" if passed else "FAILED")
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
