# SPDX-License-Identifier: Apache-2.0
"""A producer or a worker of a list in redis-py, which knows one address and has no timeout."""

import sys

from driver import connect_to_proxy, perform_tasks, record, retry

client = connect_to_proxy()


def work() -> None:
    if popped := client.blpop(["list"]):
        record("done", int(popped[1]))


if sys.argv[1] == "worker":
    while True:
        retry(work)
else:
    perform_tasks(lambda task: client.rpush("list", task))
