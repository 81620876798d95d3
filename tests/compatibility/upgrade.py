#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Upgrades a loaded cluster node by node, and checks that no acknowledged write is lost."""

import argparse
import itertools
import subprocess
import sys
import threading
from pathlib import Path

from servers import Parley, ask, running, wait_until

WRITES_PER_STEP = 300


class MixedCluster(Parley):
    """Each node runs the program and the plugins of its own build."""

    def __init__(self, build: Path, backend: str) -> None:
        super().__init__(build)
        self.builds = [build.resolve()] * len(self.ports)
        lines = self.deployment.read_text().splitlines(keepends=True)
        text = "".join(line for line in lines if not line.startswith("plugins"))
        self.deployment.write_text(text)
        self.use_backend(backend)

    def command(self, index: int) -> list[str]:
        return [str(self.builds[index] / "bin" / "parley"), *super().command(index)[1:]]

    def replace(self, index: int, build: Path) -> None:
        process = self.processes.pop(index)
        process.terminate()
        if process.wait() != 0:
            raise RuntimeError(f"r{index} stopped with status {process.returncode}")
        self.builds[index] = build.resolve()
        self.start(index)

    def has_equal_replicas(self) -> bool:
        command = [self.command(0)[0], "objects", "verify", str(self.deployment), "kv"]
        output = subprocess.run(command, capture_output=True, text=True).stdout
        if "differ" in output:
            raise RuntimeError(output)
        return "r0, r1, r2 are equal" in output


class Writer(threading.Thread):
    """Appends increasing numbers to its own list, through one node."""

    def __init__(self, port: int) -> None:
        super().__init__(daemon=True)
        self.port = port
        self.acknowledged: list[int] = []
        self.stopping = threading.Event()
        self.start()

    def run(self) -> None:
        for number in itertools.count():
            succeeded = str(ask(self.port, f"RPUSH {self.port} {number}")).isdigit()
            if succeeded:
                self.acknowledged.append(number)
            if self.stopping.wait(0 if succeeded else 0.01):
                return

    def await_progress(self) -> None:
        wanted = len(self.acknowledged) + WRITES_PER_STEP
        wait_until("writes succeed", lambda: len(self.acknowledged) >= wanted)

    def is_stored_at(self, port: int) -> bool:
        stored = ask(port, f"LRANGE {self.port} 0 -1")
        wanted = [str(number) for number in self.acknowledged]
        known = set(wanted)
        return isinstance(stored, list) and [each for each in stored if each in known] == wanted


def upgrade(old: Path, new: Path, backend: str) -> bool:
    cluster = MixedCluster(old, backend)
    with running(cluster):
        writers = [Writer(port) for port in cluster.ports]
        # The second node is also rolled back once, which must work until the last one is upgraded.
        for index, build in [(2, old), (0, new), (1, new), (1, old), (1, new), (2, new)]:
            cluster.replace(index, build)
            for writer in writers:
                writer.await_progress()
        wait_until("the replicas are equal", cluster.has_equal_replicas)
        for writer in writers:
            writer.stopping.set()
            writer.join()
        is_whole = all(writer.is_stored_at(port) for writer in writers for port in cluster.ports)
    count = sum(len(writer.acknowledged) for writer in writers)
    verdict = "all are stored once and in order" if is_whole else "SOME ARE LOST OR REPEATED"
    print(f"{backend}: {count} acknowledged writes; {verdict}", flush=True)
    return is_whole


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", type=Path, help="build folder of the previous release")
    parser.add_argument("new", type=Path, help="build folder of this source")
    arguments = parser.parse_args()
    results = [upgrade(arguments.old, arguments.new, each) for each in ("multi_paxos", "chain")]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
