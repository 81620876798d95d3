# SPDX-License-Identifier: Apache-2.0
"""Works for ever through Sentinel ports, and prints a line for each success.

Arguments: `redis-py` or `celery`, the data password, and the Sentinel ports.
"""

import contextlib
import os
import sys
import threading
import time
from collections.abc import Callable

from celery import Celery
from kombu.exceptions import OperationalError
from redis.exceptions import RedisError
from redis.sentinel import Sentinel

library, password, *ports = sys.argv[1:]


def report() -> None:
    os.write(1, b"done\n")  # Celery redirects sys.stdout.


def repeat(step: Callable[[], object]) -> None:
    while True:
        with contextlib.suppress(RedisError, OperationalError):
            step()
        time.sleep(0.05)


def increment() -> None:
    store.incr(library)
    report()


if library == "redis-py":
    sentinel = Sentinel([("127.0.0.1", int(port)) for port in ports], socket_timeout=1)
    store = sentinel.master_for("kv", password=password)
    repeat(increment)
app = Celery(broker=";".join(f"sentinel://:{password}@127.0.0.1:{port}" for port in ports))
app.conf.broker_transport_options = {"master_name": "kv"}
job = app.task(name="report")(report)
threading.Thread(target=repeat, args=[job.delay], daemon=True).start()
app.worker_main(["--quiet", "worker", "--pool", "solo", "--loglevel", "CRITICAL"])
