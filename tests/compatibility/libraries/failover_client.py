# SPDX-License-Identifier: Apache-2.0
"""Increments a key for ever, and prints each result.

Arguments: the client's name, which is also the key, and the Redis ports.
"""

import sys
import time
from typing import Any

import redis
from redis.cluster import ClusterNode, RedisCluster
from redis.exceptions import RedisClusterException, RedisError
from redis.sentinel import Sentinel

name = sys.argv[1]
nodes = [("127.0.0.1", int(port)) for port in sys.argv[2:]]


def connect() -> Any:
    if name == "redis-py-sentinel":
        return Sentinel(nodes, socket_timeout=1).master_for("kv")
    startup = [ClusterNode(*node) for node in nodes]
    cluster: Any = RedisCluster(startup_nodes=startup, socket_timeout=1)
    cluster.publish(name, "connected")
    return cluster


client = None
while True:
    try:
        client = client or connect()
        print(client.incr(name), flush=True)
    except (RedisError, RedisClusterException, IndexError) as error:
        print(repr(error), file=sys.stderr)
        # Version 4.3 cannot refresh its nodes when its only master has changed.
        if name == "redis-py-cluster" and redis.VERSION < (5,):
            client = None
    time.sleep(0.02)
