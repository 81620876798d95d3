# SPDX-License-Identifier: Apache-2.0
"""Tests the option --ssh with real nodes, and with stand-ins for ssh, sudo and systemd.

Usage: ssh_folder.py BUILD [ARGUMENTS OF UNITTEST]
"""

import contextlib
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import unittest
from pathlib import Path

from servers import Servers, ask, wait_until

ROOT = Path(__file__).resolve().parents[2]
BIN = Path(sys.argv.pop(1)).resolve() / "bin"
HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
ODD = "it's $(touch PWNED) `touch PWNED`; \"a\" *"


def files_in(folder: Path) -> dict[str, bytes]:
    """What a host has in /etc/parley. In these tests, that includes the data."""
    paths = (path.relative_to(folder) for path in folder.rglob("[!.]*"))
    return {str(path): (folder / path).read_bytes() for path in paths
            if not re.match(r"data|\.proposal", path.parts[0]) and (folder / path).is_file()}


class SshTest(unittest.TestCase):
    def setUp(self) -> None:
        self.servers = Servers(0)
        self.addCleanup(self.servers.close)
        self.hosts = self.servers.folder / "hosts"
        self.addCleanup(lambda: [self.kill(pid) for pid in self.hosts.glob("*.state/*.pid")])
        for host in HOSTS:
            (self.hosts / host).mkdir(parents=True)
        self.variables = {
            **os.environ, "STAND_IN_HOSTS": str(self.hosts),
            "PATH": f"{ROOT}/tests/e2e/ssh/stand_ins:{BIN}:{os.environ['PATH']}"}
        self.folder = self.servers.folder / ODD
        self.folder.mkdir()
        self.file = self.folder / "parley.toml"
        self.parley("init", ".", "--hosts", ",".join(HOSTS))
        self.file.write_text(re.sub(r':\d+"', lambda _: f':{self.servers.reserve_port()}"',
                                    self.file.read_text()))
        self.port = int(re.findall(r'resp = ".*:(\d+)"', self.file.read_text())[0])

    @staticmethod
    def kill(pid: Path) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.kill(int(pid.read_text()), signal.SIGKILL)
        pid.unlink()

    def attempt(self, *words: str, **variables: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([BIN / "parley", *words], cwd=self.folder, capture_output=True,
                              text=True, timeout=300, env={**self.variables, **variables})

    def parley(self, *words: str, status: int = 0) -> str:
        done = self.attempt(*words)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def edit(self, old: str, new: str) -> None:
        self.assertIn(old, self.file.read_text())
        self.file.write_text(self.file.read_text().replace(old, new))

    def on_hosts(self) -> dict[str, dict[str, bytes]]:
        return {host.name: files_in(host) for host in self.hosts.glob("*[0-9]")}

    def changes_nothing(self, cause: str, *words: str, status: int = 78) -> str:
        before = self.on_hosts(), sorted(self.hosts.glob("*.state/*.pid"))
        printed = self.parley(*words, "--ssh", status=status)
        self.assertIn(cause, printed)
        self.assertEqual(before, (self.on_hosts(), sorted(self.hosts.glob("*.state/*.pid"))))
        return printed

    def repeat_through_breaks(self, *words: str) -> list[str]:
        """Returns the steps that broke."""
        breaks = self.servers.folder / "breaks"
        shutil.rmtree(breaks, ignore_errors=True)
        breaks.mkdir()
        for count in range(1, 100):
            done = self.attempt(*words, "--ssh", STAND_IN_BREAKS=str(breaks))
            if done.returncode == 0:
                break
            self.assertEqual((done.returncode, len(list(breaks.iterdir()))), (69, count),
                             done.stdout + done.stderr)
            self.assertIn("is safe to repeat", done.stderr)
        return sorted({step.name.split(".")[4] for step in breaks.iterdir()})

    def wait_until_healthy(self) -> None:
        wait_until("it is healthy", lambda: self.attempt("status", "--ssh").returncode == 0)

    def assert_only_own_keys_were_sent(self) -> None:
        secrets = [path for path in (self.folder / "keys").rglob("*")
                   if path.suffix == ".secret" or path.name.endswith("key.pem")]
        for number, host in enumerate(HOSTS, 1):
            own = {path.read_bytes() for path in secrets if f"r{number}" in path.parts}
            foreign = {path.read_bytes() for path in secrets} - own
            received = (self.hosts / f"{host}.received").read_bytes()
            self.assertTrue(own and foreign)
            self.assertEqual([key in received for key in (*own, *foreign)],
                             [True] * len(own) + [False] * len(foreign))
            for key in (self.hosts / host / "keys").rglob("*.secret"):
                self.assertEqual(key.stat().st_mode & 0o777, 0o600)

    def test_every_host_is_checked_before_one_is_changed(self) -> None:
        self.changes_nothing("no host has data", "apply", status=69)
        (self.hosts / HOSTS[2]).rmdir()
        self.changes_nothing(f"{HOSTS[2]}: the SSH connection failed", "apply", "--found",
                             status=69)
        with socket.create_server((HOSTS[0], self.port)):
            printed = self.changes_nothing("Address already in use", "apply", "--found")
        self.assertIn(HOSTS[2], printed)
        (self.hosts / HOSTS[2]).mkdir()
        for key, owner in ("r2/tls/key.pem", "r2"), ("ca-key.pem", "the CA"):
            (self.folder / "plugins/key.so").symlink_to(self.folder / "keys" / key)
            self.changes_nothing(f"which belongs to {owner}", "apply", "--found")
            (self.folder / "plugins/key.so").unlink()
        self.edit("[resp]", '[resp]\ntls_certificate_file = "keys/r1/tls/certificate.pem"\n'
                            'tls_key_file = "keys/r1/tls/key.pem"')
        self.changes_nothing(f"{HOSTS[1]} would get keys/r1/tls/", "apply", "--found")
        self.assertFalse(any(self.on_hosts().values()))

    def test_a_founding_and_a_change_survive_a_break_at_every_step(self) -> None:
        self.assertEqual(self.repeat_through_breaks("apply", "--found"),
                         ["apply", "install", "start"])
        self.assertEqual(ask(self.port, "SET greeting hello"), "OK")
        self.changes_nothing("founded already", "apply", "--found", status=0)
        self.edit('"ghash_aes", "hmac_sha256"', '"ghash_aes", "hmac_sha256", "ed25519"')
        self.changes_nothing("parley keys gen", "apply")
        self.parley("keys", "gen")
        self.changes_nothing("the cluster is not new", "apply", "--found")
        self.assertIn('"ed25519"]', self.changes_nothing("4 files in keys/r3", "plan", status=3))
        self.assertEqual(self.repeat_through_breaks("apply"), ["apply", "install", "stage"])
        self.assertEqual(self.changes_nothing("Nothing to do", "plan", status=0).count("\n"), 1)
        self.assertEqual(ask(self.port, "GET greeting"), "hello")
        self.assert_only_own_keys_were_sent()
        # The file has schema 1, with which empty hosts could found a second store.
        for files in self.on_hosts().values():
            self.assertIn(b'\nfounding = "never"', files["parley.toml"])
        export = self.folder / "kv.state"
        export.write_text("earlier")
        for _ in "during", "after":
            done = self.attempt("objects", "export", "kv", export.name, "--ssh",
                                STAND_IN_BREAKS=str(self.servers.folder / "breaks"))
            self.assertEqual((done.returncode, export.read_text()), (69, "earlier"), done.stderr)

    def test_a_running_cluster_gets_only_what_it_accepts(self) -> None:
        self.parley("apply", "--ssh", "--found")
        ask(self.port, "SET greeting hello")
        for host in HOSTS:
            (self.hosts / f"{host}.banner").write_text("Welcome")
        self.check_names_stay_text()
        self.check_other_folders_are_refused()
        self.check_base_comment_advances()
        self.check_new_host_is_not_left_out()
        self.check_host_that_is_down()
        self.assert_only_own_keys_were_sent()

    def test_a_damaged_file_reaches_no_host_and_a_good_one_reaches_stopped_nodes(self) -> None:
        for name in "certificate", "key":
            shutil.copy(self.folder / f"keys/r1/tls/{name}.pem", self.folder)
        self.edit("[resp]", '[resp]\ntls_certificate_file = "certificate.pem"\n'
                            'tls_key_file = "key.pem"\nauth_file = "redis.password"')
        (self.folder / "redis.password").touch(mode=0o600)
        (self.folder / "redis.password").write_text("secret\n")
        self.parley("apply", "--ssh", "--found")
        for name, content, cause in (
            ("certificate.pem", b"garbage", "certificate.pem"),
            ("key.pem", (self.folder / "keys/r2/tls/key.pem").read_bytes(), "found another key"),
            ("redis.password", b"", "expected a password"),
        ):
            good = (self.folder / name).read_bytes()
            (self.folder / name).write_bytes(content)
            self.changes_nothing(cause, "apply")
            (self.folder / name).write_bytes(good)
        intact = self.on_hosts()
        for number, host in enumerate(HOSTS, 1):
            self.kill(self.hosts / f"{host}.state/r{number}.pid")
            (self.hosts / host / "certificate.pem").write_text("garbage")
        self.changes_nothing("nothing was changed", "plan", status=69)
        self.assertIn("the file was not applied", self.parley("apply", "--ssh", status=69))
        self.assertEqual(self.on_hosts(), intact)

    def test_the_folder_needs_no_file_outside_it_and_delivers_the_bucket_credentials(self) -> None:
        self.edit("[resp]", '[resp]\ntls_certificate_file = "/absent/certificate.pem"\n'
                            'tls_key_file = "/absent/key.pem"')
        self.file.write_text(f"""{self.file.read_text()}
[tls]
ca_file = "/absent/ca.pem"
certificate_file = "/absent/{{node}}.pem"
key_file = "/absent/{{node}}-key.pem"
[backup]
directory = "s3://bucket/parley"
endpoint = "http://127.0.0.1:{self.servers.reserve_port()}"
nodes = ["r1", "r2"]
""")
        (self.folder / "s3.credentials").write_text("[default]\n")
        self.assertIn("parley@r1", self.attempt("apply", "--ssh", "--found").stderr)
        self.assertIn("/absent/", (self.hosts / f"{HOSTS[0]}.state/r1.log").read_text())
        self.assertEqual(["s3.credentials" in self.on_hosts()[host] for host in HOSTS],
                         [True, True, False])
        self.assertEqual((self.hosts / HOSTS[0] / "s3.credentials").stat().st_mode & 0o777, 0o600)

    def check_names_stay_text(self) -> None:
        source = f"{ODD}/counter.ado"
        (self.folder / ODD).mkdir()
        (self.folder / source).write_text(
            "ADO Counter { shared Nat sum := 0; method Nat read() { return sum; } }")
        before = self.file.read_text()
        self.file.write_text(f"""{before}[[object]]
name = "hits"
type = {{ source = {json.dumps(source)}, ado = "Counter" }}
members = "replicas"
backend = "multi_paxos"
store = "journal"
""")
        self.changes_nothing("start object hits", "plan", status=0)
        self.changes_nothing(ODD, "apply", "--renew", ODD)
        self.assertEqual(json.loads(self.attempt("apply", "--ssh", "--json").stdout)["state"],
                         "applied")
        self.assertTrue(all(source in files for files in self.on_hosts().values()))
        self.file.write_text(before)
        self.changes_nothing("--delete hits", "apply")
        self.parley("apply", "--ssh", "--delete", "hits")
        self.changes_nothing(ODD, "objects", "export", ODD, "unused")
        self.assertFalse((self.folder / "unused").exists())
        for ending, start in (".state", b"PARLEYOB"), (".rdb", b"REDIS"):
            printed = self.parley("objects", "export", "--ssh", "kv", ODD + ending)
            self.assertTrue(printed.startswith(f"{ODD}{ending}: object kv"), printed)
            content = (self.folder / (ODD + ending)).read_bytes()
            self.assertTrue(content.startswith(start) and b"hello" in content, content)
        self.assertEqual(list(self.servers.folder.rglob("PWNED")), [])
        self.assertEqual(list(self.hosts.glob("*/.proposal*")), [])

    def check_other_folders_are_refused(self) -> None:
        text = self.file.read_text()
        for edited, cause in (
            (text.replace('name = "parley"', 'name = "other"'), "of the deployment 'parley'"),
            (text.replace('data_dir = "data"', 'data_dir = "moved"'), "has its data in"),
            (text.replace(".2:", ".0:").replace(".3:", ".2:").replace(".0:", ".3:"),
             "it has the data of r2"),
            (text.replace(".3:", ".4:"), "r3 still runs"),
        ):
            (self.hosts / "127.0.0.4").mkdir(exist_ok=True)
            self.file.write_text(edited)
            self.changes_nothing(cause, "apply")
        (self.hosts / "127.0.0.4").rmdir()
        self.file.write_text(text)
        self.parley("init", "again", "--hosts", ",".join(HOSTS))
        (self.folder / "again/parley.toml").write_text(text)
        self.changes_nothing("another key", "apply", "again/parley.toml")

    def check_base_comment_advances(self) -> None:
        self.file.write_text("# parley: base revision 2\n" + self.file.read_text())
        self.edit("[resp]", "[resp]\nclients_max = 90")
        self.parley("apply", "--ssh")
        self.edit("clients_max = 90", "clients_max = 91")
        self.parley("apply", "--ssh")
        self.assertIn("# parley: base revision 4\n", self.file.read_text())
        self.assertEqual(self.parley("plan", "--ssh").count("\n"), 1)
        self.assertIn("91 -> 90", self.parley("apply", "--ssh", "--revision", "3"))
        self.changes_nothing("revision 5", "apply")
        self.edit("# parley: base revision 4\n", "")

    def check_new_host_is_not_left_out(self) -> None:
        text = self.file.read_text()
        self.parley("grow", "--hosts", "127.0.0.4")
        self.changes_nothing("r4 is new", "apply", "--without", "r4")
        self.file.write_text(text)

    def check_host_that_is_down(self) -> None:
        self.kill(self.hosts / f"{HOSTS[0]}.state/r1.pid")
        shutil.rmtree(self.hosts / HOSTS[0])
        self.changes_nothing("add --without r1", "apply", status=69)
        wait_until("r1 is missed", lambda: self.attempt("status", "--ssh").returncode == 1)
        self.parley("apply", "--ssh", "--without", "r1")
        (self.hosts / HOSTS[0]).mkdir()
        self.assertRegex(self.parley("apply", "--ssh"),
                         f"(?s){HOSTS[0]}: started r1.*r1 started without data")
        self.wait_until_healthy()
        self.assertEqual(ask(self.port, "CONFIG GET maxclients"), ["maxclients", "91"])
        self.assertEqual(ask(self.port, "GET greeting"), "hello")


if __name__ == "__main__":
    unittest.main()
