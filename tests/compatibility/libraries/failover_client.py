# SPDX-License-Identifier: Apache-2.0
"""Increments a key for ever, and prints each result.

Arguments: the client's name, which is also the key, and the Redis ports.
"""

import sys
import time
from typing import Any

from redis import Redis
from redis.cluster import ClusterNode, RedisCluster
from redis.exceptions import RedisClusterException, RedisError
from redis.sentinel import Sentinel

name = sys.argv[1]
nodes = [("127.0.0.1", int(port)) for port in sys.argv[2:]]
client: Any
if name == "redis-py-sentinel":
    client = Sentinel(nodes, socket_timeout=1).master_for("kv")
else:
    # Version 4.3 fails with "cannot pickle" when it has to connect to a startup node again.
    startup = [
        ClusterNode(*node, redis_connection=Redis(*node, socket_timeout=1, decode_responses=True))
        for node in nodes
    ]
    client = RedisCluster(startup_nodes=startup, dynamic_startup_nodes=False, socket_timeout=1)
    client.publish(name, "started")
while True:
    try:
        print(client.incr(name), flush=True)
    except (RedisError, RedisClusterException) as error:
        print(repr(error), file=sys.stderr)
    time.sleep(0.02)
