/** Two ways to write an old and a new key of one slot together, of which only one gets through a resharding. */
import type { Cluster } from 'ioredis';
import { createAsPrinted } from '../../scripts/generate/client-recovery/clients.js';
import type { DrillName, DrillOptions, TestCluster } from '../../src/index.js';

type Send = (redis: Cluster, order: string) => Promise<unknown>;

const SAVE = "redis.call('INCR', KEYS[1]) return redis.call('SET', KEYS[2], 1)";

export const TWO_KEYS: { title: string; send: Send; errors: string[] }[] = [
  {
    title: 'a MULTI, which ioredis gives up',
    send: (redis, order) => redis.multi().incr('{shop}:sold').set(order, 1).exec(),
    errors: ['TRYAGAIN'],
  },
  {
    title: 'a script, which ioredis repeats',
    send: (redis, order) => redis.eval(SAVE, 2, '{shop}:sold', order),
    errors: [],
  },
];

/** @returns the first words of the errors of the calls, with the manual's options for workers. */
export async function failedCallsWith(
  handle: TestCluster,
  name: DrillName,
  send: Send,
  options?: DrillOptions,
) {
  const redis = createAsPrinted(handle, 'Cluster', { library: 'ioredis', options: 'recommended' }) as Cluster;
  redis.on('error', () => undefined);
  let orders = 0;
  try {
    const { errors } = await handle.drill(name, () => send(redis, `{shop}:order:${orders++}`), options);
    return [...new Set(errors.map((message) => message.split(' ')[0]))];
  } finally {
    redis.disconnect();
  }
}
