# SPDX-License-Identifier: Apache-2.0
"""Runs the examples of Markdown pages, and compares what they print with what the pages show."""

import argparse
import os
import re
import shutil
import signal
import sys
import tempfile
import textwrap
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Iterator

from matching import first_difference
from page import Command, Console, Failure, File, LaterOutput, Script, Skipped, Step, read_page
from shell import Shell, Terminal

# What a page may use of the source tree, under the same paths.
COPIED = ("configs", "apps/examples", "docs/runbooks/practice.sh")
# The page's folder, as its output shows it.
SHOWN_FOLDER = "/home/user"
# Repeating one of these after it took effect could count up to the reply that the page shows.
ACCUMULATES = re.compile(
    r"\b(H?INCR\w*|ZINCRBY|DECR\w*|APPEND|[LR]PUSHX?|B?[LRSZ]M?POP\w*|B?LMOVE|XADD|EVAL\w*|FCALL"
    r"|EXEC|PARLEY\.CALL|parley (call|submit))\b", re.IGNORECASE)
# The statuses of a job that a hidden step has ended with `kill`, or has already waited for.
STOPPED = (127, 128 + signal.SIGINT, 128 + signal.SIGKILL, 128 + signal.SIGTERM)


@dataclass
class Options:
    source: Path
    build: Path
    patience: int
    limit: int
    verbose: bool
    keep_going: bool


@dataclass
class Job:
    command: Command
    process: int
    terminal: Terminal


def quoted(title: str, text: str, lines_max: int = 200) -> str:
    lines = text.rstrip().split("\n")[-lines_max:]
    return f"\n  {title}:\n" + textwrap.indent("\n".join(lines) or "(nothing)", "    ")


def mismatch(problem: str, command: str, expected: list[str], output: str) -> str:
    return (problem + quoted("command", command) + quoted("expected", "\n".join(expected))
            + quoted("actual", output))


class PageRun:
    """The scratch folder, the shell and the background commands of one page."""

    def __init__(self, options: Options, scratch: Path) -> None:
        self.options = options
        self.folder = scratch / "page"
        self.jobs: list[Job] = []
        for folder in (self.folder, scratch / "tmp"):
            folder.mkdir()
        for path in COPIED:
            original, copy = options.source / path, self.folder / path
            if original.is_dir():
                shutil.copytree(original, copy)
            elif original.exists():
                copy.parent.mkdir(parents=True)
                shutil.copy(original, copy)
        (self.folder / "build").symlink_to(options.build)
        environment = {name: value for name, value in os.environ.items()
                       if name not in ("PARLEY_PLUGIN_PATH", "REDISCLI_AUTH")
                       and not name.startswith("ETCDCTL_")}
        environment.update(
            PATH=f"{options.build}/bin:{os.environ['PATH']}:"
                 f"{options.build}/current_servers/etcd/bin",
            TMPDIR=str(scratch / "tmp"),
            SOURCE_DIR=str(options.source), BUILD_DIR=str(options.build), TERM="dumb",
            COLUMNS=str(Terminal.COLUMNS), NO_COLOR="1", PAGER="cat", LC_ALL="C.UTF-8",
            RUNNER_PATIENCE=str(options.patience))
        self.shell = Shell(self.folder, scratch, environment)

    def shown(self, output: str) -> str:
        return output.replace(str(self.folder), SHOWN_FOLDER)

    def attempts(self) -> Iterator[None]:
        """Yields until patience ends. Output can change only while some process is running."""
        deadline = time.monotonic() + self.options.patience
        pause = 0.05
        while True:
            may_change = time.monotonic() < deadline and self.shell.has_other_processes()
            yield
            if not may_change:
                return
            time.sleep(pause)
            pause = min(pause * 1.5, 1)

    def execute(self, line: int, text: str, strict: bool) -> tuple[int, str]:
        status, output = self.shell.run(line, text, strict, self.options.limit)
        output = self.shown(output)
        if status is not None:
            return status, output
        problem = f"no end after {self.options.limit} s"
        if self.shell.has_exited():
            problem = "a command failed, or ended the shell"
        raise Failure(line, problem + quoted("commands", text) + quoted("output", output, 60))

    def run_command(self, command: Command) -> str | None:
        """Returns the description of a mismatch, if the last attempt has one."""
        outputs = []
        for _ in self.attempts():
            status, output = self.execute(command.line, command.text, strict=False)
            outputs.append(output)
            problem = first_difference(command.expected, output, command.varies)
            # A reader such as `head` ends a pipeline early, which is no failure.
            if command.status != (0 if status == 128 + signal.SIGPIPE else status):
                problem = f"expected exit status {command.status}, found {status}"
            took_effect = status == 0 and "(error)" not in output
            if not problem or command.once or (took_effect and ACCUMULATES.search(command.text)):
                break
        if self.options.verbose:
            print(f"$ {command.text}\n{output.rstrip()}".rstrip())
        first = quoted("at the first attempt", outputs[0]) if outputs[0] != output else ""
        return problem and mismatch(problem, command.text, command.expected, output) + first

    def await_output(self, job: Job, expected: list[str], varies: str) -> str | None:
        for _ in self.attempts():
            ended = self.shell.job_status(job.process) is not None
            output = self.shown(job.terminal.text())
            problem = first_difference(expected + ["..."], output, varies)
            if not problem or ended:
                break
        if self.options.verbose:
            print(f"$ {job.command.text} &\n{output.rstrip()}".rstrip())
        return problem and mismatch(problem, job.command.text, expected, output)

    def run_console(self, block: Console) -> Iterator[Failure]:
        # Jobs are all started before any is awaited, because a node may need its peers.
        started = []
        for command in block.commands:
            if command.background:
                name = command.name or f"line {command.line}"
                started.append(Job(command, *self.shell.start(command.line, command.text, name)))
                self.jobs.append(started[-1])
            elif problem := self.run_command(command):
                yield Failure(command.line, problem)
        for job in started:
            if problem := self.await_output(job, job.command.expected, job.command.varies):
                yield Failure(job.command.line, problem)

    def run_step(self, step: Step) -> Iterator[Failure]:
        if isinstance(step, Console):
            yield from self.run_console(step)
        elif isinstance(step, Script):
            status, output = self.execute(step.line, step.text, strict=True)
            if self.options.verbose and output.strip():
                print(quoted(f"output of line {step.line}", output).lstrip("\n"))
            if status != 0:
                yield Failure(step.line, f"exit status {status}" + quoted("output", output, 60))
        elif isinstance(step, File):
            path = self.shell.folder() / step.path
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(step.text)
        elif isinstance(step, LaterOutput):
            named = [job for job in self.jobs if job.command.name == step.name]
            if not named:
                raise Failure(step.line, f"no background command is named '{step.name}'")
            if problem := self.await_output(named[-1], ["..."] + step.expected, step.varies):
                yield Failure(step.line, problem)

    def run_steps(self, steps: list[Step]) -> Iterator[Failure]:
        for step in steps:
            yield from self.run_step(step)
        for job in self.jobs:
            status = self.shell.job_status(job.process)
            if status not in (None, job.command.status, *STOPPED):
                yield Failure(job.command.line, f"this background command exited with {status}")

    def job_logs(self) -> str:
        return "".join(quoted(f"last output of '{job.command.text}'",
                              self.shown(job.terminal.text()), 15) for job in self.jobs)


