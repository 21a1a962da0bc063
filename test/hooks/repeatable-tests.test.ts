/** Real time and earlier tests do not change how a test in virtual time begins. */

import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { type Server, serverTest, useServer } from '../../src/hooks/vitest.js';
import { realMonotonicMs, startRealTimer } from '../../src/runtime/natives.js';
import { sleep } from '../interception/virtual-time/helpers.js';
import { IN_ORDER } from '../support/in-order.js';
import { needs, program } from '../support/needs.js';
import { SLOW } from '../support/slow.js';

const startTime = Date.parse('2030-01-01');
const { random } = Math;

function compute(durationMs: number): void {
  for (const endMs = realMonotonicMs() + durationMs; realMonotonicMs() < endMs; );
}

describe.each([false, true])('the set-up of a fixture with strict: %s', (strict) => {
  const base = serverTest({ virtualTime: true, strict, startTime });
  const testAfter = (setUp: (redis: Redis) => Promise<unknown>) =>
    base.extend<{ result: unknown }>({
      result: async ({ server }, use) => {
        const redis = new Redis(server.url);
        await redis.set('key', 'value', 'PX', 10);
        await use(await setUp(redis));
        redis.disconnect();
      },
    });

  testAfter((redis) => {
    compute(20);
    return redis.pttl('key');
  })('takes virtual time only for its round trips', { repeats: 3 }, ({ result }) => {
    expect(Date.now() - startTime).toBeOneOf([0, 1, 2]);
    expect(result).toBeOneOf([9, 10]);
  });

  testAfter((redis) => sleep(20).then(() => redis.get('key')))(
    'sees a key expire while it sleeps',
    ({ result }) => {
      expect(result).toBe(null);
    },
  );

  testAfter((redis) => redis.blpop('list', 0.05))('lets a blocking command time out', ({ result }) => {
    expect(result).toBe(null);
    expect(Date.now()).toBeGreaterThanOrEqual(startTime + 50);
  });
});

describe("the set-up of a fixture with outsidePeers: 'always-real-time'", () => {
  const test = serverTest({ virtualTime: { outsidePeers: 'always-real-time' }, startTime }).extend<{
    result: unknown;
  }>({
    result: async ({ server }, use) => {
      await server.primary.command('SET', 'key', 'value', 'PX', 10);
      // Node.js as the child could start so slowly that the idle time alone would count as a wait.
      await once(spawn('sleep', ['0.02']), 'exit');
      await use(await server.primary.command('GET', 'key'));
    },
  });
  test('sees a key expire while it waits for a child process', needs(program('sleep')), ({ result }) => {
    expect(result).toBe(null);
  });
});

describe('with a seed', () => {
  const options = { virtualTime: true, seed: 5 } as const;

  describe('the set-up of a fixture', () => {
    const ids: string[] = [];
    afterAll(() => {
      expect(ids.slice(2)).toEqual(ids.slice(0, 2));
      expect(ids[0]).not.toBe(ids[1]);
      expect(Math.random).toBe(random);
    });

    describe.each([1, 2])('gets the same randomUUID() values from the same seed', () => {
      const test = serverTest(options);
      let setUpMs = 0;
      test.beforeEach(() => {
        ids.push(randomUUID());
        setUpMs = Date.now();
        compute(5);
      });
      test.for([1, 2])('sees the same Date.now() as test %i', () => expect(Date.now()).toBe(setUpMs));
    });
  });

  describe('without startTime', () => {
    const test = serverTest(options);
    let setUpMs = 0;
    test.beforeEach(async ({ server }) => {
      const redis = new Redis(server.url);
      setUpMs = Date.now();
      for (let count = 0; count < 5; count++) await redis.ping();
      await redis.quit();
    });
    test('the commands of a beforeEach hook take virtual time', () =>
      expect(Date.now()).toBeGreaterThan(setUpMs));
  });

  describe('a beforeEach hook that waits for a real timer', () => {
    const test = serverTest(options);
    let isReady = false;
    test.beforeEach(async () => {
      isReady = await new Promise((resolve) => startRealTimer(1200, () => resolve(true)));
    });
    test('finishes when that timer fires in real time', SLOW, () => expect(isReady).toBe(true));
  });

  describe.each(['reset', 'nothing'] as const)("useServer() with betweenTests: '%s'", (betweenTests) => {
    const runs: number[][] = [];
    const timesOfReplies = async (server: Server): Promise<number[]> => {
      const [redis, startMs, times] = [new Redis(server.url), Date.now(), [] as number[]];
      while (times.length < 30) times.push(await redis.ping().then(() => Date.now() - startMs));
      redis.disconnect();
      return times;
    };
    afterAll(() => expect(runs[1]).toEqual(runs[0]));

    describe.each([['earlier', 'measured'], ['measured']])(
      'gives a test the same reply latencies alone as after another test',
      (...names) => {
        const server = useServer({ ...options, betweenTests });
        it.each(names)('%s', async (name) => {
          const times = await timesOfReplies(server);
          expect(times.at(-1)).toBeGreaterThan(5);
          if (name === 'measured') runs.push(times);
        });
      },
    );
  });
});

describe('a run that REDIS_TEST_CLUSTER_SEED repeats', () => {
  beforeAll(() => {
    vi.stubEnv('REDIS_TEST_CLUSTER_SEED', `1-${Date.parse('2020-06-01')}-00000000-0`);
    return () => void vi.unstubAllEnvs();
  });

  describe('with a fixture', () => {
    const test = serverTest({ virtualTime: true });
    let year = 0;
    test.beforeEach(() => {
      year = new Date().getFullYear();
    });
    test('runs beforeEach on the date of the repeated run', () => expect(year).toBe(2020));
  });
});

describe('advanceTo() beside a kept client', IN_ORDER, () => {
  const server = useServer({ virtualTime: true });
  let redis: Redis;
  let deadlineMs = 0;
  beforeAll(async () => {
    redis = new Redis(server.url);
    await redis.ping();
    deadlineMs = Date.now() + 3_600_000;
    return () => redis.disconnect();
  });

  it('does not blame an earlier test for a past date if the current test has advanced past it', async () => {
    await server.advance('2h');
    await expect(server.advanceTo(deadlineMs)).rejects.toThrow(/got \d+$/);
  });

  it('names startTime in its error if an earlier test has skipped past the date', async () => {
    await expect(server.advanceTo(deadlineMs)).rejects.toThrow(
      /Earlier tests have skipped 72000\d\d ms.*startTime/,
    );
    await expect(server.advanceTo(new Date('2020-01-01'))).rejects.not.toThrow('startTime');
  });
});
