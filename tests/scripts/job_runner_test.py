# SPDX-License-Identifier: Apache-2.0
"""Tests how `./dev check-release` resumes, with jobs that are small scripts and a fake deadline."""
import contextlib
import io
import subprocess
import tempfile
import unittest
from pathlib import Path

from check_release import report
from job_runner import InputsChanged, Job, Results, Runner
from release_jobs import change_times, digest_of, read_tree

# A job records its start, and then runs the file with its name if there is one.
JOB = 'cd "$0"; echo "$1" >>started; [[ ! -e ${1/\\//_} ]] || source "./${1/\\//_}"'
A, B, C = (Job(f"stage/{name}", seconds, "stage") for name, seconds in zip("abc", (30, 20, 10)))


class RunnerTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.versions: dict[Job, str] = {}

    def digest(self, job: Job) -> str:
        return digest_of([job.name, self.versions.get(job, "")])

    def are_current(self) -> bool:
        return not (self.folder / "edited").exists()

    def call(self, *jobs: Job, seconds: int = 100, slots: int = 1) -> tuple[int, str]:
        """Returns the exit status, and the jobs that started. The file `late` ends the time."""
        started, late = self.folder / "started", self.folder / "late"
        started.write_text("")
        late.unlink(missing_ok=True)
        runner = Runner(["bash", "-c", JOB, str(self.folder)], Results(self.folder / "cache", self),
                        self.folder / "logs", lambda: 0 if late.exists() else seconds, slots)
        runner.run(list(jobs))
        names = started.read_text().replace("prepare/stage", "build").replace("stage/", "")
        return report(list(jobs), runner), " ".join(names.split())

    def define(self, name: str, script: str) -> None:
        (self.folder / name).write_text(script)

    def test_a_job_runs_again_only_if_its_inputs_change(self) -> None:
        self.assertEqual(self.call(C, B, A), (0, "build a b c"))
        self.assertEqual(self.call(A, B, C), (0, ""))
        self.versions[B] = "edited"
        self.assertEqual(self.call(A, B, C, seconds=0), (3, ""))
        self.assertEqual(self.call(A, B, C), (0, "build b"))
        (self.folder / "cache" / self.digest(C)).write_text('{"passed": tr')
        self.assertEqual(self.call(A, B, C), (0, "build c"))

    def test_a_job_starts_only_if_it_fits(self) -> None:
        self.assertEqual(self.call(A, B, C, seconds=25), (3, "build b c"))
        self.assertEqual(self.call(A, B, C), (0, "build a"))

    def test_the_deadline_stops_a_job_and_the_others_then_go_first(self) -> None:
        self.define("stage_a", """trap 'exit 0' TERM
            (trap 'sleep 0.3; touch cleaned; exit' TERM; touch late; while :; do sleep .1; done) &
            wait""")
        self.assertEqual(self.call(A, B), (3, "build a"))
        self.assertTrue((self.folder / "cleaned").exists(), "the job's child must end in its time")
        self.assertEqual(self.call(A, B), (3, "build b build a"))

    def test_no_job_runs_without_its_build(self) -> None:
        for script, status in (("touch late; sleep 600", 3), ("false", 1)):
            self.define("prepare_stage", script)
            self.assertEqual(self.call(A, B), (status, "build"))

    def test_failures_and_skipped_checks_stay_visible(self) -> None:
        self.define("stage_a", "false")
        self.define("stage_b", "echo 'SKIPPED: a browser'")
        self.assertEqual(self.call(A, B), (1, "build a b"))
        self.assertEqual(self.call(A, B, seconds=0), (1, ""))
        self.define("stage_a", "true")
        self.output.truncate(0)
        self.assertEqual(self.call(A, B), (0, "build a"))
        self.assertIn("stage/a is UNRELIABLE", self.output.getvalue())
        self.assertIn("stage/b skipped a browser", self.output.getvalue())

    def test_a_pass_during_an_edit_is_not_remembered(self) -> None:
        self.define("stage_a", "touch edited")
        with self.assertRaises(InputsChanged):
            self.call(A)
        self.assertEqual(self.call(A, seconds=0), (3, ""))

    def test_jobs_run_side_by_side_unless_they_share_a_lock(self) -> None:
        self.define("stage_a", "timeout 100 sh -c 'until [ -e b_ran ]; do sleep 0.01; done'")
        self.define("stage_b", "touch b_ran")
        self.assertEqual(self.call(A, B, slots=2)[0], 0)
        ports = frozenset({"ports"})
        locked = [Job("stage/x", 2, None, ports), Job("stage/y", 2, None, ports),
                  Job("stage/z", 1, None, runs_alone=True)]
        for name in "xyz":
            self.define(f"stage_{name}", "mkdir held && sleep 0.3 && rmdir held")
        self.assertEqual(self.call(*locked, slots=3), (0, "x y z"))

    def test_the_tree_includes_what_is_not_committed(self) -> None:
        subprocess.run(["git", "init", "-q", self.folder], check=True)
        self.define(".gitignore", "ignored")
        trees: list[dict[str, str]] = []
        for command in ("true", "echo 1 >new", "echo 2 >new", "chmod +x new", "mv new other"):
            subprocess.run(command, shell=True, check=True, cwd=self.folder)
            self.assertNotIn(read_tree(self.folder), trees, command)
            trees.append(read_tree(self.folder))
        self.define("ignored", "text")
        self.assertEqual(read_tree(self.folder), trees[-1])
        times = change_times(self.folder)
        subprocess.run("sleep 0.1; echo 2 >other", shell=True, check=True, cwd=self.folder)
        self.assertEqual(read_tree(self.folder), trees[-1])
        self.assertNotEqual(change_times(self.folder), times)


if __name__ == "__main__":
    unittest.main()
