// SPDX-License-Identifier: Apache-2.0
//
// Tasks compete for one lock of redlock.
const { setTimeout: sleep } = require('node:timers/promises');
const Redlock = require('redlock');
const { connect, performTasks, record, retry } = require('./driver.cjs');

const client = connect();
const redlock = new Redlock([client], { retryCount: -1, retryDelay: 5, retryJitter: 2 });

performTasks(async () => {
  const lock = await redlock.lock('lock', 3000);
  const acquired = Date.now();
  // A holder whose write was delayed by a failover keeps the lock well beyond that failover.
  await retry(() => client.incr('work'));
  await sleep(Math.min(Date.now() - acquired + 1, 500));
  record('held', acquired, Math.min(Date.now(), lock.expiration));
  await lock.unlock().catch((error) => record('error', error));
});
