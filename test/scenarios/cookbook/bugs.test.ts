// The table at the top of docs/cookbook.md. Each suite has the steps of one row, and runs them on code with the bug and on corrected code.
import { once } from 'node:events';
// biome-ignore lint/style/noRestrictedImports: these sleeps are in virtual time, except on real servers.
import { setTimeout as sleep } from 'node:timers/promises';
import { type Cluster as IoRedis, Redis } from 'ioredis';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Cluster, ClusterOptions, TestNode } from '../../../src/index.js';
import { ioredis, nodeRedis, rejection, start, withoutWaiting } from './cookbook.js';

/** Starts the code under test, and returns the function that the steps call. */
type Code<Call> = (cluster: Cluster) => Call | Promise<Call>;
type Steps<Call> = (cluster: Cluster, call: Call) => Promise<void>;
type Read = () => Promise<unknown>;

interface Versions<Call> {
  readonly buggy: Code<Call>;
  /** The message with which the steps fail on the buggy code. */
  readonly reason: string | RegExp;
  readonly corrected: Code<Call>;
}

function prove<Call>(name: string, steps: Steps<Call>, versions: Versions<Call>, options?: ClusterOptions) {
  const run = (cluster: Cluster, code: Code<Call>) =>
    withoutWaiting(cluster, async () => steps(cluster, await code(cluster)));

  it(`${name}: the steps fail on the bug`, async () => {
    expect(await rejection(run(await start(options), versions.buggy))).toMatch(versions.reason);
  });
  it(`${name}: the steps pass on the corrected code`, async () => {
    await run(await start(options), versions.corrected);
  });
}

/** The default of Redis and of built-in nodes. Real servers would get a shorter one. */
const USUAL_FAILOVER = { nodeTimeout: 15_000 };
const PATIENT = { maxRedirections: 60, retryDelayOnFailover: 1000, retryDelayOnClusterDown: 1000 };

async function connected(redis: IoRedis): Promise<IoRedis> {
  await once(redis, 'ready');
  return redis;
}

/** Reads the cart with ioredis. `wrap` is what the application adds around the call. */
const ioredisRead =
  (options: Parameters<typeof ioredis>[1] = {}, wrap = (read: Read) => read): Code<Read> =>
  async (cluster) => {
    const redis = await connected(ioredis(cluster, options));
    return wrap(() => redis.get('cart'));
  };

const nodeRedisRead =
  (options: Parameters<typeof nodeRedis>[1] = {}, wrap = (read: Read) => read): Code<Read> =>
  async (cluster) => {
    const redis = await nodeRedis(cluster, options);
    return wrap(() => redis.get('cart'));
  };

/** Tries again a second after each error. */
const withRetries =
  (retries: number) =>
  (read: Read): Read =>
  async () => {
    for (let retry = 0; retry < retries; retry++) {
      try {
        return await read();
      } catch {
        await sleep(1000);
      }
    }
    return await read();
  };

const storeCart = (cluster: Cluster) => cluster.nodeForKey('cart').command('SET', 'cart', 'book');

const readDuringOutage: Steps<Read> = async (cluster, read) => {
  await storeCart(cluster);
  expect(await read()).toBe('book');
  await cluster.waitFor('in-sync');
  await cluster.nodeForKey('cart').kill();
  expect(await read()).toBe('book');
};

/** node-redis keeps the command in its queue for the lost master. */
const NOT_SENT = 'Command timed out after 5000ms waiting to be sent';

describe('No retry', () => {
  prove(
    'ioredis',
    readDuringOutage,
    {
      buggy: ioredisRead({ retryDelayOnFailover: 0 }),
      reason: /^Connection is closed/,
      corrected: ioredisRead({ retryDelayOnFailover: 0 }, withRetries(60)),
    },
    USUAL_FAILOVER,
  );
  prove(
    'node-redis',
    readDuringOutage,
    { buggy: nodeRedisRead(), reason: NOT_SENT, corrected: nodeRedisRead({}, withRetries(60)) },
    USUAL_FAILOVER,
  );
});

