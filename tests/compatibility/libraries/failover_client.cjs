// SPDX-License-Identifier: Apache-2.0
//
// Increments a key for ever, and prints each result. Arguments: the client's name, which is also
// the key, and the Redis ports.
const { setTimeout: sleep } = require('node:timers/promises');
const { Cluster, Redis } = require('ioredis');
const { createCluster, createSentinel } = require('redis');

const [name = '', ...ports] = process.argv.slice(2);
const nodes = ports.map((port) => ({ host: '127.0.0.1', port: Number(port) }));
const timeoutMs = 1000;

/** @param {unknown} error */
function report(error) {
  process.stderr.write(`${error}\n`);
}

// node-redis 5 logs its failed connections to the standard output, which is for the results.
console.log = report;

/** @returns {Promise<{incr: (key: string) => Promise<unknown>}>} */
async function connect() {
  if (name === 'valkey-glide-cluster') {
    // Only `./dev redis failover` installs it, so the type checker must not look for it.
    const glide = '@valkey/valkey-glide';
    const { GlideClusterClient, Logger } = require(glide);
    Logger.init('off');
    return GlideClusterClient.createClient({
      addresses: nodes, requestTimeout: 7 * timeoutMs, periodicChecks: { duration_in_sec: 1 },
    });
  }
  if (name.startsWith('ioredis') && name.endsWith('-sentinel')) {
    return new Redis({
      name: 'kv', sentinels: nodes, failoverDetector: true, sentinelCommandTimeout: timeoutMs,
    }).on('error', report);
  }
  if (name.startsWith('ioredis')) {
    return new Cluster(nodes, { slotsRefreshInterval: timeoutMs }).on('error', report);
  }
  if (name.endsWith('-sentinel')) {
    /** @type {{socketTimeout: number, reconnectStrategy: false}} */
    const socket = { socketTimeout: 2 * timeoutMs, reconnectStrategy: false };
    const options = { pingInterval: timeoutMs / 2, socket };
    return createSentinel({
      name: 'kv',
      sentinelRootNodes: nodes,
      nodeClientOptions: options,
      sentinelClientOptions: options,
    }).on('error', report).connect();
  }
  const rootNodes = nodes.map((socket) => ({ socket }));
  return createCluster({
    rootNodes,
    topologyRefreshOnReconnectionAttemptStrategy: 100,
    defaults: { socket: { socketTimeout: 2 * timeoutMs, reconnectStrategy: () => 100 } },
  }).on('error', report).connect();
}

async function main() {
  let client = await connect();
  let answeredAt = Date.now();
  for (;;) {
    // This client never leaves a leader that is cut off but still accepts connections.
    const mayStay = name === 'node-redis-cluster' && 'LEADER_IS_CUT_OFF' in process.env;
    if (mayStay && Date.now() - answeredAt > 10 * timeoutMs) client = await connect();
    const late = sleep(2 * timeoutMs).then(() => Promise.reject(new Error('no reply')));
    await Promise.race([client.incr(name), late]).then((value) => {
      answeredAt = Date.now();
      process.stdout.write(`${value}\n`);
    }, report);
    await sleep(20);
  }
}

main();
