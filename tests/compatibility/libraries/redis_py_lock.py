# SPDX-License-Identifier: Apache-2.0
"""Threads compete for one Lock of redis-py."""

import time

from driver import connect, perform_tasks, record, retry
from redis.exceptions import LockError

TTL_SECONDS = 3
client = connect()


def hold(_task: int) -> None:
    lock = client.lock("lock", timeout=TTL_SECONDS)
    while True:
        asked = time.monotonic()
        if lock.acquire(blocking=False):
            break
        time.sleep(0.005)
    acquired = time.monotonic()
    # A holder whose write was delayed by a failover keeps the lock well beyond that failover.
    retry(lambda: client.incr("work"))
    time.sleep(min(time.monotonic() - acquired, 0.5))
    record("held", acquired, min(time.monotonic(), asked + TTL_SECONDS))
    try:
        lock.release()
    except LockError:
        record("error", "the lock had expired, or its release was sent twice")


perform_tasks(hold)