describe('Retries end too soon', () => {
  prove(
    'ioredis',
    readDuringOutage,
    { buggy: ioredisRead(), reason: 'Too many Cluster redirections', corrected: ioredisRead(PATIENT) },
    USUAL_FAILOVER,
  );
  prove(
    'node-redis',
    readDuringOutage,
    {
      buggy: nodeRedisRead({}, withRetries(2)),
      reason: NOT_SENT,
      corrected: nodeRedisRead({}, withRetries(60)),
    },
    USUAL_FAILOVER,
  );
});

describe('No timeout', () => {
  const steps: Steps<Read> = async (cluster, read) => {
    await read();
    cluster.nodeForKey('cart').pause();
    await expect(Promise.race([read(), sleep(10_000, 'hangs')])).rejects.toThrow(/timed out|timeout/i);
  };
  const reason = `promise resolved "'hangs'" instead of rejecting`;

  prove('ioredis', steps, {
    buggy: ioredisRead(),
    reason,
    corrected: ioredisRead({ redisOptions: { commandTimeout: 2000 } }),
  });
  prove('node-redis', steps, {
    buggy: nodeRedisRead(),
    reason,
    corrected: nodeRedisRead({ defaults: { socket: { socketTimeout: 2000 }, pingInterval: 1000 } }),
  });
});

describe('Errors become null', () => {
  const steps: Steps<Read> = async (cluster, read) => {
    await storeCart(cluster);
    cluster.inject({ error: 'LOADING' }, { command: 'GET' });
    await expect(read()).rejects.toThrow('LOADING');
  };
  const orNull = (read: Read) => () => read().catch(() => null);
  const reason = 'promise resolved "null" instead of rejecting';

  prove('ioredis', steps, { buggy: ioredisRead(PATIENT, orNull), reason, corrected: ioredisRead(PATIENT) });
  prove('node-redis', steps, { buggy: nodeRedisRead({}, orNull), reason, corrected: nodeRedisRead() });
});

describe('A retried write is not idempotent', () => {
  const CHARGE_ONCE = "if redis.call('SET', KEYS[2], 1, 'NX') then redis.call('INCR', KEYS[1]) end";

  prove<(order: string) => Promise<unknown>>(
    'ioredis',
    async (cluster, charge) => {
      const fault = cluster.inject({ reset: 'reply' }, { key: 'charges', times: 1 });
      await charge('order-1');
      expect(fault.hits).toBe(1);
      expect(await cluster.nodeForKey('charges').command('GET', 'charges')).toBe('1');
    },
    {
      buggy(cluster) {
        const redis = ioredis(cluster);
        return () => redis.incr('charges');
      },
      reason: "expected '2' to be '1'",
      corrected(cluster) {
        const redis = ioredis(cluster);
        return (order) => redis.eval(CHARGE_ONCE, 2, 'charges', `{charges}:${order}`);
      },
    },
  );
});

describe('A write without WAIT', () => {
  // The function tells whether the item is saved.
  prove<(item: string) => Promise<boolean>>(
    'ioredis',
    async (cluster, save) => {
      await cluster.waitFor('in-sync');
      expect(await save('book')).toBe(true);
      await cluster.waitFor('in-sync');
      const master = cluster.nodeForKey('cart');
      cluster.isolate(master, { scope: 'replication' });
      const isSaved = await save('pen');
      const { promoted } = await cluster.failover(master, { mode: 'crash' });
      expect(await promoted.command('GET', 'cart')).toBe(isSaved ? 'pen' : 'book');
    },
    {
      buggy(cluster) {
        const redis = ioredis(cluster);
        return async (item) => (await redis.set('cart', item)) === 'OK';
      },
      reason: "expected 'book' to be 'pen'",
      corrected(cluster) {
        const redis = ioredis(cluster);
        // The pipeline sends WAIT on the connection that has made the write.
        return async (item) =>
          (await redis.pipeline().set('cart', item).wait(1, 1000).exec())?.[1]?.[1] === 1;
      },
    },
  );
});

describe('A stale read from a replica', () => {
  const writeAndRead = (scaleReads: 'slave' | 'master') => (cluster: Cluster) => {
    const redis = ioredis(cluster, { scaleReads });
    return (price: string) => redis.set('price', price).then(() => redis.get('price'));
  };

  prove<(price: string) => Promise<unknown>>(
    'ioredis',
    async (cluster, setPrice) => {
      await setPrice('10');
      await cluster.waitFor('in-sync');
      for (const replica of cluster.replicas) replica.lag('30s');
      expect(await setPrice('12')).toBe('12');
    },
    { buggy: writeAndRead('slave'), reason: "expected '10' to be '12'", corrected: writeAndRead('master') },
  );
});

