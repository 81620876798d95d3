# SPDX-License-Identifier: Apache-2.0
"""Goes from a first store to a recovery as the guide does, and counts the commands.

Each host is a network namespace with a real sshd, real sudo, and its own /etc/parley and /var/lib.
tests/e2e/ssh/stand_ins/systemctl takes the place of systemd. The operator is an ordinary user in a
further namespace. The users exist only in a private copy of /etc.

Usage: ssh_machines.py BUILD. It needs root or sudo, and exits with 3 if it cannot run.
"""

import os
import pty
import shutil
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from machines import execute, isolate
from servers import wait_until

ROOT = Path(__file__).resolve().parents[2]
COMMANDS_MAX = 25
HOSTS = {f"{name}.example.com": f"192.0.2.{number}"
         for number, name in enumerate(("db1", "db2", "db3", "db4", "new"), 1)}
HOME = Path("/run/alice")
AS_OPERATOR = ["setpriv", "--reuid", "alice", "--regid", "alice", "--clear-groups", "bash", "-c"]
BOOT_HOST = """mount -t tmpfs -o mode=755 none /etc/parley
mount -t tmpfs -o mode=755 none /var/lib
mkdir /etc/parley/plugins && install -d -o parley -g parley -m 700 /var/lib/parley
exec /usr/sbin/sshd -D -f /run/sshd_config"""
CUT_CONNECTION = """table inet cut { chain input { type filter hook input priority 0;
  tcp dport 22 quota over 300 kbytes reject with tcp reset; }; }"""
HITS = """
[[object]]
name = "hits"
type = "tally"
members = "replicas"
backend = "multi_paxos"
store = "journal"
"""


