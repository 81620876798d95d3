# SPDX-License-Identifier: Apache-2.0
"""A producer or a worker of RQ."""

import sys

from driver import connect, perform_tasks
from rq import Queue, SimpleWorker

queue = Queue(connection=connect())
if sys.argv[1] == "worker":
    SimpleWorker([queue], connection=queue.connection).work(logging_level="WARNING")
else:
    perform_tasks(lambda task: queue.enqueue("driver.record", "done", task))
