/** The vitest files of the parts `cluster-suite` and `traffic`. */

const CONNECT = `const redis = new Cluster(cluster.seeds).on('error', () => {});`;
const withClient = (body: string): string => `${CONNECT}\n${body}\nredis.disconnect();`;

const PLAIN = [
  `for (let i = 0; i < 10; i++) await redis.set('user:' + i, JSON.stringify({ id: i }));
  for (let i = 0; i < 10; i++) expect(JSON.parse(await redis.get('user:' + i))).toEqual({ id: i });`,
  `for (let i = 0; i < 10; i++) await redis.hincrby('cart', 'item' + (i % 2), 1);
  expect(await redis.hgetall('cart')).toEqual({ item0: '5', item1: '5' });`,
  `for (let i = 0; i < 10; i++) await redis.rpush('jobs', i);
  for (let i = 0; i < 10; i++) expect(await redis.lpop('jobs')).toBe(String(i));`,
  `for (let i = 0; i < 20; i++) await redis.zadd('scores', i, 'p' + i);
  expect(await redis.zcount('scores', 18, 99)).toBe(2);`,
  `await Promise.all(Array.from({ length: 30 }, (_, i) => redis.sadd('tag:' + (i % 10), i)));
  expect((await redis.smembers('tag:1')).sort()).toEqual(['1', '11', '21']);`,
  `for (let i = 0; i < 5; i++) await redis.multi().decrby('{bank}a', 1).incrby('{bank}b', 1).exec();
  expect(await redis.mget('{bank}a', '{bank}b')).toEqual(['-5', '5']);`,
].map(withClient);

const TTL = withClient(`
  await redis.set('session', 'token', 'EX', 1800);
  await cluster.advance('29m');
  expect(await redis.get('session')).toBe('token');
  await cluster.advance('2m');
  expect(await redis.get('session')).toBeNull();`);

const CRASH = `
  await redis.set('cart', 'book');
  await cluster.waitFor('in-sync');
  await cluster.nodeForKey('cart').kill();`;
const RECOVER = `
  await cluster.waitFor('ok');
  expect(await redis.get('cart')).toBe('book');`;

const inVirtualTime = (body: string): string =>
  `await cluster.inVirtualTime(async () => {${withClient(body)}});`;

export const FAILOVER_WITH_ONE_REQUEST = inVirtualTime(`${CRASH}
  await expect(redis.get('cart')).rejects.toThrow('Too many Cluster redirections');${RECOVER}`);

export const failoverUnderTraffic = (intervalMs: number): string =>
  inVirtualTime(`${CRASH}
    const requests = [];
    const send = () => redis.incr('hits:' + (requests.length % 30)).then(() => true, () => false);
    const traffic = setInterval(() => requests.push(send()), ${intervalMs});
    await cluster.waitFor('ok');
    await new Promise((done) => setTimeout(done, 1000));
    clearInterval(traffic);
    const served = await Promise.all(requests);
    expect(served).toContain(false);
    expect(served.slice(-5)).not.toContain(false);`);

/** Six plain tests, two with a TTL, a fast-forwarded failover, and the given one. */
export function tenTests(failover: string): string[] {
  const between = [[], [TTL], [withClient(CRASH + RECOVER)], [TTL, failover]];
  return PLAIN.flatMap((plain, index) => [plain, ...(between[index] ?? [])]);
}

export function clusterFile(bodies: readonly string[], options: object): string {
  return `
    import { Cluster } from 'ioredis';
    import { clusterTest } from 'redis-test-cluster/vitest';
    import { expect } from 'vitest';
    const test = clusterTest(${JSON.stringify({ strict: true, ...options })});
    ${bodies.map((body, index) => `test('${index}', async ({ cluster }) => {${body}}, 300_000);`).join('\n')}`;
}

export const EMPTY_FILE = `
  import { test } from 'vitest';
  for (let index = 0; index < 10; index++) test(String(index), async () => {});`;