def prepare_system(build: Path) -> None:
    """Precondition: isolate() has returned, so that none of this is visible outside."""
    assert os.getpid() == 1
    stand_in = (ROOT / "tests/e2e/ssh/stand_ins/systemctl").read_text()
    execute("mount", "-t", "tmpfs", "-o", "mode=755", "none", "/run")
    for folder in "/run/netns", "/run/sshd", "/run/build":
        Path(folder).mkdir()
    execute("mount", "--bind", build, "/run/build")
    execute("cp", "-a", "/etc", "/run/etc")
    execute("mount", "--bind", "/run/etc", "/etc")
    execute("mount", "-t", "tmpfs", "-o", "mode=755", "none", "/usr/local/bin")
    Path("/usr/local/bin/parley").symlink_to("/run/build/bin/parley")
    Path("/usr/local/bin/systemctl").write_text(stand_in)
    Path("/usr/local/bin/systemctl").chmod(0o755)
    Path("/etc/parley").mkdir(exist_ok=True)
    Path("/etc/hosts").write_text(f"127.0.0.1 localhost {os.uname().nodename}\n" + "".join(
        f"{address} {name}\n" for name, address in HOSTS.items()))
    for database, line in ("passwd", "{0}:*:{1}:{1}::/run/{0}:/bin/bash"), ("group", "{0}:*:{1}:"):
        path = Path("/etc") / database
        path.write_text(line.format("alice", 64100) + "\n" + line.format("parley", 64101) + "\n"
                        + path.read_text())
    Path("/etc/sudoers").write_text("alice ALL=(ALL) NOPASSWD: ALL\n")
    (HOME / ".ssh").mkdir(parents=True)
    for key in Path("/run/host_key"), HOME / ".ssh/cluster":
        execute("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
    shutil.copy(HOME / ".ssh/cluster.pub", HOME / ".ssh/authorized_keys")
    # The key has an unusual name, so a login shows that the user's configuration applies.
    (HOME / ".ssh/config").write_text("Host *.example.com\n  IdentityFile ~/.ssh/cluster\n")
    (HOME / ".ssh/known_hosts").write_text("*.example.com " + Path("/run/host_key.pub").read_text())
    execute("chown", "-R", "alice:alice", HOME)
    Path("/run/sshd_config").write_text("HostKey /run/host_key\nUsePAM no\nPidFile none\n")
    for command in "link set lo up", "link add switch up type bridge", \
            "address add 192.0.2.9/24 dev switch":
        execute("ip", *command.split())


class FirstDayTest(unittest.TestCase):
    def setUp(self) -> None:
        self.counted: list[str] = []
        self.folder = HOME
        self.variables = {"PATH": "/usr/local/bin:/usr/bin:/bin", "HOME": str(HOME)}
        for host in HOSTS:
            self.boot(host)

    def boot(self, host: str) -> None:
        name = host.split(".")[0]
        for command in (f"netns add {name}",
                        f"link add name {name} up master switch type veth"
                        f" peer name eth0 netns {name}",
                        f"-n {name} address add {HOSTS[host]}/24 dev eth0",
                        f"-n {name} link set eth0 up", f"-n {name} link set lo up"):
            execute("ip", *command.split())
        sshd = subprocess.Popen(["ip", "netns", "exec", name, "sh", "-ec", BOOT_HOST])
        self.addCleanup(sshd.wait)
        self.addCleanup(sshd.kill)
        wait_until(f"{host} has booted", lambda: self.attempt(f"ssh {host} true").returncode == 0)

    def attempt(self, command: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([*AS_OPERATOR, command], cwd=self.folder, env=self.variables,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=300)

    def check(self, command: str, expected: str = "", status: int = 0) -> str:
        """Runs a command that only the test needs."""
        done = self.attempt(command)
        self.assertEqual(done.returncode, status, f"{command}\n{done.stdout}")
        self.assertIn(expected, done.stdout)
        return done.stdout

    def type(self, command: str, expected: str = "") -> None:
        self.counted.append(command)
        print(f"$ {command}\n{self.check(command, expected)}", end="", flush=True)

    def type_until(self, command: str, expected: str) -> None:
        """For a command whose result needs a moment, such as the end of an election."""
        self.counted.append(command)
        wait_until(f"{command} prints {expected}", lambda: expected in self.attempt(command).stdout)
        print(f"$ {command}\n{expected}", flush=True)

    def type_in_new_terminal(self, command: str) -> subprocess.Popen[bytes]:
        self.counted.append(command)
        print(f"$ {command}", flush=True)
        return subprocess.Popen([*AS_OPERATOR, command], cwd=self.folder, env=self.variables,
                                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def edit(self, old: str, new: str) -> None:
        file = self.folder / "parley.toml"
        self.assertIn(old, file.read_text())
        file.write_text(file.read_text().replace(old, new))

    def files_on(self, host: str) -> str:
        return self.check(f"ssh {host} sudo find /etc/parley -type f -printf \"'%P %s %u %m\\n'\"")

    def test_the_way_from_a_first_store_to_a_recovery(self) -> None:
        for part in (self.try_first_store, self.found_three_hosts, self.add_plugin, self.add_tls,
                     self.add_fourth_host, self.replace_machine):
            part()
        print(f"{len(self.counted)} commands")
        self.assertLessEqual(len(self.counted), COMMANDS_MAX)
        self.change_password_and_plugin()
        self.remove_node_at_terminal()

    def try_first_store(self) -> None:
        store = self.type_in_new_terminal("parley start --schema 2 --nodes 3")
        self.type_until("redis-cli -p 6379 SET greeting hello", "OK")
        self.type_until("parley status", "healthy")
        process = self.check("redis-cli -p 6381 INFO | sed -n 's/^process_id://p'").strip()
        self.type(f"kill -9 {process}")
        self.type_until("redis-cli -p 6380 GET greeting", "hello")
        store.send_signal(signal.SIGINT)
        store.wait()

    def found_three_hosts(self) -> None:
        self.type(f"parley init cluster --schema 2 --hosts {','.join(list(HOSTS)[:3])}",
                  "parley apply cluster/parley.toml --ssh --found")
        self.counted.append("cd cluster")
        self.folder = HOME / "cluster"
        execute("ip", "link", "set", "dev", "db3", "down")
        self.check("parley apply --ssh --found", "db3.example.com: the SSH connection failed", 69)
        self.assertEqual(self.files_on("db1.example.com") + self.files_on("db2.example.com"), "")
        execute("ip", "link", "set", "dev", "db3", "up")
        wait_until("db3 is back", lambda: self.attempt("ssh db3.example.com true").returncode == 0)
        self.type("parley apply --ssh --found", "Founded the cluster parley.")
        self.counted.append("export REDISCLI_AUTH=$(cat redis.password)")
        self.variables["REDISCLI_AUTH"] = (self.folder / "redis.password").read_text().strip()
        self.type("redis-cli -h db1.example.com SET greeting hello", "OK")
        self.type_until("parley status --ssh", "healthy. 3 of 3 nodes")
        files = self.files_on("db2.example.com").splitlines()
        self.assertEqual({line.split("/")[1] for line in files if line.startswith("keys/")}, {"r2"})
        self.assertIn("redis.password 49 parley 600", files)

    def add_plugin(self) -> None:
        self.type("parley plugins new --language c --kind object tally")
        # With this, the connection can break in the middle of the file.
        with open(self.folder / "tally/tally.c", "a") as source:
            source.write("const char tally_padding[1 << 20] = {1};\n")
        self.type("cc -shared -fPIC -o plugins/tally.so tally/tally.c")
        self.edit("[resp]\n", HITS + '\n[resp]\nserve = ["hits"]\n')
        self.check("parley plan --ssh", "would get parley.toml, plugins/tally.so", 3)
        execute("ip", "netns", "exec", "db2", "nft", CUT_CONNECTION)
        self.check("parley apply --ssh", "db2.example.com: the SSH connection failed", 69)
        execute("ip", "netns", "exec", "db2", "nft", "delete table inet cut")
        self.assertIn("tally.so", self.files_on("db1.example.com"))
        self.assertNotRegex(self.files_on("db2.example.com"), r"tally|\.new_")
        self.type("parley apply --ssh", "Revision 1 is applied.")
        self.type("redis-cli -h db3.example.com PARLEY.CALL hits add 5", "5")

    def add_tls(self) -> None:
        self.type("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
                  " -subj /CN=kv -addext 'subjectAltName=DNS:*.example.com' -keyout redis-key.pem"
                  " -out redis-certificate.pem")
        self.edit("# tls_", "tls_")
        self.type("parley apply --ssh", "Revision 2 is applied.")
        for host in list(HOSTS)[:3]:
            self.check(f"redis-cli -h {host} --tls --cacert redis-certificate.pem PING", "PONG")

    def add_fourth_host(self) -> None:
        self.type("parley grow --hosts db4.example.com", "parley apply --ssh")
        self.type("parley apply --ssh", "Revision 3 is applied.")
        wait_until("r4 serves", lambda: self.attempt("parley status --ssh").returncode == 0)
        self.check("parley status --ssh", "4 of 4 nodes")
        self.type("parley objects export --ssh kv kv.state", "kv.state: object kv")
        self.assertIn(b"hello", (self.folder / "kv.state").read_bytes())

    def replace_machine(self) -> None:
        for process in execute("ip", "netns", "pids", "db1").split():
            os.kill(int(process), signal.SIGKILL)
        execute("ip", "link", "delete", "dev", "db1")
        self.type_until("parley status --ssh", "degraded. 3 of 4 nodes")
        self.edit("db1.example.com", "new.example.com")
        self.type("parley apply --ssh", "Revision 4 is applied.")
        self.type_until("parley status --ssh", "healthy. 4 of 4 nodes")
        client = "redis-cli -h new.example.com --tls --cacert redis-certificate.pem"
        self.type(f"{client} GET greeting", "hello")
        self.check(f"{client} PARLEY.CALL hits get", "5")

    def change_password_and_plugin(self) -> None:
        (self.folder / "redis.password").write_text("another-password\n")
        self.check("cc -O2 -shared -fPIC -o plugins/tally.so tally/tally.c")
        printed = self.check("parley apply --ssh", "hand over hits")
        self.assertIn("the password changes", printed)
        self.variables["REDISCLI_AUTH"] = "another-password"
        self.check("redis-cli -h db3.example.com --tls --cacert redis-certificate.pem"
                   " PARLEY.CALL hits get", "5")

    def remove_node_at_terminal(self) -> None:
        self.edit("\nr4 = ", "\n# r4 = ")
        self.edit(', "r4"', "")
        for answer, status in (b"no\n", 78), (b"yes\n", 0):
            keyboard, terminal = pty.openpty()
            command = subprocess.Popen([*AS_OPERATOR, "parley apply --ssh"], cwd=self.folder,
                                       env=self.variables, stdin=terminal, stdout=terminal,
                                       stderr=terminal)
            os.close(terminal)
            shown = b""
            while b"Type yes" not in shown:
                shown += os.read(keyboard, 4096)
            os.write(keyboard, answer)
            self.assertEqual(command.wait(300), status)
            os.close(keyboard)
            file = self.check("ssh db2.example.com cat /etc/parley/parley.toml")
            self.assertEqual("# r4 = " in file, status == 0)


def skip_unless_possible() -> None:
    path = os.environ["PATH"] + ":/usr/sbin:/sbin"
    programs = "sshd ssh sudo ip nft setpriv redis-cli openssl cc".split()
    missing = [name for name in programs if not shutil.which(name, path=path)]
    probe = [*([] if os.geteuid() == 0 else ["sudo", "-n"]), "unshare", "--net", "--mount", "true"]
    if missing or subprocess.run(probe).returncode != 0:
        print("SKIPPED ssh_machines: it needs", ", ".join(missing) or "root and Linux namespaces")
        sys.exit(3)


if __name__ == "__main__":
    skip_unless_possible()
    isolate()
    prepare_system(Path(sys.argv.pop(1)).resolve())
    unittest.main()
