# SPDX-License-Identifier: Apache-2.0
"""Keeps three nodes with 1 GiB of memory and small disks at their default quota.

They serve random commands, scripts and exports, and are rebuilt in turn. The campaign fails if a
node dies, if the replicas differ, or if resident memory or disk use do not level off.
"""

import argparse
import itertools
import os
import re
import shutil
import statistics
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

from limits_load import MIB, Load
from servers import Parley, ask, running, wait_until

MEMORY_LIMIT = 1024 * MIB
NODES = range(3)
GROWTH_MAX = 1.1
# These rounds write more than the leader keeps of its log in memory.
ROUNDS_PER_OPERATION = 4


class LimitedNodes(Parley):
    """Each node has a limited address space, and a tmpfs for its data."""

    def __init__(self, build: Path, backend: str, disk_mib: int) -> None:
        super().__init__(build)
        self.use_backend(backend)
        self.disks = [self.folder / "data" / f"r{index}" for index in NODES]
        for disk in self.disks:
            disk.mkdir()
            options = f"size={disk_mib}m,mode=700"
            subprocess.run(["mount", "-t", "tmpfs", "-o", options, "none", disk], check=True)

    def command(self, index: int) -> list[str]:
        return ["prlimit", f"--as={MEMORY_LIMIT}", "--core=0", *super().command(index)]

    def close(self) -> None:
        subprocess.run(["umount", "--lazy", *self.disks], check=True)
        super().close()

    def erase_disk(self, index: int) -> None:
        subprocess.run(["find", self.disks[index], "-mindepth", "1", "-delete"], check=True)

    def info(self, index: int, field: str) -> int:
        found = re.search(rf"\n{field}:(\d+)", str(ask(self.ports[index], "INFO memory")))
        return int(found[1]) if found else 0

    def memory_mib(self, index: int, field: str) -> int:
        status = Path(f"/proc/{self.processes[index].pid}/status").read_text()
        found = re.search(rf"{field}:\s*(\d+)", status)
        return int(found[1]) // 1024 if found else 0

    def cpu_seconds(self) -> float:
        """Includes this script and the processes that have ended."""
        stats = [Path(f"/proc/{each.pid}/stat").read_text() for each in self.processes.values()]
        ticks = sum(int(field) for stat in stats for field in stat.split(")")[-1].split()[11:13])
        return ticks / os.sysconf("SC_CLK_TCK") + sum(os.times()[:4])

    def run_objects(self, verb: str, *arguments: str) -> None:
        """Repeats `parley objects VERB` until it succeeds, because a node may be catching up."""
        command = [self.program, "objects", verb, str(self.deployment), "kv", *arguments]
        deadline = time.monotonic() + 300
        while (done := subprocess.run(command, capture_output=True, text=True)).returncode != 0:
            output = f"parley objects {verb}: {done.stdout}{done.stderr}"
            if "differ" in output or time.monotonic() > deadline or not self.processes:
                raise RuntimeError(output)
            if verb != "verify":
                print("repeating", output.strip(), flush=True)
            time.sleep(5)


