import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import { createSentinel } from 'redis';
import type { ExploreSentinelContext } from '../../src/index.js';
import { sleep } from '../interception/virtual-time/helpers.js';

export const ON_SENTINEL = { sentinel: true, virtualTime: true, downAfter: '2s' } as const;

export async function ioredisOf({ group: { name, sentinels }, defer }: ExploreSentinelContext, options = {}) {
  const redis = new Redis({ name, sentinels, ...options }).on('error', () => undefined);
  defer(() => redis.disconnect());
  await redis.ping();
  return redis;
}

/** `setAndWait` returns the number of replicas that have the write. */
export const CLIENTS = {
  ioredis: async (context: ExploreSentinelContext) => {
    const redis = await ioredisOf(context);
    const setAndWait = async () =>
      (await redis.pipeline().set('order', 'paid').wait(2, 200).exec())?.[1]?.[1];
    return { redis, setAndWait };
  },
  'node-redis': async ({ group, defer }: ExploreSentinelContext) => {
    const redis = createSentinel({ name: group.name, sentinelRootNodes: group.sentinels });
    defer(() => redis.destroy());
    await redis.on('error', () => undefined).connect();
    const setAndWait = () =>
      redis.use(async (one) => (await Promise.all([one.set('order', 'paid'), one.wait(2, 200)]))[1]);
    return { redis, setAndWait };
  },
};

export const paymentScenario =
  (client: keyof typeof CLIENTS, how: 'plainly' | 'with WAIT') => async (context: ExploreSentinelContext) => {
    const { redis, setAndWait } = await CLIENTS[client](context);
    await context.withFaults(async () => {
      if (how === 'plainly') await redis.set('order', 'paid');
      else while ((await setAndWait().catch(() => 0)) !== 2) await sleep(200);
    });
    assert.equal(await redis.get('order'), 'paid');
  };
