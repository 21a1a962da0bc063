/** Applications that use Redis in a second way beside a counter, and hide its errors. Each is broken or correct. */
import { randomBytes, randomUUID } from 'node:crypto';
import { Cluster, Redis } from 'ioredis';
import type {
  DrillDamage,
  DrillName,
  DrillOptions,
  RedisTestClusterError,
  Server,
  TestCluster,
} from '../../src/index.js';
import { sleep } from '../interception/virtual-time/helpers.js';
import { PATIENT, RECOVERING } from './helpers.js';

const ignore = () => undefined;
const randomWord = () => String.fromCharCode(...randomBytes(10).map((byte) => 97 + (byte % 26)));
const orTimeout = <T>(work: Promise<T>) =>
  Promise.race([work, sleep(250).then(() => Promise.reject(new Error('timed out')))]);

export interface Context {
  /** The client of the counter, which recovers. */
  readonly redis: Redis;
  /** Another client that recovers, unless the options spoil it. */
  connect(options?: object): Redis;
  isOpen(): boolean;
}

/** Starts the application, and returns what each call does beside counting. */
export type Start = (context: Context) => Promise<(call: number) => unknown> | ((call: number) => unknown);

export interface Application {
  readonly title: string;
  readonly on: 'server' | 'cluster';
  readonly drill: DrillName;
  readonly start: Start;
  /** The start of each line that NOT_RECOVERED has for a use. Empty for correct code. */
  readonly broken: readonly string[];
}

interface CacheOptions {
  readonly keyOf?: (call: number) => string;
  readonly seconds?: number;
  /** For how long an error turns the cache off. */
  readonly pauseMs?: number;
  readonly client?: object;
}

export const cache =
  ({ keyOf = () => 'price:book', seconds = 300, pauseMs = 0, client }: CacheOptions): Start =>
  async ({ connect }) => {
    const redis = connect(client);
    // In real time, the first read could time out while it connects, and turn the cache off before the outage.
    await redis.exists(keyOf(0));
    let offUntil = 0;
    const read = async (key: string) => (await redis.get(key)) ?? (await redis.set(key, 1, 'EX', seconds));
    return (call) =>
      Date.now() >= offUntil &&
      orTimeout(read(keyOf(call))).catch(() => {
        offUntil = Date.now() + pauseMs;
      });
  };

/** Unlike a timeout, a lost connection cannot turn it off before the outage on a busy machine. */
const cacheUntilDisconnect: Start = async ({ connect }) => {
  const redis = connect();
  await redis.exists('price:book');
  let isOff = false;
  redis.on('-node', () => {
    isOff = true;
  });
  return () => isOff || orTimeout(redis.get('price:book')).catch(ignore);
};

export const subscriber =
  (options: object): Start =>
  async ({ connect }) => {
    await connect(options).subscribe('news');
    return ignore;
  };

/** Repeats a step in the background. An error ends the loop, unless `onError` handles it. */
export function loop(
  { isOpen }: Context,
  step: () => Promise<unknown>,
  onError?: (error: Error) => unknown,
): void {
  const run = async () => {
    while (isOpen()) await (onError === undefined ? step() : step().catch(onError));
  };
  run().catch(ignore);
}

const listWorker =
  (survives: boolean, client?: object): Start =>
  (context) => {
    const redis = context.connect(client);
    const take = () => redis.blpop('jobs', 5).then(() => sleep(20));
    loop(context, take, survives ? () => sleep(200) : undefined);
    return (call) => context.redis.rpush('jobs', call);
  };

const streamWorker =
  (createsGroupAgain: boolean): Start =>
  async (context) => {
    const redis = context.connect();
    const createGroup = () => redis.xgroup('CREATE', 'jobs', 'mail', 0, 'MKSTREAM');
    await createGroup();
    loop(
      context,
      () => redis.xreadgroup('GROUP', 'mail', 'worker', 'BLOCK', 2000, 'NOACK', 'STREAMS', 'jobs', '>'),
      () => sleep(1000).then(() => createsGroupAgain && createGroup().catch(ignore)),
    );
    return (call) => context.redis.xadd('jobs', '*', 'job', call);
  };

const COUNT = "return redis.call('INCR', KEYS[1])";

const limiter =
  (sendsScriptAgain: boolean): Start =>
  async ({ redis }) => {
    const sha = (await redis.script('LOAD', COUNT)) as string;
    return async () => {
      const key = `rate:${Math.floor(Date.now() / 10_000)}`;
      const replies = await redis.multi().evalsha(sha, 1, key).exec();
      if (replies?.[0]?.[0] && sendsScriptAgain) await redis.eval(COUNT, 1, key);
    };
  };

const heartbeat =
  (everyMs: number, survives: boolean): Start =>
  (context) => {
    let id = randomWord();
    const beat = () => orTimeout(context.redis.set(`alive:${id}`, 1)).then(() => sleep(everyMs));
    const takeNewId = () => {
      id = randomWord();
    };
    loop(context, beat, survives ? takeNewId : undefined);
    return ignore;
  };

const application = (
  title: string,
  on: Application['on'],
  drill: DrillName,
  start: Start,
  ...broken: string[]
): Application => ({ title, on, drill, start, broken });

const FOR_EVER = Number.POSITIVE_INFINITY;
const NO_RECONNECT = { reconnectOnError: null };
const newKey = (call: number) => `price:${call}`;

