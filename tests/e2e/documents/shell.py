# SPDX-License-Identifier: Apache-2.0
"""One Bash process for a page, a pseudo-terminal for each command, and the end of all processes."""

import contextlib
import ctypes
import os
import re
import select
import shlex
import signal
import subprocess
import termios
import threading
import time
import tty
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36
COLOUR = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")
JOB_NOTICE = re.compile(r"^\S+: line \d+: +\d+ (Killed|Terminated) .*\n", re.MULTILINE)


class Terminal:
    """Collects what a command and its children print, for as long as any of them lives."""

    COLUMNS = 120
    END = b"\0end of the command\0"

    def __init__(self) -> None:
        self._master, self._slave = os.openpty()
        tty.setraw(self._slave)
        termios.tcsetwinsize(self._slave, (50, self.COLUMNS))
        self.path = os.ttyname(self._slave)
        self._data = b""
        self._drained = threading.Event()
        threading.Thread(target=self._collect, daemon=True).start()

    def _collect(self) -> None:
        with contextlib.suppress(OSError):  # Linux reports EIO once the last writer has gone.
            while chunk := os.read(self._master, 1 << 16):
                self._data += chunk
                if self.END in self._data[-len(chunk) - len(self.END):]:
                    self._drained.set()
        os.close(self._master)

    def finish(self) -> None:
        """Waits until everything that was printed so far has been collected."""
        os.write(self._slave, self.END)
        self._drained.wait()
        os.close(self._slave)

    def text(self) -> str:
        text = self._data.replace(self.END, b"").decode(errors="replace").replace("\r\n", "\n")
        # A progress line is overwritten by what follows its carriage return.
        text = "\n".join(line.rpartition("\r")[2] for line in text.split("\n"))
        return JOB_NOTICE.sub("", COLOUR.sub("", text))


def descendants() -> list[int]:
    """The live processes below this one. They include daemons, because it adopts orphans."""
    children: dict[int, list[int]] = {}
    for name in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError, ValueError):
            fields = Path("/proc", name, "stat").read_bytes().rpartition(b")")[2].split()
            state, parent, threads = fields[0], fields[1], fields[17:18]
            if state != b"Z" or threads != [b"1"]:  # A dying process may still hold its ports.
                children.setdefault(int(parent), []).append(int(name))
    found = [os.getpid()]
    for process in found:
        found.extend(children.get(process, []))
    return found[1:]


class Shell:
    def __init__(self, folder: Path, scripts: Path, environment: dict[str, str]) -> None:
        if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, ctypes.c_ulong(1), 0, 0, 0) != 0:
            raise OSError("cannot adopt orphaned processes")
        self._scripts = scripts
        self._count = 0
        self._replies, reply_end = os.pipe()
        self._bash = subprocess.Popen(
            ["bash", "--norc"], cwd=folder, env=environment, stdin=subprocess.PIPE, bufsize=0,
            stdout=reply_end, stderr=subprocess.DEVNULL, start_new_session=True)
        os.close(reply_end)
        self._ask(f". {shlex.quote(str(Path(__file__).with_name('prelude.sh')))}; echo 0", 60)

    def _ask(self, request: str, limit: float) -> int | None:
        """Returns the number that the request prints, or None if Bash exits or takes too long."""
        assert self._bash.stdin
        with contextlib.suppress(BrokenPipeError):
            self._bash.stdin.write(request.encode() + b"\n")
        deadline = time.monotonic() + limit
        while time.monotonic() < deadline and not self.has_exited():
            if select.select([self._replies], [], [], 0.1)[0]:
                if reply := os.read(self._replies, 64):
                    return int(reply)
                self._bash.wait()
        return None

    def _source(self, line: int, text: str, terminal: Terminal) -> str:
        """Returns a command that runs the text, in which Bash counts lines as the page does."""
        self._count += 1
        script = self._scripts / f"step{self._count}"
        script.write_text("\n" * (line - 1) + text + "\n")
        return f". {shlex.quote(str(script))} </dev/null >{terminal.path} 2>&1"

    def run(self, line: int, text: str, strict: bool, limit: float) -> tuple[int | None, str]:
        """Returns the status and the output. If `strict`, the first failing command ends Bash."""
        terminal = Terminal()
        source = self._source(line, text, terminal)
        if strict:
            source = f"runner_strict; {source}"
        status = self._ask(f"{source}; echo $?; set +eu; trap - ERR", limit)
        terminal.finish()
        return status, terminal.text()

    def start(self, line: int, text: str, name: str) -> tuple[int, Terminal]:
        """Starts a job in a process group of its own, as another terminal would."""
        terminal = Terminal()
        source = self._source(line, f"set -m; ( {text}\n) & set +m", terminal)
        process = self._ask(f"{source}; runner_jobs[{shlex.quote(name)}]=$!; echo $!", 60)
        terminal.finish()
        return process or 0, terminal

    def job_status(self, process: int) -> int | None:
        """The exit status of a job, or None while it runs or after the page has stopped it."""
        status = self._ask(f"runner_job_status {process}", 60)
        return None if status == -1 else status

    def has_exited(self) -> bool:
        return self._bash.poll() is not None

    def has_other_processes(self) -> bool:
        return any(process != self._bash.pid for process in descendants())

    def folder(self) -> Path:
        return Path(f"/proc/{self._bash.pid}/cwd").resolve()

    def close(self) -> None:
        """Ends Bash and all that it started. SIGKILL suffices, since their files are discarded."""
        while processes := descendants():
            for process in processes:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(process, signal.SIGKILL)
            time.sleep(0.01)
        self._bash.communicate()
        os.close(self._replies)
        with contextlib.suppress(ChildProcessError):
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass
