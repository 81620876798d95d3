# SPDX-License-Identifier: Apache-2.0
"""Shows that the runner of documents accepts true examples and rejects false ones."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from matching import first_difference

# The page's text, the command's output, and whether they match.
COMPARISONS = (
    ("a   b\n\nc", "a b\nc\n", True),
    ("a", "a\nb", False),
    ("a\nb", "b\na", False),
    ("", "warning", False),
    ("a\n...\nd", "a\nb\nc\nd", True),
    ("a\n...\nd", "a\nb\nc", False),
    ("leader ... of 3", "leader r2 of 3", True),
    ("leader ... of 3", "leader r2 of 5", False),
    ("...", "(error) ERR unknown command", False),
    ("7 states in 0.3 s", "7 states in 12 ms", True),
    ("7 states in 0.3 s", "8 states in 0.3 s", False),
    ('interval = "1s"', 'interval = "2s"', False),
    ("at 2026-01-02T03:04:05.678Z", "at 2027-11-12T13:14:15.000Z", True),
    ("cluster 3fa9c2d17b", "cluster 0123456789", True),
    ("cluster 3fa9c2d17b", "cluster none", False),
    ("writes 1234567890", "writes 1234567891", False),
    ("(integer) 5", "(integer) 6", False),
    ('1) "3fa9c2d17b"', '1) "3fa9c2d17c"', False),
    ("127.0.0.1:6401", "127.0.0.1:6402", False),
)


def console(*lines: str) -> str:
    return "\n".join(("```console", *lines, "```", ""))


SERVER = "<!-- background: server -->\n" + console("$ echo up; sleep 600", "up")
COUNT = "<!-- run: INCR() { echo >>count; wc -l <count; } -->\n"

# The rule, the page, the runner's exit status, and a part of its report.
PAGES = (
    ("true output passes", console("$ echo a", "a"), 0, "page.md: ok in"),
    ("wrong output fails", "\n" + console("$ echo a", "b"), 1,
     "page.md:3: the output lacks this line at its place: b\n  command:\n    echo a\n"
     "  expected:\n    b\n  actual:\n    a\n"),
    ("a failing command fails", console("$ false"), 1, "expected exit status 0, found 1"),
    ("a failing pipeline fails", console("$ false | cat"), 1, "found 1"),
    ("a failure can be expected", "<!-- exit: 1 -->\n" + console("$ true", "$ false"), 0, "ok"),
    ("an expected failure must occur", "<!-- exit: 1 -->\n" + console("$ true"), 1, "found 0"),
    ("an sh block stops at a failure", "```sh\ntrue\nfalse\ntrue\n```", 1, "at line 3: false"),
    ("a hidden step can fail", "<!-- run: true\nfalse && true -->", 1, "page.md:1:"),
    ("blocks share a shell, and files follow its folder",
     "<!-- run: mkdir d; cd d; x=1 -->\nThis is `a.toml`:\n```toml\nb\n```\n"
     + console("$ echo $x $PWD \\", "    $(cat a.toml)", "1 /home/user/d b"), 0, "ok"),
    ("a command has a terminal", console("$ test -t 1 && cat <<END", "a", "END", "a"), 0, "ok"),
    ("only marked text varies",
     "<!-- varies: r[123] -->\n" + console("$ echo r2 1", "r1 1", "$ echo r2 2", "r1 1"), 1, ":5:"),
    ("a command is repeated", console("$ (sleep 0.2; echo a >f) &", "$ cat f", "a"), 0, "ok"),
    ("a counter is not repeated", SERVER + COUNT + console("$ INCR", "2"), 1, "actual:\n    1"),
    ("a server can be stopped", SERVER + "<!-- run: stop_background server -->\n"
     "<!-- output of: server -->\n```text\ndown\n```", 1, "lacks this line at its place: down"),
    ("a server must not fail", "<!-- background -->\n" + console("$ exit 3")
     + "<!-- run: while kill -0 $!; do sleep 0.01; done -->", 1, "exited with 3"),
    ("skipped blocks are listed", "<!-- not run: needs root -->\n" + console("$ false"), 1,
     "page.md:2: not run: needs root\nno block was run"),
    ("a misspelt mark fails", "<!-- backgrund -->\n" + console("$ true"), 1, "unknown mark"),
    ("a mark needs a block", "<!-- once -->\ntext\n" + console("$ true"), 1, "expected a block"),
    ("files stay in the folder", "This is `../a`\n```toml\n```", 1, "outside the page's folder"),
)


class RunnerTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_pages(self, pages: dict[str, str], *options: str) -> tuple[int, str]:
        for name, text in pages.items():
            (self.folder / name).write_text(text)
        runner = Path(__file__).with_name("runner.py")
        result = subprocess.run([sys.executable, "-B", runner, *options, self.folder, self.folder,
                                 *pages], stdout=subprocess.PIPE, text=True)
        return result.returncode, result.stdout

    def test_comparisons(self) -> None:
        for shown, printed, matches in COMPARISONS:
            with self.subTest(shown=shown, printed=printed):
                self.assertEqual(first_difference(shown.split("\n"), printed) is None, matches)

    def test_pages(self) -> None:
        for rule, page, expected_status, expected_report in PAGES:
            with self.subTest(rule):
                status, report = self.run_pages({"page.md": page})
                self.assertIn(expected_report, report)
                self.assertEqual(status, expected_status)

    def test_a_command_that_hangs_fails(self) -> None:
        status, report = self.run_pages({"page.md": console("$ sleep 600")}, "--limit", "1")
        self.assertIn("page.md:2: no end after 1 s", report)
        self.assertEqual(status, 1)

    def test_no_process_or_file_reaches_the_next_page(self) -> None:
        daemon = ("<!-- run: touch left; rm -f build/pid\n"
                  "setsid -f sh -c 'trap \"\" TERM HUP; echo $$ >build/pid; exec sleep 600'\n"
                  "eventually test -s build/pid; kill -0 $(cat build/pid) -->\n")
        check = console("$ test ! -e left", "$ test ! -e /proc/$(cat build/pid)")
        _, report = self.run_pages({"passes.md": daemon, "second.md": check,
                                    "fails.md": daemon + console("$ exit"), "fourth.md": check})
        self.assertTrue(report.endswith("\nfailed: fails.md\n"), report)


if __name__ == "__main__":
    unittest.main()
