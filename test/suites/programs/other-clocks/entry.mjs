// @ts-nocheck: it runs in a project that has the installed package.
// Declares tests for the entry point that the variable ENTRY names. Each gets a client of its Redis server.
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, expect, test } from 'vitest';

/** How far two clocks of one machine may disagree. */
const TOLERANCE_MS = 50;
export const LIFETIME_MS = 1000;
export const outlive = () => sleep(LIFETIME_MS + 200);

async function withClient(url, body) {
  const redis = new Redis(url);
  try {
    await body(redis);
  } finally {
    redis.disconnect();
  }
}

function withKeptClient(urlOf) {
  let redis;
  beforeAll(() => {
    redis = new Redis(urlOf());
  });
  afterAll(() => redis.disconnect());
  return (title, body) => test(title, () => body(redis));
}

const ENTRIES = {
  hook: ({ useServer }) => {
    const server = useServer({ virtualTime: true });
    return withKeptClient(() => server.url);
  },
  fixture: ({ serverTest }) => {
    const it = serverTest({ virtualTime: true });
    return (title, body) => it(title, ({ server }) => withClient(server.url, body));
  },
  'inVirtualTime()': ({ useServer }) => {
    const server = useServer();
    return (title, body) => test(title, () => server.inVirtualTime(() => withClient(server.url, body)));
  },
};

const entry = ENTRIES[process.env.ENTRY];
// The path is computed, because the package's types would clash with those of the sources.
export const check = entry
  ? entry(await import(['redis-test-cluster', 'vitest'].join('/')))
  : withKeptClient(() => process.env.REDIS_URL);

/** Waits until a key has expired. Virtual time skips that, because no other clock is involved. */
export async function letKeyExpire(redis) {
  const key = `code:${process.pid}`;
  await redis.set(key, '1234', 'PX', LIFETIME_MS);
  await outlive();
  expect(await redis.get(key)).toBeNull();
}

/** @param stamp returns the present date of another clock. */
export async function expectPresent(stamp) {
  const startMs = Date.now();
  const stampMs = await stamp();
  expect(stampMs).toBeGreaterThan(startMs - TOLERANCE_MS);
  expect(stampMs).toBeLessThan(Date.now() + TOLERANCE_MS);
}
