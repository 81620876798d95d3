// SPDX-License-Identifier: Apache-2.0
//
// Increments a key for ever, and prints each result. Arguments: the client's name, which is also
// the key, and the Redis ports.

import java.util.Arrays;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisCluster;
import redis.clients.jedis.JedisSentinelPool;
import redis.clients.jedis.exceptions.JedisException;

class FailoverClient {
  private static final int TIMEOUT_MS = 7000;

  private static LongSupplier connect(String name, Set<String> nodes) {
    if (name.equals("jedis-cluster")) {
      var seeds = nodes.stream().map(HostAndPort::from).collect(Collectors.toSet());
      var cluster = new JedisCluster(seeds, TIMEOUT_MS);
      return () -> cluster.incr(name);
    }
    var pool = new JedisSentinelPool("kv", nodes);
    return () -> {
      try (Jedis connection = pool.getResource()) {
        return connection.incr(name);
      }
    };
  }

  public static void main(String[] arguments) throws InterruptedException {
    var nodes = Arrays.stream(arguments).skip(1).map(port -> "127.0.0.1:" + port);
    LongSupplier increment = connect(arguments[0], nodes.collect(Collectors.toSet()));
    for (; ; Thread.sleep(20)) {
      try {
        System.out.println(increment.getAsLong());
      } catch (JedisException error) {
        System.err.println(error);
      }
    }
  }
}
