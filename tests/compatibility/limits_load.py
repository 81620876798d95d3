# SPDX-License-Identifier: Apache-2.0
"""The load of limits.py, which keeps a store at its quota and sends it random commands."""

import random
import re
import socket
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path

from servers import HOST, Reply, read_reply

MIB = 1 << 20
Command = list[str]

# A unit test checks that this file has an example of every command of the store.
EXAMPLES_FILE = Path(__file__).resolve().parents[1] / "unit" / "budget" / "command_examples.h"
# These would empty the store, need a binary payload, or are sent only by the port.
LEFT_OUT = ("flush", "swapdb", "restore", "parley.")
EXAMPLE_KEYS = ["string", "text", "text1", "list", "hash", "set", "zset", "stream", "out", "k:1"]
CREATE_EXAMPLES = """
for i = 1, ARGV[1] do
  redis.call('hset', 'hash', i, 1) redis.call('rpush', 'list', i) redis.call('sadd', 'set', i)
  redis.call('zadd', 'zset', 0, i) redis.call('xadd', 'stream', i, 'f', 'v')
end
redis.call('setrange', 'string', 100 * ARGV[1], 'x')
redis.call('mset', 'k:1', 1, 'text', string.rep('x', 999), 'text1', string.rep('x', 999))
redis.call('xgroup', 'create', 'stream', 'idle', 0)
redis.call('xgroup', 'create', 'stream', 'busy', 0)
redis.call('xreadgroup', 'group', 'busy', 'c', 'streams', 'stream', '>')
"""
CALL_SCRIPT = "return redis.call(unpack(ARGV))"
LIBRARY = """#!lua name=library
redis.register_function{function_name='f', flags={'no-writes'}, callback=function() return 1 end}
"""
HEAVY_SCRIPTS = [
    "local s, t = string.rep('x', 2^20), {} for i = 1, 2000 do t[i] = s .. i end",
    "local s, t = string.rep('x', 2^20), {} for i = 1, 700 do t[i] = s end "
    "return redis.call('rpush', 'out', unpack(t))",
    "for i = 1, 20 do redis.call('setrange', 'huge' .. i, 60000000, 'x') end",
    "return redis.call('restore', 'out', 0, redis.call('dump', 'zset'), 'replace')",
]
# With its key, a value whose size is a power of two suffers the allocator's worst rounding.
VALUE_SIZES = [100, 300, 1024, 1500, 4096, 10_000, 16_384, 65_536, 200_000]
LARGE_VALUE_SIZE = 40 * MIB
GROUP_SIZE = 2 * MIB


def read_examples() -> list[Command]:
    table = EXAMPLES_FILE.read_text().split("// clang-format")[1]
    lines = re.findall(r'"([^"]+)"', table)
    return [line.split() for line in lines if not line.startswith(LEFT_OUT)]


def outcome_of(reply: Reply) -> str:
    error = re.match(r"-([A-Z]+)", reply) if isinstance(reply, str) else None
    return error[1] if error else "success"


