# SPDX-License-Identifier: Apache-2.0
"""Compares the hit rate of a cache database with that of Redis, under LRU and LFU.

A client reads keys with Zipf's distribution, and stores each key that it misses. It sends its
batches to the three Parley nodes in turn. Both caches have the memory for a tenth of the keys, and
the first third of a trace only warms them. All traces run at once, at a fixed rate, because the
LRU clock of Redis counts whole seconds. `./dev bench hit_rates` puts servers.py on the path.
"""

import argparse
import contextlib
import itertools
import random
import socket
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from servers import HOST, Parley, Redis, Reply, Servers, ask, read_reply, running

POLICIES = ("allkeys-lru", "allkeys-lfu")
SKEWS = (0.99, 0.8)
BATCH = 50
VALUE = "v" * 400
KEY_CHARGE = 96
POINTS_BEHIND_MAX = 2


def name_of(rank: int) -> str:
    return f"key:{rank:08}"


class Client:
    """A connection to database 1."""

    def __init__(self, port: int) -> None:
        self.connection = socket.create_connection((HOST, port), timeout=60)
        self.stream = self.connection.makefile("rb")
        self.call("SELECT", "1")

    def call(self, *words: str) -> Reply:
        request = f"*{len(words)}\r\n" + "".join(f"${len(w)}\r\n{w}\r\n" for w in words)
        self.connection.sendall(request.encode())
        reply = read_reply(self.stream)
        if isinstance(reply, str) and reply.startswith("-"):
            raise RuntimeError(f"{words[0]}: {reply}")
        return reply

    def store(self, keys: list[str]) -> None:
        self.call("MSET", *(word for key in keys for word in (key, VALUE)))


def info_field(servers: Servers, name: str) -> str:
    lines = str(ask(servers.ports[0], "INFO")).splitlines()
    return next(line for line in lines if line.startswith(name + ":")).partition(":")[2]


def limit_redis(redis: Servers, policy: str, capacity: int) -> None:
    """Sets maxmemory to what Redis takes for `capacity` keys."""
    client = Client(redis.ports[0])
    for first in range(0, capacity, BATCH):
        client.store([name_of(rank) for rank in range(first, min(first + BATCH, capacity))])
    used = info_field(redis, "used_memory")
    client.call("FLUSHALL")
    client.call("CONFIG", "SET", "maxmemory", used, "maxmemory-policy", policy)


def measure(servers: Servers, trace: list[str], rate: int) -> tuple[float, int]:
    """Returns the hit rate in percent, and the number of keys at the end."""
    clients = [Client(port) for port in servers.ports]
    began = time.monotonic()
    hits = reads = 0
    for client, first in zip(itertools.cycle(clients), range(0, len(trace), BATCH)):
        time.sleep(max(0.0, began + first / rate - time.monotonic()))
        keys = trace[first:first + BATCH]
        values = client.call("MGET", *keys) or []
        missed = [key for key, value in zip(keys, values) if value is None]
        if missed:
            client.store(missed)
        if first >= len(trace) // 3:
            reads += len(keys)
            hits += len(keys) - len(missed)
    return 100 * hits / reads, int(str(clients[0].call("DBSIZE")))


def trace_of(skew: float, keys: int, requests: int) -> list[str]:
    weights = [(rank + 1) ** -skew for rank in range(keys)]
    return random.Random(1).choices([name_of(rank) for rank in range(keys)], weights, k=requests)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", type=Path, default=Path("build"))
    parser.add_argument("--redis", default="build/current_servers/redis/bin/redis-server")
    parser.add_argument("--keys", type=int, default=100_000)
    parser.add_argument("--requests", type=int, default=600_000)
    parser.add_argument("--rate", type=int, default=10_000, help="reads per second of one trace")
    options = parser.parse_args()
    capacity = options.keys // 10
    quota = capacity * (len(name_of(0)) + len(VALUE) + KEY_CHARGE)
    traces = {skew: trace_of(skew, options.keys, options.requests) for skew in SKEWS}
    cases = list(itertools.product(SKEWS, POLICIES))
    with contextlib.ExitStack() as stack, ThreadPoolExecutor(2 * len(cases)) as threads:
        pairs = []
        for _, policy in cases:
            parley = stack.enter_context(
                running(Parley(options.build).with_resp(f'memory_quota = "{quota}B"')))
            Client(parley.ports[0]).call(
                "CONFIG", "SET", "maxmemory-databases", "1", "maxmemory-policy", policy)
            redis = stack.enter_context(running(Redis(program=options.redis)))
            limit_redis(redis, policy, capacity)
            pairs.append((parley, redis))
        runs = [[threads.submit(measure, each, traces[skew], options.rate) for each in pair]
                for (skew, _), pair in zip(cases, pairs)]
        print(f"Redis {info_field(pairs[0][1], 'redis_version')}\n")
        print("| Trace | Policy | Parley (%) | Redis (%) | Keys in Parley | Keys in Redis |")
        print("|---|---|--:|--:|--:|--:|")
        is_close = True
        for (skew, policy), run in zip(cases, runs):
            (ours, our_keys), (theirs, their_keys) = (each.result() for each in run)
            print(f"| Zipf {skew} | `{policy}` | {ours:.1f} | {theirs:.1f} "
                  f"| {our_keys:,} | {their_keys:,} |")
            is_close = is_close and ours >= theirs - POINTS_BEHIND_MAX
    return 0 if is_close else 1


if __name__ == "__main__":
    sys.exit(main())
