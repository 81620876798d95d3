# SPDX-License-Identifier: Apache-2.0
"""Overwrites a full store at full speed, during each kind of work that keeps old values.

The nodes have a limited address space. With their default quota, they must apply a transaction that
rewrites all data. They then get the largest quota for small commands. The campaign fails if a node
exits, if the work does not end, or if the replicas differ.
"""

import argparse
import re
import shutil
import socket
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path

from servers import HOST, Parley, ask, read_reply, running, wait_until

MIB = 1 << 20
# With its header, the allocator rounds a value of this size up by a quarter.
VALUE_SIZE = 4096
# The first size grows by a fifth, and the second would grow by half in one allocation. One
# transaction has room for all keys of a full store.
REWRITTEN_SIZES = (10000, 16384)
PATIENCE = 900


def set_byte(key: int, offset: int) -> list[bytes]:
    return [b"SETRANGE", b"key:%012d" % key, b"%d" % offset, b"x"]


class FullStore(Parley):
    def __init__(self, build: Path, memory: int) -> None:
        super().__init__(build)
        self.memory = memory
        self.keys = 0
        self.writer: subprocess.Popen[bytes] | None = None

    def command(self, index: int) -> list[str]:
        return ["prlimit", f"--as={self.memory}", "--core=0", *super().command(index)]

    def close(self) -> None:
        self.stop_writer()
        super().close()

    def metric(self, index: int, name: str) -> float:
        try:
            url = f"http://{HOST}:{self.http_ports[index]}/metrics"
            with urllib.request.urlopen(url, timeout=30) as page:
                return sum(map(float, re.findall(rf"\n{name}\S* (\S+)", page.read().decode())))
        except OSError:
            return 0

    def peak_percent(self) -> int:
        texts = [Path(f"/proc/{each.pid}/status").read_text() for each in self.processes.values()]
        peak = max(int(kib) for text in texts for kib in re.findall(r"VmHWM:\s*(\d+)", text))
        return 100 * 1024 * peak // self.memory

    def pipeline(self, commands: list[list[bytes]]) -> list[str]:
        with socket.create_connection((HOST, self.ports[self.leader()]), PATIENCE) as connection:
            for words in commands:
                bulks = b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)
                connection.sendall(b"*%d\r\n%s" % (len(words), bulks))
            stream = connection.makefile("rb")
            return [str(read_reply(stream)) for _ in commands]

    def fill(self, size: int) -> None:
        """Writes the keys that redis-benchmark draws, until the store refuses one."""
        wait_until("the store has collections", lambda: ask(self.ports[0], "LLEN a") == "0")
        while True:
            keys = range(self.keys, self.keys + 2000)
            replies = self.pipeline([set_byte(n, size - 1) for n in keys])
            self.keys += replies.count(str(size))
            if any(reply.startswith("-OOM") for reply in replies):
                break
        used = self.metric(self.leader(), "parley_kv_memory_used_bytes")
        print(f"the store is full at {used / MIB:.0f} MiB, {used / self.memory:.1%} of a node")

    def restart_empty(self, quota_mib: int | None) -> None:
        """New processes also have new peaks."""
        for index in range(3):
            self.kill(index)
            shutil.rmtree(self.folder / "data" / f"r{index}")
        self.keys = 0
        if quota_mib is not None:
            self.with_resp(f'memory_quota = "{quota_mib}MiB"')
        self.start(0, 1, 2)

    def shrink(self, keys: int) -> None:
        self.stop_writer()
        for first in range(keys, self.keys, 2000):
            self.pipeline([[b"DEL", *(b"key:%012d" % n for n in range(first, first + 2000))]])
        self.keys = keys

    def stop_writer(self) -> None:
        if self.writer:
            self.writer.kill()
            self.writer.wait()

    def await_under_load(self, what: str, condition: Callable[[], object]) -> None:
        """redis-benchmark ends at the first error, such as that of a writer that waited."""

        def is_done() -> bool:
            if exits := self.exits():
                raise RuntimeError(exits)
            if not self.writer or self.writer.poll() is not None:
                load = f"-t set -c 16 -P 16 -n 2000000000 -d {VALUE_SIZE} -r {self.keys - 1}"
                words = ["redis-benchmark", "-p", str(self.ports[self.leader()]), *load.split()]
                null = subprocess.DEVNULL
                self.writer = subprocess.Popen(words, stdout=null, stderr=null)
            time.sleep(0.3)
            return bool(condition())

        wait_until(what, is_done, PATIENCE)

    def run_under_load(self, *words: str) -> tuple[int, str]:
        log = self.folder / "command.log"
        with log.open("wb") as out:
            command = subprocess.Popen([self.program, *words], stdout=out, stderr=out)
        try:
            self.await_under_load(f"parley {words[0]} ends", lambda: command.poll() is not None)
        finally:
            command.kill()
        return command.wait(), log.read_text().strip()


