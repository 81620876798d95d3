# SPDX-License-Identifier: Apache-2.0
"""Backs up real nodes to MinIO through a faulty proxy (docs/guide/backup-s3.md).

Usage: buckets.py BUILD [ARGUMENTS OF UNITTEST]
"""

import collections
import contextlib
import io
import itertools
import json
import os
import random
import re
import shutil
import subprocess
import sys
import tarfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from pathlib import Path
from typing import Any
from unittest import mock
from urllib.parse import parse_qs

from hosts import BUILD, HostsTest, run_tests
from s3_server import (ACCESS_KEY, BUCKET, REGION, SECRET_KEY, Fault, Forward, Minio, Proxy,
                       Response, error, healthy)
from servers import ask, running, wait_until

MINIO = Path(os.environ.get("MINIO", BUILD / "current_servers/minio/bin/minio"))
MIB = 1 << 20
SLOW_DOWN = error(503, "SlowDown")


def slow(request: str, forward: Forward) -> Response:
    time.sleep(0.2)  # Each request takes longer than the backup's interval.
    return forward()


class Unreliable:
    """Fails the first three attempts to complete an upload, and a fifth of all other requests."""

    def __init__(self) -> None:
        self.random = random.Random(1)
        self.attempts: collections.Counter[str] = collections.Counter()

    def __call__(self, request: str, forward: Forward) -> Response | None:
        kind = self.random.randrange(20)
        if request.startswith("POST") and "uploadId" in request:
            kind = self.attempts[request] + 1
            self.attempts[request] += 1
        if kind < 3:
            return (None, SLOW_DOWN, error(200, "InternalError"))[kind]
        reply = forward()
        return None if kind == 3 else reply


class RoleService:
    """A mock of all three sources of a role. Its credentials claim to last two seconds."""

    def __init__(self, minio: Minio, proxy: Proxy) -> None:
        self.minio, self.request = minio, proxy.last_request
        self.token = "first-token"
        self.granted: list[str] = []
        self.asked = 0

    def __call__(self, request: str, forward: Forward) -> Response:
        self.asked += 1
        headers, form = self.request.headers, parse_qs(self.request.body.decode())
        roles = "GET /latest/meta-data/iam/security-credentials/"
        if request == "PUT /latest/api/token" and "x-aws-ec2-metadata-token-ttl-seconds" in headers:
            return Response(200, self.token.encode())
        token = {"POST /": form.get("WebIdentityToken", [""])[0],
                 "GET /container": headers.get("authorization"),
                 roles: headers.get("x-aws-ec2-metadata-token"),
                 roles + "backup": headers.get("x-aws-ec2-metadata-token")}.get(request)
        if token != self.token or form.get("RoleArn", ["arn:a/b+c"]) != ["arn:a/b+c"]:
            return error(403, "InvalidIdentityToken")
        if request == roles:
            return Response(200, b"backup\n")
        key, secret, session = self.minio.temporary_credentials().values()
        self.granted.append(session)
        grant = {"AccessKeyId": key, "SecretAccessKey": secret,
                 "SessionToken" if form else "Token": session,
                 "Expiration": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 2))}
        xml = "".join(f"<{name}>{value}</{name}>" for name, value in grant.items())
        xml = f"<Response><Result><Credentials>{xml}</Credentials></Result></Response>"
        return Response(200, (xml if form else json.dumps(grant)).encode())


