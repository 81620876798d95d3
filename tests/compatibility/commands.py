#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Writes docs/clients/redis-commands.md from what redis-server and a Parley node say they have."""

import argparse
import difflib
import re
import shutil
import subprocess
import sys
import textwrap
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

from servers import Parley, Redis, Reply, as_map, ask, running

PAGE = Path(__file__).resolve().parents[2] / "docs/clients/redis-commands.md"
GROUP_TITLES = {"generic": "Keys", "pubsub": "Publish/subscribe", "hyperloglog": "HyperLogLog"}
INTRODUCTION = (
    "This page lists every command of Redis 7.0, and says whether Parley's [Redis port](redis.md) "
    "has it. Before you move an application, look up the commands that it sends. "
    "`INFO commandstats` on your Redis server lists them.",
    "Of the {total} commands, {supported} are supported, {different} are supported with a "
    "[difference](#differences), and {missing} are missing. A command also counts as different if "
    "it [lacks a subcommand](#missing-subcommands). The counts are those of a "
    "[fully upgraded cluster](../upgrading.md#later-upgrades), and the [limits](redis.md#limits) "
    "apply to every command.",
    "`./dev redis commands` generates this page from the replies of `redis-server` and of a Parley "
    "node. [Compatibility testing](../../tests/compatibility/README.md) describes how the replies "
    "are compared.",
)


@dataclass
class Command:
    name: str
    group: str
    is_known: bool
    difference: str
    missing_subcommands: list[str]

    def status(self) -> str:
        if not self.is_known:
            return "missing"
        return "different" if self.difference or self.missing_subcommands else "supported"


def items(reply: Reply) -> list[Reply]:
    if not isinstance(reply, list):
        raise RuntimeError(f"expected an array, found {reply!r}")
    return reply


def code(names: list[str]) -> str:
    return ", ".join(f"`{name.upper()}`" for name in sorted(names))


def missing_subcommands(name: str, redis: int, parley: int) -> list[str]:
    """Calls each subcommand, with meaningless arguments, to see whether the node knows it."""
    missing = []
    for entry in items(items(items(ask(redis, f"COMMAND INFO {name}"))[0])[9]):
        full_name, arity = map(str, items(entry)[:2])
        subcommand = full_name.partition("|")[2]
        if subcommand == "help":
            continue
        reply = ask(parley, f"{name} {subcommand}" + " x" * (abs(int(arity)) - 2))
        if str(reply).lower().startswith("-err unknown subcommand"):
            missing.append(subcommand)
    return missing


def generate(redis: int, parley: int) -> str:
    theirs, ours = (as_map(items(ask(port, "COMMAND DOCS"))) for port in (redis, parley))
    commands = []
    for name in sorted(theirs):
        difference = str(as_map(ours.get(name)).get("difference", ""))
        missing = missing_subcommands(name, redis, parley) if name in ours else []
        group = str(as_map(theirs[name])["group"])
        commands.append(Command(name, group, name in ours, difference, missing))
    statuses = ["supported", "different", "missing"]
    counts = {status: sum(one.status() == status for one in commands) for status in statuses}
    lines = ["# Redis commands", ""]
    for paragraph in INTRODUCTION:
        lines += [*wrapped(paragraph.format(total=len(commands), **counts)), ""]
    lines += ["| Group | Supported | Different | Missing |", "|---|---|---|---|"]
    groups: dict[str, list[Command]] = defaultdict(list)
    for one in commands:
        groups[GROUP_TITLES.get(one.group, one.group.replace("-", " ").capitalize())].append(one)
    for title, members in sorted(groups.items()):
        cells = [code([one.name for one in members if one.status() == each]) for each in statuses]
        lines.append(f"| {title} | {' | '.join(cells)} |")
    lines += ["", "## Differences", "", "| Commands | Difference |", "|---|---|"]
    differences: dict[str, list[str]] = defaultdict(list)
    for one in commands:
        differences[one.difference.replace("|", "\\|")].append(one.name)
    lines += [f"| {code(names)} | {text} |" for text, names in differences.items() if text]
    lines += ["", "## Missing subcommands", "", "| Command | Missing |", "|---|---|"]
    for one in commands:
        if one.missing_subcommands:
            lines.append(f"| {code([one.name])} | {code(one.missing_subcommands)} |")
    added = code([name for name in ours if name not in theirs])
    lines += ["", "## Further commands", ""]
    lines += wrapped(
        "These commands come from [later versions of Redis and Valkey](redis-data.md), or are "
        "Parley's own. Most of those that begin with `PARLEY.` are internal. `COMMAND DOCS` "
        f"describes each of them: {added}."
    )
    return "\n".join(lines) + "\n"


def wrapped(paragraph: str) -> list[str]:
    """Keeps each link on one line."""
    joined = re.sub(r"\[.*?\]", lambda link: link[0].replace(" ", "\0"), paragraph)
    lines = textwrap.wrap(joined, 120, break_long_words=False, break_on_hyphens=False)
    return [line.replace("\0", " ") for line in lines]


def has_redis_7_0() -> bool:
    program = shutil.which("redis-server")
    return program is not None and b" v=7.0." in subprocess.check_output([program, "--version"])


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("--build", type=Path, default=Path("build"), help="the folder with bin/ and plugins/")
    add("--check", action="store_true", help="fail if the page is outdated, and write nothing")
    options = parser.parse_args()
    if not has_redis_7_0():
        print("SKIPPED: redis-server 7.0 is missing; on Debian 12, ./dev test --all installs it")
        return 3
    with running(Redis()) as redis, running(Parley(options.build)) as parley:
        text = generate(redis.ports[0], parley.ports[0])
    if not options.check:
        PAGE.write_text(text)
    elif changes := list(difflib.unified_diff(PAGE.read_text().split("\n"), text.split("\n"), n=0)):
        print(*changes, f"{PAGE} is outdated; run './dev redis commands'", sep="\n")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
