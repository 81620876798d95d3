# SPDX-License-Identifier: Apache-2.0
"""What the Python programs of this folder share. ../applications.py describes the protocol."""

import os
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import redis

MASTER_NAME = "kv"
SENTINELS = [("127.0.0.1", int(port)) for port in os.environ["SENTINEL_PORTS"].split()]
JOURNAL = os.open(os.environ["JOURNAL"], os.O_WRONLY | os.O_APPEND)
CONCURRENCY = 4


def record(*words: object) -> None:
    os.write(JOURNAL, " ".join(" ".join(map(str, words)).split()).encode() + b"\n")


def connect() -> "redis.Redis[bytes]":
    master: "redis.Redis[bytes]" = redis.Sentinel(SENTINELS).master_for(MASTER_NAME)
    return master


def connect_to_proxy() -> "redis.Redis[bytes]":
    """For ../proxy.py."""
    port, user, password, authority = (
        os.environ[f"PROXY_{name}"] for name in ("PORT", "USER", "PASSWORD", "CA")
    )
    return redis.Redis("localhost", int(port), username=user, password=password,
                       ssl=bool(authority), ssl_ca_certs=authority)


def retry(action: Callable[[], object]) -> None:
    while True:
        try:
            action()
            return
        except Exception as error:  # Each library wraps the errors of redis-py in its own.
            record("error", type(error).__name__, error)
            time.sleep(0.05)


def perform_tasks(perform: Callable[[int], object]) -> None:
    def acknowledge(task: int) -> None:
        retry(lambda: perform(task))
        record("acknowledged", task)

    with ThreadPoolExecutor(CONCURRENCY) as pool:
        for line in sys.stdin:
            pool.submit(acknowledge, int(line))
