# SPDX-License-Identifier: Apache-2.0
"""A producer or a worker of huey."""

import sys

from driver import connect, perform_tasks, record
from huey import RedisHuey

huey = RedisHuey("jobs", connection_pool=connect().connection_pool)


def finish(task: int) -> None:
    record("done", task)


job = huey.task()(finish)
if sys.argv[1] == "worker":
    huey.create_consumer(workers=4, periodic=False).run()
else:
    perform_tasks(job)
