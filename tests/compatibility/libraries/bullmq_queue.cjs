// SPDX-License-Identifier: Apache-2.0
//
// A producer or a worker of BullMQ.
const { Queue, Worker } = require('bullmq');
const { concurrency, connect, performTasks, record } = require('./driver.cjs');

const connection = connect();
if (process.argv[2] === 'worker') {
  // A job whose worker never got the reply runs once its lock has expired.
  const options = { connection, concurrency, lockDuration: 2000, stalledInterval: 1000,
    maxStalledCount: 100 };
  const worker = new Worker('jobs', async (job) => record('done', job.data.task), options);
  worker.on('error', (error) => record('error', error));
} else {
  const queue = new Queue('jobs', { connection });
  queue.on('error', (error) => record('error', error));
  performTasks((task) => queue.add('finish', { task }));
}
