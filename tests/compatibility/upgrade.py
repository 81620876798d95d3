#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Upgrades loaded clusters node by node, and checks that no write and no setting is lost.

Each node has its own folder, as on separate hosts, and each host's file has another `clients_max`.
A cluster of 0.4.0 or later also runs C plugins that were built with that release's header, and a
continuous backup, which is restored to times before, during and after the upgrade. That backup goes
to a bucket of MinIO. Release 0.4.0 has only directories, so its backup moves there once the cluster
is upgraded. MinIO is that of the new build folder, unless the variable MINIO names another copy.
"""

import argparse
import contextlib
import json
import math
import os
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from datetime import datetime
from pathlib import Path

from s3_server import ACCESS_KEY, BUCKET, REGION, SECRET_KEY, Minio
from servers import HOST, Servers, as_map, ask, running, wait_until
from upgrade_load import CounterWriter, ListWriter, Writer

MEMBERS = [0, 1, 2]
C_PLUGINS = {"authenticator": "pair_mac", "object": "hit_counter"}


def release_of(build: Path) -> list[int]:
    words = subprocess.check_output([build / "bin/parley", "--version"], text=True).split()
    return [int(part) for part in words[1].split(".")]


def has_extras(build: Path) -> bool:
    """Whether a cluster of that release gets the C plugins and the backup."""
    return release_of(build) >= [0, 4, 0]


@contextlib.contextmanager
def bucket_service(build: Path) -> Iterator[Minio]:
    """Starts MinIO, and gives every later process its credentials, and no other service's."""
    minio = Minio(Path(os.environ.get("MINIO", build / "current_servers/minio/bin/minio")))
    for name in list(os.environ):
        if name.startswith("AWS_") or name.lower().endswith("_proxy"):
            del os.environ[name]
    os.environ.update(AWS_ACCESS_KEY_ID=ACCESS_KEY, AWS_SECRET_ACCESS_KEY=SECRET_KEY,
                      AWS_ENDPOINT_URL=f"http://{HOST}:{minio.ports[0]}", AWS_REGION=REGION)
    with running(minio):
        yield minio


