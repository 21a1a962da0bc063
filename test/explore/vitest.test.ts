import { afterEach, expect } from 'vitest';
import { exploreTest } from '../../src/hooks/vitest.js';
import { ioredis } from './support.js';

afterEach(({ task }) => {
  expect(task.timeout).toBe(30 * 60_000);
  expect(task.annotations).toMatchObject([
    { type: 'notice', message: expect.stringContaining('Covered 1 of 1') },
  ]);
});

exploreTest(
  'exploreTest() sets a test timeout that fits the search, and reports its coverage',
  { faults: ['failover'], timeout: '20m' },
  async (context) => {
    const redis = ioredis(context, { redisOptions: { Connector: context.cluster.Connector } });
    expect(await context.withFaults(() => redis.incr('n'))).toBe(1);
  },
);
