// SPDX-License-Identifier: Apache-2.0
//
// What the Node.js programs of this folder share. ../applications.py describes the protocol.
const fs = require('node:fs');
const readline = require('node:readline');
const { setTimeout: sleep } = require('node:timers/promises');
const { Redis } = require('ioredis');

const journal = fs.openSync(String(process.env.JOURNAL), 'a');
const concurrency = 4;

/** @param {unknown[]} words */
function record(...words) {
  fs.writeSync(journal, `${words.join(' ').replace(/\s+/g, ' ')}\n`);
}

function connect() {
  const sentinels = String(process.env.SENTINEL_PORTS).split(' ').map(
    (port) => ({ host: '127.0.0.1', port: Number(port) }));
  const client = new Redis({ name: 'kv', sentinels, maxRetriesPerRequest: null });
  return client.on('error', (error) => record('error', error));
}

/** The options of a client behind the proxy of ../proxy.py. */
function proxyOptions() {
  const { PROXY_PORT, PROXY_USER, PROXY_PASSWORD, PROXY_CA } = process.env;
  const tls = PROXY_CA ? { ca: fs.readFileSync(PROXY_CA), servername: 'localhost' } : undefined;
  return { host: '127.0.0.1', port: Number(PROXY_PORT), username: PROXY_USER,
    password: PROXY_PASSWORD, tls };
}

/** @param {() => Promise<unknown>} action */
async function retry(action) {
  for (;;) {
    try {
      return await action();
    } catch (error) {
      record('error', error);
      await sleep(50);
    }
  }
}

/** @param {(task: number) => Promise<unknown>} perform */
function performTasks(perform) {
  const lines = readline.createInterface({ input: process.stdin })[Symbol.asyncIterator]();
  const performInTurn = async () => {
    for await (const line of lines) {
      await retry(() => perform(Number(line)));
      record('acknowledged', line);
    }
  };
  for (let i = 0; i < concurrency; ++i) performInTurn();
}

module.exports = { concurrency, connect, performTasks, proxyOptions, record, retry };
