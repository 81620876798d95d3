# SPDX-License-Identifier: Apache-2.0
"""Compares the output that a page shows with the output that a command printed.

Only the page's text is searched for times and ids. Each one that is found accepts another of its
kind, so a number that the page shows without a unit is always compared.
"""

import re

CLOCK = r"\d\d:\d\d:\d\d(?:\.\d+)?"
DATE = r"\d{4}-\d\d-\d\d"
DURATION = r"\d+(?:\.\d+)? ?(?:ns|us|µs|ms|s)\b"
# What to look for in the page, and what it then accepts.
MASKS = (
    (rf"{DATE}[T ]{CLOCK}", rf"{DATE}[T ]{CLOCK}"),
    (r"\b\d{8}T\d{6}(?:\.\d+)?Z", r"\d{8}T\d{6}(?:\.\d+)?Z"),
    (rf"\b{CLOCK}", CLOCK),
    (r"\b(?=\d*[a-f])(?=[a-f]*\d)[0-9a-f]{8,}\b", r"[0-9a-f]{8,}"),
)
# A duration in quotes is a setting.
DURATION_MASK = (rf"(?<![\w.\"']){DURATION}", DURATION)
REDIS_REPLY = re.compile(r'(\d+[)#~] )*("|\((integer|double)\))')
REDIS_ERROR = re.compile(r"(\d+\) )*\(error\)")


def tidy(lines: list[str]) -> list[str]:
    """Drops empty lines, and reduces all spacing to single spaces."""
    return [" ".join(line.split()) for line in lines if line.strip()]


def line_pattern(line: str, varies: str) -> re.Pattern[str]:
    marked = [(varies, varies)] if varies else []
    masks = [(r" ?\.\.\. ?", ".*")]
    masks += marked if REDIS_REPLY.match(line) else [*MASKS, *marked, DURATION_MASK]
    finder = "|".join(f"(?P<mask{index}>{shown})" for index, (shown, _) in enumerate(masks))
    pattern, done = "", 0
    for found in re.finditer(finder, line):
        accepted = masks[int(str(found.lastgroup).removeprefix("mask"))][1]
        pattern += re.escape(line[done:found.start()]) + f"(?:{accepted})"
        done = found.end()
    return re.compile(pattern + re.escape(line[done:]))


def first_difference(expected: list[str], output: str, varies: str = "") -> str | None:
    """Describes where the output departs from the page, or returns None if it matches."""
    actual = tidy(output.split("\n"))
    reached = {0}  # The numbers of output lines that the page's lines so far can account for.
    for line in tidy(expected):
        if line == "...":
            # redis-cli exits with 0 after an error reply, so an omission must not cover one.
            for index, text in enumerate(actual):
                if index in reached and not REDIS_ERROR.match(text):
                    reached.add(index + 1)
            continue
        pattern = line_pattern(line, varies)
        reached = {index + 1 for index in reached
                   if index < len(actual) and pattern.fullmatch(actual[index])}
        if not reached:
            return f"the output lacks this line at its place: {line}"
    if len(actual) in reached:
        return None
    return f"the page lacks this line: {actual[max(reached)]}"
