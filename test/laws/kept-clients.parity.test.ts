/** reset() on a real server, as clients that stay connected see it. */
import { expect, it } from 'vitest';
import { startCluster, startServer } from '../../src/index.js';
import { client } from '../interception/virtual-time/helpers.js';
import { nodeRedis } from '../scenarios/cookbook/cookbook.js';
import { needs, redisServer } from '../support/needs.js';
import { openFile, repliesAfterOtherTest } from './kept-clients.js';
import { repliesAfterAbandonedTest } from './kept-clients-abandoned.js';

const real = redisServer();

it('scripts, caches and stalled connections work after reset() on an engine', needs(real), async () => {
  await using file = await openFile({ topology: 'standalone', replicas: 0, engine: real.path });
  const names = [
    'node-redis cached GET',
    'ioredis script in a transaction',
    'node-redis script',
    'node-redis cached GET',
  ];
  const steps = names.map((name) => [name, 'a']);
  for (const ending of [
    'nothing',
    'ioredis with a stalled reply',
    'ioredis with a stalled command',
    'node-redis with half a reply',
    'node-redis with a held command',
    'CLIENT PAUSE',
    'connections that are never answered',
  ]) {
    const seen = await repliesAfterOtherTest(file, steps, ending, steps);
    expect(
      seen.map(([, result]) => result),
      ending,
    ).toEqual([null, [[null, 2]], 4, '4']);
  }
});

it(
  'on an engine, a command that a fault holds gets its reply before reset() restarts the servers',
  needs(real),
  async () => {
    await using server = await startServer({ engine: real.path, replicas: 1 });
    const redis = client(server);
    await redis.ping();
    const fault = server.inject({ hold: 'command' }, { command: 'INCR' });
    const held = redis.incr('visits');
    await fault.whenHit();
    await server.nodes[1].kill();
    await server.reset();
    expect([await held, await redis.incr('visits')]).toEqual([1, 1]);
  },
);

it(
  'reset({ rewind: true }) on an engine undoes skipped time and discards the old replication backlog',
  needs(real),
  async () => {
    await using server = await startServer({ engine: real.path, replicas: 1 });
    const { primary } = server;
    for (let count = 0; count < 50; count++) await primary.command('SET', count, 'x'.repeat(10_000));
    await server.advance('30m');
    await server.reset({ rewind: true });
    await primary.command('SET', 'a', 1, 'PXAT', Date.now() + 600_000);
    expect(await primary.command('PTTL', 'a')).toBeGreaterThan(500_000);
    const info = await primary.command('INFO', 'replication');
    expect(info).toContain('repl_backlog_size:1048576');
    expect(Number(/repl_backlog_histlen:(\d+)/.exec(info)[1])).toBeLessThan(100_000);
  },
);

it('a reset on an engine cancels the pending calls of an abandoned test', needs(real), async () => {
  await using file = await openFile({ topology: 'standalone', replicas: 1, engine: real.path });
  const steps = [
    ['ioredis INCR', 'a'],
    ['node-redis INCR', 'a'],
  ];
  for (const call of ['advance', 'waitFor', 'when', 'node.command', 'node.restart', 'failover']) {
    const { seen, ended } = await repliesAfterAbandonedTest(file, { first: steps, call, turns: 10 }, steps);
    expect([...seen.map(([, result]) => result), ended], call).toEqual([1, 2, 'CANCELLED']);
  }
});

it('node-redis reloads its slot map when a reset undoes a migration on an engine', needs(real), async () => {
  await using cluster = await startCluster({ masters: 2, replicas: 0, engine: real.path });
  const redis = await nodeRedis(cluster);
  await cluster.migrateSlot({ key: 'a', to: cluster.nodeForKey('b') });
  await redis.incr('a');
  await cluster.reset({ waitForClients: true });
  expect(await redis.multi().incr('a').execAsPipeline()).toEqual([1]);
});

it('clients that know an added shard work after reset() on an engine', {
  ...needs(real),
  timeout: 90_000,
}, async () => {
  await using file = await openFile({ topology: 'cluster', replicas: 1, engine: real.path });
  const steps = ['ioredis INCR', 'node-redis INCR'].flatMap((name) => ['a', 'b'].map((key) => [name, key]));
  const seen = await repliesAfterOtherTest(file, steps, 'an added shard', steps);
  expect(seen.map(([, result]) => result)).toEqual([1, 1, 2, 2]);
});
