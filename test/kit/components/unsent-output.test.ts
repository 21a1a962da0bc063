/** A node's output buffer ends with its connection. The expected values are those of Redis 7.2.4 behind nftables. */
import { Redis } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { startServer } from '../../../src/index.js';

const VALUE = 'x'.repeat(100_000);

it("a killed primary loses the replication data that did not fit into its socket's send buffer", async () => {
  const server = await startServer({ replicas: 1 });
  onTestFinished(() => server.stop());
  const replica = server.nodes[1]!;
  await server.inVirtualTime(async () => {
    const redis = new Redis(server.url);
    replica.blackhole();
    for (let index = 0; index < 15; index++) await redis.set(`key:${index}`, VALUE);
    redis.disconnect();
    await server.primary.kill();
    server.heal();
    await server.advance('1s');
    await server.failover({ mode: 'crash' });
  });
  expect(await replica.command('DBSIZE')).toBe(0);
  expect(server.lostWrites()).toHaveLength(15);
});

// Once the replica has sent an acknowledgement, that resets the closed socket, which discards its data.
it.each([
  ['1ms', 1],
  ['45s', 0],
] as const)(
  'after a partition of %s, a replica has %i keys of its killed primary',
  async (duration, keys) => {
    await using server = await startServer({ replicas: 1, clock: 'manual', config: { 'repl-timeout': 600 } });
    const replica = server.nodes[1]!;
    replica.blackhole();
    await server.primary.command('SET', 'key', '1');
    await server.primary.kill();
    await server.advance(duration);
    server.heal();
    await server.advance('2s');
    expect(await replica.command('DBSIZE')).toBe(keys);
    expect(await replica.command('INFO', 'replication')).toContain('master_link_status:down');
  },
);

// The real server delivered 6 to 8 messages on a new connection, and 73 to 105 after a message of 1 MB.
it.each([
  [0, 7],
  [1_000_000, 73],
])(
  'after a first message of %i bytes, a subscriber closed by CLIENT KILL still receives %i messages that a partition had blocked',
  async (before, expected) => {
    const server = await startServer();
    onTestFinished(() => server.stop());
    let received = 0;
    await server.inVirtualTime(async () => {
      const redis = new Redis(server.url).on('error', () => {}).on('message', () => received++);
      await redis.subscribe('news');
      await server.primary.command('PUBLISH', 'news', 'x'.repeat(before));
      await server.advance('1s');
      received = 0;
      server.primary.blackhole();
      await server.primary.command(
        'EVAL',
        "for i = 1, 200 do redis.call('PUBLISH', 'news', ('x'):rep(10000)) end",
        '0',
      );
      await server.primary.command('CLIENT', 'KILL', 'TYPE', 'pubsub');
      server.heal();
      await server.advance('1s');
      redis.disconnect();
    });
    expect(received).toBe(expected);
  },
);

it.each([
  ['blackhole', true],
  ['blackhole', false],
  ['isolate', true],
] as const)(
  'reschedule() loses the replies that %s() has blocked (ownAddresses: %s)',
  async (fault, ownAddresses) => {
    await using server = await startServer({ ownAddresses });
    const seen: unknown[] = [];
    await server.inVirtualTime(async () => {
      const redis = new Redis(server.url, { keepAlive: 30_000, retryStrategy: () => null });
      redis.on('error', ({ message }) => seen.push(message));
      redis.brpop('jobs', 2).then(
        (reply) => seen.push(reply),
        () => {},
      );
      await server.advance('1s');
      if (fault === 'blackhole') server.primary.blackhole();
      else server.isolate(server.primary, { scope: 'all' });
      await server.advance('3s');
      await server.reschedule(server.primary);
      server.heal();
      await server.advance('1m');
      redis.disconnect();
    });
    expect(seen).toEqual(['read ETIMEDOUT']);
  },
);