class BucketFixture(HostsTest):
    minio: Minio

    def setUp(self) -> None:
        self.proxy = self.enterContext(contextlib.closing(Proxy(self.minio.ports[0])))
        self.prefix = f"{self._testMethodName[:30]}/a b+c%2F&é=?#"
        self.address = f"s3://{BUCKET}/{self.prefix}"
        self.credentials = self.hosts.folder / "credentials"
        self.put_credentials(aws_access_key_id=ACCESS_KEY, aws_secret_access_key=SECRET_KEY)
        # No request can go to Amazon, a metadata service or a proxy, whatever a file omits.
        variables = {name: value for name, value in os.environ.items()
                     if not name.startswith("AWS_") and not name.lower().endswith("_proxy")}
        variables.update(AWS_ENDPOINT_URL=self.proxy.url, AWS_PROFILE="backup",
                         AWS_EC2_METADATA_SERVICE_ENDPOINT=self.proxy.url,
                         AWS_SHARED_CREDENTIALS_FILE=str(self.credentials))
        self.enterContext(mock.patch.dict(os.environ, variables, clear=True))
        self.configure()

    def configure(self, more: str = "") -> None:
        self.hosts.tables = f"[backup]\ndirectory = '{self.address}/'\ninterval = '100ms'\n{more}\n"

    def put_credentials(self, **values: str) -> None:
        lines = "".join(f"{name} = {value}\n" for name, value in values.items())
        aside = self.credentials.with_suffix(".new")
        aside.write_text(f"[default]\naws_access_key_id = other\n[backup]\n{lines}")
        aside.replace(self.credentials)

    def begin_alone(self) -> None:
        self.hosts.members = [0]
        self.hosts.begin()

    def report(self, *flags: str) -> Any:
        return json.loads(self.hosts.parley(0, "backup list", "--json", *flags))["objects"][0]

    def await_backup(self, *indexes: int) -> float:
        """Waits until the bucket covers the present. The proxy's faults do not affect the check."""
        now = time.time()
        flags = ["--endpoint", f"http://127.0.0.1:{self.minio.ports[0]}"]

        def covers(node: str) -> bool:
            spans = self.report(*flags, "--node", node)["covers"]
            return bool(spans) and datetime.fromisoformat(spans[-1]["to"]).timestamp() > now

        for index in indexes or self.hosts.members:
            wait_until(f"the backup of r{index} is current", lambda: covers(f"r{index}"), 60)
        return now

    def conditions(self) -> str:
        words = [str(BUILD / "bin/parley"), "status", "kv.toml", "--json"]
        done = subprocess.run(words, cwd=self.hosts.home(0), capture_output=True, text=True)
        return json.dumps(json.loads(done.stdout)["conditions"])

    def await_failure(self, cause: str) -> None:
        wait_until(f"a condition names {cause}", lambda: cause in self.conditions(), 60)
        self.assertIn("backup_failing", self.conditions())

    def kill_all(self) -> None:
        """An upload can outlive its node, so this also waits until the bucket no longer changes."""
        for index in self.hosts.members:
            self.hosts.kill(index)
        self.proxy.drain()

    def lose_all_machines(self) -> None:
        """Builds new ones with new keys from the deployment file that is in the bucket."""
        hosts = self.hosts
        self.kill_all()
        for index in hosts.members:
            shutil.rmtree(hosts.home(index))
        if len(hosts.members) > 1:
            shutil.rmtree(hosts.folder / "keys")
        key = [each for each in self.minio.keys(self.prefix) if each.endswith(".tar")][-1]
        archive = io.BytesIO(self.minio.call("GET", f"/{BUCKET}/{key}").body)
        with tarfile.open(fileobj=archive) as tar:
            file = tar.extractfile("parley.toml")
            assert file is not None
            text = file.read()
            self.assertTrue(tar.getmember("plugins").isdir())
        for index in hosts.members:
            (hosts.home(index) / "plugins").mkdir(parents=True)
            (hosts.home(index) / "kv.toml").write_bytes(text)
        hosts.parley(0, "keys gen")

    def restore_on_new_machines(self, when: str = "latest") -> str:
        self.lose_all_machines()
        words = [str(BUILD / "bin/parley"), "backup", "verify", "--from", self.address]
        without_file = subprocess.check_output(words, cwd=self.hosts.folder, text=True)
        self.assertIn("all files are intact", without_file)
        self.assertIn("all files are intact", self.hosts.parley(0, "backup verify"))
        cluster = self.report()["cluster"]
        self.hosts.start(*self.hosts.members)
        self.hosts.expect(0, "DBSIZE", "0")
        return self.hosts.parley(0, "backup restore", "kv", "--to", when, "--cluster", cluster)


