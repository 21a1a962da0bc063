/** Small applications, each broken and corrected. Clients have their default settings unless the application is about one. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Queue } from 'bullmq';
import type { Cluster } from 'ioredis';
import { RateLimiterRedis } from 'rate-limiter-flexible';
import { createCluster } from 'redis';
import type { ExploreContext, ExploreFaultKind, ExploreOptions } from '../../src/index.js';
import { ioredis, withRetries } from './support.js';

const ONCE = `if redis.call('SADD', KEYS[2], ARGV[1]) == 1 then redis.call('INCRBY', KEYS[1], ARGV[2]) end`;
const DEFAULT_FAULTS: ExploreFaultKind[] = [
  'lost-request',
  'lost-reply',
  'crash',
  'failover',
  'migration',
  'stale-read',
  'script-flush',
  'reorder',
];

async function acquire(redis: Cluster, token: string) {
  return (await redis.set('lock', token, 'PX', 30_000, 'NX')) === 'OK' || (await redis.get('lock')) === token;
}

interface Application {
  name: string;
  cause: string;
  fault: ExploreFaultKind;
  /** The findings after the first. */
  readonly further?: readonly object[];
  options?: ExploreOptions;
  scenario(context: ExploreContext, isCorrected: boolean): Promise<void>;
}

