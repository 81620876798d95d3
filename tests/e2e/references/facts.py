# SPDX-License-Identifier: Apache-2.0
"""The two places that the references take their facts from: the built program and its source."""
import json
import re
import subprocess
from collections.abc import Iterator
from functools import cached_property
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[3]
STRING = r'"(?:[^"\\\n]|\\.)*"'
STRINGS = rf"{STRING}(?:\s*{STRING})*"
TOKEN = re.compile(rf"{STRING}|//[^\n]*|.", re.DOTALL)

Json = dict[str, Any]


class Undescribed(Exception):
    """The program has an item that the generator cannot describe."""


class Program:
    def __init__(self, build: Path) -> None:
        self.path = build.resolve() / "bin/parley"

    def output(self, *arguments: str) -> str:
        """The caller's variables, such as a plugin path, must not change a page."""
        return subprocess.run([self.path, *arguments], env={"LC_ALL": "C"}, cwd="/", check=True,
                              timeout=60, stdout=subprocess.PIPE, encoding="utf-8").stdout

    def json(self, *arguments: str) -> Json:
        result: Json = json.loads(self.output(*arguments))
        return result

    @cached_property
    def plugins(self) -> list[Json]:
        """What `parley plugins inspect` prints for each built-in plugin, by kind and name."""
        listed = self.json("plugins", "list", "--json")["plugins"]
        inspected = [self.json("plugins", "inspect", "--json", each["file"]) for each in listed]
        return sorted(inspected, key=lambda plugin: (plugin["kind"], plugin["name"]))


def source(path: str) -> str:
    return (ROOT / path).read_text(encoding="utf-8")


def sources_with(word: str, *folders: str) -> Iterator[tuple[str, str]]:
    """The path and the text of each C++ file below these folders that contains the word."""
    for folder in folders:
        for path in sorted((ROOT / folder).rglob("*")):
            if path.suffix in (".h", ".cc") and word in (text := path.read_text(encoding="utf-8")):
                yield str(path.relative_to(ROOT)), text


def find(pattern: str, text: str, what: str) -> re.Match[str]:
    match = re.search(pattern, text, re.DOTALL)
    if match is None:
        raise Undescribed(f"cannot find {what}")
    return match


def is_literal(expression: str) -> bool:
    return re.fullmatch(STRINGS, expression) is not None


def literal(expression: str) -> str:
    """The value of adjacent C++ string literals."""
    if not is_literal(expression):
        raise Undescribed(f"expected a string literal, found {expression}")
    return "".join(json.loads(each) for each in re.findall(STRING, expression))


def items(text: str, opening: int = 0) -> list[str]:
    """The arguments or elements, without comments, of the bracket at this position in C++ text."""
    found = [""]
    depth = 0
    for match in TOKEN.finditer(text, opening + 1):
        token = match[0]
        depth += (token in ("(", "{", "[")) - (token in (")", "}", "]"))
        if depth < 0:
            return [each.strip() for each in found if each.strip()]
        if token == "," and depth == 0:
            found.append("")
        elif not token.startswith("//"):
            found[-1] += token
    raise Undescribed(f"a bracket is not closed in {text[opening:opening + 60]}")


def initializer(text: str, name: str) -> list[str]:
    """The elements of the braces that initialize the C++ variable with this name."""
    match = find(rf"\b{name}(\[\])?(\s*=[^{{;]*)?\{{", text, f"the definition of {name}")
    return items(text, match.end() - 1)
