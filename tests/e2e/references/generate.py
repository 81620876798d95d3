#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""Checks that docs/reference describes the built program, or rewrites it. See README.md."""
import argparse
import difflib
import shlex
import subprocess
import sys
from pathlib import Path

from command_pages import command_pages
from condition_pages import condition_pages
from configuration_pages import configuration_pages
from facts import ROOT, Program, Undescribed
from markup import Pages
from metric_pages import metric_pages

FOLDER = ROOT / "docs/reference"
PAGE_LINES_MAX = 300


def generated_pages(program: Program) -> Pages:
    pages = (configuration_pages(program) | command_pages(program) | metric_pages(program)
             | condition_pages())
    for name, text in pages.items():
        if text.count("\n") > PAGE_LINES_MAX:
            raise Undescribed(f"{name} would have more than {PAGE_LINES_MAX} lines; split it")
    return pages


def committed_pages() -> Pages:
    return {str(path.relative_to(FOLDER)): path.read_text(encoding="utf-8")
            for path in FOLDER.rglob("*.md")}


def write(pages: Pages) -> None:
    for name in committed_pages().keys() - pages.keys():
        (FOLDER / name).unlink()
    for name, text in pages.items():
        (FOLDER / name).parent.mkdir(parents=True, exist_ok=True)
        (FOLDER / name).write_text(text, encoding="utf-8")


def difference(before: Pages, after: Pages) -> str:
    lines: list[str] = []
    for name in sorted(before.keys() | after.keys()):
        lines += difflib.unified_diff(
            before.get(name, "").splitlines(keepends=True),
            after.get(name, "").splitlines(keepends=True),
            f"docs/reference/{name}", f"docs/reference/{name} (generated)", n=1)
    return "".join(lines)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, metavar="BUILD_DIR")
    parser.add_argument("--write", action="store_true", help="rewrite the pages")
    options = parser.parse_args()
    try:
        pages = generated_pages(Program(options.build))
    except (Undescribed, OSError, subprocess.SubprocessError) as error:
        print(f"references: {error}", file=sys.stderr)
        return 1
    if options.write:
        write(pages)
    elif changes := difference(committed_pages(), pages):
        command = shlex.join([str(Path(__file__).resolve()), str(options.build.resolve())])
        print(f"{changes}\ndocs/reference is out of date. To rewrite it, run:\n  {command} --write")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