export const APPLICATIONS: Application[] = [
  {
    name: 'counter',
    cause: 'ran-twice',
    fault: 'lost-reply',
    async scenario(context, isCorrected) {
      const redis = ioredis(context);
      await context.withFaults(() =>
        isCorrected
          ? redis.eval(ONCE, 2, 'charged', '{charged}:orders', 'order-1', 1)
          : redis.incr('charged'),
      );
      assert.equal(await redis.get('charged'), '1');
    },
  },
  {
    name: 'lock',
    cause: 'retry-saw-own-write',
    fault: 'lost-reply',
    async scenario(context, isCorrected) {
      const redis = ioredis(context);
      const token = randomUUID();
      const isHeld = await context.withFaults(async () =>
        isCorrected ? acquire(redis, token) : (await redis.set('lock', token, 'PX', 30_000, 'NX')) === 'OK',
      );
      assert.ok(isHeld, 'a free lock was refused');
    },
  },
  {
    name: 'lease',
    cause: 'stalled',
    fault: 'stall',
    options: { faults: [...DEFAULT_FAULTS, 'stall'] },
    async scenario(context, isCorrected) {
      const fenced = `if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('SADD', KEYS[2], ARGV[1]) end`;
      const work = async (redis: Cluster, name: string) => {
        if (!(await acquire(redis, name)) || (await redis.exists('{lock}:senders'))) return;
        await (isCorrected
          ? redis.eval(fenced, 2, 'lock', '{lock}:senders', name)
          : redis.sadd('{lock}:senders', name));
      };
      const [one, other] = [ioredis(context), ioredis(context)];
      await context.withFaults(() => Promise.all([work(one, 'a'), work(other, 'b')]));
      assert.ok((await one.scard('{lock}:senders')) <= 1, 'two workers sent the invoice');
    },
  },
  {
    name: 'rate limiter',
    cause: 'ran-twice',
    fault: 'lost-reply',
    async scenario(context, isCorrected) {
      const redis = ioredis(context);
      const used = await context.withFaults(async () => {
        if (!isCorrected)
          return (await new RateLimiterRedis({ storeClient: redis, points: 5, duration: 600 }).consume('ada'))
            .consumedPoints;
        await redis.zadd('requests:ada', Date.now(), randomUUID());
        return redis.zcount('requests:ada', Date.now() - 600_000, '+inf');
      });
      assert.equal(used, 1);
    },
  },
  {
    name: 'BullMQ queue',
    cause: 'ran-twice',
    fault: 'lost-reply',
    async scenario(context, isCorrected) {
      const queue = new Queue('{mail}', { connection: ioredis(context) }).on('error', () => undefined);
      context.defer(() => queue.close());
      await queue.waitUntilReady();
      await context.withFaults(() => queue.add('welcome', {}, isCorrected ? { jobId: 'welcome-ada' } : {}));
      assert.equal(await queue.getWaitingCount(), 1);
    },
  },
  {
    name: 'cache-aside',
    cause: 'race',
    fault: 'reorder',
    async scenario(context, isCorrected) {
      const [reader, writer] = [ioredis(context), ioredis(context)];
      let price = '10';
      const read = async () => {
        const cached = await reader.get('price');
        if (cached === null) await reader.set('price', price, 'NX');
        return cached ?? price;
      };
      const update = async () => {
        await writer.sadd('{price}:editors', 'ada');
        price = '12';
        await (isCorrected ? writer.set('price', price) : writer.del('price'));
      };
      await reader.get('price');
      await writer.get('price');
      await context.withFaults(() => Promise.all([read(), update()]));
      assert.equal(await read(), '12');
    },
  },
  {
    name: 'read from a replica',
    cause: 'stale-read',
    fault: 'stale-read',
    async scenario(context, isCorrected) {
      const redis = ioredis(context, { scaleReads: 'slave' });
      const name = await context.withFaults(async () => {
        await redis.set('name', 'Ada');
        return (await redis.get('name')) ?? (isCorrected ? ioredis(context).get('name') : null);
      });
      assert.equal(name, 'Ada');
    },
  },
  {
    name: 'EVALSHA',
    cause: 'missing-script',
    fault: 'script-flush',
    async scenario(context, isCorrected) {
      const redis = ioredis(context);
      const script = `return redis.call('SET', KEYS[1], 'on')`;
      const [sha] = await Promise.all(
        context.cluster.nodes.map((node) => node.command('SCRIPT', 'LOAD', script)),
      );
      await context.withFaults(() =>
        redis.evalsha(String(sha), 1, 'flag').catch((error) => {
          if (isCorrected && error.message.startsWith('NOSCRIPT')) return redis.eval(script, 1, 'flag');
          throw error;
        }),
      );
      assert.equal(await redis.get('flag'), 'on');
    },
  },
  {
    name: 'WATCH',
    cause: 'lost-watch',
    fault: 'lost-request',
    async scenario(context, isCorrected) {
      const redis = ioredis(context);
      const swap = `if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('SET', KEYS[1], ARGV[2]) end`;
      await redis.set('seat', 'free');
      await context.withFaults(async () => {
        if (!isCorrected) await redis.watch('seat');
        const seen = await redis.get('seat');
        await context.cluster.nodeForKey('seat').command('SET', 'seat', 'grace');
        await withRetries(() =>
          isCorrected
            ? redis.eval(swap, 1, 'seat', String(seen), 'ada')
            : redis.multi().set('seat', 'ada').exec(),
        );
      });
      assert.equal(await redis.get('seat'), 'grace');
    },
  },
  {
    name: 'stream consumer',
    cause: 'lost-result',
    fault: 'lost-reply',
    async scenario(context, isCorrected) {
      const redis = ioredis(context);
      await redis.xgroup('CREATE', 'orders', 'billing', '$', 'MKSTREAM');
      await redis.xadd('orders', '1-1', 'item', 'book');
      const handled: unknown[] = [];
      await context.withFaults(async () => {
        for (const from of isCorrected ? ['>', '0'] : ['>']) {
          const streams = await redis.xreadgroup('GROUP', 'billing', 'worker', 'STREAMS', 'orders', from);
          for (const [id] of streams?.[0]?.[1] ?? []) {
            handled.push(id);
            await redis.xack('orders', 'billing', id);
          }
        }
      });
      assert.deepEqual(handled, ['1-1']);
    },
  },
  {
    name: 'session store with node-redis',
    cause: 'connection-error',
    fault: 'lost-request',
    // node-redis does not follow ASK to a master that has just joined.
    further: [{ cause: 'error-reply', faults: [{ kind: 'migration' }] }],
    async scenario({ cluster, withFaults, defer }, isCorrected) {
      const redis = await createCluster({ rootNodes: cluster.rootNodes })
        .on('error', () => undefined)
        .connect();
      defer(() => redis.destroy());
      const key = `session:${randomUUID()}`;
      const save = () => redis.set(key, 'ada', { EX: 1800 });
      await withFaults(() => (isCorrected ? withRetries(save) : save()));
      assert.equal(await redis.get(key), 'ada');
    },
  },
  {
    name: 'work list with valkey-glide',
    cause: 'lost-result',
    fault: 'lost-reply',
    async scenario({ cluster, withFaults, defer }, isCorrected) {
      const { GlideClusterClient, ListDirection, Logger } = await import('@valkey/valkey-glide');
      Logger.init('off');
      // Its default of 250 ms is too short for a busy test machine.
      const glide = await GlideClusterClient.createClient({ addresses: cluster.seeds, requestTimeout: 5000 });
      defer(() => glide.close());
      await glide.rpush('jobs', ['resize']);
      const job = await withFaults(() =>
        withRetries(async () => {
          if (!isCorrected) return glide.lpop('jobs');
          await glide.lmove('jobs', '{jobs}:active', ListDirection.LEFT, ListDirection.RIGHT);
          return glide.lindex('{jobs}:active', 0);
        }),
      );
      assert.equal(job, 'resize');
    },
  },
];