class Load:
    """`ports` returns the nodes to use. `pace` runs before each request, and may sleep or raise."""

    def __init__(self, seed: int, ports: Callable[[], list[int]], pace: Callable[[], None]) -> None:
        self.random = random.Random(seed)
        self.ports = ports
        self.pace = pace
        self.examples = read_examples()
        self.groups: list[list[str]] = []
        self.keys_made = 0
        self.outcomes: Counter[str] = Counter()
        self.sent_bytes = 0
        digest = self.send(["script", "load", CALL_SCRIPT], ["function", "load", LIBRARY])[0]
        self.symbols = {"$script": CALL_SCRIPT, "$sha": str(digest)}
        self.send(["setrange", "large", str(LARGE_VALUE_SIZE - 1), "x"])

    def send(self, *commands: Command) -> list[Reply]:
        self.pace()
        request = "".join(
            f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
            for words in commands
        ).encode()
        try:
            with socket.create_connection((HOST, self.random.choice(self.ports())), 60) as link:
                link.sendall(request)
                stream = link.makefile("rb")
                replies = [read_reply(stream) for _ in commands]
        except OSError:
            replies = ["-DISCONNECTED"]
        self.sent_bytes += len(request)
        self.outcomes.update(outcome_of(reply) for reply in replies if reply != "QUEUED")
        return replies

    def add_group(self) -> list[Reply]:
        """Writes keys of one type and one size."""
        value = "v" * self.random.choice(VALUE_SIZES)
        verb = self.random.choice(["set", "set", "rpush", "sadd", "hset", "zadd", "xadd"])
        count = GROUP_SIZE // (len(value) + 100)
        per_key = 1 if verb == "set" else min(count, self.random.choice([8, 200]))
        words = ["*"] if verb == "xadd" else []
        for number in map(str, range(per_key)):
            words += [number] * (verb in ("hset", "zadd", "xadd")) + [number + value]
        keys = [f"data:{self.keys_made + i}" for i in range(count // per_key)]
        self.keys_made += len(keys)
        self.groups.append(keys)
        return self.send(*([verb, key, *words] for key in keys))

    def thin_group(self) -> None:
        """Deletes most keys of a group. The survivors fragment the heap."""
        keys = self.groups.pop(self.random.randrange(len(self.groups)))
        survivors = keys[15::16]
        if outcome_of(self.send(["del", *sorted(set(keys) - set(survivors))])[0]) != "success":
            survivors = keys
        if survivors:
            self.groups.append(survivors)

    def fill(self) -> None:
        progress_at = time.monotonic()
        while "OOM" not in map(outcome_of, replies := self.add_group()):
            if outcome_of(replies[-1]) == "success":
                progress_at = time.monotonic()
            elif time.monotonic() > progress_at + 120:
                raise RuntimeError(f"writes have failed for two minutes: {replies[-1]}")

    def random_command(self) -> Command:
        words = [self.symbols.get(word, word) for word in self.random.choice(self.examples)]
        if self.random.random() < 0.2:
            large = str(self.random.choice([-1, -30_000, 10**5, 6 * 10**7, -(10**9), 2**62]))
            words = [large if word == "9" else word for word in words]
        if self.random.random() < 0.1:
            words += words[-self.random.randint(1, 2):] * self.random.choice([3, 30])
        return words

    def send_random_commands(self) -> None:
        for _ in range(30):
            words = self.random_command()
            if self.random.random() < 0.2:
                self.send(["eval", CALL_SCRIPT, "0", *words])
            elif words[0].startswith(("bl", "br", "bz")) or self.random.random() < 0.2:
                self.send(["multi"], words, self.random_command(), ["exec"])  # It cannot block.
            else:
                self.send(words)

    def send_heavy_command(self) -> None:
        commands = [["eval", script, "0"] for script in HEAVY_SCRIPTS] + [
            ["set", "large", "x" * LARGE_VALUE_SIZE],
            ["getset", "large", "x" * self.random.randrange(LARGE_VALUE_SIZE)],
            ["bitop", "not", "large", "large"],
            ["mget", *["large"] * self.random.choice([1, 20])],
            ["sort", "list", "by", "nosort", *["get", "text*"] * 500, "store", "out"],
        ]
        self.send(self.random.choice(commands))

    def run_round(self) -> None:
        """Frees some of the quota, and ends with a full store."""
        for _ in range(len(self.groups) // self.random.choice([4, 30, 30, 30, 30, 30])):
            self.thin_group()
        self.send(["del", *EXAMPLE_KEYS], ["select", "1"], ["flushdb"])
        self.send(["eval", CREATE_EXAMPLES, "0", str(self.random.choice([100, 3000]))])
        self.send_random_commands()
        self.fill()
        self.send_random_commands()
        self.send_heavy_command()
