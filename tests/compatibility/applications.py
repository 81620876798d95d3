#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs unmodified client libraries against three Parley nodes, and kills the leader three times.

Each program of libraries/ finds the store through Sentinel, at the ports in $SENTINEL_PORTS. It
reads task numbers from its standard input, retries each task until it succeeds, and appends
lines to the file $JOURNAL:

  acknowledged TASK   the library reported success
  done TASK           a worker ran the job
  held FROM TO        the program held the lock during this time, within the lock's TTL
  counted VALUE       an increment returned this value
  error TEXT          an attempt failed
"""

import argparse
import contextlib
import os
import subprocess
import sys
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

from servers import Parley, RedisWithSentinel, Servers, running, wait_until

LIBRARIES = Path(__file__).resolve().parent / "libraries"
KILLS = 3
STALL_SECONDS = 60
Journal = dict[str, list[str]]


class Finding(Exception):
    """The store or the library broke a promise."""


def check_queue(journal: Journal) -> str:
    acknowledged, done = set(journal["acknowledged"]), Counter(journal["done"])
    if lost := sorted(acknowledged - set(done), key=int):
        raise Finding(f"{len(lost)} of {len(acknowledged)} jobs were lost: {' '.join(lost[:10])}")
    repeated = sum(runs > 1 for runs in done.values())
    return f"{len(acknowledged)} jobs, none lost, {repeated} ran more than once"


def check_lock(journal: Journal) -> str:
    periods = sorted(tuple(map(float, line.split())) for line in journal["held"])
    periods = [period for period in periods if period[0] < period[1]]
    if 2 * len(periods) < len(journal["acknowledged"]):
        raise Finding(f"only {len(periods)} locks were acquired before they expired")
    for earlier, later in zip(periods, periods[1:]):
        if later[0] < earlier[1]:
            raise Finding(f"the lock had two holders: {earlier} and {later}")
    return f"{len(periods)} acquisitions, never two holders"


def check_counter(journal: Journal) -> str:
    """An increment whose reply was lost leaves a gap. One that was lost repeats a value."""
    values = journal["counted"]
    if lost := len(journal["acknowledged"]) - len(set(values)):
        raise Finding(f"{lost} of {len(values)} increments were lost")
    return f"{len(values)} increments, none lost, counter at {max(map(int, values))}"


@dataclass
class Application:
    file: str
    check: Callable[[Journal], str]
    needs: str  # The package or module, as its language imports it.
    # The worker's concurrent plain pops. Each loses its job with its reply, with any server.
    unreliable_pops: int = 0
    exits_if_interrupted: bool = False  # The worker survives a broken connection only when idle.

    def command(self, role: str) -> list[str]:
        path = LIBRARIES / self.file
        if path.suffix == ".rb" and role == "worker":
            return ["sidekiq", "--require", str(path), "--concurrency", "4"]
        interpreter = {".py": sys.executable, ".cjs": "node", ".rb": "ruby"}[path.suffix]
        return [interpreter, str(path), role]

    def is_installed(self) -> bool:
        probe = {
            ".py": ["-c", f"import {self.needs}"],
            ".cjs": ["-e", f"require.resolve('{self.needs}')"],
            ".rb": ["-e", f"require '{self.needs}'"],
        }[Path(self.file).suffix]
        with contextlib.suppress(FileNotFoundError):
            return subprocess.call(self.command("")[:1] + probe, stderr=subprocess.DEVNULL) == 0
        return False


APPLICATIONS = {
    "redis-py": Application("redis_py_lock.py", check_lock, "redis"),
    "django-redis": Application("django_counter.py", check_counter, "django_redis"),
    "rq": Application(
        "rq_queue.py", check_queue, "rq", unreliable_pops=1, exits_if_interrupted=True
    ),
    "celery": Application("celery_queue.py", check_queue, "celery", unreliable_pops=1),
    "sidekiq": Application("sidekiq_queue.rb", check_queue, "sidekiq", unreliable_pops=4),
    "huey": Application("huey_queue.py", check_queue, "huey", unreliable_pops=4),
    "bullmq": Application("bullmq_queue.cjs", check_queue, "bullmq"),
    "redlock": Application("redlock_lock.cjs", check_lock, "redlock"),
    "rate-limiter-flexible": Application(
        "rate_limiter.cjs", check_counter, "rate-limiter-flexible"
    ),
}


class Run(contextlib.ExitStack):
    """The processes of one application, and what they have recorded."""

    def __init__(self, application: Application, servers: Servers, prefix: str = "") -> None:
        """Runs that share the servers need different prefixes for their files."""
        super().__init__()
        self.application = application
        self.servers = servers
        self.processes: list[subprocess.Popen[bytes]] = []
        self.journal: Journal = defaultdict(list)
        self.file = self.enter_context(open(servers.folder / f"{prefix}journal", "w+"))
        self.log = self.enter_context(open(servers.folder / f"{prefix}application.log", "a+"))
        self.unfinished_line = ""

    def start(self, role: str) -> subprocess.Popen[bytes]:
        ports = " ".join(map(str, self.servers.sentinel_ports()))
        process = subprocess.Popen(
            self.application.command(role),
            env=os.environ | {"SENTINEL_PORTS": ports, "JOURNAL": self.file.name},
            stdin=subprocess.PIPE,
            stdout=self.log,
            stderr=self.log,
            cwd=self.servers.folder,
        )
        self.enter_context(process)
        self.callback(process.kill)
        self.processes.append(process)
        return process

    def count(self, kind: str) -> int:
        *lines, self.unfinished_line = (self.unfinished_line + self.file.read()).split("\n")
        for line in lines:
            first, _, rest = line.partition(" ")
            self.journal[first].append(rest)
        if self.servers.exits():
            raise Finding(self.servers.exits())
        if any(process.poll() is not None for process in self.processes):
            raise Finding("a process of the application exited")
        return len(set(self.journal[kind]))

    def wait_for(self, kind: str, count: int) -> None:
        """Gives up only if there is no progress, so that a slow machine does not fail."""
        while (reached := self.count(kind)) < count:
            what = f"more than {reached} of {count} tasks are {kind}"
            wait_until(what, lambda: self.count(kind) > reached, STALL_SECONDS)

    def errors(self) -> Iterator[str]:
        for text, count in Counter(self.journal["error"]).most_common(5):
            yield f"{count} times: {text[:200]}"
        self.log.seek(0)
        yield from self.log.read().splitlines()[-15:]


def submit(producer: subprocess.Popen[bytes], tasks: range) -> None:
    assert producer.stdin is not None
    producer.stdin.write("".join(f"{task}\n" for task in tasks).encode())
    producer.stdin.flush()


def exercise(run: Run, tasks: int, with_early_worker: bool) -> str:
    """Kills the leader during each third of the tasks, and restarts it after that third."""
    is_queue = run.application.check is check_queue
    producer = run.start("producer")
    if is_queue and with_early_worker:
        run.start("worker")
    for kill in range(KILLS):
        first, end = tasks * kill // KILLS, tasks * (kill + 1) // KILLS
        last_part = end - (end - first) // 4
        leader = run.servers.leader()
        submit(producer, range(first, last_part))
        run.wait_for("acknowledged", first + (end - first) // 4)
        with run.servers.killed(leader):
            submit(producer, range(last_part, end))
            run.wait_for("acknowledged", end)
    if is_queue:
        if not with_early_worker:
            run.start("worker")
        with contextlib.suppress(TimeoutError):  # The check names the jobs that never ran.
            run.wait_for("done", tasks)
    return run.application.check(run.journal)


def test(name: str, options: argparse.Namespace) -> bool:
    application = APPLICATIONS[name]
    tasks = options.jobs // 10 if application.check is check_lock else options.jobs
    with_early_worker = options.early_workers or not application.unreliable_pops
    start = time.monotonic()
    servers = RedisWithSentinel() if options.redis else Parley(options.build).closing_on_outage()
    with running(servers):
        run = Run(application, servers)
        with run:
            try:
                passed, result = True, exercise(run, tasks, with_early_worker)
            except (Finding, TimeoutError) as finding:
                passed, result = False, f"FAILED: {finding}"
            errors, seconds = len(run.journal["error"]), time.monotonic() - start
            print(f"{name}: {result} ({errors} errors, {seconds:.0f} s)", flush=True)
            for line in run.errors() if options.errors or not passed else []:
                print("  " + line, flush=True)
    return passed


def find_libraries(names: list[str], build: Path) -> list[str]:
    """Returns those that are installed, and reports the others."""
    os.environ.setdefault("NODE_PATH", str(build.resolve() / "node_clients/node_modules"))
    os.environ.setdefault("PYTHONPATH", str(build.resolve() / "huey"))
    os.environ["PYTHONDONTWRITEBYTECODE"] = "1"
    missing = [name for name in names if not APPLICATIONS[name].is_installed()]
    for name in missing:
        print(f"SKIPPED: {name} is not installed; ./dev redis applications installs it")
    return [name for name in names if name not in missing]


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("names", nargs="*", default=list(APPLICATIONS), help="of: " + " ".join(APPLICATIONS))
    add("--build", type=Path, default=Path("build"), help="the folder with bin/ and plugins/")
    add("--jobs", type=int, default=10_000, help="jobs or increments; a lock gets a tenth")
    add("--redis", action="store_true", help="use one durable redis-server instead of Parley")
    add("--early-workers", action="store_true", help="run every queue's worker during the kills")
    add("--errors", action="store_true", help="print the errors that the libraries reported")
    options = parser.parse_args()
    if options.jobs < 200:
        parser.error(f"--jobs: expected at least 200, found {options.jobs}")
    for name in options.names:
        if name not in APPLICATIONS:
            parser.error(f"expected one of {' '.join(APPLICATIONS)}; found '{name}'")
    names = find_libraries(options.names, options.build)
    if not all([test(name, options) for name in names]):
        return 1
    return 0 if names == options.names else 3


if __name__ == "__main__":
    sys.exit(main())