describe('No fallback after NOSCRIPT', () => {
  const SCRIPT = "return redis.call('INCR', KEYS[1])";

  async function loadScript(cluster: Cluster, role: 'master' | 'all') {
    const redis = await connected(ioredis(cluster));
    const [sha] = await Promise.all(redis.nodes(role).map((node) => node.script('LOAD', SCRIPT)));
    return { redis, count: () => redis.evalsha(String(sha), 1, 'visits') };
  }

  const versions = (role: 'master' | 'all'): Versions<Read> => ({
    buggy: async (cluster) => (await loadScript(cluster, role)).count,
    reason: /^NOSCRIPT/,
    async corrected(cluster) {
      const { redis, count } = await loadScript(cluster, role);
      return () =>
        count().catch((error: Error) => {
          if (!error.message.startsWith('NOSCRIPT')) throw error;
          return redis.eval(SCRIPT, 1, 'visits');
        });
    },
  });

  const steps: Steps<Read> = async (cluster, count) => {
    expect(await count()).toBe(1);
    await cluster.failover(cluster.nodeForKey('visits'));
    expect(await count()).toBe(2);
  };

  prove('ioredis', steps, versions('master'));
  prove(
    'ioredis, with the script on replicas too',
    async (cluster, count) => {
      for (const replica of cluster.replicas) await replica.command('SCRIPT', 'FLUSH');
      await steps(cluster, count);
    },
    versions('all'),
  );
});

type ListKeys = () => Promise<string[]>;

async function scan(nodes: Redis[]): Promise<string[]> {
  const keys: string[] = [];
  for (const node of nodes) for await (const page of node.scanStream()) keys.push(...page);
  return keys;
}

async function storeUsers(cluster: Cluster): Promise<void> {
  for (let id = 0; id < 100; id++) await cluster.nodeForKey(`user:${id}`).command('SET', `user:${id}`, 'ada');
}

const SOME_KEYS_ARE_MISSING = /to have a length of 100 but got [1-9]\d$/;

describe('A scan of one node', () => {
  prove<ListKeys>(
    'ioredis',
    async (cluster, listKeys) => {
      await storeUsers(cluster);
      expect(await listKeys()).toHaveLength(100);
    },
    {
      buggy(cluster) {
        const redis = ioredis(cluster);
        return async () => (await redis.scan(0, 'COUNT', 1000))[1];
      },
      reason: SOME_KEYS_ARE_MISSING,
      async corrected(cluster) {
        const redis = await connected(ioredis(cluster));
        return () => scan(redis.nodes('master'));
      },
    },
  );
});

describe('A cached list of masters', () => {
  prove<ListKeys>(
    'ioredis',
    async (cluster, listKeys) => {
      await storeUsers(cluster);
      expect(await listKeys(), 'before').toHaveLength(100);
      await cluster.addNode();
      await cluster.rebalance();
      expect(await listKeys(), 'after').toHaveLength(100);
    },
    {
      async buggy(cluster) {
        const masters = (await connected(ioredis(cluster))).nodes('master');
        return () => scan(masters);
      },
      reason: new RegExp(`^after: .* ${SOME_KEYS_ARE_MISSING.source}`),
      async corrected(cluster) {
        const redis = await connected(ioredis(cluster));
        return async () => {
          await new Promise((resolve) => {
            redis.refreshSlotsCache(resolve);
          });
          return await scan(redis.nodes('master'));
        };
      },
    },
  );
});

