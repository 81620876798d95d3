#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs job queues behind the file of `parley config haproxy`, and drops one machine's packets.

Each library must run a new job within ten seconds, whichever node leads, has the connections and
dies. The control leaves out the setting that closes a failed node's connections, and must hang.
The script needs root, and uses only network namespaces of its own.
"""

import argparse
import contextlib
import os
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import redis
from applications import Application, Finding, Run, check_queue, submit
from machines import Machines, connect_machines, isolate
from servers import running, wait_until

PAUSE_SECONDS_MAX = 10
PORT = 6378
QUEUES = {
    "Bull": Application("bull_queue.cjs", check_queue, "bull"),
    "bee-queue": Application("bee_queue.cjs", check_queue, "bee-queue"),
    "redis-py": Application("redis_py_queue.py", check_queue, "redis"),
}


@dataclass
class Trial:
    connected: str  # The leader at the time when the clients connect.
    leader: str  # The leader at the time of the death.
    dead: str
    variant: str = ""  # "reloaded", "no leader" or "control".

    def __str__(self) -> str:
        text = f"clients on {self.connected}, leader {self.leader}, {self.dead} dies"
        return f"{text} ({self.variant})" if self.variant else text


def trials(with_tls: bool) -> Iterator[Trial]:
    for dead, other in ("r1", "r2"), ("r2", "r3"), ("r3", "r1"):
        yield Trial(dead, dead, dead)
        if not with_tls:
            yield Trial(dead, other, dead)
            yield Trial(other, dead, dead)
            yield Trial(other, other, dead)
    if not with_tls:
        yield from (Trial("r1", "r1", "r1", each) for each in ("reloaded", "no leader", "control"))


class Queue:
    """The producer and the worker of one library."""

    def __init__(self, run: Run) -> None:
        self.run = run
        self.producer = run.start("producer")
        run.start("worker")
        self.submitted = 0

    def has_run_one_since(self, first: int) -> bool:
        """Submits another job too."""
        submit(self.producer, range(self.submitted, self.submitted + 1))
        self.submitted += 1
        self.run.count("done")
        return max(map(int, self.run.journal["done"]), default=-1) >= first


def pauses_of(queues: dict[str, Queue], seconds_max: float) -> dict[str, float]:
    """The time until a job runs that is submitted from now on. A queue that hangs is absent."""
    began, firsts = time.monotonic(), {name: each.submitted for name, each in queues.items()}
    pauses: dict[str, float] = {}
    while len(pauses) < len(queues) and time.monotonic() < began + seconds_max:
        for name, queue in queues.items():
            if name not in pauses and queue.has_run_one_since(firsts[name]):
                pauses[name] = time.monotonic() - began
        time.sleep(0.1)
    return pauses


def expect_jobs(queues: dict[str, Queue]) -> None:
    if hung := set(queues) - set(pauses_of(queues, 60)):
        raise Finding(f"{', '.join(hung)} ran no job although all machines work")


def login(machines: Machines) -> "redis.Redis[bytes]":
    return redis.Redis("localhost", PORT, password=machines.password, socket_timeout=10,
                       ssl=bool(machines.certificate), ssl_ca_certs=str(machines.certificate))


def node_of_new_connection(machines: Machines) -> str:
    with contextlib.suppress(redis.RedisError), login(machines) as one:
        return str(one.info("parley")["node"])
    return ""


def await_choice(machines: Machines, node: str) -> None:
    wait_until(f"HAProxy chooses {node}", lambda: node_of_new_connection(machines) == node, 30)


@contextlib.contextmanager
def haproxy(machines: Machines, variant: str) -> Iterator["subprocess.Popen[bytes]"]:
    text = machines.parley("config haproxy")
    if variant == "control":
        text = text.replace(" on-marked-down shutdown-sessions", "")
    if variant == "no leader":  # No node leads an object that does not exist.
        text = text.replace("?leader=kv", "?leader=absent")
    file = machines.folder / "haproxy.cfg"
    file.write_text(text)
    with open(machines.folder / "haproxy.log", "wb") as log:
        # With -dW, a warning about the file is an error.
        with subprocess.Popen(["haproxy", "-W", "-dW", "-f", file], stderr=log) as process:
            try:
                wait_until("HAProxy serves", lambda: node_of_new_connection(machines), 30)
                yield process
            finally:
                process.terminate()


def start_queues(machines: Machines, stack: contextlib.ExitStack) -> dict[str, Queue]:
    with login(machines) as client:
        client.flushall()
        client.execute_command("ACL SETUSER shop on >secret ~* &* +@all")
    os.environ.update(PROXY_PORT=str(PORT), PROXY_CA=str(machines.certificate or ""))
    queues = {}
    for name, application in QUEUES.items():
        # The client of bee-queue reads no `username`.
        user, password = ("", machines.password) if name == "bee-queue" else ("shop", "secret")
        os.environ.update(PROXY_USER=user, PROXY_PASSWORD=password)
        queues[name] = Queue(stack.enter_context(Run(application, machines, f"{name}.")))
    return queues


def exercise(machines: Machines, trial: Trial) -> dict[str, float]:
    machines.move_leader(trial.connected)
    with haproxy(machines, trial.variant) as proxy, contextlib.ExitStack() as stack:
        if trial.variant == "no leader":
            time.sleep(1)  # HAProxy takes every node for the leader until it has checked it.
            trial.connected = trial.dead = node_of_new_connection(machines)
        await_choice(machines, trial.connected)
        queues = start_queues(machines, stack)
        expect_jobs(queues)
        expect_jobs(queues)  # The jobs that have piled up during the start would prolong the pause.
        if trial.leader != trial.connected and trial.variant != "no leader":
            with login(machines) as kept:
                before = kept.client_id()
                machines.move_leader(trial.leader)
                await_choice(machines, trial.leader)
                expect_jobs(queues)
                if kept.client_id() != before:
                    raise Finding("a change of the leader closed a connection")
        if trial.variant == "reloaded":
            proxy.send_signal(signal.SIGUSR2)
        with machines.dead(trial.dead):
            pauses = pauses_of(queues, PAUSE_SECONDS_MAX)
    return pauses


def test(machines: Machines, trial: Trial) -> bool:
    try:
        pauses = exercise(machines, trial)
        passed = len(pauses) == (0 if trial.variant == "control" else len(QUEUES))
        result = ", ".join(
            f"{name} {pauses[name]:.1f} s" if name in pauses else f"{name} hangs" for name in QUEUES
        )
    except (Finding, TimeoutError) as finding:
        passed, result = False, str(finding)
    security = "TLS" if machines.certificate else "TCP"
    print(f"{'ok' if passed else 'FAILED'}: {security}, {trial}: {result}", flush=True)
    logs = [*machines.folder.glob("*.log"), *machines.folder.glob("*.journal")]
    for log in [] if passed else sorted(logs):
        lines = log.read_text(errors="replace").splitlines()
        print("---", log.name)
        print(*[line for line in lines if not line.startswith(("ack", "done"))][-10:], sep="\n")
    return passed


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--build", type=Path, default=Path("build"), help="the folder with bin/")
    build = parser.parse_args().build.resolve()
    isolate()
    os.environ["NODE_PATH"] = f"{build}/node_clients/node_modules:{build}/node_queues/node_modules"
    os.environ["PYTHONDONTWRITEBYTECODE"] = "1"
    results: list[bool] = []
    with tempfile.TemporaryDirectory() as folder:
        connect_machines(Path(folder))
        for with_tls in False, True:
            machines = Machines(build, with_tls)
            with running(machines):
                results += [test(machines, trial) for trial in trials(with_tls)]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
