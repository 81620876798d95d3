# SPDX-License-Identifier: Apache-2.0
"""Follows real Redis and Valkey servers with `parley objects import --follow`.

Each seed sends generated writes around one disturbance of the source. The follow must end equal,
and both servers must read the same data from an export. Fixed checks cover sources that lose data.
"""

import argparse
import contextlib
import random
import signal
import socket
import subprocess
import sys
from pathlib import Path

from generated_writes import GeneratedWrites, items
from notifications import expect
from servers import HOST, Parley, Redis, Reply, as_map, ask, read_reply, running, wait_until

PRODUCTS = ["redis", "valkey"]
WITHOUT_PSYNC = ["--rename-command", "PSYNC", ""]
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


def pipeline(port: int, commands: list[list[str]]) -> list[Reply]:
    with socket.create_connection((HOST, port), timeout=120) as connection:
        for words in commands:
            text = f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
            connection.sendall(text.encode())
        replies = connection.makefile("rb")
        return [read_reply(replies) for _ in commands]


def content(port: int) -> dict[str, object]:
    """The keys of database 0, without what depends on the encoding."""
    found: dict[str, object] = {}
    for key in map(str, items(ask(port, "KEYS *"))):
        kind = str(ask(port, f"TYPE {key}"))
        name, *rest = READS[kind].split()
        reply, deadline = pipeline(port, [[name, key, *rest], ["PEXPIRETIME", key]])
        value: object = as_map(reply) if kind == "hash" else reply
        if kind == "set":
            value = set(map(str, items(reply)))
        elif kind == "zset":
            value = {member: float(str(score)) for member, score in as_map(reply).items()}
        elif str(reply).startswith("HYLL"):
            value = ask(port, f"GETRANGE {key} 16 -1")
        found[key] = (value, deadline)
    return found


def program_of(build: Path, product: str) -> Path:
    return build / "current_servers" / product / "bin" / f"{product}-server"


class Server(Redis):
    def __init__(self, program: Path, options: list[str]) -> None:
        super().__init__(program=str(program))
        self.port = self.ports[0]
        self.bus_port = self.reserve_port()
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

    def objects(self, verb: str, *words: str) -> list[str]:
        return [self.cluster.program, "objects", verb, str(self.cluster.deployment), "kv", *words]

    def follow(self, source: Server) -> None:
        command = self.objects("import", "--replace", "--follow", f"redis://{HOST}:{source.port}")
        with self.log.open("wb") as log:
            self.follower = self.enter_context(subprocess.Popen(command, stdout=log, stderr=log))
        self.callback(self.follower.kill)
        wait_until(
            "it follows", lambda: self.follower.poll() or "following" in self.log.read_text()
        )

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


def follow_generated_writes(trial: Trial, seed: int) -> None:
    draw = random.Random(seed)
    disturbance = ["break", "restart", "failover", "no PSYNC"][seed // len(PRODUCTS) % 4]
    source = trial.server(*(WITHOUT_PSYNC if disturbance == "no PSYNC" else []))
    writes = GeneratedWrites(source.port, draw)

    def write(server: Server) -> None:
        for _ in range(3):
            commands = writes.fill()
            for _ in range(100):
                commands += [["MULTI"], writes.command(), ["EXEC"]]  # Nothing blocks in there.
            pipeline(server.port, commands)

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
    one, other = shards = [trial.server("--cluster-enabled", "yes") for _ in range(2)]
    ask(one.port, "CLUSTER ADDSLOTSRANGE 0 8191")
    ask(other.port, "CLUSTER ADDSLOTSRANGE 8192 16383")
    ask(one.port, f"CLUSTER MEET {HOST} {other.port} {other.bus_port}")
    ask(one.port, "ACL SETUSER app on >secret ~k1 +@all -cluster|reset")
    for shard in shards:
        shard.await_info("cluster_state:ok", "CLUSTER INFO")
        pipeline(shard.port, [["SET", f"k{index}", "1"] for index in range(20)])
    trial.follow(one)
    library = "#!lua name=late\nredis.register_function('f', function() return 1 end)"
    for shard in shards:
        pipeline(shard.port, [["DEL", "k0"], ["INCR", "k1"], ["FUNCTION", "LOAD", library]])
    trial.finish(0, "are equal: 19 keys")
    reads = [["AUTH", "app", "secret"], ["GET", "k1"], ["FCALL", "f", "0"]]
    wait_until("the user reads", lambda: pipeline(trial.port, reads) == ["OK", "2", "1"])


CHECKS = [
    a_source_that_lost_writes_does_not_overwrite_the_copy,
    a_stale_replica_is_never_equal,
    a_source_shuts_down_without_waiting,
    valkey_loads_payloads_and_downloads,
    shards_and_users_are_copied,
]


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev redis follows", description=__doc__)
    parser.add_argument("--build", type=Path, default=Path("build"))
    parser.add_argument("--first-seed", type=int, default=0, help="above 0: omit the fixed checks")
    parser.add_argument("--seeds", type=int, default=200)
    options = parser.parse_args()
    if not all(program_of(options.build, product).exists() for product in PRODUCTS):
        print("SKIPPED: Redis 8 or Valkey 9 is missing; ./dev test --all installs them "
              "with micromamba")
        return 3
    cluster = Parley(options.build).like_valkey()
    with running(cluster):
        for check in CHECKS if options.first_seed == 0 else []:
            print(check.__name__.replace("_", " "), flush=True)
            with Trial(cluster, options.build, "valkey") as trial:
                check(trial)
        for seed in range(options.first_seed, options.first_seed + options.seeds):
            print("seed", seed, flush=True)
            with Trial(cluster, options.build, PRODUCTS[seed % len(PRODUCTS)]) as trial:
                follow_generated_writes(trial, seed)
    print("passed")
    return 0


if __name__ == "__main__":
    sys.exit(main())