describe('A blocked worker ends at its first error', () => {
  /** Resolves to the first job. */
  type Work = () => Promise<unknown>;

  const versions = (options: Parameters<typeof ioredis>[1], reason: string): Versions<Work> => {
    const nextJob = (cluster: Cluster) => {
      const redis = ioredis(cluster, options);
      return () => redis.blpop('jobs', 0);
    };
    return { buggy: nextJob, reason, corrected: (cluster) => withRetries(60)(nextJob(cluster)) };
  };

  prove<Work>(
    'ioredis',
    async (cluster, work) => {
      const job = work().catch((error: Error) => `ended: ${error.message}`);
      await cluster.whenBlocked('jobs');
      const { promoted } = await cluster.failover(cluster.nodeForKey('jobs'), { mode: 'crash' });
      await promoted.command('RPUSH', 'jobs', 'send-mail');
      expect(await job).toEqual(['jobs', 'send-mail']);
    },
    versions({}, 'ended: Too many Cluster redirections'),
    USUAL_FAILOVER,
  );
  prove<Work>(
    'ioredis, with retries that outlast a failover',
    async (cluster, work) => {
      cluster.inject({ error: 'LOADING' }, { command: 'BLPOP', times: 1 });
      await cluster.nodeForKey('jobs').command('RPUSH', 'jobs', 'send-mail');
      expect(await work()).toEqual(['jobs', 'send-mail']);
    },
    versions(PATIENT, 'LOADING'),
  );
});

describe('A lost subscription', () => {
  async function listen(subscriber: Redis | IoRedis): Promise<string[]> {
    const messages: string[] = [];
    onTestFinished(() => subscriber.disconnect());
    subscriber.on('error', () => undefined);
    subscriber.on('message', (_channel: string, message: string) => messages.push(message));
    await subscriber.subscribe('news');
    return messages;
  }

  async function nodeOfSubscriber(cluster: Cluster): Promise<TestNode> {
    for (const node of cluster.nodes)
      if (String(await node.command('PUBSUB', 'CHANNELS')).includes('news')) return node;
    throw new Error('no node has the subscriber');
  }

  const publishAfter =
    (drop: (node: TestNode) => unknown): Steps<string[]> =>
    async (cluster, messages) => {
      const node = await nodeOfSubscriber(cluster);
      const publisher = cluster.nodes.find((other) => other !== node)!;
      await drop(node);
      for (let attempt = 0; attempt < 20 && messages.length === 0; attempt++) {
        await publisher.command('PUBLISH', 'news', 'hello');
        await sleep(200);
      }
      expect(messages).toContain('hello');
    };
  const reason = "expected [] to include 'hello'";
  const corrected = async (cluster: Cluster) => await listen(await connected(ioredis(cluster)));

  prove(
    'ioredis, after resetConnections()',
    publishAfter((node) => node.resetConnections()),
    {
      // The client of a single node in a Cluster never reconnects, and neither does its duplicate.
      buggy: async (cluster) => listen((await connected(ioredis(cluster))).nodes('master')[0]!.duplicate()),
      reason,
      corrected,
    },
  );
  prove(
    'ioredis, after kill()',
    publishAfter((node) => node.kill()),
    { buggy: (cluster) => listen(new Redis(cluster.url)), reason, corrected },
  );
});

describe('Nobody reclaims stream entries', () => {
  type Entries = [id: string, fields: string[]][];

  /** Returns one round of a consumer's loop. */
  const consumer = (reclaims: boolean) => (cluster: Cluster) => {
    const redis = ioredis(cluster);
    return async () => {
      if (reclaims) await redis.xautoclaim('orders', 'billing', 'alive', 60_000, '0');
      for (const from of ['0', '>']) {
        const reply = await redis.xreadgroup('GROUP', 'billing', 'alive', 'STREAMS', 'orders', from);
        for (const [id] of (reply as [string, Entries][] | null)?.[0]?.[1] ?? [])
          await redis.xack('orders', 'billing', id);
      }
    };
  };

  prove<() => Promise<void>>(
    'ioredis',
    async (cluster, consume) => {
      const node = cluster.nodeForKey('orders');
      await node.command('XGROUP', 'CREATE', 'orders', 'billing', '0', 'MKSTREAM');
      await node.command('XADD', 'orders', '1-1', 'item', 'book');
      await node.command('XREADGROUP', 'GROUP', 'billing', 'crashed', 'STREAMS', 'orders', '>');
      await node.command('XADD', 'orders', '2-1', 'item', 'pen');
      await cluster.advance('2m');
      await consume();
      const pending = (await node.command('XPENDING', 'orders', 'billing', '-', '+', 10)) as string[][];
      expect(pending.map(([id, name]) => `${id} ${name}`)).toEqual([]);
    },
    {
      buggy: consumer(false),
      reason: "expected [ '1-1 crashed' ] to deeply equal []",
      corrected: consumer(true),
    },
  );
});
