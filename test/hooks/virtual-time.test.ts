import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Redis } from 'ioredis';
import { createSentinel } from 'redis';
import { afterAll, afterEach, aroundEach, beforeAll, describe, expect, it } from 'vitest';
import {
  clusterTest,
  type ServerFixtures,
  sentinelTest,
  serverTest,
  useServer,
} from '../../src/hooks/vitest.js';
import { realNowMs } from '../../src/runtime/natives.js';
import { measureMs, retry, sleep } from '../interception/virtual-time/helpers.js';
import { SLOW } from '../support/slow.js';

const DAY = 86_400_000;
const test = serverTest({ virtualTime: true });
const briefTest = clusterTest({ virtualTime: { timeouts: 'both' } });
const groupTest = sentinelTest({ virtualTime: true, seed: 1 });

async function expectToSleep(days: number): Promise<void> {
  expect(await measureMs(() => sleep(days * DAY))).toBe(days * DAY);
}

describe('the option virtualTime of the fixtures', () => {
  test.concurrent.for([1, 2])(
    'runs concurrent test %i on the clock of its own server',
    async (days, { server }) => {
      const redis = new Redis(server.port);
      await redis.set('key', 'value', 'PX', days * DAY);
      await sleep(DAY + 1);
      expect(await redis.exists('key')).toBe(days - 1);
      expect(Date.now()).toBe(server.now());
      redis.disconnect();
    },
  );

  test('applies to a test that does not ask for the fixture', { timeout: 20_000 }, async () => {
    expect(await measureMs(() => sleep(DAY))).toBe(DAY);
  });

  test.extend({ days: 3 })('applies to a test from test.extend()', async ({ days }) => {
    expect(await measureMs(() => sleep(days * DAY))).toBe(days * DAY);
  });

  test.each([1, 2])('applies to test.each() with the value %i', expectToSleep);

  test.concurrent.each([
    [1, 2],
    [3, 4],
  ])(
    'passes the arguments %i, %i of test.concurrent.each() without adding any',
    { timeout: 20_000 },
    async (...row) => {
      expect(row).toEqual([row[0], row[0] + 1]);
      await expectToSleep(row[0]);
    },
  );

  test.runIf(true).each`
    days | run
    ${2} | ${expectToSleep}
  `('applies to a test.each table with $days days and a function', ({ days, run }) => run(days), 20_000);

  const { extend } = test;
  extend({ other: 1 })('applies to an extend() that was destructured from test', () => expectToSleep(1));

  test.skipIf(false).sequential('applies to a test with a chain of modifiers', () => expectToSleep(1));

  test.extend({ other: 1 }).each([1])('applies to test.each() of an extended test', expectToSleep);

  // The types of vitest offer extend() only on a `test` without modifiers.
  const sleepy = (test.skipIf(false).concurrent as typeof test).extend<{ woken: Promise<unknown>[] }>({
    woken: ({ server: _ }, use) => use([sleep(600_000)]),
  });
  sleepy('applies to the timer of a fixture that extends a test with modifiers', async ({ woken }) => {
    expect(await measureMs(() => Promise.all(woken))).toBeGreaterThan(500_000);
  });

  groupTest('lets ioredis and node-redis wait out a Sentinel failover', SLOW, async ({ group }) => {
    const { name, sentinels } = group;
    const ignore = (): void => undefined;
    const ioredis = new Redis({ name, sentinels }).on('error', ignore);
    const nodeRedis = await createSentinel({ name, sentinelRootNodes: sentinels })
      .on('error', ignore)
      .connect();
    await ioredis.set('cart', 'book');
    await group.waitFor('in-sync');
    await group.primary.kill();
    const elapsed = await Promise.all(
      [ioredis, nodeRedis].map((redis) => measureMs(() => retry(() => redis.append('cart', '!')))),
    );
    expect(Math.min(...elapsed)).toBeGreaterThan(29_000);
    expect(Math.max(...elapsed)).toBeLessThan(60_000);
    expect(await nodeRedis.get('cart')).toBe('book!!');
    ioredis.disconnect();
    await nodeRedis.destroy();
  });

  describe("with timeouts: 'both'", () => {
    const errors: unknown[] = [];
    // vitest drops the errors of an expected failure after the afterEach hooks.
    afterEach(({ task }) => void errors.push(...(task.result?.errors ?? [])));
    const timedOut = { message: expect.stringContaining('Test timed out in 60000ms') };
    afterAll(() => expect(errors).toMatchObject([timedOut, timedOut]));

    briefTest.fails('fails a test that outlasts its timeout', () => sleep(61_000), 60_000);
    briefTest.concurrent.fails('fails such a concurrent test', () => sleep(61_000), 60_000);
    briefTest.concurrent('spares a test beside it that has more time', () => sleep(100_000), 120_000);
    briefTest.concurrent('spares a short test beside them', () => sleep(10), 60_000);
  });

  it('refuses an unknown option', () => {
    expect(() => serverTest({ virtualTime: { timeOuts: 'both' } as never })).toThrow('timeOuts');
  });
});

