// @ts-nocheck: it runs in a project that has the installed package.
// Tests of time for the entry point that the variable ENTRY names. Each title begins with the verdict of a real server.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Worker } from 'node:worker_threads';
import { Redis } from 'ioredis';
import { afterEach, beforeAll, beforeEach, expect, test as plainTest } from 'vitest';

const HOUR = 3_600_000;
const { ENTRY } = process.env;
// The path is computed, because the package's types would clash with those of the sources.
const { serverTest, useServer } = await import(['redis-test-cluster', 'vitest'].join('/'));
const options = { virtualTime: { timeouts: 'both' } };
const hooked = ENTRY === 'hook' ? useServer(options) : { url: process.env.REDIS_URL };
// biome-ignore lint/correctness/noEmptyPattern: vitest reads from the pattern which fixtures this one needs.
const server = ({}, use) => use({ url: hooked.url });
const test = ENTRY === 'fixture' ? serverTest(options) : plainTest.extend({ server });

let redis;
beforeAll(() => sleep(250_000), HOUR);
beforeEach(async ({ server: { url } }) => {
  redis = new Redis(url);
  await redis.set('session', 'token', 'EX', 600);
});
afterEach(async () => {
  await sleep(1000);
  redis.disconnect();
}, HOUR);

async function withinLimit(work) {
  const outcome = await Promise.race([work.then(() => 'done'), sleep(100, 'given up')]);
  await work;
  return outcome;
}

test('passes: a key of beforeEach expires during a sleep', { timeout: HOUR }, async () => {
  await sleep(500_000);
  expect(await redis.get('session')).toBe('token');
  await sleep(101_000);
  expect(await redis.get('session')).toBeNull();
});

test('passes: a timer ends a blocking command', { timeout: HOUR }, async () => {
  const producer = redis.duplicate();
  const pushed = sleep(60_000).then(() => producer.lpush('jobs', 'job'));
  expect(await redis.blpop('jobs', 30)).toBeNull();
  expect(await redis.blpop('jobs', 120)).toEqual(['jobs', 'job']);
  await pushed;
  producer.disconnect();
});

test('passes: a deadline from Date.now() holds after a sleep', { timeout: HOUR }, async () => {
  await sleep(300_000);
  await redis.pexpireat('session', Date.now() + 100_000);
  expect(await redis.ttl('session')).toBeGreaterThan(50);
});

test('passes: a limit holds against a slow child', async () => {
  const child = promisify(execFile)(process.execPath, ['-e', 'setTimeout(() => {}, 500)']);
  expect(await withinLimit(child)).toBe('given up');
});

test('passes: a limit holds against a slow worker', async () => {
  const worker = new Worker('setTimeout(() => {}, 500)', { eval: true });
  expect(await withinLimit(once(worker, 'exit'))).toBe('given up');
});

test('passes: a quick child beats a generous limit', async () => {
  await promisify(execFile)(process.execPath, ['-e', ''], { signal: AbortSignal.timeout(50_000) });
});

test('fails: a lock is never released', async () => {
  await redis.set('lock', 'mine', 'EX', 30);
  expect(await redis.set('lock', 'yours', 'NX')).toBe('OK');
});

test('times out: a sleep outlasts the timeout', { timeout: 100_000 }, () => sleep(200_000));