class Campaign:
    def __init__(self, nodes: LimitedNodes, options: argparse.Namespace) -> None:
        self.nodes = nodes
        self.options = options
        self.began = time.monotonic()
        self.serving = set(NODES)
        self.operations: Counter[str] = Counter()
        self.peaks = {"VmHWM": 0, "VmPeak": 0}
        self.resident: list[int] = []
        self.disk: list[int] = []
        self.background = ThreadPoolExecutor(1)
        self.load = Load(options.seed, lambda: [nodes.ports[i] for i in self.serving], self.pace)

    def pace(self) -> None:
        if exits := self.nodes.exits():
            raise RuntimeError(exits)
        due = self.began + self.nodes.cpu_seconds() / self.options.cores
        time.sleep(min(max(due - time.monotonic(), 0), 1))

    def run_round(self) -> None:
        self.load.run_round()
        self.pace()
        nodes = self.nodes
        self.resident.append(max(nodes.memory_mib(index, "VmRSS") for index in nodes.processes))
        self.disk.append(max(shutil.disk_usage(disk).used for disk in nodes.disks) // MIB)
        for field, index in itertools.product(self.peaks, nodes.processes):
            self.peaks[field] = max(self.peaks[field], nodes.memory_mib(index, field))

    def run_under_load(self, verb: str, *arguments: str) -> None:
        task: Future[None] = self.background.submit(self.nodes.run_objects, verb, *arguments)
        while not task.done():
            self.run_round()
        task.result()

    def export(self, name: str) -> str:
        self.run_under_load("export", str(self.nodes.folder / name))
        (self.nodes.folder / name).unlink()
        return "export"

    def rebuild(self, erases: bool) -> str:
        """A node that keeps its disk receives the snapshot while it holds its old state."""
        index = self.load.random.choice(NODES)
        self.serving.remove(index)
        with self.nodes.killed(index):
            if erases:
                self.nodes.erase_disk(index)
            for _ in range(ROUNDS_PER_OPERATION):
                self.run_round()
        self.run_under_load("verify")
        self.serving.add(index)
        return "rebuild from an empty disk" if erases else "restart with old data"

    def run(self) -> None:
        self.load.fill()
        quota = self.nodes.info(0, "maxmemory")
        print(f"the quota of {quota // MIB} MiB is full after {self.elapsed()} s", flush=True)
        if 3 * quota < MEMORY_LIMIT:
            raise RuntimeError("the default quota is less than a third of the memory limit")
        steps: list[Callable[[], str]] = [
            lambda: self.export("export.state"),
            lambda: self.rebuild(erases=False),
            lambda: self.export("export.rdb"),
            # On the other backends, a node that has lost its disk needs a new name.
            lambda: self.rebuild(erases=self.options.backend == "multi_paxos"),
        ]
        print("time (s)  resident (MiB)  disk (MiB)  after")
        for step in itertools.cycle(steps):
            name = step()
            self.operations[name] += 1
            for _ in range(ROUNDS_PER_OPERATION):
                self.run_round()
            print(f"{self.elapsed():8}{self.resident[-1]:16}{self.disk[-1]:12}  {name}", flush=True)
            if self.elapsed() >= self.options.seconds and self.operations.total() >= len(steps):
                break
        self.run_under_load("verify")

    def elapsed(self) -> int:
        return round(time.monotonic() - self.began)

    def report(self) -> bool:
        cores = self.nodes.cpu_seconds() / self.elapsed()
        print(f"{self.elapsed()} s on {cores:.2f} cores, {self.load.sent_bytes // MIB} MiB sent")
        for title, counts in ("replies", self.load.outcomes), ("operations", self.operations):
            print(f"{title}:", ", ".join(f"{name} {count}" for name, count in counts.most_common()))
        print("peak: {VmHWM} MiB resident, {VmPeak} MiB of address space".format(**self.peaks))
        memory_is_level = levels_off("median resident memory", self.resident, statistics.median)
        # Disk use rises and falls with each snapshot, so its peaks are compared.
        return levels_off("highest disk use", self.disk, max) and memory_is_level


def levels_off(what: str, samples: list[int], measure: Callable[[list[int]], float]) -> bool:
    size = len(samples) // 3
    first, second, last = map(measure, (samples[:size], samples[size:-size], samples[-size:]))
    is_level = last <= GROWTH_MAX * max(first, second)
    verdict = "levels off" if is_level else "STILL GROWS"
    print(f"{what} in each third of the run: {first:.0f}, {second:.0f}, {last:.0f} MiB: {verdict}")
    return is_level


def enter_mount_namespace() -> None:
    if "PARLEY_OWN_MOUNTS" not in os.environ:
        os.environ["PARLEY_OWN_MOUNTS"] = "1"
        as_root = [] if os.geteuid() == 0 else ["--map-root-user"]
        os.execvp("unshare", ["unshare", *as_root, "--mount", sys.executable, "-B", *sys.argv])


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    backends = ["multi_paxos", "chain", "primary_backup", "vertical_paxos"]
    parser.add_argument("--build", type=Path, default="build", help="has bin/parley and plugins/")
    parser.add_argument("--seconds", type=int, default=1800, help="the least duration (1800)")
    parser.add_argument("--backend", choices=backends, default=backends[0])
    parser.add_argument("--disk", type=int, default=1280, help="MiB for each node (1280)")
    parser.add_argument("--cores", type=float, default=0.5, help="the average CPU use (0.5)")
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    if min(options.seconds, options.disk, options.cores) <= 0:
        parser.error("--seconds, --disk and --cores must be positive")
    enter_mount_namespace()
    try:
        with running(nodes := LimitedNodes(options.build, options.backend, options.disk)):
            wait_until("the store has collections", lambda: ask(nodes.ports[0], "LLEN a") == "0")
            campaign = Campaign(nodes, options)
            campaign.run()
            if not campaign.report():
                raise RuntimeError("memory or disk use did not level off")
    except (RuntimeError, OSError, subprocess.CalledProcessError) as error:
        print(f"FAILED: {error}", file=sys.stderr)
        return 1
    print("passed: no node died, and the replicas are equal")
    return 0


if __name__ == "__main__":
    sys.exit(main())
