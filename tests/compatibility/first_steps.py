# SPDX-License-Identifier: Apache-2.0
"""Tests what a new user meets: `parley start`, the help, the default file and pasted text.

Usage: first_steps.py BUILD [ARGUMENTS OF UNITTEST]
"""

import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tarfile
import unittest
from pathlib import Path
from urllib.request import urlopen

from servers import HOST, Servers, ask, read_reply, wait_until

ROOT = Path(__file__).resolve().parents[2]
PARLEY = str(Path(sys.argv.pop(1)).resolve() / "bin/parley")


def founding_in(text: str) -> list[str]:
    return re.findall(r'(?m)^founding = "(.*)"', text)


def method_size(words: list[str]) -> int:
    """The size of a command in the log, with a timestamp of six bytes."""
    numbers = [len(words), *map(len, words)]
    return 6 + sum((max(each.bit_length(), 1) + 6) // 7 for each in numbers) + sum(numbers[1:])


def replies_to(port: int, commands: list[list[str]]) -> str:
    """Sends the commands on one connection, again if the store's own entries end a branch."""

    def attempt() -> bool:
        replies.clear()
        with socket.create_connection((HOST, port), timeout=60) as connection:
            stream = connection.makefile("rb")
            for words in commands:
                bulks = "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
                connection.sendall(f"*{len(words)}\r\n{bulks}".encode())
                replies.append(str(read_reply(stream)))
        return not any(reply.startswith("-STALE") for reply in replies)

    replies: list[str] = []
    wait_until("the branch is not stale", attempt)
    return " ".join(replies)


class FirstStepsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.servers = Servers(0)
        self.addCleanup(self.servers.close)
        self.folder = self.servers.folder / "a user's folder"
        self.folder.mkdir()
        self.file = self.folder / "parley.toml"
        self.log = self.servers.folder / "log"

    def attempt(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [PARLEY, *words], cwd=self.folder, capture_output=True, text=True, timeout=300
        )

    def parley(self, *words: str, status: int = 0) -> str:
        done = self.attempt(*words)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def printed(self, pattern: str) -> str:
        def has_ended_or_matches() -> bool:
            return self.store.poll() is not None or bool(re.search(pattern, self.log.read_text()))

        wait_until(f"the store prints {pattern}", has_ended_or_matches)
        self.assertRegex(self.log.read_text(), pattern)
        return str(re.findall(pattern, self.log.read_text())[0])

    def start(self, *options: str) -> int:
        """Returns the Redis port."""
        with open(self.log, "wb") as log:
            self.store: subprocess.Popen[bytes] = subprocess.Popen(
                [PARLEY, "start", "--port", "0", *options], cwd=self.folder, stdout=log, stderr=log
            )
        self.addCleanup(self.store.wait)
        self.addCleanup(self.store.terminate)
        return int(self.printed(r"redis-cli -p (\d+)\n"))

    def stop(self) -> None:
        self.store.send_signal(signal.SIGINT)
        self.assertEqual(self.store.wait(), 0)

    def bundled_founding(self, node: str) -> list[str]:
        with tarfile.open(self.folder / f"bundles/{node}.tar") as bundle:
            file = bundle.extractfile("parley.toml")
            assert file is not None
            return founding_in(file.read().decode())

    def test_a_store_grows_survives_a_node_and_keeps_its_data(self) -> None:
        self.assertEqual(ask(self.start(), "SET greeting hello"), "OK")
        self.assertIn("already running", self.parley("start", status=74))
        self.assertIn("hello", self.parley("call", "kv", "get", "greeting"))
        lines = ""
        for name in ("r2", "r3"):
            link, port = self.servers.reserve_port(), self.servers.reserve_port()
            lines += f'{name} = {{ address = "{HOST}:{link}", resp = "{HOST}:{port}" }}\n'
        text = self.file.read_text().replace("[groups]", lines + "[groups]")
        self.file.write_text(text.replace('["r1"]', '["r1", "r2", "r3"]'))
        self.parley("apply")
        os.kill(int(self.printed(r"r1 +process (\d+)")), signal.SIGKILL)
        self.printed("r1 exited with status 137")
        wait_until("the others serve", lambda: ask(port, "GET greeting") == "hello")
        self.stop()
        self.parley("status", status=69)
        for option in (["--nodes", "5"], ["--backend", "chain"], ["--port", "1"],
                       ["--mode", "standalone"]):
            self.assertIn(f"differs from {option[0]}", self.parley("start", *option, status=78))
        self.assertEqual(ask(self.start("--nodes", "3"), "GET greeting"), "hello")
        self.stop()
        self.file.unlink()
        self.assertIn("holds a store", self.parley("start", status=78))

    def test_the_mode_is_chosen_at_the_start_and_changed_by_an_apply(self) -> None:
        port = self.start("--mode", "standalone")
        self.assertEqual(ask(port, "CLUSTER SLOTS"),
                         "-ERR This instance has cluster support disabled")
        self.assertEqual(ask(port, "SENTINEL GET-MASTER-ADDR-BY-NAME parley"), [HOST, str(port)])
        text = self.file.read_text()
        self.file.write_text(text.replace('"valkey-9"', '"valkey-9-cluster"'))
        self.assertIn("is for Cluster clients", self.parley("config", "check", status=78))
        self.file.write_text(text.replace('mode = "standalone"', 'mode = "cluster"'))
        self.parley("apply")
        self.assertIn("cluster_enabled:1", str(ask(port, "INFO cluster")))

    def test_the_mode_reaches_the_bundle_of_a_node_that_is_added_later(self) -> None:
        self.parley("init", ".", "--hosts", "db1,db2,db3", "--mode", "standalone")
        self.parley("grow", "--hosts", "db4")
        with tarfile.open(self.folder / "bundles/r4.tar") as bundle:
            file = bundle.extractfile("parley.toml")
            assert file is not None
            self.assertIn(b'\nmode = "standalone"\n', file.read())

    def test_a_growth_delivers_a_bundle_to_each_node_that_may_have_its_own_folder(self) -> None:
        base = self.folder
        for number, (first, added, data_dir, has_data, step) in enumerate((
            ("db1", "db2", str(base / "unused"), False, "scp ./bundles/r1.tar"),
            ("db1", "db2", str(base / "service"), True, "scp ./bundles/r1.tar"),
            (HOST, "127.0.0.2", "data", False, "tar -C FOLDER_OF_r1 -xf bundles/r1.tar"),
            (HOST, "127.0.0.2", "data", True, ""),
        )):
            with self.subTest(first=first, has_data=has_data):
                self.folder = base / str(number)
                self.folder.mkdir()
                self.parley("init", ".", "--schema", "2", "--hosts", first, "--data-dir", data_dir)
                if has_data:
                    (self.folder / data_dir / "r1").mkdir(parents=True)
                    (self.folder / data_dir / "r1/cluster.toml").touch()
                grown = self.parley("grow", "--hosts", added)
                self.assertIn(step, grown)
                self.assertEqual("r1.tar" in grown, bool(step))

    def test_info_counts_for_each_process(self) -> None:
        def info(port: int) -> dict[str, str]:
            return dict(re.findall(r"(\w+):([^\r]*)", str(ask(port, "INFO"))))

        port = self.start()
        wait_until("the cluster version has risen", lambda: "keyspace_hits" in info(port))
        before = info(port)
        self.assertRegex(before["run_id"], "^[0-9a-f]{40}$")
        for command in "CONFIG RESETSTAT", "SETRANGE k 99999 x", "GET k", "GET none":
            ask(port, command)
        after = info(port)
        names = "run_id total_net_input_bytes total_net_output_bytes keyspace_hits keyspace_misses"
        expected = [before["run_id"], "43", "100030", "1", "1"]
        self.assertEqual([after[name] for name in names.split()], expected)
        ask(port, "DEL k")
        self.assertEqual(info(port)["used_memory_peak"], after["used_memory"])
        self.stop()
        self.assertNotEqual(info(self.start())["run_id"], before["run_id"])

    def test_the_haproxy_file_follows_the_deployment(self) -> None:
        def servers() -> list[str]:
            text = self.parley("config", "haproxy", "--bind", "[::]:6379")
            self.assertIn("bind [::]:6379\n", text)
            self.assertEqual(text.count("shutdown-sessions"), text.count("use-server"))
            return re.findall(r"(?m)^ +server \S+ (\S+)", text)

        self.parley("init", ".", "--schema", "2", "--hosts", "db1,192.0.2.2,2001:db8::3")
        self.parley("grow", "--hosts", "db4")
        (self.folder / "redis.password").unlink()
        hosts = ["db1", "192.0.2.2", "[2001:db8::3]", "db4"]
        expected = [f"{host}:{port}" for port in (6379, 9400, 9400) for host in hosts]
        self.assertEqual(servers(), expected)
        text, resp, metrics = self.file.read_text(), ', resp = "0.0.0.0:6379"', '"0.0.0.0:9400"'
        self.file.write_text(text.replace(resp, "", 1))
        self.assertEqual(servers(), [each for each in expected if not each.startswith("db1")])
        for edited, bind, status, cause in (
            (text.replace(f"metrics = {metrics}, ", ""), "a:1", 78, "r1: expected a `metrics`"),
            (text.replace(metrics, '"127.0.0.1:9400"'), "a:1", 78, "other machines can reach"),
            (re.sub(r', resp = "[^"]*"', "", text), "a:1", 78, "expected a node with a `resp`"),
            (text, "db4:6379", 78, "the Redis port of r4"),
            (text, "a\n stats enable:1", 2, "not a host name"),
        ):
            self.file.write_text(edited)
            self.assertIn(cause, self.parley("config", "haproxy", "--bind", bind, status=status))

    def test_a_later_growth_keeps_the_data_directory_of_the_last(self) -> None:
        self.parley("init", ".", "--hosts", "db1,db2,db3")
        for number, given, expected in ((4, "/a", "/a"), (5, "", "/a"), (6, "/b", "/b"),
                                        (7, "", "/b")):
            options = ["--data-dir", given] if given else []
            grown = self.parley("grow", "--hosts", f"db{number}", *options)
            self.assertEqual(f"keep their data in {expected}" in grown, not given)
            with tarfile.open(self.folder / f"bundles/r{number}.tar") as bundle:
                file = bundle.extractfile("parley.toml")
                assert file is not None
                self.assertIn(f'\ndata_dir = "{expected}"', file.read().decode())

    def test_a_store_is_not_founded_beside_the_data_of_an_unlisted_node(self) -> None:
        self.start()
        self.stop()
        self.file.write_text(self.file.read_text().replace("r1", "r2"))
        self.assertIn("holds the data of node r1", self.parley("start", status=78))
        self.assertFalse((self.folder / "parley-data/r2").exists())

    def test_a_new_object_takes_only_free_memory(self) -> None:
        def quota(name: str) -> int:
            status = json.loads(self.attempt("status", "--json").stdout or "{}")
            found = [each for each in status.get("instances", []) if each["name"] == name]
            return int(found[0]["quota_bytes"]) >> 20 if found else 0

        self.assertEqual(ask(self.start(), f"SETRANGE a {8 << 20} x"), str((8 << 20) + 1))
        wait_until("the store has a quota", lambda: quota("kv") > 0)
        whole = quota("kv")
        text = self.file.read_text().replace("\n[resp]\n", '\n[resp]\nserve = ["second"]\n')
        self.file.write_text(text + '[[object]]\nname = "second"\ntype = "kv"\n'
                             'members = "replicas"\nbackend = "multi_paxos"\nstore = "journal"\n')
        self.parley("apply")
        wait_until("it gets the rest", lambda: (quota("kv"), quota("second")) == (whole, whole - 8))
        self.parley("call", "second", "setrange", "b", str(3 << 20), "x")
        for _ in range(2):
            wait_until("its data counts",
                       lambda: (quota("kv"), quota("second")) == (whole - 3, whole - 8))
            self.stop()
            self.start()

    def test_a_quota_that_the_machine_cannot_hold_gets_a_warning(self) -> None:
        warning = "memory_quota is 104857600 MiB, but r1 can safely hold only"
        self.start()
        self.assertNotIn("memory_quota", self.parley("config", "check") + self.parley("status"))
        text = self.file.read_text()
        self.file.write_text(text.replace("\n[resp]\n", '\n[resp]\nmemory_quota = "100TiB"\n'))
        for words in (["config", "check"], ["plan"], ["apply"]):
            self.assertIn(warning, self.parley(*words))
        wait_until("the status warns", lambda: warning in self.attempt("status").stdout)
        self.stop()
        self.start()
        self.printed(warning)

    def test_a_reply_may_take_half_of_a_configured_quota(self) -> None:
        self.start()
        self.stop()
        text = self.file.read_text()
        self.file.write_text(text.replace("\n[resp]\n", '\n[resp]\nmemory_quota = "160MiB"\n'))
        client = ["redis-cli", "-p", str(port := self.start())]
        wait_until("the quota holds", lambda: b"167772160" in subprocess.check_output(
            [*client, "CONFIG", "GET", "maxmemory"]))
        subprocess.check_output([*client, "-x", "SET", "v"], input=b"~" * 36_000_000)
        for prefix in ("", "PARLEY.CALL kv", "PARLEY.CALL ID a 1 kv"):
            reply = subprocess.check_output([*client, *prefix.split(), "MGET", "v", "v"])
            self.assertEqual(len(reply), 72_000_002, reply[:100])
        for lines in (
            "PARLEY.PULL\nPARLEY.INVOKE MGET v v",
            "PARLEY.CALL kv MGET v v" + f" {'k' * 50_000}" * 30,
        ):
            reply = subprocess.check_output(client, input=lines.encode())
            self.assertEqual(reply.count(b"~"), 72_000_000, reply[-200:])
        address = re.findall(r'metrics = "(.*?)"', text)[0]
        url = f"http://{address}/objects/kv"
        branch = json.load(urlopen(f"{url}/pull?state=0", b""))["branch"]
        reply = urlopen(f"{url}/invoke?branch={branch}", b"MGET v v").read()
        self.assertEqual(reply.count(b"~"), 72_000_000, reply[-200:])
        self.assertEqual(json.load(urlopen(f"{url}/push?branch={branch}", b""))["kind"], "ok")
        ask(port, "RPUSH q first second")
        for _ in range(2):
            self.assertEqual(ask(port, "PARLEY.CALL ID a 2 kv LPOP q"), "first")

    def test_a_branch_holds_8_mib_and_names_the_limit_that_it_exceeds(self) -> None:
        client = ["redis-cli", "-p", str(self.start())]

        def branch(*sizes: int) -> str:
            def attempt() -> bool:
                reply = subprocess.check_output(client, input=lines.encode()).decode()
                replies.append(reply)
                # The store's own entries, such as a comparison, may end a branch.
                return "STALE" not in reply

            replies: list[str] = []
            invokes = "".join(f"PARLEY.INVOKE SET k {'v' * size}\n" for size in sizes)
            lines = f"PARLEY.PULL\n{invokes}PARLEY.PUSH\n"
            wait_until("the branch is not stale", attempt)
            return replies[-1]

        # The encoding adds at least 17 bytes to a value, and the log 24 bytes to a method.
        mib = 1 << 20
        self.assertIn("result\nOK", branch(*[mib - 17 - 24] * 8))
        self.assertIn("result\nOK", branch(mib - 17))
        self.assertIn("ERR a method of 1048577 bytes exceeds the limit", branch(mib - 16))
        refused = branch(*[1_000_000] * 9)
        self.assertIn("ERR the methods of the branch would exceed 8 MiB", refused)
        self.assertIn("ERR no branch", refused)

    def test_optional_prefixes_do_not_count_against_a_limit(self) -> None:
        self.start()
        self.stop()
        text = self.file.read_text()
        self.file.write_text(text.replace("[resp]\n", '[resp]\nmemory_quota = "16MiB"\n'))
        port = self.start()
        self.assertEqual(ask(port, "ACL SETUSER app on nopass ~* +@all -flushdb"), "OK")
        mib = 1 << 20
        run = ["EVAL", "return 'done'", "0"]
        flush = ["EVAL", "return redis.call('flushdb')", "0"]
        # In place of *, each case sends its command with one more argument, which fills the method.
        branch = "PARLEY.PULL;PARLEY.INVOKE *;PARLEY.PUSH"
        # The prefix of a user must stay, and only the store knows how long its token is.
        probe = ["SET", "k", "v" * mib]
        steps = [["AUTH", "app", "any"], ["PARLEY.PULL"], ["PARLEY.INVOKE", *probe]]
        invoked = int(re.findall(r"a method of (\d+)", replies_to(port, steps))[0])
        of_user = invoked - method_size(probe)
        # The patterns have the reply of the invoke, and then the equal result of the push.
        pushed = r" (done) \['time'.*'result', '\1'"
        forbidden = r" (-ERR The user executing the script can't run).*'result', .\1"
        # Such a script is admitted, but its argument is more than the script may hold.
        admitted = "script exceeded its budget"
        too_large = "OOM a request of"
        invoke_limit = "a method of 1048577 bytes exceeds the limit"
        cases: list[tuple[str, list[str], list[str], int, str, str]] = [
            (branch, [], run, mib - 1, pushed, invoke_limit),
            (f"SELECT 1;{branch}", ["PARLEY.DB", "1"], run, mib - 1, pushed, invoke_limit),
            (f"AUTH app any;{branch}", [], run, mib - of_user, pushed, invoke_limit),
            (f"AUTH app any;{branch}", [], flush, mib - of_user, forbidden, invoke_limit),
            ("PARLEY.CALL ID a 1 kv *", [], ["SET", "k"], mib - 128, "OK", "with a request id"),
            ("*", [], run, 16 * mib, admitted, too_large),
            ("PARLEY.CALL kv *", [], run, 16 * mib, admitted, too_large),
            ("MULTI;*;EXEC", ["PARLEY.EXEC", "0", "4"], run, 16 * mib, admitted, too_large),
        ]
        for script, prefix, command, size, reply, refusal in cases:
            filler = size - 64
            while method_size([*prefix, *command, "v" * filler]) != size:
                filler += size - method_size([*prefix, *command, "v" * filler])
            for excess, expected in ((0, reply), (1, refusal)):
                full = [*command, "v" * (filler + excess)]
                lines = [line.split() for line in script.split(";")]
                steps = [line[:-1] + full if line[-1] == "*" else line for line in lines]
                with self.subTest(script=script, excess=excess):
                    self.assertRegex(replies_to(port, steps), expected)

    def test_earlier_revisions_keep_a_rotated_key_epoch(self) -> None:
        self.start("--nodes", "3")
        text = self.file.read_text()
        self.file.write_text(text.replace("\n[resp]\n", "\n[resp]\nclients_max = 99\n"))
        self.parley("apply")
        self.parley("keys", "rotate")
        (self.folder / "stale.toml").write_text(text)
        self.assertIn("\nepoch = 2\n", self.parley("config", "get", "stale.toml"))
        self.parley("apply", "--revision", "0")
        self.parley("config", "get", "--output", "parley.toml")
        self.assertIn("\nepoch = 2\n", self.file.read_text())
        self.parley("reload")
        rotated = self.file.read_text()
        self.file.write_text(rotated.replace("\n[resp]\n", "\n[resp]\nclients_max = 98\n"))
        self.parley("apply")
        fetched = self.parley("config", "get", "stale.toml", "--revision", "0")
        self.assertIn("\nepoch = 2\n", fetched)
        self.assertIn("kept the later key epoch 2", fetched)

    def test_a_key_rotation_activates_no_edited_path_of_a_grown_store(self) -> None:
        self.start("--nodes", "3")
        text = self.file.read_text() + "\n# parley: directories differ by host\n"
        self.file.write_text(text)
        self.parley("reload")
        self.parley("apply")
        self.file.write_text(re.sub(r'(\[keys\]\ndirectory = ".*)"', r'\1/."', text))
        self.assertIn("first run: parley reload", self.parley("keys", "rotate", status=78))
        self.assertNotIn("epoch = 2", self.file.read_text())
        self.parley("reload")
        self.parley("keys", "rotate")

    def test_only_the_files_of_a_new_cluster_found_it(self) -> None:
        self.assertIn("no password", self.parley("init", ".", "--hosts", f"{HOST},{HOST},{HOST}"))
        self.assertEqual(self.bundled_founding("r1"), ["all"])
        text = self.file.read_text()
        for edited, expected in ((text, "all"), ("# parley: base revision 1\n" + text, "never")):
            self.file.write_text(edited)
            self.parley("keys", "bundle")
            self.assertEqual(self.bundled_founding("r1"), [expected])
        self.file.write_text(text)
        self.parley("keys", "rotate", "--step", "generate")
        self.assertIn("being rotated", self.parley("keys", "bundle"))
        self.assertEqual(self.bundled_founding("r1"), ["never"])
        self.file.write_text(text.replace('founding = "all"\n', ""))
        grown = self.parley("grow", "--hosts", f"r4={HOST}")
        self.assertRegex(grown, "(?s)apply --found.*earlier release")
        self.assertEqual(founding_in(self.file.read_text()), ["never"])
        for node in ("r1", "r4"):
            self.assertEqual(self.bundled_founding(node), ["never"])
        self.assertIn('set founding = "all"', self.parley("start", status=78))

    def test_files_may_differ_in_founding(self) -> None:
        self.start("--nodes", "3")
        first = self.file.read_text()
        self.assertEqual(founding_in(first), ["all"])
        self.parley("apply")
        self.assertIn("has data of the cluster", self.parley("keys", "bundle"))
        self.assertEqual(self.bundled_founding("r2"), ["never"])
        self.parley("config", "get", "--output", "parley.toml")
        self.assertEqual(founding_in(self.file.read_text()), ["never"])
        self.assertIn("founding takes effect", self.parley("reload", "--node", "r2"))
        self.assertEqual(self.parley("apply"), "Nothing to do: the cluster runs this file.\n")
        self.assertNotIn("files_differ", self.parley("status", "--json"))
        self.file.write_text(first.replace('founding = "all"', 'founding = "never"'))
        self.assertRegex(self.parley("apply"), '"all" -> "never"\n.*lost its disk')
        # Every node has the applied value, so the first file does not make any less strict.
        self.file.write_text(first)
        self.assertEqual(self.parley("reload").count("no setting changed"), 3)
        self.assertIn('"never" -> "all"', self.parley("apply"))

    def test_a_check_notes_a_file_that_founds_by_majority(self) -> None:
        text = (ROOT / "configs/register.toml").read_text()
        self.file.write_text(text)
        self.assertNotIn("founding", self.parley("config", "check"))
        text = text.replace("schema = 2", "schema = 1")
        text = text.replace("[deployment]", '[deployment]\nfounding = "all"')
        for line, other, has_note in (
            ('founding = "all"', "", False),
            ('founding = "never"', "", False),
            ("allow_founding = false", "", False),
            ('founding = "majority"', "", True),
            ("", "", True),
            ("", 'members = "r1"', False),
        ):
            edited = text.replace('founding = "all"', line)
            self.file.write_text(edited.replace('members = "replicas"', other) if other else edited)
            self.assertEqual("second, empty store" in self.parley("config", "check"), has_note)
            self.assertNotIn("founding", self.parley("config", "check", "--json"))
        self.file.write_text(text.replace('"all"', '"some"'))
        self.assertIn("D0015", self.parley("config", "check", status=78))

    def test_a_refused_growth_leaves_the_file(self) -> None:
        self.parley("init", ".", "--hosts", "192.0.2.1,192.0.2.2,192.0.2.3")
        text = self.file.read_text()
        for hosts, cause in (
            ("192.0.2.4,127.0.0.1", "loopback"),
            ("192.0.2.1", "already has a node"),
            ("r1=192.0.2.4", "no other node"),
            ("192.0.2.4:7000", "without a port"),
        ):
            self.assertIn(cause, self.parley("grow", "--hosts", hosts, status=2))
        shutil.rmtree(self.folder / "bundles")
        (self.folder / "bundles").touch()
        self.assertIn("is unchanged", self.parley("grow", "--hosts", "192.0.2.4", status=74))
        shutil.rmtree(self.folder / "keys/r2")
        self.assertIn("keys of all nodes", self.parley("grow", "--hosts", "192.0.2.4", status=78))
        self.assertEqual(self.file.read_text(), text)

    def test_a_store_grows_to_three_machines(self) -> None:
        if subprocess.run(["unshare", "--net", "ip", "link"], capture_output=True).returncode != 0:
            self.skipTest("network namespaces need root and iproute2")
        script = ["bash", str(ROOT / "tests/compatibility/three_machines.sh"), PARLEY]
        done = subprocess.run(
            ["unshare", "--net", *script], cwd=self.folder, capture_output=True, text=True
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_a_byzantine_store_gets_a_gateway_and_ends_with_the_command(self) -> None:
        self.assertEqual(ask(self.start("--backend", "pbft"), "INCR visits"), "1")
        self.printed("with 5 nodes")
        self.store.kill()
        wait_until("the nodes exit", lambda: not list(self.folder.glob("parley-data/run/*.sock")))

    def test_a_refused_start_leaves_nothing(self) -> None:
        for options, cause in (
            (["zab"], "'multi_paxos'"),
            (["single_paxos"], "log"),
            (["absent.mommie"], "absent.mommie"),
            (["pbft", "--nodes", "3"], "at least 4"),
        ):
            self.assertIn(cause, self.parley("start", "-p", "0", "--backend", *options, status=78))
        with socket.create_server((HOST, 0)) as other:
            port = str(other.getsockname()[1])
            self.assertIn("--port", self.parley("start", "--port", port, status=74))
        self.assertEqual(list(self.folder.iterdir()), [])

    def test_the_help_is_grouped_by_reader(self) -> None:
        self.assertRegex(self.parley(), r"(?s)Redis.*Getting started:\n  start .*For operators:")
        self.assertEqual(self.parley("help"), self.parley())
        self.assertEqual(self.parley("help", "keys", "gen"), self.parley("keys", "gen", "--help"))
        self.assertIn("'start'", self.parley("help", "strat", status=2))

    def test_under_schema_1_only_generated_files_limit_the_time_of_a_call(self) -> None:
        self.parley("init", "new", "--hosts", "a.example")
        text = (ROOT / "configs/kv.toml").read_text()
        self.file.write_text(text.replace("schema = 2", "schema = 1"))
        for file, limit in (("new/parley.toml", "20s"), ("parley.toml", "0s")):
            self.assertIn(f'call_limit = "{limit}"', self.parley("config", "show", file))

    def test_the_default_file_never_replaces_a_named_one(self) -> None:
        text = (ROOT / "configs/register.toml").read_text()
        self.file.write_text(text)
        (self.folder / "other").write_text(text.replace("hmac_sha256", "ed25519"))
        self.assertIn("hmac_sha256", self.parley("config", "explain", "r1", "r2"))
        self.assertIn("ed25519", self.parley("config", "explain", "other", "r1", "r2"))
        self.assertIn("typo", self.parley("config", "check", "typo", status=78))
        self.assertIn("a.tml", self.parley("call", "a.tml", "register", "get", status=78))
        self.parley("simulate", "--seed", "1", "--faults", "none", "--trace", "run")
        self.parley("replay", "--simulated", *map(str, self.folder.glob("run.*")))

    def test_check_accepts_the_first_edit_of_a_store(self) -> None:
        self.start()
        self.file.write_text(self.file.read_text().replace("multi_paxos", "raft"))
        self.assertIn("`parley apply` makes it", self.parley("config", "check"))
        self.parley("apply")
        self.file.write_text(self.file.read_text().replace('"raft"', '"caspaxos"'))
        for words in (["config", "check"], ["plan"]):
            self.assertIn("supports no handover", self.parley(*words, status=78))

    def test_commands_without_a_file_see_the_plugins_of_the_folder(self) -> None:
        self.file.write_text('[plugins]\ndirectories = ["own"]\n')
        (self.folder / "own").mkdir()
        self.parley("plugins", "new", "--kind", "authenticator", "--language", "c", "my_mac")
        subprocess.run(["cc", "-shared", "-fPIC", "my_mac/my_mac.c", "-o", "own/my_mac.so"],
                       cwd=self.folder, check=True)
        for words in (["plugins", "list"], ["config", "schema"]):
            self.assertRegex(self.parley(*words), "(?s)hmac_sha256.*my_mac|my_mac.*hmac_sha256")
        self.assertNotIn("my_mac", self.parley("plugins", "list", "--directory", "my_mac"))

    def test_a_file_of_the_wrong_type_gets_one_line_with_the_right_command(self) -> None:
        shutil.copy(ROOT / "configs/register.toml", self.file)
        shutil.copy(ROOT / "apps/examples/paxos/paxos.mommie", self.folder / "my paxos.mommie")
        shutil.copy(ROOT / "apps/examples/cleanup/cleanup.pf", self.folder)
        shutil.copy(Path(PARLEY).parents[1] / "plugins/store/memory.so", self.folder)
        self.parley("simulate", "--seed", "1", "--faults", "none", "--trace", "run")
        trace = next(self.folder.glob("run.*")).name
        (self.folder / "redis.password").write_text("secret\n")
        for command, file, status, right in (
            ("check", "parley.toml", 65, "config check parley.toml"),
            ("prove", "parley.toml", 65, "config check parley.toml"),
            ("prove", "cleanup.pf", 2, "check cleanup.pf"),
            ("fmt", "memory.so", 65, "plugins inspect memory.so"),
            ("tla", trace, 65, f"trace show {trace}"),
            ("config check", "my paxos.mommie", 78, "check 'my paxos.mommie'"),
            ("plan", "redis.password", 78, "config check"),
            ("simulate", "cleanup.pf", 78, "check cleanup.pf"),
            ("start", "cleanup.pf", 74, "check cleanup.pf"),
            ("plugins inspect", "cleanup.pf", 78, "check cleanup.pf"),
            ("plugins validate", "parley.toml", 1, "config check parley.toml"),
            ("trace show", "memory.so", 65, "plugins inspect memory.so"),
            ("objects import register", trace, 65, f"trace show {trace}"),
        ):
            with self.subTest(command=command, file=file):
                [line] = self.parley(*command.split(), file, status=status).splitlines()
                self.assertIn(f"`parley {right}`", line)
        report = self.attempt("config", "check", "cleanup.pf", "--json").stdout
        self.assertEqual(json.loads(report)[0]["code"], "D0003")

    def test_explain_knows_every_condition_and_alert(self) -> None:
        conditions = re.findall(r'\{ConditionKind::\w+, "(\w+)"',
                                (ROOT / "apps/control/health/condition.cc").read_text())
        alerts = re.findall(r"- alert: (\w+)", (ROOT / "monitoring/rules/node.yml").read_text())
        listed = {each["code"] for each in json.loads(self.parley("explain", "--json"))}
        self.assertEqual({name for name in listed if not re.fullmatch(r"[A-Z]\d{4}", name)},
                         {*conditions, *alerts})
        text = self.parley("explain", "no_quorum")
        self.assertRegex(text, r"(?s)Remedy: Start the members.*ParleyNoLeader.*Effect: unready")
        self.assertNotIn("<!--", self.parley("explain", "writes_set_aside"))
        self.assertEqual(self.parley("explain", "node_silent").count("replace-node.md"), 1)
        text = self.parley("explain", "ParleyNodeDown")
        self.assertIn("replace it (docs/runbooks/replace-node.md)", text)
        self.assertIn("'ParleyNoLeader'", self.parley("explain", "ParleyNoLeadr", status=2))

    def test_reports_begin_with_the_verdict(self) -> None:
        self.file.write_text((ROOT / "configs/register.toml").read_text())
        report = self.parley("simulate", "--seed", "1")
        self.assertRegex(report, "^0 violations")
        self.assertNotIn("notes never reached", report)
        self.assertIn("notes never reached", self.parley("simulate", "--seed", "1", "--verbose"))
        self.assertRegex(self.parley("explore", "--states-max", "9", status=3), "^undecided")
        source = str(ROOT / "apps/examples/paxos/paxos.mommie")
        report = self.parley("check", source, "--states-max", "9", status=3)
        self.assertRegex(report, "^test .*: undecided\n")

    def test_invisible_faults_of_a_file_are_named(self) -> None:
        for sample, place, command, status in (
            ("configs/kv.toml", "schema ", ["config", "check"], 78),
            ("configs/kv.toml", "<-> ", ["config", "check", "--json"], 78),
            ("apps/examples/paxos/paxos.mommie", "ROLE ", ["check"], 65),
            ("apps/examples/cleanup/cleanup.pf", "protocol ", ["check"], 65),
            ("apps/examples/kvlock/kvlock.ado", "method ", ["check"], 65),
        ):
            text = (ROOT / sample).read_text()
            copy = self.folder / Path(sample).name
            for content, name in (
                (text.replace(place, place[:-1] + "\xa0").encode(), "no-break space (U+00A0)"),
                (text.replace(place, place + "\u200b").encode(), "zero-width"),
                (text.encode("utf-16"), "found UTF-16"),
                (text.encode("utf-16-be"), "found UTF-16"),
                (text.encode("utf-32"), "found UTF-32"),
            ):
                with self.subTest(sample=sample, name=name):
                    copy.write_bytes(content)
                    self.assertIn(name, self.parley(*command, str(copy), status=status))


if __name__ == "__main__":
    unittest.main()
