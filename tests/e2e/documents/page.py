# SPDX-License-Identifier: Apache-2.0
"""Reads a Markdown page into the steps that the runner performs. README.md has the format."""

import re
import subprocess
from dataclasses import dataclass, field
from typing import Iterator

Lines = Iterator[tuple[int, str]]


class Failure(Exception):
    """The page is malformed, or one of its examples does not do what the page shows."""

    def __init__(self, line: int, message: str) -> None:
        super().__init__(message)
        self.line = line


@dataclass
class Command:
    """A `$` line of a console block, with the output that follows it."""
    line: int
    text: str
    expected: list[str] = field(default_factory=list)
    status: int = 0
    varies: str = ""
    once: bool = False
    background: bool = False
    name: str = ""


@dataclass
class Console:
    line: int
    commands: list[Command]


@dataclass
class Script:
    """An sh block or a hidden step. `line` is that of its first command."""
    line: int
    text: str


@dataclass
class File:
    line: int
    path: str
    text: str


@dataclass
class LaterOutput:
    """Lines that the background command `name` must print."""
    line: int
    name: str
    expected: list[str]
    varies: str


@dataclass
class Skipped:
    line: int
    reason: str


Step = Console | Script | File | LaterOutput | Skipped
MARKS = ("not run", "background", "exit", "varies", "once", "output of")


def is_complete(command: str) -> bool:
    """Whether Bash would run the text, instead of asking for another line."""
    if command.endswith("\\"):
        return False
    if not re.search(r"""['"({]|<<|[|&]\s*$|^(for|while|if) """, command):
        return True
    parsed = subprocess.run(["bash", "-n"], input=command + "\n", text=True, capture_output=True)
    return parsed.returncode == 0 and not parsed.stderr


def read_commands(first: int, body: list[str]) -> list[Command]:
    commands: list[Command] = []
    lines = enumerate(body, first)
    for number, line in lines:
        if line.startswith("$ "):
            text = line[2:]
            while not is_complete(text):
                following = next(lines, None)
                if following is None:
                    raise Failure(number, "this command is incomplete, or has a syntax error")
                text += "\n" + re.sub(r"^>( |$)", "", following[1])
            commands.append(Command(number, text))
        elif commands:
            commands[-1].expected.append(line)
        else:
            raise Failure(number, "a console block must begin with '$ COMMAND'")
    if not commands:
        raise Failure(first, "this console block is empty")
    return commands


def console_step(line: int, body: list[str], marks: dict[str, str]) -> Console:
    commands = read_commands(line + 1, body)
    statuses = marks.get("exit", "0").split()
    if len(statuses) == 1:
        statuses = ["0"] * (len(commands) - 1) + statuses
    if len(statuses) != len(commands) or not all(status.isdigit() for status in statuses):
        raise Failure(line, "'exit:' needs the last command's status, or one for each command")
    names = marks.get("background", "").split() or [""] * len(commands)
    if len(names) != len(commands):
        raise Failure(line, "'background:' needs one name for each command")
    for command, status, name in zip(commands, statuses, names):
        command.text, ampersands = re.subn(r"\s&(\s+#.*)?$", "", command.text)
        command.background = "background" in marks or ampersands > 0
        command.status, command.name = int(status), name
        command.varies, command.once = marks.get("varies", ""), "once" in marks
    return Console(line, commands)


def block_step(line: int, language: str, body: list[str], marks: dict[str, str],
               file: str) -> Step | None:
    text = "".join(each + "\n" for each in body)
    if "not run" in marks:
        if not marks["not run"]:
            raise Failure(line, "'not run:' needs a reason")
        return Skipped(line, marks["not run"])
    if "output of" in marks:
        return LaterOutput(line, marks["output of"], body, marks.get("varies", ""))
    if language == "console":
        return console_step(line, body, marks)
    if marks:
        raise Failure(line, f"'{next(iter(marks))}' applies only to a console block")
    if file and (language != "sh" or file.endswith(".sh")):
        if file.startswith("/") or ".." in file.split("/"):
            raise Failure(line, f"{file} is outside the page's folder; mark the block 'not run'")
        return File(line, file, text)
    if language == "sh":
        return Script(line + 1, text)
    if language in ("bash", "shell"):
        raise Failure(line, "mark commands as 'console' or 'sh', so that they are run")
    return None


def read_block(start: int, indent: str, fence: str, lines: Lines) -> list[str]:
    body: list[str] = []
    for _, line in lines:
        if line.strip() == fence:
            return body
        body.append(line.removeprefix(indent))
    raise Failure(start, "this block is not closed")


def read_comment(start: int, text: str, lines: Lines) -> str:
    while "-->" not in text:
        following = next(lines, None)
        if following is None:
            raise Failure(start, "this comment is not closed")
        text += "\n" + following[1]
    inside, rest = text.split("<!--", 1)[1].split("-->", 1)
    if rest.strip():
        raise Failure(start, "a comment must be alone on its lines")
    return inside.lstrip()


def read_page(markdown: str) -> list[Step]:
    steps: list[Step] = []
    marks: dict[str, str] = {}
    file = ""
    lines = enumerate(markdown.split("\n") + ["(the end)"], 1)
    for number, line in lines:
        if fence := re.fullmatch(r"( *)(`{3,})([^`\s]*)[^`]*", line):
            body = read_block(number, fence[1], fence[2], lines)
            if step := block_step(number, fence[3], body, marks, file):
                steps.append(step)
            marks, file = {}, ""
        elif line.lstrip().startswith("<!--"):
            key, _, value = read_comment(number, line, lines).partition(":")
            key = key.strip()
            if key == "run":
                steps.append(Script(number, value))
            elif key in MARKS:
                marks[key] = value.strip()
            elif key[:1].islower():
                raise Failure(number, f"unknown mark '{key}'; begin a remark with a capital")
        elif marks and line.strip():
            raise Failure(number, f"expected a block directly after '{next(iter(marks))}'")
        elif named := re.match(r"This is `([\w./-]+)`", line):
            file = named[1]
        elif line.startswith("#"):
            file = ""
    return steps
