/** reset({ rewind: true }): the time that one test has added does not reach the next. */
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { startServer } from '../../../src/index.js';
import { client } from '../../interception/virtual-time/helpers.js';
import { connectInMemory } from '../../laws/wire.js';
import { SLOW } from '../../support/slow.js';
import { startWithManualClock } from './testkit.js';

const startTime = Date.UTC(2030, 0, 1);

async function serverWith(options: Parameters<typeof startServer>[0]) {
  const server = await startServer(options);
  onTestFinished(() => server.stop());
  return server;
}

afterEach(() => void vi.useRealTimers());

it.each(['flowing', 'manual', 'skipping', 'follow'] as const)(
  'a %s clock returns to the present with rewind, and a deadline from Date.now() holds',
  async (clock) => {
    const server = await serverWith({ clock, replicas: 1 });
    await server.advance('30m');
    server.pause();
    const before = Date.now();
    await server.reset({ rewind: true });
    expect(server.now()).toBeGreaterThan(before - 1000);
    expect(server.now()).toBeLessThan(Date.now() + 1000);
    await server.primary.command('SET', 'a', 1, 'PXAT', Date.now() + 600_000);
    expect(await server.primary.command('GET', 'a')).toBe('1');
  },
);

it('reset() sets the date back, unless it and every overlapping reset() have rewind: false', async () => {
  const server = await serverWith({ clock: 'manual', startTime });
  await server.advance('1h');
  await Promise.all([server.reset({ rewind: false }), server.reset()]);
  expect(server.now()).toBe(startTime);
  await server.advance('1h');
  await server.reset({ rewind: false });
  expect(server.now()).toBe(startTime + 3_600_000);
});

it.each([
  [{}, 'stays', true],
  [{}, 'has closed', false],
  [{ rewind: true }, 'stays', false],
])(
  'in virtual time, reset(%j) beside a client that %s keeps the date: %s',
  async (options, how, keepsDate) => {
    const server = await serverWith({});
    await server.inVirtualTime(async () => {
      const redis = client(server);
      await (how === 'stays' ? redis.ping() : redis.quit());
      const laterMs = Date.now() + 1_800_000;
      await server.advance('1h');
      await server.reset(options);
      expect(Date.now() > laterMs).toBe(keepsDate);
    });
  },
);

it('the first reset() keeps the ids of a stream rising for a client that polls it', async () => {
  const server = await serverWith({});
  const redis = client(server);
  await server.advance('1h');
  const id = String(await redis.xadd('events', '*', 'a', 1));
  await redis.xread('STREAMS', 'events', 0);
  await server.reset();
  await redis.xadd('events', '*', 'a', 2);
  expect(await redis.xread('STREAMS', 'events', id)).not.toBeNull();
});

it('a clock that follows Date is rewound to startTime, and follows Date from there', async () => {
  vi.useFakeTimers({ toFake: ['Date'] });
  const server = await serverWith({ clock: 'follow', startTime });
  vi.setSystemTime(Date.now() + 60_000);
  await server.reset({ rewind: true });
  vi.setSystemTime(Date.now() + 5000);
  await server.reset({ rewind: false });
  expect(server.now()).toBe(startTime + 5000);
});

it.each(['memory', 'tcp'] as const)(
  'a seeded failover has the same timestamps on a new cluster and after a rewind (%s bus)',
  SLOW,
  async (bus) => {
    const cluster = await startWithManualClock({ startTime, bus, nodeTimeout: '1s' });
    const run = async (): Promise<unknown[]> => {
      const master = cluster.nodeForKey('a');
      const seen = [await master.command('TIME'), await master.command('XADD', 'a', '*', 'k', 'v')];
      await master.kill();
      await cluster.waitFor('ok');
      return bus === 'tcp'
        ? seen
        : [...seen, cluster.now(), await cluster.nodeForKey('a').command('LASTSAVE')];
    };
    const alone = await run();
    await cluster.reset({ rewind: true });
    expect(await run()).toEqual(alone);
  },
);

it('keys from the option files are back after a rewind, although they had expired', async () => {
  const files = {
    'appendonly.aof': Buffer.from(
      `*5\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n$4\r\nPXAT\r\n$13\r\n${startTime + 60_000}\r\n`,
    ),
  };
  const server = await serverWith({ clock: 'manual', startTime, files, config: { appendonly: true } });
  await server.advance('1h');
  await server.reset({ rewind: true });
  expect(await server.primary.command('PTTL', 'a')).toBe(60_000);
});

it('a blocked client keeps the rest of its timeout across a rewind', async () => {
  const server = await serverWith({ clock: 'manual', startTime });
  const client = connectInMemory(server, server.primary);
  await client('BLPOP jobs 3601');
  await server.advance('1h');
  await server.reset({ rewind: true });
  await server.advance(900);
  expect(await client()).toBe('');
  await server.advance(200);
  expect(await client()).toBe('*-1');
});

it('reset() ignores the context that a runner passes to a hook, and refuses a misspelt option', async (context) => {
  const server = await serverWith({});
  await server.primary.command('SET', 'a', 1);
  await server.reset(context as never);
  expect(await server.primary.command('DBSIZE')).toBe(0);
  await expect(server.reset({ rewnd: true } as never)).rejects.toThrow('did you mean rewind');
});
