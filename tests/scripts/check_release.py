# SPDX-License-Identifier: Apache-2.0
"""Runs the jobs of the release check that have not passed for their present inputs.

The exit status is 0 if every job has passed, 1 if one has failed, and 3 if jobs remain.
"""
import argparse
import math
import os
import signal
import sys
import time
from collections import Counter
from pathlib import Path

from catalog import ROOT, declared_tests, read_durations
from job_runner import InputsChanged, Job, Results, Runner
from release_jobs import Inputs, list_jobs

CALL_MINUTES = 30


def stage_of(job: Job) -> str:
    return job.name.partition("/")[0]


def report(jobs: list[Job], runner: Runner) -> int:
    """Prints what the stored results say, and returns the exit status."""
    results = {job: runner.results.of(job) for job in jobs}
    remaining = [job for job in jobs if not results[job].passed]
    print("\n== jobs that have passed for the present inputs")
    for stage, count in Counter(map(stage_of, jobs)).items():
        left = [job.seconds for job in remaining if stage_of(job) == stage]
        rest = f", the rest is listed with {sum(left) / 60:.0f} minutes" if left else ""
        print(f"  {stage:13} {count - len(left)} of {count}{rest}")
    failed = [f"prepare/{name}" for name in runner.failed_preparations]
    for job, result in results.items():
        for line in result.skipped:
            print(f"{job.name} skipped {line}")
        if result.failures and result.passed:
            print(f"{job.name} is UNRELIABLE: it has also failed with the same inputs")
        elif result.failures:
            failed.append(job.name)
    for name in failed:
        print(f"{name} FAILED; to repeat only this job, run ./dev release-job {name}")
    if not remaining:
        print(f"All {len(jobs)} jobs of these stages have passed.")
        return 0
    listing = runner.logs / "remaining.txt"
    listing.write_text("".join(f"{job.name}\n" for job in remaining))
    print(f"{len(remaining)} jobs remain ({listing}). Repeat the command to continue.")
    longest = max(remaining, key=lambda job: job.seconds)
    print(f"The longest, {longest.name}, starts only if more than "
          f"{math.ceil(longest.seconds / 60)} minutes of a call are left after its build.")
    return 1 if failed else 3


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev check-release", description=__doc__)
    parser.add_argument("stages", nargs="*", metavar="STAGE", help="default: all")
    parser.add_argument("--minutes", type=int, default=CALL_MINUTES,
                        help=f"how long this call works (default: {CALL_MINUTES})")
    parser.add_argument("--toolchain", required=True, help=argparse.SUPPRESS)
    options = parser.parse_intermixed_args()
    if options.minutes < 0:
        parser.error(f"--minutes: expected 0 or more, found {options.minutes}")
    deadline: float = time.monotonic() + 60 * options.minutes
    build = ROOT / "build"
    try:
        jobs = list_jobs(declared_tests(build), read_durations())
    except (ValueError, KeyError) as error:
        parser.error(f"tests/durations.txt is wrong ({error}); see ./dev test -L tidy")
    stages = list(dict.fromkeys(map(stage_of, jobs)))
    for stage in set(options.stages) - set(stages):
        parser.error(f"expected one of {' '.join(stages)}; found '{stage}'")
    jobs = [job for job in jobs if stage_of(job) in (options.stages or stages)]

    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache")
    inputs = Inputs(build, options.toolchain)
    runner = Runner([str(ROOT / "dev"), "release-job"], Results(cache / "parley/release", inputs),
                    build / "release", lambda: deadline - time.monotonic(),
                    len(os.sched_getaffinity(0)))
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    try:
        runner.run(jobs)
    except KeyboardInterrupt:
        print("\nThe check was interrupted. Repeat the command to continue.", flush=True)
        # A shell leaves a loop around this command only if the command dies of the signal.
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        signal.raise_signal(signal.SIGINT)
    except InputsChanged:
        pass  # The next line reports it.
    if not inputs.are_current():
        print("A file changed during the check. Repeat the command to check the present files.")
        return 3
    return report(jobs, runner)


if __name__ == "__main__":
    sys.exit(main())