def run_steps(page: str, steps: list[Step], options: Options) -> bool:
    passed = True
    with tempfile.TemporaryDirectory(prefix="parley-page-") as scratch:
        run = PageRun(options, Path(scratch).resolve())
        try:
            for failure in run.run_steps(steps):
                if not options.keep_going:
                    raise failure
                print(f"{page}:{failure.line}: {failure}")
                passed = False
        except Failure as failure:
            print(f"{page}:{failure.line}: {failure}{run.job_logs()}")
            passed = False
        finally:
            run.shell.close()
    return passed


def run_page(page: str, options: Options) -> bool | None:
    """Returns whether the page passed, or None if it has nothing to run."""
    try:
        steps = read_page((options.source / page).read_text())
    except Failure as failure:
        print(f"{page}:{failure.line}: {failure}")
        return False
    for step in steps:
        if isinstance(step, Skipped):
            print(f"{page}:{step.line}: not run: {step.reason}")
    if all(isinstance(step, (Skipped, File)) for step in steps):
        return None
    began = time.monotonic()
    passed = run_steps(page, steps, options)
    print(f"{page}: {'ok' if passed else 'FAILED'} in {time.monotonic() - began:.1f} s")
    return passed


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--patience", type=int, default=90, metavar="SECONDS",
                        help="how long to repeat a command whose output differs")
    parser.add_argument("--limit", type=int, default=600, metavar="SECONDS",
                        help="how long one command or sh block may take")
    parser.add_argument("--verbose", action="store_true", help="print all commands and output")
    parser.add_argument("--keep-going", action="store_true", help="continue after a mismatch")
    parser.add_argument("source", type=Path)
    parser.add_argument("build", type=Path)
    parser.add_argument("pages", nargs="+", help="paths relative to the source directory")
    given = parser.parse_args()
    options = Options(given.source.resolve(), given.build.resolve(), given.patience, given.limit,
                      given.verbose, given.keep_going)
    # A signal unwinds the stack, which stops the page's processes. Setting a handler for SIGINT
    # also keeps them from inheriting an ignored one.
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    results = {}
    for page in given.pages:
        results[page] = run_page(page, options)
        sys.stdout.flush()
    if failed := [page for page, passed in results.items() if passed is False]:
        print("failed:", *failed)
        return 1
    if not any(results.values()):
        print("no block was run")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
