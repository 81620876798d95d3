// SPDX-License-Identifier: Apache-2.0
//
// A producer or a worker of bee-queue, which knows one address and has no timeout.
const Queue = require('bee-queue');
const { performTasks, proxyOptions, record } = require('./driver.cjs');

const isWorker = process.argv[2] === 'worker';
const queue = new Queue('jobs', { redis: proxyOptions(), isWorker });
queue.on('error', (error) => record('error', error));
if (isWorker) {
  queue.process(async (job) => record('done', job.data.task));
} else {
  performTasks((task) => queue.createJob({ task }).save());
}
