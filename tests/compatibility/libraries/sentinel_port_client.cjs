// SPDX-License-Identifier: Apache-2.0
//
// Increments a key for ever through Sentinel ports, and prints each result. Arguments: the data
// password, and the Sentinel ports.
const { setTimeout: sleep } = require('node:timers/promises');
const { Redis } = require('ioredis');

const [password = '', ...ports] = process.argv.slice(2);
const sentinels = ports.map((port) => ({ host: '127.0.0.1', port: Number(port) }));

async function main() {
  const store = new Redis({ name: 'kv', sentinels, password }).on('error', () => {});
  for (;;) {
    await store.incr('ioredis').then(console.log, () => {});
    await sleep(50);
  }
}

main();