/** Five broken applications and five correct ones, which real servers judge as well. */
// biome-ignore format: a table
export const COMPARED: readonly Application[] = [
  application('a cache that stays off after a lost connection', 'cluster', 'crash', cacheUntilDisconnect, 'GET price:book: the nodes see nothing'),
  application('a cache that reads from the former primary', 'server', 'failover', cache({ keyOf: newKey, client: NO_RECONNECT }), 'SET price:*: the nodes answer READONLY'),
  application('an idle subscriber that does not subscribe again', 'server', 'disconnect', subscriber({ autoResubscribe: false }), 'SUBSCRIBE news: the nodes see nothing'),
  // A real failover may begin while the worker has a job. Its next BLPOP then gets READONLY instead of UNBLOCKED.
  application('a worker that ends at its first error', 'server', 'failover', listWorker(false, NO_RECONNECT), 'BLPOP jobs: the nodes see nothing'),
  application('a script in a MULTI that is never loaded again', 'server', 'empty-restart', limiter(false), 'script 61636018 rate:*: the nodes answer NOSCRIPT'),
  application('a cache that pauses for 5 s after an error', 'cluster', 'crash', cache({ keyOf: newKey, pauseMs: 5000 })),
  application('a cache that reconnects after READONLY', 'server', 'failover', cache({ keyOf: newKey })),
  application('an idle subscriber that subscribes again', 'server', 'disconnect', subscriber({})),
  application('a worker that creates its group again', 'server', 'empty-restart', streamWorker(true)),
  application('a script that is sent again after NOSCRIPT', 'server', 'empty-restart', limiter(true)),
];

// biome-ignore format: a table
export const OTHERS: readonly Application[] = [
  application('a cache that stays off after an error', 'cluster', 'crash', cache({ pauseMs: FOR_EVER }), 'GET price:book: the nodes see nothing'),
  application('a cache with random keys that stays off', 'server', 'restart-all', cache({ keyOf: () => `price:${randomWord()}`, pauseMs: FOR_EVER }), 'GET price:*: the nodes see nothing'),
  application('a cache that gets READONLY once its entry has expired', 'server', 'failover', cache({ seconds: 50, client: NO_RECONNECT }), 'SET price:book: the nodes answer READONLY'),
  application('a worker that gets NOGROUP for ever', 'server', 'empty-restart', streamWorker(false), 'XREADGROUP jobs: the nodes answer NOGROUP'),
  application('a subscriber on a silent connection', 'server', 'silent-connection', subscriber({}), 'SUBSCRIBE news: the nodes see nothing'),
  application('a heartbeat of 10 s that ends at its first error', 'server', 'crash', heartbeat(10_000, false), 'SET alive:'),
  application('a heartbeat that takes a new id after an error', 'server', 'crash', heartbeat(2000, true)),
  application('a waiting worker that ends at its first error', 'server', 'failover', listWorker(false), 'BLPOP jobs: the nodes see nothing'),
  application('a waiting worker that survives errors', 'server', 'failover', listWorker(true)),
  application('a cache that pauses for 50 s after an error', 'server', 'restart-all', cache({ pauseMs: 50_000 })),
  application('a cache that is full just before the outage', 'server', 'crash', cache({ keyOf: (call) => newKey(call % 33) })),
  application('keys with UUIDs and tokens', 'server', 'crash', ({ redis }) => () =>
    Promise.all([randomUUID(), randomBytes(9).toString('base64url')].map((key) => redis.set(key, 1)))),
  application('a key for each minute, which moves between shards', 'cluster', 'short-freeze', ({ redis }) => () =>
    redis.incr(`rate:${Math.floor(Date.now() / 60_000)}`)),
  application('a set-up in the first call, and a backlog that is worked off', 'server', 'crash', ({ redis }) => (call) =>
    call === 0 ? redis.hset('schema', 'version', 1) : call < 20 && redis.sadd('done', call)),
  application('a command that comes by chance, and not for 70 calls', 'server', 'disconnect', ({ redis }) => (call) =>
    [4, 19, 22, 26, 31, 101].includes(call % 102) && redis.get('coupon')),
  application('an error that each call ignores', 'server', 'crash', ({ redis }) => () =>
    redis.xgroup('CREATE', 'log', 'readers', '$', 'MKSTREAM').catch(ignore)),
  application('a subscription that the application ends', 'server', 'disconnect', async ({ connect }) => {
    const listener = connect();
    await listener.subscribe('warm-up');
    return (call) => call === 40 && listener.unsubscribe();
  }),
];

/** Runs the application's drill, and closes its clients. */
export async function drillApplication(
  handle: Server | TestCluster,
  { drill, start }: { readonly drill: DrillName | DrillDamage; readonly start: Start },
  options: DrillOptions = {},
) {
  const clients: Redis[] = [];
  const connect = (own = {}): Redis => {
    const redis =
      'seeds' in handle
        ? (new Cluster(handle.seeds, { ...RECOVERING, ...own }) as unknown as Redis)
        : new Redis(handle.url, { ...PATIENT, ...own });
    clients.push(redis.on('error', ignore));
    return redis;
  };
  const redis = connect();
  try {
    await redis.ping();
    const use = await start({ redis, connect, isOpen: () => clients.length > 0 });
    let calls = 0;
    const request = async () => (await Promise.all([redis.incr('visits'), use(calls++)]))[1];
    return await handle.drill(drill, request, options);
  } finally {
    for (const client of clients.splice(0)) client.disconnect();
  }
}

/** The lines of NOT_RECOVERED that name a use, each cut to the expected length; none if the drill passes. */
export function brokenUses(handle: Server | TestCluster, application: Application, options?: DrillOptions) {
  return drillApplication(handle, application, options).then(
    () => [],
    (error: RedisTestClusterError) => {
      if (!error.message.includes('\nCalls succeed, but')) throw error;
      const lines = error.message.split('\n').filter((line) => line.startsWith('  '));
      return lines.map((line, index) => line.trim().slice(0, application.broken[index]?.length));
    },
  );
}
