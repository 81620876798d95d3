# SPDX-License-Identifier: Apache-2.0
"""Runs jobs until a deadline, and remembers their results so that a later call can continue.

A result is stored under the digest of the job's inputs, so a job whose inputs have changed has no
result. This file does not know what the jobs do.
"""
import contextlib
import json
import os
import signal
import subprocess
import time
from collections.abc import Callable
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Protocol

STOP_SECONDS = 30  # How long a job may clean up after SIGTERM.


@dataclass(frozen=True)
class Job:
    name: str
    seconds: int
    preparation: str | None  # The build that must be up to date. Its jobs may run side by side.
    locks: frozenset[str] = frozenset()
    runs_alone: bool = False


@dataclass
class Result:
    passed: bool = False
    failures: int = 0  # With these same inputs. A later pass does not erase them.
    last_attempt: float = 0
    skipped: list[str] = field(default_factory=list)


class Inputs(Protocol):
    def digest(self, job: Job) -> str: ...
    def are_current(self) -> bool: ...


class InputsChanged(Exception):
    """A file changed while jobs ran, so nobody knows which version they have checked."""


class Results:
    """One small file for each job and digest."""

    def __init__(self, folder: Path, inputs: Inputs) -> None:
        self.folder = folder
        self.inputs = inputs
        folder.mkdir(parents=True, exist_ok=True)

    def of(self, job: Job) -> Result:
        try:
            return Result(**json.loads((self.folder / self.inputs.digest(job)).read_text()))
        except (FileNotFoundError, ValueError, TypeError):
            return Result()  # A damaged record only makes its job run again.

    def store(self, job: Job, result: Result) -> None:
        if not self.inputs.are_current():
            raise InputsChanged
        file = self.folder / self.inputs.digest(job)
        partial = file.with_suffix(f".{os.getpid()}")
        partial.write_text(json.dumps(asdict(result)))
        partial.replace(file)


class Process:
    """A command in a process group of its own, so that all that it starts can be stopped."""

    def __init__(self, command: list[str], log: Path) -> None:
        self.log = log
        self.start = time.monotonic()
        with log.open("w") as output:
            self.child = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output,
                                          stderr=subprocess.STDOUT, process_group=0)

    def group_is_running(self) -> bool:
        """A zombie does not count, because a container may have no process that reaps it."""
        for name in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError, ValueError):  # The process has just ended.
                fields = Path("/proc", name, "stat").read_bytes().rpartition(b")")[2]
                state, _, group = fields.split()[:3]
                if int(group) == self.child.pid and state != b"Z":
                    return True
        return False

    def stop(self) -> None:
        """The command may end at once, while a process that it has started still cleans up."""
        for number in (signal.SIGTERM, signal.SIGKILL):
            with contextlib.suppress(ProcessLookupError, PermissionError):
                os.killpg(self.child.pid, number)
            deadline = time.monotonic() + STOP_SECONDS
            while self.group_is_running() and time.monotonic() < deadline:
                time.sleep(0.05)
        self.child.wait()

    def lines(self) -> list[str]:
        return self.log.read_text(errors="replace").splitlines()

    def report(self, name: str) -> None:
        status = self.child.poll()
        verdict = "stopped" if status is None else "passed" if status == 0 else "FAILED"
        print(f"{name}: {verdict} after {time.monotonic() - self.start:.0f} s", flush=True)
        if status:
            print(*self.lines()[-30:], f"The whole output is in {self.log}", sep="\n", flush=True)


@dataclass
class Runner:
    command: list[str]  # It gets the name of a job, or `prepare/` and that of a preparation.
    results: Results
    logs: Path
    seconds_left: Callable[[], float]
    slots: int
    failed_preparations: list[str] = field(default_factory=list)

    def run(self, jobs: list[Job]) -> None:
        """The job that was tried longest ago starts first, so that no job can block the others."""
        self.logs.mkdir(parents=True, exist_ok=True)
        waiting = [job for job in jobs if not self.results.of(job).passed]
        waiting.sort(key=lambda job: self.results.of(job).last_attempt)
        while waiting := [job for job in waiting if self.fits(job)]:
            preparation = waiting[0].preparation
            is_retry = self.results.of(waiting[0]).last_attempt > 0
            group = [job for job in waiting if job.preparation == preparation
                     and (self.results.of(job).last_attempt > 0) == is_retry]
            waiting = [job for job in waiting if job not in group]
            if self.prepare(preparation):
                self.run_side_by_side(group if is_retry else
                                      sorted(group, key=lambda job: -job.seconds))

    def fits(self, job: Job) -> bool:
        return job.seconds < self.seconds_left()

    def start(self, name: str) -> Process:
        print(f"{name}: started", flush=True)
        return Process([*self.command, name], self.logs / f"{name.replace('/', '-')}.log")

    def prepare(self, preparation: str | None) -> bool:
        """A build that is stopped loses little, because the next one continues it."""
        if preparation is None:
            return True
        if preparation in self.failed_preparations:
            return False
        name = f"prepare/{preparation}"
        process = self.start(name)
        try:
            while process.child.poll() is None and self.seconds_left() > 0:
                time.sleep(0.05)
            process.report(name)
            if process.child.returncode:
                self.failed_preparations.append(preparation)
            return process.child.returncode == 0
        finally:
            process.stop()

    def may_start(self, job: Job, running: list[Job]) -> bool:
        return len(running) < self.slots and not any(
            job.runs_alone or other.runs_alone or job.locks & other.locks for other in running)

    def run_side_by_side(self, waiting: list[Job]) -> None:
        running: dict[Job, Process] = {}
        try:
            while (waiting := [job for job in waiting if self.fits(job)]) or running:
                for job in list(waiting):
                    if self.may_start(job, list(running)):
                        waiting.remove(job)
                        running[job] = self.start(job.name)
                time.sleep(0.05)
                for job, process in list(running.items()):
                    if process.child.poll() is not None or self.seconds_left() <= 0:
                        self.finish(job, running.pop(job))
        finally:
            for process in running.values():
                process.stop()

    def finish(self, job: Job, process: Process) -> None:
        process.report(job.name)
        status = process.child.returncode  # None if the deadline has come first.
        process.stop()
        skipped = {line.removeprefix("SKIPPED").lstrip(": ") for line in process.lines()
                   if line.startswith("SKIPPED")}
        failures = self.results.of(job).failures + bool(status)
        self.results.store(job, Result(status == 0, failures, time.time(), sorted(skipped)))