def rewrite(store: FullStore, size: int) -> None:
    """A short transaction makes each replica hold all values twice."""
    commands = [set_byte(key, size - 1) for key in range(1, store.keys)]
    reply = store.pipeline([[b"MULTI"], [b"FLUSHALL"], *commands, [b"EXEC"]])[-1]
    # On a busy machine it outlasts the request's timeout. Each node must still apply it.
    if reply != str(["OK", *[str(size)] * len(commands)]) and not reply.startswith("-UNKNOWN"):
        raise RuntimeError(store.exits() or reply[:200])
    wait_until(
        "each node has applied the transaction",
        lambda: store.exits() or all(ask(port, "EXISTS key:000000000000") == "0"
                                     for port in store.ports),
    )
    if exits := store.exits():
        raise RuntimeError(exits)
    print(f"transaction: rewrote {len(commands)} keys; peak {store.peak_percent()}%", flush=True)


def snapshots(store: FullStore) -> str:
    name = "parley_multi_paxos_compacted_total"
    before = [store.metric(index, name) for index in range(3)]
    store.await_under_load(
        "each node has written a snapshot",
        lambda: all(store.metric(index, name) > count for index, count in enumerate(before)),
    )
    return "written"


def read_state(store: FullStore, verb: str, *arguments: str) -> str:
    """A node may cancel this work while its memory is short. It must then succeed without load."""
    words = ["objects", verb, str(store.deployment), "kv", *arguments]
    status, output = store.run_under_load(*words)
    if status == 0:
        return "finished"
    if "differ" in output:
        raise RuntimeError(output)
    store.stop_writer()
    wait_until(
        f"parley objects {verb} succeeds without load",
        lambda: subprocess.run([store.program, *words], capture_output=True).returncode == 0,
        PATIENCE,
    )
    return f"finished only without load ({output})"


def transfer(store: FullStore, erases: bool) -> str:
    leader = store.leader()
    index = (leader + 1) % 3
    store.kill(index)
    if erases:
        shutil.rmtree(store.folder / "data" / f"r{index}")
    else:
        behind = store.metric(leader, "parley_multi_paxos_compacted_total") + 1
        store.await_under_load(
            "the leader has dropped the follower's log",
            lambda: store.metric(leader, "parley_multi_paxos_compacted_total") >= behind,
        )
    store.launch(index)
    store.await_under_load(
        "the follower has installed a snapshot",
        lambda: store.metric(index, "parley_multi_paxos_image_installed_total") > 0,
    )
    return "installed"


def handover(store: FullStore) -> str:
    """A full store must be refused, and the largest one that the refusal names must move."""
    text = store.deployment.read_text().replace('"multi_paxos"', '"raft"')
    (file := store.folder / "raft.toml").write_text(text)
    words = ["apply", str(file), "--timeout", f"{PATIENCE}s"]
    outcome = ""
    status, output = store.run_under_load(*words)
    if found := re.search(r"two copies of (\d+) MiB, but the object has (\d+) MiB", output):
        outcome = f"refused at {found[2]} MiB; at {found[1]} MiB "
        store.shrink(store.keys * int(found[1]) // (int(found[2]) + 1))
        status, output = store.run_under_load(*words)
    if status == 0:
        return outcome + "moved"
    if "clients wrote faster" not in output:
        raise RuntimeError(output)
    store.stop_writer()
    done = subprocess.run([store.program, *words], capture_output=True, text=True)
    if done.returncode != 0:
        raise RuntimeError(store.exits() or done.stdout + done.stderr)
    return outcome + "moved only without load"


def run(store: FullStore, quota_mib: int) -> None:
    for size in REWRITTEN_SIZES:
        store.fill(size)
        rewrite(store, size)
        store.restart_empty(quota_mib if size == REWRITTEN_SIZES[-1] else None)
    store.fill(VALUE_SIZE)
    steps: dict[str, Callable[[], str]] = {
        "snapshot": lambda: snapshots(store),
        "export": lambda: read_state(store, "export", str(store.folder / "kv.state")),
        "transfer to old data": lambda: transfer(store, erases=False),
        "transfer to an empty disk": lambda: transfer(store, erases=True),
        "comparison": lambda: read_state(store, "verify"),
        "handover": lambda: handover(store),
    }
    for name, step in steps.items():
        began = time.monotonic()
        outcome = step()
        seconds = time.monotonic() - began
        print(f"{name}: {outcome} in {seconds:.0f} s; peak {store.peak_percent()}%", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, default="build", help="has bin/parley and plugins/")
    parser.add_argument("--memory", type=int, default=4096, help="MiB for each node (4096)")
    parser.add_argument("--quota", type=int, default=2253, help="MiB of the larger quota (2253)")
    options = parser.parse_args()
    if options.memory < 1024:
        parser.error("--memory must be at least 1024")
    try:
        with running(store := FullStore(options.build, options.memory * MIB)):
            run(store, options.quota)
    except (RuntimeError, OSError) as error:
        print(f"FAILED: {error}", file=sys.stderr)
        return 1
    print("passed: no node exited, and the replicas are equal")
    return 0


if __name__ == "__main__":
    sys.exit(main())
