#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Checks that unmodified clients find a healthy node when the leader is killed, cut off or paused.

Each client increments a key of its own. It must continue while the leader is still away, and its
results must keep rising.
"""

import argparse
import contextlib
import importlib.util
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from partitions import PartitionableParley
from servers import Parley, Servers, running, wait_until

LIBRARIES = Path(__file__).resolve().parent / "libraries"
NODE_FOLDERS = ["node_clients", "node_previous_clients"]
# In Cluster mode, node-redis 5 never looks for another node after it has lost a connection.
CLIENTS = [
    f"{library}-{mode}"
    for library in ("redis-py", "ioredis", "ioredis-5", "node-redis")
    for mode in ("sentinel", "cluster")
] + ["node-redis-5-sentinel"]
# `./dev redis failover` installs these. Debian has no Jedis, so it must be in CLASSPATH.
FURTHER_CLIENTS = [
    f"{library}-{mode}"
    for library in ("go-redis", "phpredis", "jedis")
    for mode in ("sentinel", "cluster")
] + ["valkey-glide-cluster"]


def program_of(name: str, build: Path) -> list[str]:
    programs = {
        "redis-py": [sys.executable, str(LIBRARIES / "failover_client.py")],
        "go-redis": [str(build / "go_clients" / "failover_client")],
        "phpredis": ["php", str(LIBRARIES / "failover_client.php")],
        "jedis": ["java", str(LIBRARIES / "FailoverClient.java")],
    }
    return programs.get(name.rpartition("-")[0], ["node", str(LIBRARIES / "failover_client.cjs")])


class Client:
    def __init__(self, name: str, servers: Servers, build: Path) -> None:
        self.name = name
        self.journal = servers.folder / f"{name}.out"
        self.errors = servers.folder / f"{name}.err"
        environment = dict(os.environ)
        if name.startswith(("ioredis-5", "node-redis-5")):
            environment["NODE_PATH"] = environment["NODE_PATH"].split(":")[-1]
        if name.startswith("valkey-glide"):
            environment["NODE_PATH"] += f":{build.resolve()}/node_glide/node_modules"
        if isinstance(servers, PartitionableParley):
            environment["LEADER_IS_CUT_OFF"] = "1"
        with open(self.journal, "wb") as out, open(self.errors, "wb") as errors:
            self.process = subprocess.Popen(
                [*program_of(name, build), name, *map(str, servers.ports)],
                stdout=out,
                stderr=errors,
                env=environment,
            )

    def results(self) -> list[int]:
        return [int(line) for line in self.journal.read_text().split("\n")[:-1]]

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


def await_progress(clients: list[Client], event: str, seconds: float) -> None:
    """One reply can have been on its way, so each client must get three."""
    began = time.monotonic()
    waiting = {client: len(client.results()) + 3 for client in clients}

    def all_continue() -> bool:
        for client, count in list(waiting.items()):
            if len(client.results()) >= count:
                print(f"{event}: {client.name} continues after {time.monotonic() - began:.1f} s")
                del waiting[client]
        return not waiting

    try:
        wait_until(f"all clients continue ({event})", all_continue, seconds)
    finally:
        for client in waiting:
            print(f"{event}: {client.name} is stuck\n{client.errors.read_text()[-600:]}")


@contextlib.contextmanager
def paused(servers: Servers, index: int) -> Iterator[None]:
    servers.processes[index].send_signal(signal.SIGSTOP)
    yield
    servers.processes[index].send_signal(signal.SIGCONT)


def inject(fault: str, servers: Servers) -> contextlib.AbstractContextManager[None]:
    leader = servers.leader()
    if fault == "cut-off" and isinstance(servers, PartitionableParley):
        return servers.cut_off(leader)
    return servers.killed(leader) if fault == "kill" else paused(servers, leader)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    known = CLIENTS + FURTHER_CLIENTS
    add("names", nargs="*", help="of: " + " ".join(known))
    add("--all", action="store_true", help="without names, also run the Go, PHP and Java clients")
    add("--compatibility", help="that key of [resp] (default with --all: valkey-9)")
    add("--build", type=Path, default=Path("build"), help="the folder with bin/ and plugins/")
    add("--faults", nargs="+", choices=["kill", "cut-off", "pause"], default=["kill", "pause"])
    add("--patience", type=float, default=120, help="seconds in which a client must continue")
    options = parser.parse_args()
    if unknown := set(options.names) - set(known):
        parser.error(f"expected one of {' '.join(known)}; found '{min(unknown)}'")
    if not options.names:
        has_jedis = "jedis" in os.environ.get("CLASSPATH", "")
        wanted = known if options.all else CLIENTS
        options.names = [name for name in wanted if has_jedis or not name.startswith("jedis")]
        if options.names != wanted:
            print("Jedis is not run, because CLASSPATH does not name it")
    return options


def main() -> int:
    options = parse_options()
    folders = [options.build.resolve() / name / "node_modules" for name in NODE_FOLDERS]
    search = os.environ.setdefault("NODE_PATH", ":".join(map(str, folders)))
    has_modules = all(Path(folder).exists() for folder in search.split(":"))
    if not has_modules or importlib.util.find_spec("redis") is None:
        print("SKIPPED: the clients are not installed; ./dev test --all installs them")
        return 3
    nodes = (PartitionableParley if "cut-off" in options.faults else Parley)(options.build)
    if options.compatibility:
        nodes.with_resp(f'compatibility = "{options.compatibility}"')
    elif options.all:
        nodes.like_valkey()
    with running(nodes) as servers, contextlib.ExitStack() as stack:
        clients = [
            stack.enter_context(contextlib.closing(Client(name, servers, options.build)))
            for name in options.names
        ]
        await_progress(clients, "start", options.patience)
        for fault in options.faults:
            with inject(fault, servers):
                await_progress(clients, fault, options.patience)
        for client in clients:
            results = client.results()
            if results != sorted(set(results)):
                print(f"{client.name} lost an acknowledged increment: {results}")
                return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
