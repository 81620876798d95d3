# SPDX-License-Identifier: Apache-2.0
"""The servers that the compatibility checks run against: three Parley nodes, or one Redis.

Each listens on free ports of the loopback interface, keeps its data in a temporary folder, and
leaves nothing behind.
"""

import contextlib
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import BinaryIO

HOST = "127.0.0.1"
Reply = str | None | list["Reply"]


def wait_until(what: str, condition: Callable[[], object], seconds: float = 120) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {seconds} s until {what}")
        time.sleep(0.02)


def read_reply(stream: BinaryIO) -> Reply:
    line = stream.readline().decode()
    if not line:
        raise ConnectionError("the server closed the connection")
    kind, rest = line[0], line[1:-2]
    if kind in "$*" and rest == "-1":
        return None
    if kind == "$":
        return stream.read(int(rest) + 2)[:-2].decode(errors="replace")
    if kind == "*":
        return [read_reply(stream) for _ in range(int(rest))]
    return "-" + rest if kind == "-" else rest


def ask(port: int, command: str) -> Reply:
    """Sends an inline command. An error, also one of the connection, begins with a minus."""
    try:
        with socket.create_connection((HOST, port), timeout=30) as connection:
            connection.sendall(command.encode() + b"\r\n")
            return read_reply(connection.makefile("rb"))
    except OSError as error:
        return f"-{error}"


def as_map(reply: Reply) -> dict[str, Reply]:
    return dict(zip(map(str, reply[::2]), reply[1::2])) if isinstance(reply, list) else {}


def make_certificate(folder: Path, name: str) -> None:
    """NAME.pem is self-signed, so it is also its own CA."""
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
         "-nodes", "-subj", f"/CN={name}", "-addext", f"subjectAltName=IP:{HOST}",
         "-keyout", f"{name}.key", "-out", f"{name}.pem"],
        cwd=folder, check=True, capture_output=True)


