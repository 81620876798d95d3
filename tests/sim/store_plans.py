# SPDX-License-Identifier: Apache-2.0
"""Runs some seeds of every plan of the simulated store with `parley simulate`.

The only argument is the build folder. The simulator is part of `parley`, so this test compiles
nothing. `./dev campaign` runs the same plans with thousands of seeds.
"""
import re
import shlex
import subprocess
import sys
import time
import tomllib
from pathlib import Path
from typing import NamedTuple

FOLDER = Path(__file__).resolve().parent


class Run(NamedTuple):
    """All paths are below tests/sim, and have no suffix."""
    plan: str
    seeds: int
    deployment: str | None = None  # In place of the one that the plan names.
    applied: tuple[str, ...] = ()


RUNS = [
    Run("kv_redis", 60),
    Run("kv_redis", 20, "kv_chain"),
    Run("kv_redis", 10, "kv_redis_standby"),
    Run("kv_redis", 10, "apply/raft"),
    Run("kv_cache", 30),
    Run("kv_outputs", 20),
    Run("kv_full_disks", 5),
    Run("kv_collections", 30),
    Run("kv_queues", 30),
    Run("storage_faults", 30),
    Run("operator/plan", 20),
    Run("node/plan", 10),
    Run("node/plan", 10, applied=("node/chain", "node/replaced")),
    Run("node/losses", 30),
    Run("etcd/plan", 5),
    Run("apply/redis_plan", 10, applied=("apply/raft",)),
    Run("apply/redis_plan", 10, applied=("apply/other_members",)),
    Run("byzantine/pbft_plan", 5),
    Run("byzantine/hotstuff_plan", 5),
    Run("dapps/kvlock_free_plan", 5),
    Run("dapps/gears", 10, applied=("dapps/gears_changed",)),
    Run("all_faults", 30),
]
# This plan only writes a long trace, of a program that is no store.
OTHER_PLANS = {"million_events"}


def unlisted_plans() -> list[str]:
    plans = {str(path.relative_to(FOLDER).with_suffix("")) for path in FOLDER.rglob("*.toml")
             if isinstance(tomllib.loads(path.read_text()).get("deployment"), str)}
    return sorted(plans - OTHER_PLANS - {run.plan for run in RUNS})


def command_of(run: Run, build: Path) -> list[str]:
    plan = FOLDER / f"{run.plan}.toml"
    if run.deployment:
        # The copy stays in the build folder, because a violation prints a command that names it.
        line = f"deployment = '{FOLDER / run.deployment}.toml'"
        text = re.sub(r"(?m)^deployment = .*", lambda _: line, plan.read_text())
        plan = build / "plans" / f"{run.plan}_on_{run.deployment}.toml".replace("/", "_")
        plan.parent.mkdir(exist_ok=True)
        plan.write_text(text)
    return [f"{build}/bin/parley", "simulate", str(plan), "--seeds", str(run.seeds), "--jobs", "1",
            "--no-digest", "-d", f"{build}/plugins", "-d", f"{build}/fixtures/object_table",
            *(f"--apply={FOLDER / name}.toml" for name in run.applied)]


def main() -> int:
    failures = [f"{plan}.toml is a plan; add it to RUNS" for plan in unlisted_plans()]
    for run in RUNS:
        command = command_of(run, Path(sys.argv[1]).resolve())
        start = time.monotonic()
        result = subprocess.run(command, capture_output=True, text=True)
        print(f"{time.monotonic() - start:4.1f} s: {run}", flush=True)
        if result.returncode != 0:
            failures.append(f"{shlex.join(command)}\n{result.stdout}{result.stderr}")
    for failure in failures:
        print(f"FAILED: {failure}")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