class BucketTest(BucketFixture):
    def test_new_machines_restore_after_the_bucket_was_down_slow_and_unreliable(self) -> None:
        hosts = self.hosts
        secrets = self.minio.temporary_credentials()
        self.put_credentials(**secrets)
        self.configure(f"endpoint = '{self.proxy.url}'\nregion = '{REGION}'")
        hosts.begin()
        hosts.expect(0, f"SETRANGE large {9 * MIB} x", str(9 * MIB + 1))
        self.await_backup()
        with hosts.writer(0):
            self.proxy.fault = lambda request, forward: None
            self.await_failure(f"{self.proxy.url}/{BUCKET}: ")
            self.proxy.fault = slow
            self.await_backup()
            wait_until("the condition ends", lambda: self.conditions() == "[]", 60)
        self.assertEqual(self.report("--node", "r1")["gaps"], [], "the backup has caught up")
        unreliable = self.proxy.fault = Unreliable()
        # Each node writes a base in parts after a restart, and one of them was the leader.
        for index in hosts.members:
            hosts.restart(index)
            hosts.expect(index, f"SET after{index} 1", "OK")
        counter = str(ask(hosts.ports[0], "GET counter"))
        self.await_backup()
        self.assertGreaterEqual(max(unreliable.attempts.values()), 4)
        for index in hosts.members:
            stored = [each.read_bytes() for each in hosts.home(index).rglob("*") if each.is_file()]
            for secret in secrets.values():
                self.assertNotIn(secret.encode(), b"".join(stored) + hosts.log(index).encode())
        self.restore_on_new_machines()
        for command, reply in {"GET counter": counter, "STRLEN large": str(9 * MIB + 1),
                               "DBSIZE": "6"}.items():
            hosts.expect(2, command, reply)

    def test_new_machines_restore_the_state_before_a_flush(self) -> None:
        self.hosts.begin()
        cache = "CONFIG SET maxmemory-databases 3,4 maxmemory-policy allkeys-lfu"
        self.hosts.expect(0, cache, "OK")
        self.await_backup()
        # So many actions exceed the part of a head that a listing downloads at first.
        commands = "SET a 1\r\nFLUSHALL\r\n" + "SWAPDB 1 2\r\n" * 100
        subprocess.run(["redis-cli", "-p", str(self.hosts.ports[0]), "--pipe"],
                       input=commands.encode(), capture_output=True, timeout=30, check=True)
        self.await_backup()
        actions = self.report()["actions"]
        actions = [each for each in actions if not each["action"].startswith("CONFIG")]
        self.assertEqual([each["action"] for each in actions], ["FLUSHALL"] + ["SWAPDB 1 2"] * 100)
        self.assertIn(cache, self.restore_on_new_machines(actions[0]["restore"]))
        self.hosts.expect(0, "GET a", "1")
        mistyped = ["kv", "--to", "latest", "--from", f"s3://{BUCKET}/typo"]
        refusal = self.hosts.parley(0, "backup restore", *mistyped, status=65)
        self.assertIn("no backup files were found", refusal)
        self.hosts.resp = ", clients_max = 77"
        self.hosts.write()
        self.assertNotIn("cannot back up", self.hosts.parley(0, "plan"))
        self.credentials.unlink()
        self.assertIn("cannot back up to the bucket", self.hosts.parley(0, "plan"))

    def test_a_recovery_names_the_later_writes_of_the_backup(self) -> None:
        hosts = self.hosts
        hosts.begin()
        self.await_backup()
        hosts.kill(2)
        hosts.expect(0, "SET late 1", "OK")
        self.await_backup(0)
        for index in (0, 1):
            hosts.kill(index)
        hosts.start(2)
        wait_until("r2 answers", lambda: "Errno" not in str(ask(hosts.ports[2], "PING")))
        advice = re.findall(r"parley backup restore kv.toml (.*)", hosts.parley(2, "recover", "-y"))
        hosts.expect(2, "EXISTS late", "0")
        hosts.parley(2, "backup restore", *advice[0].split())
        hosts.expect(2, "GET late", "1")

    def test_a_long_outage_leaves_a_gap_that_is_named(self) -> None:
        hosts = self.hosts
        self.begin_alone()
        before = self.await_backup()
        self.put_credentials(aws_access_key_id=ACCESS_KEY, aws_secret_access_key="revoked")
        # These writes exceed the queue, and the store accepts them all the same.
        for number in range(48):
            reply = subprocess.run(["redis-cli", "-p", str(hosts.ports[0]), "-x", "SET", "large"],
                                   input=bytes([number]) * MIB, capture_output=True, timeout=30)
            self.assertEqual(reply.stdout, b"OK\n")
        self.await_failure("SignatureDoesNotMatch")
        self.assertIn("does not keep up", hosts.log(0))
        self.assertNotIn("resumed", hosts.log(0))
        hosts.expect(0, "SET during 1", "OK")
        self.put_credentials(aws_access_key_id=ACCESS_KEY, aws_secret_access_key=SECRET_KEY)
        self.await_backup()
        # A node that a busy machine stalls for seconds has further gaps, which it only lists.
        gaps = {f"a gap from {each['from']} to {each['to']}": each
                for each in self.report()["gaps"]}
        wait_until("the log names a gap", lambda: any(each in hosts.log(0) for each in gaps), 60)
        gap = next(gaps[each] for each in gaps if each in hosts.log(0))
        self.assertGreater(datetime.fromisoformat(gap["from"]).timestamp(), before)
        self.assertEqual(self.conditions(), "[]")
        hosts.parley(0, "backup restore", "kv", "--to", gap["to"], "--output", "state", status=65)
        self.restore_on_new_machines()
        hosts.expect(0, "GET during", "1")
        hosts.expect(0, "GETRANGE large -1 -1", chr(47))

    def test_new_settings_replace_a_bucket_that_refuses_everything(self) -> None:
        self.configure(f"endpoint = '{self.proxy.url}'")
        self.proxy.fault = lambda request, forward: error(403, "AccessDenied")
        self.begin_alone()
        self.await_failure("HTTP 403 AccessDenied")
        self.assertEqual(self.minio.keys(self.prefix), [])
        self.configure(f"endpoint = 'http://{{bucket}}.localhost:{self.minio.ports[0]}'")
        self.hosts.write()
        self.hosts.apply(0)
        self.await_backup()
        self.assertIn("all files are intact", self.hosts.parley(0, "backup verify"))

    def test_retention_removes_abandoned_parts_and_never_looks_like_damage(self) -> None:
        hosts = self.hosts
        self.configure("base_every = '2s'\nretention = '3s'")
        uploading = threading.Event()

        def never_completes(request: str, forward: Forward) -> Response:
            if request.startswith("POST") and "uploadId" in request:
                uploading.set()
                return SLOW_DOWN
            return forward()

        self.proxy.fault = never_completes
        self.begin_alone()
        hosts.expect(0, f"SETRANGE large {9 * MIB} x", str(9 * MIB + 1))
        self.assertTrue(uploading.wait(60))
        hosts.expect(0, "DEL large", "1")
        self.kill_all()
        [base] = [key[:-4] for key in self.minio.keys(self.prefix) if key.endswith(".base.tmp")]
        self.assertEqual(len(self.minio.uploads(base)), 1)
        self.assertNotIn(base, self.minio.keys(self.prefix))
        # Only the bases can be deleted, so each deletion stops half-way.
        self.proxy.fault = lambda request, forward: (
            error(403, "AccessDenied") if request.startswith("DELETE") and ".tail" in request
            else forward())
        hosts.start(0)
        wait_until("retention fails", lambda: "retention cannot delete" in hosts.log(0), 60)
        self.assertEqual(self.minio.uploads(base), [])
        self.assertIn("all files are intact", hosts.parley(0, "backup verify"))
        expired = [key for key in self.minio.keys(self.prefix) if key.endswith(".tail")]
        self.proxy.fault = healthy

        def has_deleted() -> bool:
            self.assertIn("all files are intact", hosts.parley(0, "backup verify"))
            return not set(expired) & set(self.minio.keys(self.prefix))

        wait_until("retention has deleted the old tails", has_deleted, 60)
        self.assertEqual(self.minio.keys(base.rpartition("/")[0]), [])
        self.assertNotIn("free nothing", hosts.log(0))

    def test_an_unreadable_object_stops_retention_but_not_the_backup(self) -> None:
        hosts = self.hosts
        self.configure("retention = '1s'")
        self.begin_alone()
        self.await_backup()
        self.kill_all()
        earlier = self.minio.keys(self.prefix)
        series = earlier[0].split("/")[-2]
        self.proxy.fault = lambda request, forward: (
            error(500, "InternalError") if f"{series}/0000000001.base" in request else forward())
        hosts.start(0)
        wait_until("retention fails", lambda: "InternalError: Test, for the" in hosts.log(0), 60)
        self.assertLess(set(earlier), set(self.minio.keys(self.prefix)))

    def test_commands_read_every_page_and_tell_an_outage_from_damage(self) -> None:
        hosts = self.hosts
        self.begin_alone()
        self.await_backup()
        early = [key.rpartition("/")[2] for key in self.minio.keys(self.prefix)]
        hosts.expect(0, "SET late 1", "OK")
        for _ in range(2):
            self.await_backup()
        self.kill_all()
        keys = self.minio.keys(self.prefix)
        tails = [key for key in keys if key.endswith(".tail")]
        folder = tails[0].rpartition("/")[0]
        with ThreadPoolExecutor(4) as pool:
            pool.map(lambda each: self.minio.call("PUT", f"/{BUCKET}/{folder}/0 <{each}>"),
                     range(1000))
        self.assertEqual(self.minio.keys(folder + "/0 ")[999:], [f"{folder}/0 <9>"])
        self.assertEqual(self.report()["series"][0]["tails"], len(tails))
        last = tails[-1].rpartition("/")[2]
        faults: dict[str, Fault] = {
            "AccessDenied": lambda request, forward: (
                error(403, "AccessDenied") if last in request else forward()),
            "another endpoint": lambda request, forward: Response(
                307, headers={"Location": self.proxy.url}),
            "does not come from an S3 service": lambda request, forward: Response(200, b"<html/>"),
        }
        for cause, self.proxy.fault in faults.items():
            output = hosts.parley(0, "backup verify", status=69)
            self.assertIn(cause, output)
            self.assertNotIn("intact", output)
        self.proxy.fault = lambda request, forward: (
            forward() if "list-type" in request or request.endswith(tuple(early))
            else error(403, "AccessDenied"))
        restore = ["kv", "--to", "latest", "--output", "state", "--accept-loss"]
        refusal = hosts.parley(0, "backup restore", *restore[:-1], status=69)
        self.assertRegex(refusal, "(?s)storage class.*--accept-loss")
        hosts.parley(0, "backup restore", *restore)
        self.proxy.fault = lambda request, forward: (
            forward() if "list-type" in request else error(403, "AccessDenied"))
        for command in ("backup list", "backup verify"):
            self.assertIn("AccessDenied", hosts.parley(0, command, status=69))
        hosts.parley(0, "backup restore", *restore, status=69)
        tokens = itertools.count()
        self.proxy.fault = lambda request, forward: Response(200, (
            "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>"
            f"{next(tokens)}</NextContinuationToken></ListBucketResult>").encode())
        self.assertIn("has not ended", hosts.parley(0, "backup list", status=69))
        self.proxy.fault = healthy
        output = hosts.parley(0, "backup list", "--from", "s3://none", status=69)
        self.assertIn("NoSuchBucket", output)
        self.minio.call("PUT", f"/{BUCKET}/{tails[0]}", body=b"damaged")
        self.minio.call("DELETE", f"/{BUCKET}/{tails[-2]}")
        output = hosts.parley(0, "backup verify", status=1)
        self.assertIn(f"{tails[0]}: it is not a backup file", output)
        self.assertIn(f"{tails[-2]}: it is missing", output)

    def test_https_needs_a_trusted_certificate(self) -> None:
        if not shutil.which("openssl"):
            self.skipTest("openssl is missing")
        pem = self.hosts.folder / "proxy.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=proxy", "-addext",
                        "subjectAltName=IP:127.0.0.1", "-keyout", pem, "-out", pem],
                       check=True, capture_output=True)
        secure = self.enterContext(contextlib.closing(Proxy(self.minio.ports[0], pem)))
        self.configure(f"endpoint = '{secure.url}'")
        os.environ.update(AWS_CA_BUNDLE=str(pem), AWS_ACCESS_KEY_ID=ACCESS_KEY,
                          AWS_SECRET_ACCESS_KEY=SECRET_KEY)
        self.credentials.unlink()
        self.begin_alone()
        self.await_backup()
        del os.environ["AWS_CA_BUNDLE"]
        self.assertIn("certificate", self.hosts.parley(0, "backup list", status=69))

    def test_a_wrong_clock_is_named(self) -> None:
        libraries = list(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
        if not libraries:
            self.skipTest("libfaketime is missing")
        self.hosts.write()
        # tests/support/faketime.h explains the order of these libraries.
        os.environ.update(LD_PRELOAD=f"{libraries[0]}:libstdc++.so.6:libc.so.6", FAKETIME="+1h",
                          FAKETIME_DONT_FAKE_MONOTONIC="1")
        self.assertIn("clock is 60 minutes ahead", self.hosts.parley(0, "backup list", status=69))

    def test_the_local_folder_of_an_earlier_release_is_not_forgotten(self) -> None:
        hosts = self.hosts
        folder = hosts.home(0) / self.address
        self.hosts.tables = f"[backup]\ndirectory = './{self.address}'\ninterval = '100ms'\n"
        self.begin_alone()
        wait_until("the folder has a backup", lambda: self.report()["covers"], 60)
        self.kill_all()
        self.configure()
        hosts.write()
        hosts.start(0)
        self.await_backup()
        for output in (hosts.parley(0, "config check"), hosts.parley(0, "backup list")):
            self.assertRegex(output, "local folder '.*s3:/backups/")
        self.assertRegex(hosts.log(0), "local folder '.*s3:/backups/")
        self.assertIn("intact", hosts.parley(0, "backup verify", "--from", str(folder)))


class LongBucketTest(BucketFixture):
    def test_a_restore_reads_only_what_it_needs(self) -> None:
        hosts = self.hosts
        self.configure("base_every = '2s'")
        hosts.begin()
        hosts.expect(0, f"SETRANGE large {9 * MIB} x", str(9 * MIB + 1))
        wait_until("each node has four bases",
                   lambda: sum(each["bases"] > 3 for each in self.report()["series"]) == 3, 60)
        hosts.expect(0, "FLUSHALL", "OK")
        self.await_backup()
        self.kill_all()
        point = self.report()["actions"][0]["restore"]
        keys = self.minio.keys(self.prefix)
        archived = next(key for key in keys if "/r1/" in key and key.endswith(".tail"))
        sizes: dict[str, int] = collections.defaultdict(int)

        def count(request: str, forward: Forward) -> Response:
            if archived.split("/kv/")[1] in request:
                return error(403, "InvalidObjectState")
            reply = forward()
            if "list-type" not in request:
                sizes[request] += len(reply.body)
            return reply

        self.proxy.fault = count
        restore = ["backup restore", "kv", "--output", "state", "--to"]
        for words in (["backup list"], [*restore, "latest"], [*restore, point]):
            sizes.clear()
            hosts.parley(0, *words)
            self.assertLess(len(sizes), len(keys) / 4, words)
            self.assertLess(sum(sizes.values()), 10 * MIB, "a base is downloaded at most once")
        self.assertGreater((hosts.home(0) / "state").stat().st_size, 9 * MIB)
        first = self.report("--node", "r1")["covers"][0]["from"]
        refusal = hosts.parley(0, *restore, first, "--node", "r1", status=69)
        self.assertRegex(refusal, "(?s)InvalidObjectState.*storage class.*nearest later time")

    def test_a_backup_that_cannot_be_read_back_is_not_healthy(self) -> None:
        self.proxy.fault = lambda request, forward: (
            error(403, "SignatureDoesNotMatch") if "continuation-token" in request else forward())
        self.begin_alone()
        self.await_failure("SignatureDoesNotMatch")
        self.proxy.fault = lambda request, forward: (
            error(400, "KMS.Disabled") if re.match(r"GET .*\.tail", request) else forward())
        self.await_failure("KMS.Disabled")
        self.proxy.fault = lambda request, forward: (
            error(403, "AccessDenied") if re.search(r"prefix=[^&]*%2Fkv%2F(&|$)", request)
            else forward())
        self.await_failure("AccessDenied")
        self.proxy.fault = healthy
        wait_until("the condition ends", lambda: self.conditions() == "[]", 60)
        tail = [key for key in self.minio.keys(self.prefix) if key.endswith(".tail")][1]
        self.minio.call("DELETE", f"/{BUCKET}/{tail}")
        self.await_failure(tail.rpartition("/")[2] + ": it is missing")
        self.await_backup()
        self.assertEqual([each["bases"] for each in self.report()["series"]], [2])
        self.hosts.restart(0)
        self.await_backup()
        base = [key for key in self.minio.keys(self.prefix) if key.endswith(".base")][-1]
        self.minio.call("DELETE", f"/{BUCKET}/{base}")
        wait_until("a new series begins", lambda: len(self.report()["series"]) == 3, 60)
        self.await_backup()
        self.await_failure("/".join(base.split("/")[-2:]) + ": it is missing")

    def test_each_source_of_a_role_is_used_and_renewed(self) -> None:
        hosts = self.hosts
        source = self.enterContext(contextlib.closing(Proxy(self.minio.ports[0])))
        service = source.fault = RoleService(self.minio, source)
        token = hosts.folder / "token"
        self.credentials.unlink()
        os.environ.update(AWS_EC2_METADATA_SERVICE_ENDPOINT=source.url)
        hosts.members = [0]
        hosts.write()
        self.assertIn("no credentials", hosts.parley(0, "backup list", status=69))
        self.assertEqual(service.asked, 0, "only the configuration asks for an instance role")
        hosts.parley(0, "backup list", "--instance-role")
        used = set()

        def note_token(request: str, forward: Forward) -> Response:
            used.add(self.proxy.last_request.headers["x-amz-security-token"])
            return forward()

        self.proxy.fault = note_token
        self.configure("instance_role = true")
        # Each source takes precedence over those before it.
        sources: list[dict[str, str]] = [
            {},
            {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{source.url}/container",
             "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(token)},
            {"AWS_WEB_IDENTITY_TOKEN_FILE": str(token), "AWS_ROLE_ARN": "arn:a/b+c",
             "AWS_ENDPOINT_URL_STS": source.url}]
        for number, variables in enumerate(sources):
            os.environ.update(variables)
            token.write_text(service.token + "\n")
            if variables:
                hosts.restart(0)
            else:
                self.begin_alone()
            self.assertNotIn("no credentials", hosts.parley(0, "config check"))
            self.await_backup()
            service.token += "+next"
            if variables:
                refusal = hosts.parley(0, "backup list", status=69)
                self.assertRegex(refusal, ("container's", "web identities")[number - 1] + ".*403")
            token.write_text(service.token)
            earlier = len(service.granted)
            wait_until("the node uses new credentials",
                       lambda: used.copy() & set(service.granted[earlier:]), 60)
        for secret in ("first-token", *service.granted):
            self.assertNotIn(secret, hosts.log(0))

    def test_a_locked_bucket_restores_and_the_node_warns_that_it_frees_nothing(self) -> None:
        self.minio.call("PUT", "/locked", bucket_object_lock_enabled="true")
        rule = ("<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>"
                "<DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention>"
                "</Rule></ObjectLockConfiguration>")
        locked = self.minio.call("PUT", "/locked", {"object-lock": ""}, rule.encode())
        self.assertEqual(locked.status, 200)
        self.address = "s3://locked/parley"
        self.configure("base_every = '1s'\nretention = '1s'")
        self.begin_alone()
        first = self.await_backup()
        wait_until("retention has run", lambda: datetime.fromisoformat(
            self.report()["covers"][0]["from"]).timestamp() > first, 60)
        self.assertEqual(self.conditions(), "[]")
        self.kill_all()
        self.assertEqual(self.hosts.log(0).count("deletions free nothing"), 1)
        self.hosts.parley(0, "backup restore", "kv", "--to", "latest", "--output", "state")

    def test_a_full_cache_is_left_out_under_a_smaller_quota(self) -> None:
        hosts = self.hosts
        self.begin_alone()
        self.await_backup()
        moments = {}
        for policy in ("allkeys-lru", "volatile-ttl"):
            hosts.expect(0, f"CONFIG SET maxmemory-databases 3,0 maxmemory-policy {policy}", "OK")
            for command in ("FLUSHALL", "SET durable 1", "MOVE durable 1", "SET lasting 1",
                            "SET cached 1 EX 1000", "MOVE cached 3",
                            *(f"SETRANGE page{n} {4 * MIB} x" for n in range(6)),
                            *(f"EXPIRE page{n} 1000" for n in range(6))):
                ask(hosts.ports[0], command)
            hosts.expect(0, "DBSIZE", "7")
            moments[policy] = f"@{self.await_backup():.3f}"
        hosts.parley(0, "backup restore", "kv", "--to", moments[policy], "--replace")
        hosts.expect(0, "DBSIZE", "7")
        hosts.resp = ", memory_quota = '16MiB'"
        hosts.write()
        hosts.apply(0)
        for policy, size in {"allkeys-lru": "0", "volatile-ttl": "1"}.items():
            output = hosts.parley(0, "backup restore", "kv", "--to", moments[policy], "--replace")
            self.assertIn("evictable keys were left out", output)
            hosts.expect(0, "DBSIZE", size)
            keyspace = str(ask(hosts.ports[0], "INFO keyspace"))
            self.assertIn("db1:keys=1,", keyspace)
            self.assertNotIn("db3:", keyspace)
        hosts.parley(0, "backup restore", "kv", "--to", moments[policy], "--output", "state")
        refusal = hosts.parley(0, "objects import", "kv", "state", "--replace", status=78)
        self.assertIn("without `--output` leaves them out", refusal)


if __name__ == "__main__":
    if not MINIO.exists():
        print("SKIPPED: MinIO is missing; ./dev test --all installs it with micromamba")
        sys.exit(3)
    BucketFixture.minio = Minio(MINIO)
    with running(BucketFixture.minio):
        run_tests()
