# SPDX-License-Identifier: Apache-2.0
"""Follows real Redis and Valkey servers with `parley objects import --follow`.

Each seed sends generated writes around one disturbance of the source. The follow must end equal,
and both servers must read the same data from an export. Fixed checks cover sources that lose data,
and the table in cut_overs.py covers the guide's cut-over from each kind of source.
"""

import argparse
import contextlib
import random
import re
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

import cut_overs
from cut_overs import KINDS, SITUATIONS, Situation, commands
from generated_writes import GeneratedWrites, items
from notifications import expect
from servers import HOST, Parley, Redis, Reply, as_map, ask, read_reply, running, wait_until

PRODUCTS = ["redis", "valkey"]
WITHOUT_PSYNC = ["--rename-command", "PSYNC", ""]
FILLER_KEYS = 2000
READS = {
    "string": "GET",
    "list": "LRANGE 0 -1",
    "set": "SMEMBERS",
    "hash": "HGETALL",
    "zset": "ZRANGE 0 -1 WITHSCORES",
    "stream": "XRANGE - +",
}
FOR_EACH_KEY = """for db = 0, 15 do redis.call('SELECT', db)
  for _, key in ipairs(redis.call('KEYS', '*')) do {} end end"""
# Redis 8.8.0 cannot load a stream of its own in which a trim has left an empty block.
DROP_UNLOADABLE = FOR_EACH_KEY.format(
    """local restored = redis.pcall('RESTORE', 'copy', 0, redis.call('DUMP', key))
    redis.call('DEL', restored.err and key or 'copy')"""
)


def pipeline(port: int, requests: list[list[str]]) -> list[Reply]:
    with socket.create_connection((HOST, port), timeout=120) as connection:
        for words in requests:
            text = f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
            connection.sendall(text.encode())
        replies = connection.makefile("rb")
        return [read_reply(replies) for _ in requests]


def content(port: int, database: int = 0, with_groups: bool = False) -> dict[str, object]:
    """The keys of a database, without the filler and what depends on the encoding."""

    def read(*words: str) -> Reply:
        return pipeline(port, [["SELECT", str(database)], list(words)])[1]

    found: dict[str, object] = {}
    for key in map(str, items(read("KEYS", "[^_]*"))):
        kind = str(read("TYPE", key))
        name, *rest = READS[kind].split()
        reply = read(name, key, *rest)
        value: object = as_map(reply) if kind == "hash" else reply
        if kind == "set":
            value = set(map(str, items(reply)))
        elif kind == "zset":
            value = {member: float(str(score)) for member, score in as_map(reply).items()}
        elif kind == "stream" and with_groups:
            groups = [str(as_map(group)["name"]) for group in items(read("XINFO", "GROUPS", key))]
            value = (reply, {group: items(read("XPENDING", key, group))[:3] for group in groups})
        elif str(reply).startswith("HYLL"):
            value = read("GETRANGE", key, "16", "-1")
        # A paused server keeps a hash whose fields have all expired.
        if value != {}:
            found[key] = (value, read("PEXPIRETIME", key))
    return found


def program_of(build: Path, product: str) -> Path:
    return build / "current_servers" / product / "bin" / f"{product}-server"


class Server(Redis):
    def __init__(self, program: Path, options: list[str]) -> None:
        super().__init__(program=str(program))
        self.port = self.ports[0]
        self.bus_port = self.reserve_port()
        self.address = [f"redis://{HOST}:{self.port}"]
        self.options = ["--repl-diskless-sync-delay", "0", "--repl-backlog-size", "16kb", *options]

    def command(self, index: int) -> list[str]:
        bus = ["--cluster-port", str(self.bus_port)]
        return [*super().command(index), *bus, *self.options]

    def is_ready(self, index: int) -> bool:
        return ask(self.port, "PING") == "PONG"

    def await_info(self, text: str, command: str = "INFO") -> None:
        wait_until(text, lambda: text in str(ask(self.port, command)))


