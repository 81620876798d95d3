# SPDX-License-Identifier: Apache-2.0
"""Random write commands, built from the syntax that a server reports with COMMAND DOCS.

Lifetimes are long, so no key expires during a test. The server refuses a part of the commands.
"""

import random

from servers import Reply, as_map, ask

# The prefix of the keys of each group of commands. Parley lacks the types of the other groups.
GROUPS = {
    "string": "string",
    "bitmap": "string",
    "hash": "hash",
    "list": "list",
    "set": "set",
    "sorted-set": "ranking",
    "geo": "places",
    "stream": "stream",
    "hyperloglog": "sketch",
    "generic": "",
}
# A length or a number changes its encoding next to each of these.
SIZES = [1, 20, 44, 64, 126, 254, 4096, 8192, 16378, 16384]
BITS = [7, 12, 15, 23, 31, 63]
CHOICES = {
    "id start end threshold last-id lastid max-deleted-id": ["0", "1", "3-1", "5", ">"],
    "min max stop": ["0", "2", "9", "-", "+"],
    "group consumer": ["a", "b"],
    "encoding": ["u4", "i8", "i64"],
    "seconds milliseconds ttl": ["90000000", "99000000"],
    "radius width height": ["500", "90000"],
}


def items(reply: Reply) -> list[Reply]:
    return reply if isinstance(reply, list) else []


class GeneratedWrites:
    def __init__(self, port: int, draw: random.Random) -> None:
        self.draw = draw
        self.prefix = ""
        self.count = 1  # Of each repeated argument in the present command.
        self.commands: list[tuple[str, dict[str, Reply]]] = []
        # MIGRATE would connect to a random address.
        names = set(map(str, items(ask(port, "ACL CAT write")))) - {"migrate"}
        names -= set(map(str, items(ask(port, "ACL CAT admin"))))
        for name, reply in as_map(ask(port, "COMMAND DOCS " + " ".join(sorted(names)))).items():
            if as_map(reply)["group"] in GROUPS:
                self.commands.append((name, as_map(reply)))

    def value(self) -> str:
        near = self.draw.randint(-1, 1)
        text = "x" * (self.draw.choice(SIZES) + near)
        number = self.draw.choice([-1, 1]) * 2 ** self.draw.choice(BITS) + near
        return self.draw.choice([text, str(number), "a", "b", "1", "2", "3"])

    def fill(self) -> list[list[str]]:
        """Gives every type a key with elements, so that most commands have an effect."""
        number = self.draw.randrange(3)
        commands = [["XGROUP", "CREATE", f"stream{number}", "a", "0", "MKSTREAM"]]
        for index in map(str, range(self.draw.choice([3, 8, 8, 8, 130]))):
            member = self.value() if len(index) == 1 else index
            commands += [
                ["SET", f"string{number}", member],
                ["HSET", f"hash{number}", member, index, index, member],
                ["RPUSH", f"list{number}", member],
                ["SADD", f"set{number}", member],
                ["ZADD", f"ranking{number}", index, member],
                ["GEOADD", f"places{number}", index, "1", index],
                ["XADD", f"stream{number}", index + "-*", "f", member, "g", index],
            ]
        return commands + [["XREADGROUP", "GROUP", "a", "b", "STREAMS", f"stream{number}", ">"]]

    def command(self) -> list[str]:
        name, syntax = self.draw.choice(self.commands)
        self.prefix = GROUPS[str(syntax["group"])] or self.draw.choice(list(GROUPS.values()))
        self.count = self.draw.randint(1, 2)
        return name.split("|") + self.words(items(syntax.get("arguments")))

    def words(self, arguments: list[Reply]) -> list[str]:
        words: list[str] = []
        for argument in map(as_map, arguments):
            flags = items(argument.get("flags"))
            if "optional" in flags and self.draw.random() < 0.5:
                continue
            for index in range(self.count if "multiple" in flags else 1):
                if "token" in argument and (index == 0 or "multiple_token" in flags):
                    words.append(str(argument["token"]))
                parts = items(argument.get("arguments"))
                if argument["type"] == "oneof":
                    words += self.words([self.draw.choice(parts)])
                elif argument["type"] == "block":
                    words += self.words(parts)
                elif argument["type"] != "pure-token":
                    words.append(self.word(str(argument["name"]).lower(), str(argument["type"])))
        return words

    def word(self, name: str, kind: str) -> str:
        if kind == "key":
            return self.prefix + str(self.draw.randrange(3))
        if name.startswith("num"):
            return str(self.count)
        if kind == "unix-time" or name.startswith("unix"):
            return "9000000000000" if "milli" in name else "9000000000"
        for names, choices in CHOICES.items():
            if name in names.split():
                return self.draw.choice(choices)
        if kind == "pattern":
            return self.draw.choice(["#", "none*", "string*", "hash*->a"])
        if kind == "integer":
            return self.draw.choice(["-1", "0", "1", "2", "7"])
        return self.draw.choice(["0", "0.1", "-2.5", "7"]) if kind == "double" else self.value()
