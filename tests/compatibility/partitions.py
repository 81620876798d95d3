# SPDX-License-Identifier: Apache-2.0
"""Three Parley nodes whose links to each other can be cut, while clients still reach them."""

import contextlib
import itertools
import re
import socket
import threading
from collections.abc import Iterator
from pathlib import Path

from servers import HOST, Parley


class Link:
    """Forwards connections to a port. While it is cut, it holds their bytes and closes nothing."""

    def __init__(self, target: int, port: int) -> None:
        self.target = target
        self.port = port
        self.connections: list[socket.socket] = []
        self.is_open = threading.Event()
        self.is_open.set()
        self.listen()

    def listen(self) -> None:
        self.listener = socket.create_server((HOST, self.port))
        threading.Thread(target=self.accept, args=(self.listener,), daemon=True).start()

    @contextlib.contextmanager
    def rejecting(self) -> Iterator[None]:
        """Closes its connections and refuses new ones, as some firewalls do."""
        for each in (self.listener, *self.connections):
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)
        try:
            yield
        finally:
            self.listen()

    def accept(self, listener: socket.socket) -> None:
        with listener, contextlib.suppress(OSError):
            while True:
                near, _ = listener.accept()
                self.connections.append(near)
                threading.Thread(target=self.serve, args=(near,), daemon=True).start()

    def serve(self, near: socket.socket) -> None:
        with near, contextlib.suppress(OSError):
            with socket.create_connection((HOST, self.target)) as far:
                back = threading.Thread(target=self.forward, args=(far, near), daemon=True)
                back.start()
                self.forward(near, far)
                back.join()

    def forward(self, source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while (data := source.recv(1 << 16)) and self.is_open.wait():
                sink.sendall(data)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)


class PartitionableParley(Parley):
    """Each node has its own deployment file, in which the addresses of its peers are links."""

    def __init__(self, build: Path) -> None:
        super().__init__(build)
        self.closing_on_outage()
        ports = re.findall(r'address = "[\d.]+:(\d+)"', self.deployment.read_text())
        pairs = itertools.permutations(range(len(ports)), 2)
        self.links = {pair: Link(int(ports[pair[1]]), self.reserve_port()) for pair in pairs}

    def command(self, index: int) -> list[str]:
        text = self.deployment.read_text()
        for (near, _), link in self.links.items():
            if near == index:
                text = text.replace(f':{link.target}"', f':{link.port}"')
        own = self.folder / f"r{index}.toml"
        own.write_text(text)
        return [self.program, "run", str(own), "--node", f"r{index}"]

    @contextlib.contextmanager
    def cut_off(self, index: int) -> Iterator[None]:
        with contextlib.ExitStack() as stack:
            for pair, link in self.links.items():
                if index in pair:
                    link.is_open.clear()
                    stack.callback(link.is_open.set)
            yield

    def close(self) -> None:
        for link in self.links.values():
            link.listener.shutdown(socket.SHUT_RDWR)
        super().close()