class Trial(contextlib.ExitStack):
    """The servers and the follower of one check."""

    def __init__(self, cluster: Parley, build: Path, product: str) -> None:
        super().__init__()
        self.cluster, self.build, self.product = cluster, build, product
        self.port = cluster.ports[0]
        self.log = cluster.folder / "follow.log"

    def server(self, *options: str, product: str = "") -> Server:
        server = Server(program_of(self.build, product or self.product), list(options))
        self.enter_context(running(server))
        return server

    def replica_of(self, primary: Server) -> Server:
        replica = self.server("--replicaof", HOST, str(primary.port))
        replica.await_info("master_link_status:up")
        return replica

    def certificate(self, name: str) -> str:
        """Returns its file. That of its key has the further suffix .key."""
        pem = str(self.cluster.folder / "source.pem")
        openssl = str(program_of(self.build, self.product).with_name("openssl"))
        subprocess.run(
            [openssl, "req", "-x509", "-nodes"]
            + ["-newkey", "rsa:2048", "-subj", "/CN=source", "-addext", f"subjectAltName={name}"]
            + ["-keyout", f"{pem}.key", "-out", pem],
            check=True,
            capture_output=True,
        )
        return pem

    def source(self, kind: str) -> list[Server]:
        """The shards of a source of one of the KINDS."""
        if kind == "sharded":
            one, other = shards = [self.server("--cluster-enabled", "yes") for _ in range(2)]
            ask(one.port, "CLUSTER ADDSLOTSRANGE 0 8191")
            ask(other.port, "CLUSTER ADDSLOTSRANGE 8192 16383")
            ask(one.port, f"CLUSTER MEET {HOST} {other.port} {other.bus_port}")
            for shard in shards:
                shard.await_info("cluster_state:ok", "CLUSTER INFO")
            return shards
        server = self.server(*(WITHOUT_PSYNC if kind == "no PSYNC" else []))
        if kind == "no tracking":
            expect(ask(server.port, "ACL SETUSER mover on >word ~* +@all -client"), "OK")
            server.address = [f"redis://mover:word@{HOST}:{server.port}"]
        if kind == "TLS":
            pem, port = self.certificate(f"IP:{HOST}"), server.reserve_port()
            files = f"tls-cert-file {pem} tls-key-file {pem}.key tls-auth-clients no"
            expect(ask(server.port, f"CONFIG SET {files} tls-port {port}"), "OK")
            server.address = [f"rediss://{HOST}:{port}", "--source-ca", pem]
        return [server]

    def objects(self, verb: str, *words: str) -> list[str]:
        return [self.cluster.program, "objects", verb, str(self.cluster.deployment), "kv", *words]

    def follow(self, source: Server) -> None:
        command = self.objects("import", "--replace", "--follow", *source.address)
        with self.log.open("wb") as log:
            self.follower = self.enter_context(subprocess.Popen(command, stdout=log, stderr=log))
        self.callback(self.follower.kill)
        wait_until(
            "it follows", lambda: self.follower.poll() or "following" in self.log.read_text()
        )

    def await_ready(self, seconds: float = 120) -> None:
        """Waits until all keys have been compared, if that can shorten the cut-over."""
        wait_until(
            "it is ready",
            lambda: self.follower.poll()
            or re.search(r"^ready for|; the cut-over will read all", self.log.read_text(), re.M),
            seconds,
        )

    def readiness(self) -> str:
        """The last line that says whether the cut-over can begin."""
        return "".join(re.findall(r".*ready for the cut-over.*", self.log.read_text())[-1:])

    def await_readiness(self, pattern: str) -> None:
        wait_until(pattern, lambda: self.follower.poll() or re.search(pattern, self.readiness()))
        expect(self.follower.poll(), None)

    def finish(self, status: int = 0, text: str = "are equal") -> None:
        self.follower.send_signal(signal.SIGINT)
        if self.follower.wait(120) != status or text not in self.log.read_text():
            raise AssertionError(f"expected {status} and {text!r}:\n{self.log.read_text()}")

    def expect_export(self, product: str, expected: dict[str, object], form: str = "rdb") -> None:
        folder = self.cluster.folder
        form = "rdb-valkey" if product == "valkey" else form
        command = self.objects("export", str(folder / "dump.rdb"), "--format", form)
        subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
        found = content(self.server("--dir", str(folder), product=product).port)
        expect([key for key in found | expected if found.get(key) != expected.get(key)], [])


