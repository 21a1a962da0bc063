// @ts-nocheck: it runs in a project that has the installed package.
// The files of one worker share this `test`, with its server, its client and its timer.
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { expect } from 'vitest';

const { serverTest } = await import(['redis-test-cluster', 'vitest'].join('/'));
let starts = 0;

const test = serverTest({ virtualTime: true, scope: 'worker' }).extend({
  redis: [
    async ({ server }, use) => {
      starts++;
      const redis = new Redis(server.url);
      const timer = setInterval(() => redis.incr('beats'), 3_600_000);
      await use(redis);
      clearInterval(timer);
      redis.disconnect();
    },
    { scope: 'worker' },
  ],
});

export function declareTest() {
  test('passes: the timer of the worker runs in virtual time', async ({ redis }) => {
    await sleep(2 * 3_600_000 + 1000);
    expect([await redis.get('beats'), starts]).toEqual(['2', 1]);
  });
}
