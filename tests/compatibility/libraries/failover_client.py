# SPDX-License-Identifier: Apache-2.0
"""Increments a key for ever, and prints each result.

Arguments: the client's name, which is also the key, and the Redis ports.
"""

import sys
import time
from typing import Any

from redis.cluster import ClusterNode, RedisCluster
from redis.exceptions import RedisClusterException, RedisError
from redis.sentinel import Sentinel

name = sys.argv[1]
nodes = [("127.0.0.1", int(port)) for port in sys.argv[2:]]
client: Any
if name == "redis-py-sentinel":
    client = Sentinel(nodes, socket_timeout=1).master_for("kv")
else:
    client = RedisCluster(startup_nodes=[ClusterNode(*node) for node in nodes], socket_timeout=1)
while True:
    try:
        print(client.incr(name), flush=True)
    except (RedisError, RedisClusterException) as error:
        print(repr(error), file=sys.stderr)
    time.sleep(0.02)
