# SPDX-License-Identifier: Apache-2.0
"""A producer or a worker of Celery."""

import sys

from celery import Celery
from driver import MASTER_NAME, SENTINELS, perform_tasks, record

app = Celery(broker=";".join(f"sentinel://{host}:{port}" for host, port in SENTINELS))
app.conf.broker_transport_options = {"master_name": MASTER_NAME, "visibility_timeout": 10}
app.conf.task_acks_late = True


def finish(task: int) -> None:
    record("done", task)


job = app.task(name="finish")(finish)
if sys.argv[1] == "worker":
    app.worker_main(["--quiet", "worker", "--pool", "solo", "--loglevel", "WARNING"])
else:
    perform_tasks(job.delay)