class Servers:
    """Processes that serve one store. `ports` are their Redis ports."""

    def __init__(self, count: int) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix="parley-compatibility."))
        self.reservations: list[socket.socket] = []
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self.ports = [self.reserve_port() for _ in range(count)]

    def reserve_port(self) -> int:
        """The socket stays bound, so that no other process gets the port during a restart."""
        reservation = socket.socket()
        reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reservation.bind((HOST, 0))
        self.reservations.append(reservation)
        return int(reservation.getsockname()[1])

    def command(self, index: int) -> list[str]:
        raise NotImplementedError

    def leader(self) -> int:
        raise NotImplementedError

    def sentinel_ports(self) -> list[int]:
        return self.ports

    def is_ready(self, index: int) -> bool:
        return ask(self.ports[index], "DEL ready") == "0"

    def launch(self, index: int) -> None:
        with open(self.folder / f"{index}.log", "ab") as log:
            self.processes[index] = subprocess.Popen(
                self.command(index), stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def start(self, *indexes: int) -> None:
        for index in indexes:
            self.launch(index)
        wait_until("the servers answer", lambda: self.exits() or all(map(self.is_ready, indexes)))
        if self.exits():
            raise RuntimeError(self.exits())

    def kill(self, index: int) -> None:
        process = self.processes.pop(index)
        process.kill()
        process.wait()

    @contextlib.contextmanager
    def killed(self, index: int) -> Iterator[None]:
        self.kill(index)
        yield
        self.start(index)

    def exits(self) -> str:
        """Describes the processes that ended without being killed."""
        return "".join(
            f"server {index} exited with status {process.returncode}:\n"
            + (self.folder / f"{index}.log").read_text(errors="replace")[-2000:]
            for index, process in self.processes.items()
            if process.poll() is not None
        )

    def close(self) -> None:
        for index in list(self.processes):
            self.kill(index)
        for reservation in self.reservations:
            reservation.close()
        shutil.rmtree(self.folder)


class Redis(Servers):
    """One redis-server that stores nothing."""

    def __init__(self, count: int = 1, program: str = "redis-server") -> None:
        super().__init__(count)
        self.program = program

    def command(self, index: int) -> list[str]:
        address = ["--bind", HOST, "--port", str(self.ports[index]), "--dir", str(self.folder)]
        return [self.program, *address, "--save", "", "--enable-debug-command", "local"]

    def leader(self) -> int:
        return 0


class RedisWithSentinel(Redis):
    """One redis-server that syncs every write before it replies, and a Sentinel that names it."""

    def __init__(self) -> None:
        super().__init__(2)
        self.settings = self.folder / "sentinel.conf"
        self.settings.write_text(
            f"bind {HOST}\nport {self.ports[1]}\nsentinel monitor kv {HOST} {self.ports[0]} 2\n"
        )

    def command(self, index: int) -> list[str]:
        if index == 1:
            return ["redis-server", str(self.settings), "--sentinel"]
        return super().command(index) + ["--appendonly", "yes", "--appendfsync", "always"]

    def sentinel_ports(self) -> list[int]:
        return self.ports[1:]

    def is_ready(self, index: int) -> bool:
        return ask(self.ports[index], "PING") == "PONG"

    @contextlib.contextmanager
    def killed(self, index: int) -> Iterator[None]:
        """There is no replica to take over, so the server restarts at once."""
        self.kill(index)
        self.start(index)
        yield


class Parley(Servers):
    """Three nodes with the default settings. `build` has bin/parley and plugins/."""

    def __init__(self, build: Path) -> None:
        super().__init__(3)
        self.program = str(build.resolve() / "bin" / "parley")
        self.deployment = self.folder / "kv.toml"
        self.http_ports = [self.reserve_port() for _ in self.ports]
        principals = "\n".join(
            f'r{index} = {{ address = "{HOST}:{self.reserve_port()}", resp = "{HOST}:{port}", '
            f'metrics = "{HOST}:{self.http_ports[index]}" }}'
            for index, port in enumerate(self.ports)
        )
        self.deployment.write_text(
            f"""schema = 1
deployment = {{ name = "kv", data_dir = "data" }}
plugins = {{ directories = ["{build.resolve()}/plugins"] }}
resp = {{ object = "kv" }}
[principals]
{principals}
[[authentication]]
from = "*"
mechanisms = ["hmac_sha256"]
[[object]]
name = "kv"
type = "kv"
members = ["r0", "r1", "r2"]
backend = "multi_paxos"
store = "journal"
"""
        )
        keys = subprocess.run([self.program, "keys", "gen", self.deployment], capture_output=True)
        if keys.returncode != 0:
            raise RuntimeError(keys.stderr.decode())

    def with_resp(self, setting: str) -> "Parley":
        text = self.deployment.read_text()
        self.deployment.write_text(text.replace("resp = { ", f"resp = {{ {setting}, "))
        return self

    def closing_on_outage(self) -> "Parley":
        return self.with_resp('on_outage = "close"')

    def with_socket_threads(self) -> "Parley":
        """Large machines start them by default, so a small one must test them too."""
        return self.with_resp("io_threads = 3")

    def like_valkey(self) -> "Parley":
        return self.with_resp('compatibility = "valkey-9"')

    def use_backend(self, backend: str) -> None:
        """The backends other than multi_paxos get a configuration master."""
        if backend != "multi_paxos":
            text = self.deployment.read_text()
            oracle = "[[object]]" + text.partition("[[object]]")[2].replace('"kv"', '"oracle"')
            text = text.replace("multi_paxos", backend) + 'configuration = "oracle"\n' + oracle
            self.deployment.write_text(text)

    def command(self, index: int) -> list[str]:
        return [self.program, "run", str(self.deployment), "--node", f"r{index}"]

    def leader(self) -> int:
        leaders: list[int] = []

        def has_one_leader() -> bool:
            leaders[:] = [
                index
                for index in self.processes
                if as_map(ask(self.ports[index], "PARLEY.STATUS")).get("role") == "owner"
            ]
            return len(leaders) == 1

        wait_until("one node is the leader", has_one_leader)
        return leaders[0]


@contextlib.contextmanager
def running(servers: Servers) -> Iterator[Servers]:
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Unwinds, as Ctrl-C does.
    with contextlib.closing(servers):
        servers.start(*range(len(servers.ports)))
        yield servers
