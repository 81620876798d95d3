# SPDX-License-Identifier: Apache-2.0
"""A store of `parley init` on three network namespaces. The caller's namespace is a fourth machine.

One node has an IPv4 address, one a host name and one an IPv6 address.
"""

import contextlib
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from servers import Servers, wait_until

HOSTS = ["192.0.2.1", "second.test", "2001:db8::3"]
DROP_PACKETS = """table inet dead {
  chain input { type filter hook input priority 0; iifname eth0 drop; }
  chain output { type filter hook output priority 0; oifname eth0 drop; }
}"""


def isolate() -> None:
    """Restarts the program as root with its own network, mounts and processes."""
    if os.getpid() == 1:
        return
    path = f"PATH={os.environ['PATH']}:/usr/sbin:/sbin"
    spaces = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    words = ["env", path, *spaces, sys.executable, "-B", *sys.argv]
    words = words if os.geteuid() == 0 else ["sudo", *words]
    os.execvp(words[0], words)


def execute(*words: str | Path) -> str:
    done = subprocess.run(words, capture_output=True, text=True, timeout=120)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(map(str, words))}: {done.stdout}{done.stderr}")
    return done.stdout


def connect_machines(folder: Path) -> None:
    """Precondition: isolate() has returned."""
    assert os.getpid() == 1
    Path("/run/netns").mkdir(exist_ok=True)
    (folder / "hosts").write_text(f"127.0.0.1 localhost\n192.0.2.2 {HOSTS[1]}\n")
    execute("mount", "--bind", folder / "hosts", "/etc/hosts")
    execute("mount", "-t", "tmpfs", "netns", "/run/netns")
    commands = [
        "link set lo up",
        "link add switch up type bridge",
        "address add 192.0.2.9/24 dev switch",
        "address add 2001:db8::9/64 dev switch nodad",
    ]
    for number in 1, 2, 3:
        commands += [
            f"netns add r{number}",
            f"link add to{number} up master switch type veth peer name eth0 netns r{number}",
            f"-n r{number} address add 192.0.2.{number}/24 dev eth0",
            f"-n r{number} address add 2001:db8::{number}/64 dev eth0 nodad",
            f"-n r{number} link set eth0 up",
            f"-n r{number} link set lo up",
        ]
    for command in commands:
        execute("ip", *command.split())


class Machines(Servers):
    """The nodes r1 to r3, with a password. Precondition: connect_machines has run."""

    def __init__(self, build: Path, with_tls: bool) -> None:
        super().__init__(3)
        self.program = build.resolve() / "bin/parley"
        self.deployment = self.folder / "cluster/parley.toml"
        self.certificate = self.folder / "cluster/redis-certificate.pem" if with_tls else None
        execute(self.program, "init", self.deployment.parent, "--schema", "2",
                "--hosts", ",".join(HOSTS), "--data-dir", self.folder / "data")
        self.password = (self.folder / "cluster/redis.password").read_text().strip()
        if self.certificate:
            execute("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=kv",
                    "-addext", "subjectAltName=DNS:localhost", "-out", self.certificate,
                    "-keyout", self.folder / "cluster/redis-key.pem")
            self.deployment.write_text(self.deployment.read_text().replace("\n# tls_", "\ntls_"))

    def command(self, index: int) -> list[str]:
        node = f"r{index + 1}"
        return ["ip", "netns", "exec", node, str(self.program), "run", str(self.deployment),
                "--node", node]

    def parley(self, verb: str, *arguments: str) -> str:
        return execute(self.program, *verb.split(), self.deployment, *arguments)

    def succeeds(self, verb: str, *arguments: str) -> bool:
        with contextlib.suppress(RuntimeError):
            self.parley(verb, *arguments)
            return True
        return False

    def start(self, *indexes: int) -> None:
        for index in indexes:
            self.launch(index)
        wait_until("it is founded", lambda: self.exits() or self.succeeds("apply", "--found"))
        if self.exits():
            raise RuntimeError(self.exits())

    def move_leader(self, node: str) -> None:
        wait_until("the store is healthy", lambda: self.succeeds("status"))
        wait_until(f"{node} leads", lambda: self.succeeds("objects leader", "kv", node))

    @contextlib.contextmanager
    def dead(self, node: str) -> Iterator[None]:
        """Drops all packets of that machine, so that none of its connections is closed."""
        execute("ip", "netns", "exec", node, "nft", DROP_PACKETS)
        try:
            yield
        finally:
            execute("ip", "netns", "exec", node, "nft", "delete table inet dead")
