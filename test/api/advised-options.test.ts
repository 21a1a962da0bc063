/** The error about a value in place of an options object advises only an option that takes that value. */
import { expect, it } from 'vitest';
import { startCluster, startSentinel, startServer } from '../../src/index.js';

const messageOf = (call: Promise<unknown>) =>
  call.then(
    () => 'no error',
    ({ message }: Error) => message,
  );

it("setData() with '30m' in place of its options suggests { ttl: '30m' }, which then works", async () => {
  await using server = await startServer({ clock: 'manual' });
  expect(await messageOf(server.setData({ cart: 'book' }, '30m' as never))).toBe(
    "setData(): takes an options object, got '30m'; write { ttl: '30m' }",
  );
  await server.setData({ cart: 'book' }, { ttl: '30m' });
  expect(await server.primary.command('TTL', 'cart')).toBe(1800);
});

it('the error for a value in place of an options object suggests no option if none accepts that value', async () => {
  await using server = await startServer({ clock: 'manual' });
  expect(await messageOf(server.setData({ cart: 'book' }, 'book' as never))).toBe(
    "setData(): takes an options object, got 'book'",
  );
  expect(await messageOf(server.waitFor('ok', -1 as never))).toBe(
    'waitFor(): takes an options object, got -1',
  );
});

it.each(['book', '30m', 5])(
  'setData() called with a key and the value %j says that data must be an object',
  async (value) => {
    await using server = await startServer({ clock: 'manual' });
    expect(await messageOf(server.setData('cart' as never, value as never))).toBe(
      "setData(): data must be an object with a property for each key, got 'cart'",
    );
    await server.setData({ cart: value });
    expect(await server.primary.command('GET', 'cart')).toBe(String(value));
  },
);

it.each([
  ['startServer()', startServer],
  ['startSentinel()', startSentinel],
])(
  'the error for a number in %s suggests the option replicas, unless the number is a Redis version',
  async (call, start) => {
    expect(await messageOf(start('7.2' as never))).toBe(`${call}: takes an options object, got '7.2'`);
    expect(await messageOf(start(1 as never))).toBe(
      `${call}: takes an options object, got 1; write { replicas: 1 }`,
    );
    await using started = await start({ replicas: 1 });
    expect(started.replicas).toHaveLength(1);
  },
);

it('the error for a Redis version in place of the options of startCluster() suggests no option', async () => {
  expect(await messageOf(startCluster(3, 1, '7.2' as never))).toMatch(/got '7\.2'\.?$/);
});
