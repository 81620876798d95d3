<?php

// SPDX-License-Identifier: Apache-2.0
//
// Increments a key for ever, and prints each result. Arguments: the client's name, which is also
// the key, and the Redis ports.

function connect(string $name, array $ports): Redis|RedisCluster
{
    if ($name !== 'phpredis-sentinel') {
        return new RedisCluster(null, array_map(fn ($port) => "127.0.0.1:$port", $ports), 7, 7);
    }
    $sentinel = new RedisSentinel('127.0.0.1', (int) $ports[array_rand($ports)], 1, null, 0, 1);
    [$host, $port] = $sentinel->getMasterAddrByName('kv') ?: throw new RedisException('no master');
    $client = new Redis();
    $client->connect($host, (int) $port, 1, null, 0, 7);
    return $client;
}

for ($client = null;; usleep(20000)) {
    try {
        $client ??= connect($argv[1], array_slice($argv, 2));
        echo $client->incr($argv[1]) ?: throw new RedisException('the command failed'), "\n";
    } catch (RedisException | RedisClusterException $error) {
        fwrite(STDERR, $error->getMessage() . "\n");
        // phpredis reads the topology only when it is constructed, or after MOVED.
        $client = null;
    }
}
