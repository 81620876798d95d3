# SPDX-License-Identifier: Apache-2.0
"""The clients that write during an upgrade. Each knows what its object may hold at any time."""

import itertools
import math
import threading
import time

from servers import ask, wait_until


class Writer(threading.Thread):
    """Writes increasing numbers through one node, and records when it sent them."""

    def __init__(self, port: int) -> None:
        super().__init__(daemon=True)
        self.port = port
        self.sent: list[float] = []
        self.acknowledged: dict[int, float] = {}
        self.stopping = threading.Event()
        self.start()

    def write(self, number: int) -> bool:
        raise NotImplementedError

    def is_stored_at(self, port: int, moment: float = math.inf) -> bool:
        """Whether the node has each write of the time before that moment once, and no later one."""
        raise NotImplementedError

    def run(self) -> None:
        for number in itertools.count():
            self.sent.append(time.time())
            succeeded = self.write(number)
            if succeeded:
                self.acknowledged[number] = time.time()
            if self.stopping.wait(0.002 if succeeded else 0.01):
                return

    def await_progress(self, writes: int) -> None:
        wanted = len(self.acknowledged) + writes
        wait_until("writes succeed", lambda: len(self.acknowledged) >= wanted)

    def acknowledged_before(self, moment: float) -> list[int]:
        return [number for number, at in self.acknowledged.items() if at < moment]

    def count_sent_by(self, moment: float) -> int:
        return sum(at < moment + 0.001 for at in self.sent)  # A backup counts whole milliseconds.


class ListWriter(Writer):
    """Appends to its own list in the store, and never repeats a write that has failed."""

    def write(self, number: int) -> bool:
        return str(ask(self.port, f"RPUSH {self.port} {number}")).isdigit()

    def is_stored_at(self, port: int, moment: float = math.inf) -> bool:
        reply = ask(port, f"LRANGE {self.port} 0 -1")
        if not isinstance(reply, list):
            return False
        stored = [int(str(each)) for each in reply]
        wanted = self.acknowledged_before(moment)
        known = set(wanted)
        is_whole = [each for each in stored if each in known] == wanted
        return is_whole and max(stored, default=-1) < self.count_sent_by(moment)


class CounterWriter(Writer):
    """Increments the object `hits`, and repeats each call under its id until it gets a result."""

    LATENESS = 2  # A backup may date the calls of a plugin this many seconds late.

    def write(self, number: int) -> bool:
        call = f"PARLEY.CALL ID upgrade {number + 1} hits add 1"
        wait_until("hits answers", lambda: str(ask(self.port, call)).isdigit())
        return True

    def is_stored_at(self, port: int, moment: float = math.inf) -> bool:
        reply = str(ask(port, "PARLEY.CALL hits get"))
        least = len(self.acknowledged_before(moment - self.LATENESS))
        return reply.isdigit() and least <= int(reply) <= self.count_sent_by(moment)