def generated_round(writes: GeneratedWrites) -> list[list[str]]:
    requests = writes.fill()
    for _ in range(100):
        requests += [["MULTI"], writes.command(), ["EXEC"]]  # Nothing blocks in there.
    return requests


def keys_read(shards: list[Server]) -> int:
    """A comparison begins each key with TYPE."""
    statistics = "".join(str(ask(shard.port, "INFO commandstats")) for shard in shards)
    return sum(map(int, re.findall(r"cmdstat_type:calls=(\d+)", statistics)))


def cut_over(trial: Trial, kind: str, situation: Situation) -> None:
    """Follows the guide. A shard refuses the commands whose keys belong to another one."""
    shards = trial.source(kind)
    for shard in shards:
        pipeline(shard.port, [["SET", f"_{index}", "1"] for index in range(FILLER_KEYS)])
        pipeline(shard.port, situation.before)
    trial.follow(shards[0])
    trial.await_ready()
    before = keys_read(shards)
    for shard in shards:
        pipeline(shard.port, situation.after)
        expect(ask(shard.port, "CLIENT PAUSE 3600000 WRITE"), "OK")
    trial.finish()
    read = keys_read(shards) - before
    if not situation.reads_all and (read > FILLER_KEYS / 10) != (kind == "no tracking"):
        raise AssertionError(f"the cut-over read {read} keys:\n{trial.log.read_text()}")
    for database in range(1 if kind == "sharded" else 3):
        expected: dict[str, object] = {}
        for shard in shards:
            expected |= content(shard.port, database, with_groups=True)
        found = content(trial.port, database, with_groups=True)
        expect([key for key in found | expected if found.get(key) != expected.get(key)], [])


def cut_over_generated_writes(trial: Trial, kind: str, seed: int) -> None:
    writes = GeneratedWrites(trial.server().port, random.Random(seed))
    before, after = generated_round(writes), generated_round(writes)
    cut_over(trial, kind, Situation(before, after, quick=[], reads_all=True))