const isDateReal = (): boolean => Math.abs(Date.now() - realNowMs()) < DAY / 2;

describe('a suite that has only the tests of one fixture', () => {
  beforeAll(() => expectToSleep(1));
  afterAll(async () => expect(await measureMs(() => sleep(600_000))).toBe(600_000));
  test('runs its beforeAll and afterAll hooks in virtual time too', () => expectToSleep(1));
});

const withApp = (base: typeof test) =>
  base.extend('app', { scope: 'file' }, async ({ server }: Partial<ServerFixtures>, { onCleanup }) => {
    const redis = new Redis(String(server?.url));
    const timer = setInterval(() => redis.incr('beats'), DAY);
    onCleanup(() => {
      clearInterval(timer);
      redis.disconnect();
    });
    await redis.ping();
    return redis;
  });
const keptTests = Object.entries({
  first: withApp(serverTest({ virtualTime: true })),
  second: withApp(serverTest({ virtualTime: true, scope: 'worker' })),
});

describe('a suite with two fixtures and plain tests', () => {
  const ids = new Set<string>();

  for (const round of [1, 2]) {
    for (const [name, one] of keptTests)
      one(
        `keeps the client and the timer of the ${name} fixture in round ${round}`,
        { repeats: 1 },
        async ({ app, server }) => {
          await expectToSleep(3);
          expect([await app.get('beats'), Date.now()]).toEqual(['3', server.now()]);
          const id = randomUUID();
          expect(ids).not.toContain(id);
          ids.add(id);
        },
      );
    it(`leaves a plain test in real time in round ${round}`, () => expect(isDateReal()).toBe(true));
  }
});

describe('concurrent tests of two fixtures', () => {
  let arrived = 0;
  let meet = (): void => undefined;
  const haveMet = new Promise<void>((resolve) => {
    meet = resolve;
  });
  const join = (): Promise<void> => {
    if (++arrived === 3) meet();
    return haveMet;
  };
  aroundEach(async (runTest, { task }) => {
    if (task.name.includes('own clock')) await expectToSleep(1);
    await runTest();
  });

  for (const [minutes, one] of [
    [1, test],
    [2, serverTest({ virtualTime: true })],
  ] as const)
    one.concurrent(`serve HTTP requests on their own clock for ${minutes} minutes`, async ({ server }) => {
      const app = createServer((request, response) => {
        request.resume().on('end', async () => {
          await sleep(minutes * 60_000);
          response.setHeader('Connection', 'close').end(String(Date.now() - server.now()));
        });
      });
      await once(app.listen(0, '127.0.0.1'), 'listening');
      const url = `http://127.0.0.1:${(app.address() as AddressInfo).port}`;
      const reply = await fetch(url, { method: 'POST', body: 'job' });
      expect(await reply.text()).toBe('0');
      app.close();
      await join();
    });
  it.concurrent('leave a plain test beside them in real time', async () => {
    await join();
    expect(isDateReal()).toBe(true);
  });
});

describe('beside a hook in virtual time', () => {
  const outer = useServer({ virtualTime: { timeouts: 'real' } });
  test('a test of a fixture is on the clock of the fixture', async ({ server }) => {
    await expectToSleep(2);
    expect(Date.now()).toBe(server.now());
  });
  it('a plain test is on the clock of the hook', async () => {
    await expectToSleep(1);
    expect(Date.now()).toBe(outer.now());
  });
});

describe('with virtualTime: { seed }', () => {
  const ids: string[] = [];
  afterAll(() => expect([ids[0] === ids[1], ids[0] === ids[2]]).toEqual([true, false]));
  describe.each([...[7, 7, 8].entries()])('the random values', (index, seed) => {
    serverTest({ virtualTime: { seed } })('depend on that seed', () => {
      ids[index] = randomUUID();
    });
  });
});
