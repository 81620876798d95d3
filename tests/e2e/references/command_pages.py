# SPDX-License-Identifier: Apache-2.0
"""The reference of commands.

It is made from the manual pages that the program writes. They have the same content as
`parley help`, but mark where each part ends.
"""
import re
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import groupby
from pathlib import Path

from facts import Program, Undescribed, find
from markup import Pages, anchor, code, described, page, prose, table

INTRODUCTION = """
    This page lists the commands of `parley`. Each links to its options, which
    `parley help COMMAND` prints too. If you omit the deployment file, a command uses
    `./parley.toml`, or else `/etc/parley/parley.toml`. All commands share the same
    [exit statuses](../operations.md#exit-statuses).
"""

ESCAPES = {"e": "\\", "-": "-", "(aq": "'", "(ga": "`", "(dq": '"', "(ha": "^", "(ti": "~",
           "&": "", ":": "", "fB": "", "fI": "", "fR": ""}
VALUES = {"": "", "TEXT": "text", "TEXT:DIR": "directory", "UINT": "number", "INT": "number",
          "UINT:SIZE [b, kb(=1024b), ...]": "size", "I/N": "`I/N`"}
# What CLI11 prints after the name of an option.
OPTION = re.compile(r"(?P<names>\S+) ?(?P<value>.*?)(?:=(?P<default>[^ )]+))?(?P<several> \.\.\.)?"
                    r"(?P<required> REQUIRED)?(?: \(Env:(?P<variable>\w+)\))?"
                    r"(?: ?Needs: (?P<needs>.*?))?(?: ?Excludes: (?P<excludes>.*))?")


@dataclass(frozen=True)
class Command:
    synopsis: str
    summary: str
    footer: str
    options: list[tuple[str, str]]

    @property
    def name(self) -> str:
        return find(r"^\\fB(.*?)\\fR", self.synopsis, "the name of a command")[1]


def plain(roff: str) -> str:
    def character(match: re.Match[str]) -> str:
        if match[1] not in ESCAPES:
            raise Undescribed(f"a manual page has the unknown escape {match[0]}")
        return ESCAPES[match[1]]

    return re.sub(r"\\(\(..|f.|.)", character, roff)


def commands_in(manual: str) -> Iterator[Command]:
    """The command of a manual page, and then its subcommands."""
    body = find(r"\.SH SYNOPSIS\n(.*)\.SH SEE ALSO", manual, "the body of a manual page")[1]
    for section in re.sub(r"\.SH \w+\n", "", body).split("\n.SS "):
        match = re.fullmatch(r"(.*)\n(.*)\n\.PP\n\.nf\n((?s:.*))\n\.fi((?:\n\.TP\n.*\n.*)*)\n?",
                             section)
        if match is None:
            raise Undescribed(f"cannot read the manual page of {section.splitlines()[0]}")
        yield Command(match[1], plain(match[2]), plain(match[3]),
                      re.findall(r"\.TP\n(.*)\n(.*)", plain(match[4])))


def value_of(text: str) -> str:
    if choices := re.fullmatch(r"(TEXT:|LIST:)?\{(.*)\}", text):
        return ("list of " if choices[1] == "LIST:" else "") + code(*choices[2].split(","))
    if bounds := re.fullmatch(r"U?INT:U?INT in \[(\d+) - (\d+)\]", text):
        least, most = int(bounds[1]), int(bounds[2])
        return f"number from {least:,}" + ("" if most == 2**63 - 1 else f" to {most:,}")
    if text not in VALUES:
        raise Undescribed(f"an option has the unknown kind of value {text}")
    return VALUES[text]


def option_row(head: str, help_text: str) -> list[str]:
    option = OPTION.fullmatch(head)
    if option is None:
        raise Undescribed(f"cannot read the option {head}")
    remarks = {"required": "Required.", "default": "The default is {}.",
               "variable": "Also read from the variable {}.", "needs": "Needs {}.",
               "excludes": "Cannot be combined with {}."}
    meaning = [described(help_text, head)] + [remark.format(code(*option[part].split()))
                                              for part, remark in remarks.items() if option[part]]
    return [code(*option["names"].split(",")),
            value_of(option["value"]) + ("; one or more" if option["several"] else ""),
            " ".join(meaning)]


def footer_blocks(command: Command) -> Iterator[str]:
    """In a footer, indented lines are to be typed, and the others are prose."""
    for is_code, lines in groupby(command.footer.splitlines(), lambda line: line[:2] == "  "):
        text = "\n".join(line.strip() for line in lines)
        if is_code:
            yield f"```text\n{text}\n```"
            continue
        for paragraph in filter(None, re.split(r"\n\n|\s(?=Exit (?:status|codes):)", text.strip())):
            yield described(paragraph, command.name, root="../..")


def command_blocks(command: Command) -> list[str]:
    return [described(command.summary, command.name), f"Usage: `{plain(command.synopsis)}`",
            *footer_blocks(command),
            table(["Option or argument", "Value", "Meaning"],
                  [option_row(*option) for option in command.options])]


def command_page(command: Command, subcommands: list[Command]) -> str:
    blocks = command_blocks(command)
    for each in subcommands:
        blocks += [f"## `{plain(each.name)}`", *command_blocks(each)]
    return page(f"`{command.name}`", [*blocks, "[All commands](../commands.md)"])


def command_pages(program: Program) -> Pages:
    with tempfile.TemporaryDirectory() as folder:
        program.output("__manual", folder)
        manuals = {path.stem.removeprefix("parley-"): path.read_text(encoding="utf-8")
                   for path in Path(folder).glob("parley-*.1")}
    pages = {}
    blocks = [prose(INTRODUCTION)]
    for group, lines in re.findall(r"^(.+):\n((?:  \w+  .*\n)+)", program.output("help"), re.M):
        rows = []
        for name in re.findall(r"^  (\w+)", lines, re.MULTILINE):
            command, *subcommands = commands_in(manuals.pop(name))
            path = f"commands/{name}.md"
            pages[path] = command_page(command, subcommands)
            for each in subcommands or [command]:
                target = path + (f"#{anchor(plain(each.name))}" if subcommands else "")
                rows.append([f"[`{plain(each.name)}`]({target})", described(each.summary, name)])
        blocks += [f"## {group}", table(["Command", "Purpose"], rows)]
    if manuals:
        raise Undescribed(f"`parley help` does not list the command {min(manuals)}")
    return pages | {"commands.md": page("Commands", blocks)}