def follow_generated_writes(trial: Trial, seed: int) -> None:
    draw = random.Random(seed)
    disturbance = ["break", "restart", "failover", "no PSYNC"][seed // len(PRODUCTS) % 4]
    source = trial.server(*(WITHOUT_PSYNC if disturbance == "no PSYNC" else []))
    writes = GeneratedWrites(source.port, draw)

    def write(server: Server) -> None:
        for _ in range(3):
            pipeline(server.port, generated_round(writes))

    write(source)
    trial.follow(source)
    write(source)
    expect(pipeline(source.port, [["EVAL", DROP_UNLOADABLE, "0"]]), [None])
    if disturbance == "restart":
        ask(source.port, "SHUTDOWN SAVE NOW")
        source.processes[0].wait()
        source.start(0)
    elif disturbance == "failover":
        replica = trial.replica_of(source)
        wait_until("the failover begins", lambda: ask(source.port, "FAILOVER") == "OK")
        replica.await_info("role:master")
        source.await_info("master_link_status:up")
        write(replica)
    else:
        pipeline(source.port, [["CLIENT", "KILL", "TYPE", kind] for kind in ("replica", "normal")])
    write(source)
    trial.finish()
    expected = content(source.port)
    trial.expect_export("redis", expected)
    trial.expect_export("valkey", expected)


def a_source_that_lost_writes_does_not_overwrite_the_copy(trial: Trial) -> None:
    for source in (trial.server(), trial.server(*WITHOUT_PSYNC)):
        pipeline(source.port, [["SET", "saved", "1"], ["SAVE"], ["SET", "lost", "1"]])
        trial.follow(source)
        source.kill(0)
        source.start(0)
        trial.follower.wait(120)
        trial.finish(69, "may have lost writes")
        wait_until("the copy is read", lambda: ask(trial.port, "EXISTS saved lost") == "2")


def a_stale_replica_is_never_equal(trial: Trial) -> None:
    primary = trial.server()
    replica = trial.replica_of(primary)
    expect(ask(primary.port, "CONFIG SET requirepass unknown"), "OK")
    trial.follow(replica)
    trial.await_readiness("^not ready.*primary cannot confirm")
    trial.finish(3, "primary cannot confirm")
    trial.follow(replica)
    primary.kill(0)
    replica.await_info("master_link_status:down")
    trial.finish(69, "link to its primary is down")


def a_source_shuts_down_without_waiting(trial: Trial) -> None:
    source = trial.server("--shutdown-timeout", "3600")
    trial.follow(source)
    expect(ask(source.port, "SET last 1"), "OK")
    ask(source.port, "SHUTDOWN")
    source.processes[0].wait(60)
    wait_until("the last write is copied", lambda: ask(trial.port, "GET last") == "1")


def valkey_loads_payloads_and_downloads(trial: Trial) -> None:
    writes = [["XADD", "s", "*", "f", "x" * size, "g", "y"] for size in (16_378, 2_097_146)]
    writes += [line.split() for line in ("HSET h a 1 b 2", "HEXPIRE h 9999 FIELDS 1 a")]
    source = trial.server()
    pipeline(source.port, writes)
    trial.follow(source)
    trial.finish()
    folder = trial.cluster.folder
    cli = ["redis-cli", "-p", str(trial.port)]
    subprocess.run([*cli, "--rdb", folder / "dump.rdb"], check=True, capture_output=True)
    loaded, restored = trial.server("--dir", str(folder)), trial.server()
    for key in ("s", "h"):
        payload = subprocess.check_output([*cli, "DUMP", key])[:-1]
        restore = ["redis-cli", "-p", str(restored.port), "-x", "RESTORE", key, "0"]
        expect(subprocess.check_output(restore, input=payload), b"OK\n")
    for server in (loaded, restored):
        for read in ("XRANGE s - +", "XREVRANGE s + -", "HPEXPIRETIME h FIELDS 2 a b"):
            expect(ask(server.port, read) == ask(trial.port, read), True)
    for form in ("rdb", "rdb-narrow"):
        trial.expect_export("redis", content(source.port), form)


def shards_and_users_are_copied(trial: Trial) -> None:
    shards = trial.source("sharded")
    one = shards[0]
    ask(one.port, "ACL SETUSER app on >secret ~k1 +@all -cluster|reset")
    for shard in shards:
        pipeline(shard.port, [["SET", f"k{index}", "1"] for index in range(20)])
    trial.follow(one)
    library = "#!lua name=late\nredis.register_function('f', function() return 1 end)"
    for shard in shards:
        pipeline(shard.port, [["DEL", "k0"], ["INCR", "k1"], ["FUNCTION", "LOAD", library]])
    trial.finish(0, "are equal: 19 keys")
    reads = [["AUTH", "app", "secret"], ["GET", "k1"], ["FCALL", "f", "0"]]
    wait_until("the user reads", lambda: pipeline(trial.port, reads) == ["OK", "2", "1"])


def writes_of_other_clients_to_the_cluster_are_named(trial: Trial) -> None:
    source = trial.server()
    pipeline(source.port, commands("SET k 1; SELECT 1; SET l 1"))
    for write, is_missed, text in [
        ("SET k 2", False, "'k' in database 0 has another value"),
        ("SWAPDB 1 5", False, "'l' in database 1 is missing"),
        ("DEL k", True, "'k' in database 0 is missing"),
    ]:
        trial.follow(source)
        trial.await_ready()
        trial.follower.send_signal(signal.SIGSTOP)
        if is_missed:
            expect(ask(trial.port, "CLIENT KILL TYPE pubsub"), "1")
        ask(trial.cluster.ports[1], write)
        trial.follower.send_signal(signal.SIGCONT)
        trial.finish(1, text)


def users_and_settings_are_copied_or_named(trial: Trial) -> None:
    source = trial.server("--maxmemory", "99mb", "--maxmemory-policy", "allkeys-lru")
    names = ["app", "former", "gone", "revoked", "restarted"]
    pipeline(source.port, [["ACL", "SETUSER", name, "on", ">old", "~*", "+@all"] for name in names])
    pipeline(source.port, commands("CONFIG SET notify-keyspace-events Ex; LOLWUT"))
    trial.follow(source)
    before = trial.log.read_text().partition("waiting for a snapshot")[0]
    for warning in ("commands that Parley lacks: lolwut", "maxmemory-policy is allkeys-lru"):
        expect(warning in before, True)
    trial.follower.kill()
    expect(ask(source.port, "ACL SETUSER restarted off"), "OK")
    expect(ask(trial.port, "ACL SETUSER revoked <old"), "OK")
    trial.follow(source)
    pipeline(source.port, commands("ACL SETUSER former off; ACL DELUSER gone"))
    trial.finish(0, "only the data of the source and the cluster are equal")
    after = trial.log.read_text().partition("review these")[2]
    expect(re.findall(r"the (?:user|setting) (\S+)", after), ["'revoked'", "maxmemory-policy"])
    logins = pipeline(trial.port, [["AUTH", name, "old"] for name in names])
    expect([name for name, reply in zip(names, logins) if reply == "OK"], ["app"])
    expect(ask(trial.port, "CONFIG GET notify-keyspace-events"), ["notify-keyspace-events", "xE"])
    # Release 0.3.0 copied no users, so its scripts create them after the import.
    expect(ask(trial.port, "ACL SETUSER app on >new ~app:* +@read"), "OK")
    replies = pipeline(trial.port, commands("AUTH app old; AUTH app new; GET app:k; FLUSHALL"))
    expect([str(reply).split()[0] for reply in replies], ["-WRONGPASS", "OK", "None", "-NOPERM"])
    ask(trial.port, "ACL DELUSER " + " ".join(names))
    ask(trial.port, 'CONFIG SET notify-keyspace-events ""')


class BusySource:
    """A primary with a large key of each type, all of which are written to in every round."""

    def __init__(self, trial: Trial) -> None:
        self.trial, self.server, self.rounds = trial, trial.server(), 0
        expect(pipeline(self.server.port, [["EVAL", cut_overs.BUSY_KEYS, "0"]]), [None])
        self.is_scripted = False

    def script(self, writes: list[list[str]], prefix: str = "") -> None:
        calls = "".join("redis.call('{}') ".format("', '".join(words)) for words in writes)
        expect(pipeline(self.server.port, [["EVAL", prefix + calls, "0"]]), [None])

    def write(self) -> None:
        self.rounds += 1
        writes = commands(cut_overs.BUSY_WRITES.format(n=self.rounds % 999 + 1))
        if self.is_scripted:
            # The stream has other commands in their place, which makes the import doubt it.
            self.script([words for words in writes if words[0] not in ("XREADGROUP", "XACK")])
        else:
            replies = pipeline(self.server.port, writes)
            expect([reply for reply in replies if str(reply).startswith("-")], [])

    def write_until(self, pattern: str) -> None:
        def has_said() -> object:
            self.write()
            return self.trial.follower.poll() or re.search(pattern, self.trial.readiness())

        wait_until(pattern, has_said)

    def follow(self) -> None:
        self.trial.follow(self.server)
        self.write_until("^ready")

    def cut_over(self) -> int:
        """Returns the bytes that were read in the outage."""

        def sent() -> int:
            statistics = str(ask(self.server.port, "INFO stats"))
            return int(re.findall(r"total_net_output_bytes:(\d+)", statistics)[0])

        before = sent()
        self.write()
        expect(ask(self.server.port, "CLIENT PAUSE 3600000 WRITE"), "OK")
        self.trial.finish()
        read = sent() - before
        expected = content(self.server.port, with_groups=True)
        found = content(self.trial.port, with_groups=True)
        expect([key for key in found | expected if found.get(key) != expected.get(key)], [])
        return read


def busy_large_keys_are_not_read_in_the_outage(trial: Trial) -> None:
    for is_scripted in (False, True):
        source = BusySource(trial)
        source.is_scripted = is_scripted
        source.follow()
        for _ in range(20):
            source.write()
        if (read := source.cut_over()) > cut_overs.BUSY_KEYS_BYTES / 6:
            raise AssertionError(f"the cut-over read {read} bytes:\n{trial.log.read_text()}")


def unreplicated_writes_to_busy_large_keys_are_copied(trial: Trial) -> None:
    source = BusySource(trial)
    source.follow()
    hidden = commands(";".join(cut_overs.HIDDEN_WRITES.values()))
    source.script(hidden, "redis.set_repl(redis.REPL_NONE) ")
    source.cut_over()


def writes_to_busy_large_keys_of_the_cluster_are_named(trial: Trial) -> None:
    source = BusySource(trial)
    source.follow()
    pipeline(trial.port, commands(";".join(cut_overs.HIDDEN_WRITES.values())))
    source.write()
    trial.finish(1, "differ")
    named = re.findall(r"^key '(\w+)'", trial.log.read_text(), re.M)
    expect(sorted(named), sorted(cut_overs.HIDDEN_WRITES))


def a_difference_in_a_busy_key_withdraws_ready(trial: Trial) -> None:
    source = BusySource(trial)
    for write, key in (("HSET hash 4999 hidden", "hash"), ("INCR small", "small")):
        source.follow()
        ask(trial.port, write)

        def has_withdrawn(key: str = key) -> object:
            ask(source.server.port, "INCR small")
            source.write()
            return re.search(f"ready.*key '{key}'.*stop any other client", trial.readiness())

        wait_until("ready is withdrawn", has_withdrawn)
        trial.follower.kill()


def fill_with_small_keys(source: Server, first: int, count: int) -> None:
    script = f"for i = {first}, {first + count - 1} do redis.call('SET', '_' .. i, 'x') end"
    expect(pipeline(source.port, [["EVAL", script, "0"]]), [None])


def ready_needs_room_in_the_cluster(trial: Trial) -> None:
    cluster = Parley(trial.build).with_resp('memory_quota = "2MiB"')
    with running(cluster), Trial(cluster, trial.build, trial.product) as small:
        source = small.server()
        small.follow(source)
        small.await_readiness("^ready")
        fill_with_small_keys(source, 0, 19_500)
        small.await_readiness("ready.*too little of the quota of 2 MiB; raise memory_quota")
        expect(ask(source.port, "FLUSHALL"), "OK")
        small.await_readiness("^ready")
        cache = "CONFIG SET maxmemory-databases 0 maxmemory-policy allkeys-lru"
        expect(ask(small.port, cache), "OK")
        for first in range(0, 25_000, 1000):
            fill_with_small_keys(source, first, 1000)
        small.await_readiness("the cluster has evicted keys.*raise memory_quota.*--replace")
        small.finish(1, "is missing in the cluster")


def evictions_of_the_source_are_followed(trial: Trial) -> None:
    for kind in ("primary", "no PSYNC"):
        source = trial.source(kind)[0]
        fill_with_small_keys(source, 0, 20_000)
        trial.follow(source)
        trial.await_ready()
        used = int(re.findall(r"used_memory:(\d+)", str(ask(source.port, "INFO memory")))[0])
        limit = f"CONFIG SET maxmemory-policy allkeys-random maxmemory {used - 400_000}"
        expect(ask(source.port, limit), "OK")
        wait_until("it evicts", lambda: ask(source.port, "DBSIZE") != "20000")
        expect(ask(source.port, "CLIENT PAUSE 3600000 WRITE"), "OK")
        trial.finish()
        expect(ask(trial.port, "DBSIZE"), ask(source.port, "DBSIZE"))


def a_source_may_demand_a_certificate_and_announce_addresses(trial: Trial) -> None:
    pem = trial.certificate("DNS:localhost")
    files = f"tls-cert-file {pem} tls-key-file {pem}.key tls-ca-cert-file {pem}"
    shards = trial.source("sharded")
    ports = [shard.reserve_port() for shard in shards]
    for shard, port in zip(shards, ports):
        expect(ask(shard.port, f"CONFIG SET {files} tls-port {port}"), "OK")
        pipeline(shard.port, [["SET", f"k{index}", "1"] for index in range(20)])
    cli = [str(program_of(trial.build, trial.product).with_name("redis-cli")), "--tls"]
    cli += ["--cacert", pem, "--cert", pem, "--key", f"{pem}.key", "-p", str(ports[0])]
    slots = [*cli, "CLUSTER", "SLOTS"]
    wait_until("it knows both ports", lambda: b"%d" % ports[1] in subprocess.check_output(slots))
    source = shards[0]
    source.address = [f"rediss://localhost:{ports[0]}"]
    for options in (
        ["--source-ca", pem],
        ["--source-cert", pem, "--source-key", f"{pem}.key"],
        ["--source-server-name", "localhost"],
    ):
        trial.follow(source)
        expect(trial.follower.wait(120) != 0 and options[0] in trial.log.read_text(), True)
        source.address += options
    trial.follow(source)
    trial.finish(0, "are equal: 20 keys")


SLOW_CHECKS = [
    a_source_may_demand_a_certificate_and_announce_addresses,
    busy_large_keys_are_not_read_in_the_outage,
    unreplicated_writes_to_busy_large_keys_are_copied,
    writes_to_busy_large_keys_of_the_cluster_are_named,
    a_difference_in_a_busy_key_withdraws_ready,
    ready_needs_room_in_the_cluster,
    evictions_of_the_source_are_followed,
]
CHECKS = [
    users_and_settings_are_copied_or_named,
    writes_of_other_clients_to_the_cluster_are_named,
    a_source_that_lost_writes_does_not_overwrite_the_copy,
    a_stale_replica_is_never_equal,
    a_source_shuts_down_without_waiting,
    valkey_loads_payloads_and_downloads,
    shards_and_users_are_copied,
]


def run_cut_overs(cluster: Parley, build: Path, all_rows: bool) -> None:
    for row, (name, situation) in enumerate(SITUATIONS.items()):
        for kind in KINDS if all_rows else situation.quick:
            if kind in situation.impossible:
                continue
            for product in PRODUCTS if all_rows else [PRODUCTS[row % len(PRODUCTS)]]:
                began = time.monotonic()
                print(f"cut-over from {product}, {kind}: {name}", end="", flush=True)
                with Trial(cluster, build, product) as trial:
                    cut_over(trial, kind, situation)
                print(f" ({time.monotonic() - began:.0f} s)")
    for seed, kind in enumerate(KINDS * len(PRODUCTS) if all_rows else []):
        print(f"cut-over from {kind}: seed {seed}", flush=True)
        with Trial(cluster, build, PRODUCTS[seed // len(KINDS)]) as trial:
            cut_over_generated_writes(trial, kind, seed)


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev redis follows", description=__doc__)
    parser.add_argument("--build", type=Path, default=Path("build"))
    parser.add_argument("--first-seed", type=int, default=0, help="above 0: omit the fixed checks")
    parser.add_argument("--seeds", type=int, default=200)
    parser.add_argument("--all-rows", action="store_true", help="of the cut-overs, and slow checks")
    options = parser.parse_args()
    if not all(program_of(options.build, product).exists() for product in PRODUCTS):
        print("SKIPPED: Redis 8 or Valkey 9 is missing; ./dev test --all installs them "
              "with micromamba")
        return 3
    cluster = Parley(options.build).like_valkey()
    with running(cluster):
        checks = CHECKS + (SLOW_CHECKS if options.all_rows else [])
        for check in checks if options.first_seed == 0 else []:
            print(check.__name__.replace("_", " "), flush=True)
            with Trial(cluster, options.build, "valkey") as trial:
                check(trial)
        if options.first_seed == 0:
            run_cut_overs(cluster, options.build, options.all_rows)
        for seed in range(options.first_seed, options.first_seed + options.seeds):
            print("seed", seed, flush=True)
            with Trial(cluster, options.build, PRODUCTS[seed % len(PRODUCTS)]) as trial:
                follow_generated_writes(trial, seed)
    print("passed")
    return 0


if __name__ == "__main__":
    sys.exit(main())
