// SPDX-License-Identifier: Apache-2.0
//
// A producer or a worker of Bull, which knows one address and has no timeout.
const Queue = require('bull');
const { performTasks, proxyOptions, record } = require('./driver.cjs');

// After a failover, the worker may send its last command twice. The second one then fails, and the
// worker rests for five seconds.
const queue = new Queue('jobs', { redis: proxyOptions() });
queue.on('error', (error) => record('error', error));
if (process.argv[2] === 'worker') {
  queue.process(async (job) => record('done', job.data.task));
} else {
  performTasks((task) => queue.add({ task }));
}
