// SPDX-License-Identifier: Apache-2.0
//
// Tasks consume the points of one key of rate-limiter-flexible. Its limit is reached early, and
// it goes on counting the requests that it rejects.
const { RateLimiterRedis, RateLimiterRes } = require('rate-limiter-flexible');
const { connect, performTasks, record } = require('./driver.cjs');

const limiter = new RateLimiterRedis({ storeClient: connect(), points: 100, duration: 3600 });

performTasks(async () => {
  const result = await limiter.consume('user').catch((rejection) => {
    if (rejection instanceof RateLimiterRes) return rejection;
    throw rejection;
  });
  record('counted', result.consumedPoints);
});
