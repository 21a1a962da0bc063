import { Redis } from 'ioredis';
import { createSentinel } from 'redis';
import { afterAll, afterEach, describe, expect } from 'vitest';
import { clusterTest, sentinelTest, serverTest } from '../../src/hooks/vitest.js';
import { measureMs, retry, sleep } from '../kit/virtual-time/helpers.js';
import { SLOW } from '../support/slow.js';

const DAY = 86_400_000;
const test = serverTest({ virtualTime: true });
const briefTest = clusterTest({ virtualTime: { timeout: '1m' } });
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

  const { each, extend } = test;
  each([1])('applies to an each() that was destructured from test', expectToSleep);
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

  describe('with a timeout of one minute', () => {
    let errors: unknown;
    // vitest drops the errors of an expected failure after the afterEach hooks.
    afterEach(({ task }) => {
      errors = task.result?.errors;
    });
    afterAll(() =>
      expect(errors).toMatchObject([{ code: 'TIMEOUT', message: expect.stringContaining('60000 ms') }]),
    );

    briefTest.fails('takes the options of inVirtualTime()', async () => {
      await sleep(61_000);
    });
  });
});