class MixedCluster(Servers):
    """Each node runs the program and the plugins of its own build. Nodes after r2 are standbys."""

    def __init__(self, build: Path, backend: str, count: int) -> None:
        super().__init__(count)
        self.builds = [build.resolve()] * count
        self.links = [self.reserve_port() for _ in self.ports]
        self.http_ports = [self.reserve_port() for _ in self.ports]
        self.backend = backend
        self.has_oracle = backend != "multi_paxos"
        self.members = MEMBERS
        self.first_release = release_of(build)
        self.has_extras = has_extras(build)
        self.bucket = f"s3://{BUCKET}/{self.folder.name}"
        self.backup = self.bucket if self.first_release >= [0, 5, 0] else f"{self.folder}/backup"
        if self.has_extras:
            self.build_c_plugins()
        (self.folder / "kv.toml").write_text(self.deployment(0))
        subprocess.run(
            [self.program(0), "keys", "gen", self.folder / "kv.toml"],
            check=True,
            capture_output=True,
        )
        for index in range(count):
            keys = f"data/keys/r{index}"
            (self.home(index) / "data/keys").mkdir(mode=0o700, parents=True)
            shutil.copytree(self.folder / keys, self.home(index) / keys)
            self.write_file(index)

    def build_c_plugins(self) -> None:
        (self.folder / "my_plugins").mkdir()
        for kind, name in C_PLUGINS.items():
            new = [str(self.program(0)), "plugins", "new", "--language", "c", "--kind", kind, name]
            build = ["cc", "-shared", "-fPIC", "-o", f"my_plugins/{name}.so", f"{name}/{name}.c"]
            for words in (new, build):
                subprocess.run(words, cwd=self.folder, check=True, stdout=subprocess.DEVNULL)

    def home(self, index: int) -> Path:
        return self.folder / f"host{index}"

    def program(self, index: int) -> Path:
        return self.builds[index] / "bin" / "parley"

    def command(self, index: int) -> list[str]:
        file = self.home(index) / "kv.toml"
        return [str(self.program(index)), "run", str(file), "--node", f"r{index}"]

    @staticmethod
    def clients_max(index: int) -> int:
        return 1000 + index

    def deployment(self, host: int) -> str:
        served = ["ado", "hits"] if self.has_extras else ["ado"]
        mechanism = "pair_mac" if self.has_extras else "hmac_sha256"
        text = f"""schema = 1
deployment = {{ name = "kv", data_dir = "data" }}
resp = {{ object = "kv", serve = {served}, clients_max = {self.clients_max(host)} }}
authentication = [{{ from = "*", mechanisms = ["{mechanism}"] }}]
[principals]
"""
        for index, port in enumerate(self.ports):
            text += (
                f'r{index} = {{ address = "{HOST}:{self.links[index]}", resp = "{HOST}:{port}", '
                f'metrics = "{HOST}:{self.http_ports[index]}" }}\n'
            )
        placement = self.placement(self.members)
        text += f"[[object]]\nname = 'kv'\ntype = 'kv'\nbackend = '{self.backend}'\n{placement}"
        if self.backend != "multi_paxos":
            text += "configuration = 'oracle'\n"
        if self.has_oracle:
            text += "[[object]]\nname = 'oracle'\ntype = 'oracle'\n"
            text += f"backend = 'multi_paxos'\n{self.placement(MEMBERS)}"
        if self.has_extras:
            text += f"[plugins]\ndirectories = ['{self.folder}/my_plugins']\n"
            text += f"[backup]\ndirectory = '{self.backup}'\ninterval = '1s'\n"
            text += "[[object]]\nname = 'hits'\ntype = 'hit_counter'\n"
            text += f"backend = 'multi_paxos'\n{self.placement(MEMBERS)}"
        # A compiled plugin, whose version differs between the releases.
        text += "[[object]]\nname = 'ado'\ntype = 'kvlock_kv'\n"
        return text + f"backend = 'multi_paxos'\n{self.placement(MEMBERS)}"

    def placement(self, members: list[int]) -> str:
        standbys = [f"r{index}" for index in range(len(self.ports)) if index not in members]
        text = f"members = {[f'r{index}' for index in members]}\nstore = 'journal'\n"
        return text + (f"standby = {standbys}\n" if standbys else "")

    def write_file(self, index: int) -> None:
        (self.home(index) / "kv.toml").write_text(self.deployment(index))

    def parley(self, verb: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Runs the command of r0's release on the host of r0."""
        words = [str(self.program(0)), *verb.split(), "kv.toml", *arguments]
        return subprocess.run(words, cwd=self.home(0), capture_output=True, text=True, timeout=300)

    def output_of(self, verb: str, *arguments: str) -> str:
        done = self.parley(verb, *arguments)
        if done.returncode != 0:
            raise RuntimeError(f"{verb} exited with {done.returncode}: {done.stdout}{done.stderr}")
        return done.stdout

    def change(self, verb: str, *arguments: str) -> tuple[str, list[str]]:
        """Returns the state of the change, and the steps that are not done."""
        report = json.loads(self.output_of(verb, "--json", *arguments))
        return report["state"], [step["text"] for step in report["steps"] if not step["done"]]

    def stop(self, index: int) -> None:
        process = self.processes.pop(index)
        process.terminate()
        if process.wait() != 0 and not self.was_left_behind(index, process.returncode):
            raise RuntimeError(f"r{index} stopped with status {process.returncode}")

    def was_left_behind(self, index: int, status: int) -> bool:
        """Whether the last old member has exited because the cluster version rose without it.

        A configuration master removes a member that begins to stop, so the version can rise while
        that member still runs. With fixed members, it must wait for every one of them.
        """
        is_last = all(release_of(self.builds[member]) > release_of(self.builds[index])
                      for member in MEMBERS if member != index)
        log = (self.folder / f"{index}.log").read_text(errors="replace")
        return (self.has_oracle and is_last and status == os.EX_CONFIG
                and "error: the cluster is at cluster version" in log)

    def replace(self, index: int, build: Path) -> None:
        if index in self.processes:
            self.stop(index)
        self.builds[index] = build.resolve()
        self.start(index)

    def end_of_backup(self, name: str) -> float:
        """Returns the latest time to which the object can be restored, or 0."""
        ends = re.findall(r"covers \S+ to (\S+)", self.parley("backup list", name).stdout)
        return max((datetime.fromisoformat(end).timestamp() for end in ends), default=0)

    def has_equal_replicas(self) -> bool:
        output = self.parley("objects verify", "kv").stdout
        if "differ" in output:
            raise RuntimeError(output)
        return ", ".join(f"r{index}" for index in self.members) + " are equal" in output

    def check_settings(self) -> None:
        for index in self.processes:
            found = as_map(ask(self.ports[index], "CONFIG GET maxclients")).get("maxclients")
            if found != str(self.clients_max(index)):
                raise RuntimeError(f"r{index} has clients_max = {found}, unlike its own file")

    def check_compiled_object(self, index: int) -> None:
        port = self.ports[index]
        wait_until("the ADO has its value", lambda: ask(port, "PARLEY.CALL ado get k") == "v")

    def check_client_control(self, index: int) -> None:
        """Once all members run 0.4.0 or later, a pause may name the stopped nodes, but no other."""
        is_upgraded = all(self.builds[member] == self.builds[index] for member in MEMBERS)
        reaches_peers = is_upgraded or self.first_release >= [0, 4, 0]
        stopped = ", ".join(f"r{i}" for i in range(len(self.ports)) if i not in self.processes)
        for command in ("KILL TYPE pubsub", "KILL ID 999999999", "PAUSE 0", "UNPAUSE"):
            reply = str(ask(self.ports[index], f"CLIENT {command}"))
            names_stopped = reaches_peers and "PAUSE" in command and f"by {stopped};" in reply
            if reply not in ("0", "OK") and not names_stopped:
                raise RuntimeError(f"r{index} answered CLIENT {command} with {reply}")


class Upgrade:
    """One cluster under load. Each case is a method."""

    def __init__(self, cluster: MixedCluster, old: Path, new: Path, minio: Minio | None) -> None:
        self.cluster = cluster
        self.minio = minio
        self.old = old
        self.new = new
        self.writes_per_step = 100
        wait_until("ado serves", lambda: ask(cluster.ports[0], "PARLEY.CALL ado set k v") == "OK")
        self.writers_of: dict[str, list[Writer]] = {
            "kv": [ListWriter(cluster.ports[index]) for index in MEMBERS]
        }
        if cluster.has_extras:
            self.writers_of["hits"] = [CounterWriter(cluster.ports[1])]
        self.writers = [writer for writers in self.writers_of.values() for writer in writers]
        self.restore_points: list[tuple[str, float, str]] = []  # Object, time and backup.

    def await_writes(self) -> None:
        for writer in self.writers:
            writer.await_progress(self.writes_per_step)

    def note_restore_point(self) -> None:
        """Waits until the backup has all writes so far, and remembers a time that it covers."""
        cluster = self.cluster
        if self.minio is None:
            return
        wanted = time.time() + CounterWriter.LATENESS
        for name in self.writers_of:
            wait_until(f"{name} is backed up", lambda: cluster.end_of_backup(name) > wanted)
            self.restore_points.append((name, cluster.end_of_backup(name), cluster.backup))
        if cluster.backup == cluster.bucket and not self.minio.keys(cluster.folder.name):
            raise RuntimeError("the bucket has no file of the backup")

    def move_backup_to_bucket(self) -> None:
        self.note_restore_point()
        self.cluster.backup = self.cluster.bucket
        self.cluster.write_file(0)
        self.expect_applied()
        self.await_writes()

    def check_writes(self, name: str, moment: float, problem: str) -> None:
        # Only the hosts of a plugin's object take its calls.
        ports = self.cluster.ports if name == "kv" else [self.cluster.ports[i] for i in MEMBERS]
        for writer in self.writers_of[name]:
            if not all(writer.is_stored_at(port, moment) for port in ports):
                raise RuntimeError(f"{name}: {problem}")

    def check_restores(self) -> None:
        for backup in {backup for _, _, backup in self.restore_points}:
            self.cluster.output_of("backup verify", "--from", backup)
        for name, moment, backup in self.restore_points:
            options = ["--from", backup, "--to", f"@{moment:.3f}", "--replace"]
            self.cluster.output_of("backup restore", name, *options)
            self.check_writes(name, moment, f"THE RESTORE TO @{moment:.3f} HAS OTHER WRITES")

    def replace(self, *steps: tuple[int, Path]) -> None:
        for index, build in steps:
            self.cluster.replace(index, build)
            self.await_writes()
            self.cluster.check_settings()
            self.cluster.check_compiled_object(index)
            if build == self.new:
                self.cluster.check_client_control(index)

    def replace_members(self) -> None:
        """The second node is also rolled back once, which must work until the last is upgraded."""
        old, new = self.old, self.new
        self.replace((2, old), (0, new), (1, new))
        self.note_restore_point()
        self.replace((1, old), (1, new), (2, new))

    def expect_applied(self, *arguments: str) -> None:
        state, steps = self.cluster.change("apply", "--timeout", "120s", *arguments)
        if state not in ("applied", "unchanged"):
            raise RuntimeError(f"the change is {state}, before {steps}")

    def never_applied(self) -> None:
        self.replace_members()

    def applied(self) -> None:
        self.expect_applied("--renew", "kv")
        self.replace_members()

    def held_handover(self) -> None:
        """Most of the successor's members are down, so every upgrade meets the handover."""
        cluster = self.cluster
        # The cluster abandons a handover that makes no progress for a minute.
        self.writes_per_step = 10
        # A configuration master would replace the members that are down with standbys.
        cluster.members, cluster.backend = [0, 3, 4], "multi_paxos"
        for index in (3, 4):
            cluster.stop(index)
        cluster.write_file(0)
        cluster.change("apply", "--no-wait", "--renew", "kv", "--without", "r3", "--without", "r4")

        def is_handing_over() -> bool:
            state, steps = cluster.change("plan")
            return state == "applying" and steps[0].startswith("hand over kv")

        wait_until("the handover begins", is_handing_over)
        self.replace_members()
        if not is_handing_over():
            raise RuntimeError("the handover ended without a quorum of its successor")
        self.replace((3, self.new), (4, self.new))
        self.expect_applied()

    def running_handover(self) -> None:
        """The first upgrades interrupt the change at whichever step it has reached."""
        self.cluster.change("apply", "--no-wait", "--renew", "kv")
        for index in MEMBERS:
            self.cluster.replace(index, self.new)
        self.expect_applied()

    def finish(self) -> str:
        """The upgraded cluster must take a change, and keep its settings across it and restarts."""
        cluster = self.cluster
        self.expect_applied("--renew", "kv")
        if cluster.has_extras and cluster.backup != cluster.bucket:
            self.move_backup_to_bucket()
        self.replace((1, self.new))
        wait_until("the replicas are equal", cluster.has_equal_replicas)
        for writer in self.writers:
            writer.stopping.set()
            writer.join()
        for name in self.writers_of:
            self.check_writes(name, math.inf, "SOME WRITES ARE LOST OR REPEATED")
        count = sum(len(writer.acknowledged) for writer in self.writers)
        result = f"all {count} acknowledged writes are stored once and in order"
        if not cluster.has_extras:
            return result
        self.note_restore_point()
        self.check_restores()
        return f"{result}, and {len(self.restore_points)} restores have the writes of their time"


CASES: dict[str, Callable[[Upgrade], None]] = {
    "never_applied": Upgrade.never_applied,
    "applied": Upgrade.applied,
    "held_handover": Upgrade.held_handover,
    "running_handover": Upgrade.running_handover,
}


def upgrade(old: Path, new: Path, backend: str, case: str, minio: Minio | None) -> bool:
    cluster = MixedCluster(old, backend, 5 if case == "held_handover" else 3)
    with running(cluster):
        run = Upgrade(cluster, old, new, minio)
        try:
            run.await_writes()
            run.note_restore_point()
            CASES[case](run)
            print(f"{backend}, {case}: {run.finish()}", flush=True)
            return True
        except (RuntimeError, TimeoutError) as error:
            print(f"{backend}, {case}: FAILED: {error}\n{cluster.parley('status').stdout}")
            for log in sorted(cluster.folder.glob("*.log")):
                print(log.read_text(errors="replace")[-2000:], flush=True)
            return False
        finally:
            for writer in run.writers:
                writer.stopping.set()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("old", type=Path, help="build folder of an earlier release")
    parser.add_argument("new", type=Path, help="build folder of this source")
    parser.add_argument("--case", choices=CASES, action="append", help="default: all")
    parser.add_argument("--backend", action="append", help="default: multi_paxos and chain")
    arguments = parser.parse_args()
    old, new = arguments.old, arguments.new
    with bucket_service(new) if has_extras(old) else contextlib.nullcontext() as minio:
        results = [
            upgrade(old, new, backend, case, minio)
            for case in arguments.case or CASES
            for backend in arguments.backend or ("multi_paxos", "chain")
        ]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
