# SPDX-License-Identifier: Apache-2.0
"""Servers of etcd's API, and their clients: a store of `parley start --api etcd`, or a real etcd.

The programs of etcd and Kubernetes come from BUILD/current_servers, or else from the PATH.
"""

import http.client
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
from base64 import b64encode
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from servers import HOST, Servers, make_certificate, wait_until

Json = dict[str, Any]
# A proxy or a setting of the user must not lead a client to another server.
ENVIRONMENT = {
    name: value for name, value in os.environ.items()
    if not name.lower().endswith("_proxy") and not name.startswith(("ETCD", "KUBE", "PATRONI"))}


def find_program(build: Path, name: str) -> str:
    """Empty if it is not installed. The path is absolute, as programs run in their own folder."""
    installed = sorted(build.resolve().glob(f"current_servers/*/bin/{name}"))
    return str(installed[0]) if installed else shutil.which(name) or ""


def encoded(text: str) -> str:
    return b64encode(text.encode()).decode()


class Gateway:
    """A client of the JSON form of the API, on one connection."""

    def __init__(self, port: int, tls: ssl.SSLContext | None = None) -> None:
        self.connection = (
            http.client.HTTPSConnection(HOST, port, timeout=60, context=tls) if tls
            else http.client.HTTPConnection(HOST, port, timeout=60))

    def close(self) -> None:
        self.connection.close()

    def call(self, method: str, request: Json) -> Json:
        """The reply to a failure has the field `code`."""
        self.connection.request("POST", f"/v3/{method}", json.dumps(request))
        return dict(json.loads(self.connection.getresponse().read()))

    def watch(self, request: Json) -> Iterator[Json]:
        """Yields each reply, or an error. The connection serves nothing else afterwards."""
        self.connection.request("POST", "/v3/watch", json.dumps({"create_request": request}))
        for line in self.connection.getresponse():
            reply = json.loads(line)
            yield reply.get("result", reply)


class Programs(Servers):
    """Processes that share a folder, each with a log there."""

    def __init__(self, build: Path) -> None:
        super().__init__(0)
        self.build = build.resolve()

    def spawn(self, name: str, *command: str, **options: Any) -> subprocess.Popen[bytes]:
        with open(self.folder / f"{name}.log", "wb") as log:
            process = subprocess.Popen(
                command, cwd=self.folder, env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=log,
                stderr=log, **options)
        self.processes[len(self.processes)] = process
        return process

    def run(self, *command: str, text: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run(command, cwd=self.folder, env=ENVIRONMENT, input=text,
                              capture_output=True, text=True, timeout=300)

    def log(self, name: str) -> str:
        return (self.folder / f"{name}.log").read_text(errors="replace")

    def last_lines(self) -> str:
        return "\n".join(f"--- {each.name}\n{self.log(each.stem)[-2500:]}"
                         for each in sorted(self.folder.glob("*.log")))

    def close(self) -> None:
        """Clients end before their servers. A process that has children gets time to end them."""
        for process in reversed(self.processes.values()):
            process.terminate()
            try:
                process.wait(30)
            except subprocess.TimeoutExpired:
                process.kill()
        super().close()


class Etcd(Programs):
    """One real etcd."""

    def begin(self) -> None:
        self.ports = [self.reserve_port()]
        url, peer = (f"http://{HOST}:{port}" for port in (self.ports[0], self.reserve_port()))
        self.spawn("etcd", find_program(self.build, "etcd"), "--listen-client-urls", url,
                   "--advertise-client-urls", url, "--listen-peer-urls", peer,
                   "--initial-advertise-peer-urls", peer, "--initial-cluster", f"default={peer}")
        wait_until("etcd serves", lambda: "serving" in self.log("etcd"))


class EtcdStore(Programs):
    """The nodes of `parley start --api etcd`, on free ports."""

    def __init__(self, build: Path) -> None:
        super().__init__(build)
        self.program = str(self.build / "bin/parley")
        self.file = self.folder / "parley.toml"
        self.has_tls = False
        self.pids: dict[str, int] = {}
        self.port_of: dict[str, int] = {}

    def begin(self, *options: str) -> None:
        start = self.spawn("start", self.program, "start", "--api", "etcd", "--port", "0", *options)
        wait_until("the store is ready",
                   lambda: start.poll() is not None or "Ctrl-C" in self.log("start"))
        if start.poll() is not None:
            raise RuntimeError(self.log("start"))
        for node, pid, port in re.findall(
                r"(?m)^  (\w+) +process (\d+)(?:, etcd at [\d.]+:(\d+))?$", self.log("start")):
            self.pids[node] = int(pid)
            if port:
                self.port_of[node] = int(port)
        self.ports = list(self.port_of.values())

    def parley(self, *words: str, status: int = 0) -> str:
        done = self.run(self.program, *words)
        if done.returncode != status:
            raise RuntimeError(f"parley {words}: status {done.returncode}\n"
                               f"{done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def status(self) -> Json:
        return dict(json.loads(self.run(self.program, "status", "--json").stdout or "{}"))

    def wait_until_healthy(self) -> None:
        wait_until("the store is healthy", lambda: self.status().get("health") == "healthy")

    def edit(self, pattern: str, replacement: str) -> None:
        text, count = re.subn(pattern, replacement, self.file.read_text())
        if count == 0:
            raise RuntimeError(f"parley.toml lacks {pattern}")
        self.file.write_text(text)

    def hand_over(self, backend: str) -> None:
        self.edit(r"(?m)^backend = .*", f'backend = "{backend}"')
        self.parley("apply", "--yes")

    def demand_certificates(self) -> None:
        for name in ("node", "client"):
            make_certificate(self.folder, name)
        self.edit(r"(?m)^# (tls_\w+_file)", r"\1")
        for written, made in (("certificate.pem", "node.pem"), ("key.pem", "node.key"),
                              ("clients-ca.pem", "client.pem")):
            self.edit(f"etcd-{written}", made)
        self.parley("apply")
        self.has_tls = True

    def leading_node(self) -> str:
        leader = ""

        def is_known() -> bool:
            nonlocal leader
            leader = self.status().get("instances", [{}])[0].get("leader", "")
            return leader in self.pids

        wait_until("a node leads", is_known)
        return leader

    def kill_node(self, node: str) -> None:
        os.kill(self.pids.pop(node), signal.SIGKILL)

    def restart_node(self, node: str) -> None:
        self.pids[node] = self.spawn(node, self.program, "run", "--node", node).pid

    def urls(self, *nodes: str) -> str:
        scheme = "https" if self.has_tls else "http"
        return ",".join(f"{scheme}://{HOST}:{self.port_of[each]}" for each in nodes or self.port_of)

    def etcdctl(self, *nodes: str) -> list[str]:
        """The start of a command for these nodes, or for all."""
        tls = ["--cacert", "node.pem", "--cert", "client.pem", "--key", "client.key"]
        return [find_program(self.build, "etcdctl"), "--endpoints", self.urls(*nodes),
                "--dial-timeout=60s", "--command-timeout=60s", *(tls if self.has_tls else [])]

    def gateway(self, node: str, client: str = "client") -> Gateway:
        if not self.has_tls:
            return Gateway(self.port_of[node])
        context = ssl.create_default_context(cafile=self.folder / "node.pem")
        if client:
            context.load_cert_chain(self.folder / f"{client}.pem", self.folder / f"{client}.key")
        return Gateway(self.port_of[node], context)
