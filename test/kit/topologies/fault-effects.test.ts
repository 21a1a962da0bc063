/** What a fault does to a crash, to `'ok'` and to topology changes, in each topology. `npm run stories` compares it with real servers. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { Redis } from 'ioredis';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  type Cluster,
  type SentinelGroup,
  type Server,
  startCluster,
  startSentinel,
  startServer,
  type TestNode,
} from '../../../src/index.js';
import { SLOW } from '../../support/slow.js';
import { openSocket, readFromSocket, socketClosed, startWithManualClock } from '../components/testkit.js';

type Handle = Cluster | Server | SentinelGroup;

const STILL = { clock: 'manual', seed: 1 } as const;
const STARTS = {
  'standalone server': () => startServer({ ...STILL, replicas: 1 }),
  cluster: () => startWithManualClock({ nodeTimeout: '5s' }),
  'Sentinel group': () => startSentinel({ ...STILL, replicas: 1, downAfter: '5s' }),
};

function primaryOf(handle: Handle): TestNode {
  return 'primary' in handle ? handle.primary : handle.nodeForKey('lock');
}

describe.each(Object.entries(STARTS))('a %s', (kind, start) => {
  it.each([
    ['lag', false],
    ['lag', true],
    ['pauseReplication', false],
  ] as const)(
    'loses the writes that %s() has held back when its primary is killed (with a partition too: %s)',
    async (name, isPartitioned) => {
      await using handle: Handle = await start();
      const primary = primaryOf(handle);
      const replica = primary.replicas[0]!;
      if (isPartitioned) handle.partition([primary], [replica]);
      if (name === 'lag') replica.lag('2s');
      else replica.pauseReplication();
      await primary.command('SET', 'lock', 'first');
      await primary.kill();
      await handle.advance('3s');
      handle.heal();
      if (kind === 'standalone server') await (handle as Server).failover();
      await handle.waitFor('ok');
      expect(await replica.command('GET', 'lock')).toBeNull();
      expect(handle.lostWrites()).toMatchObject([{ keys: ['lock'], reason: 'not-replicated' }]);
    },
  );

  it('keeps a write that only a short partition held, as the kernel retransmits it after SIGKILL', async () => {
    await using handle: Handle = await start();
    const primary = primaryOf(handle);
    const replica = primary.replicas[0]!;
    replica.blackhole();
    await primary.command('SET', 'lock', 'first');
    await primary.kill();
    handle.heal();
    await handle.advance('250ms');
    if (kind === 'standalone server') await (handle as Server).failover();
    await handle.waitFor('ok');
    expect(await replica.command('GET', 'lock')).toBe('first');
    expect(handle.lostWrites()).toEqual([]);
  });

  it.each(['blackhole', 'isolate'] as const)(
    'is not ok after %s() until the primary is replaced',
    async (name) => {
      await using handle: Handle = await start();
      const old = primaryOf(handle);
      const fault = name === 'blackhole' ? old.blackhole() : handle.isolate(old);
      expect(handle.problem('ok')).toMatch(new RegExp(`${old.name} is cut off`));
      if (kind === 'standalone server') await (handle as Server).failover();
      await handle.waitFor('ok');
      expect(primaryOf(handle)).not.toBe(old);
      expect(old.role).toBe('master');

      fault.heal();
      expect(handle.problem('ok')).not.toBeNull();
      await handle.waitFor('ok');
      expect(old.role).toBe('replica');
    },
  );

  it('stays ok when a replica is isolated, and is ok again when a short partition heals', async () => {
    await using handle: Handle = await start();
    const primary = primaryOf(handle);
    handle.isolate(primary).heal();
    handle.isolate(primary.replicas[0]!);
    expect(handle.problem('ok')).toBeNull();
  });
});

describe("'ok' during a partition", SLOW, () => {
  it('leaves out the Sentinel on the side of a replaced primary', async () => {
    await using group = await STARTS['Sentinel group']();
    const old = group.primary;
    group.partition([old, group.sentinels[0]!]);
    await group.waitFor('ok');
    expect(group.primary).not.toBe(old);
  });

  it('leaves out the replica on the side of a replaced master', async () => {
    const cluster = await startWithManualClock({ replicas: 2, nodeTimeout: '2s' });
    const old = cluster.nodeForKey('lock');
    const [inside, outside] = old.replicas;
    cluster.partition([old, inside!]);
    await cluster.waitFor('ok');
    expect(cluster.nodeForKey('lock')).toBe(outside);
  });

  it('holds while a master still reaches a majority of the masters', async () => {
    const cluster = await startWithManualClock();
    cluster.partition([cluster.masters[0]!], [cluster.masters[1]!]);
    expect(cluster.problem('ok')).toBeNull();
  });

  it('does not hold for the only node of a server or the only master of a cluster', async () => {
    await using server = await startServer(STILL);
    const cluster = await startWithManualClock({ masters: 1 });
    for (const handle of [server, cluster]) {
      primaryOf(handle).blackhole();
      expect(handle.problem('ok')).toContain('is cut off');
    }
  });
});

describe('a topology change', SLOW, () => {
  type Change = (cluster: Cluster, master: TestNode, other: TestNode) => Promise<unknown>;

  it.each<[string, Change]>([
    ['changeAddress', (cluster, master) => cluster.changeAddress(master)],
    ['announce', (cluster, master) => cluster.announce(master, { hostname: 'shard.invalid' })],
    ['addNode', (cluster, master) => cluster.addNode({ replicaOf: master })],
    ['migrateSlot', (cluster, _, other) => cluster.migrateSlot({ key: 'lock', to: other })],
    ['reshard', (cluster, master, other) => cluster.reshard({ from: master, to: other, slots: 3 })],
    ['failover', (cluster, master) => cluster.failover(master)],
    ['removeNode', (cluster, master) => cluster.removeNode(master.replicas[1]!)],
  ])('does not wait for a lagging replica: %s()', async (_, change) => {
    const cluster = await startWithManualClock({ replicas: 2 });
    const master = cluster.nodeForKey('lock');
    await master.command('SET', 'lock', 'mine', 'EX', 60);
    master.replicas[0]!.lag('30s');
    const startedAtMs = cluster.now();
    await change(cluster, master, cluster.masters.find((node) => node !== master)!);
    expect(cluster.now() - startedAtMs).toBeLessThan(20_000);
    expect(await cluster.nodeForKey('lock').command('GET', 'lock')).toBe('mine');
  });

  it('adds a replica without waiting for its delayed stream', async () => {
    const cluster = await startWithManualClock();
    const master = cluster.nodeForKey('lock');
    cluster.delayMessages('30s', { from: master, scope: 'replication' });
    const startedAtMs = cluster.now();
    expect((await cluster.addNode({ replicaOf: master })).master).toBe(master);
    expect(cluster.now() - startedAtMs).toBeLessThan(20_000);
  });

  it('replaces all nodes while a replica is behind', async () => {
    const cluster = await startWithManualClock({ masters: 1 });
    cluster.replicas[0]!.lag('10m');
    await cluster.masters[0]!.command('SET', 'lock', 'mine');
    expect(await cluster.rollingReplace()).toHaveLength(2);
    expect(await cluster.masters[0]!.command('GET', 'lock')).toBe('mine');
  });
});

describe('a blackholed node', () => {
  it("does not close a client's connection at a restart until the blackhole ends", async () => {
    await using server = await startServer(STILL);
    const socket = await openSocket(server.primary.port);
    socket.write('PING\r\n');
    await readFromSocket(socket, 7);
    const hole = server.primary.blackhole();
    await server.primary.restart();
    await server.advance('40s');
    expect(socket.readyState).toBe('open');
    hole.heal();
    await Promise.all([socketClosed(socket), server.advance('20s')]);
  });

  it('closes the open connections of clients when the server stops', async () => {
    const server = await startServer(STILL);
    const socket = await openSocket(server.primary.port);
    socket.write('PING\r\n');
    await readFromSocket(socket, 7);
    server.primary.blackhole();
    await server.stop();
    await expect(socketClosed(socket)).resolves.toBeUndefined();
  });

  it('accepts a waiting in-memory connection with its next SYN after the blackhole, unless that has timed out after 131 s', async () => {
    await using server = await startServer(STILL);
    const hole = server.primary.blackhole();
    const failed = once(server.connect(), 'error');
    await server.advance('100s');
    const late = server.connect();
    await server.advance('31s');
    expect(await failed).toMatchObject([{ code: 'ETIMEDOUT' }]);
    expect(server.counters.connections.opened).toBe(0);
    hole.heal();
    await Promise.all([once(late, 'connect'), server.advance('40s')]);
    expect(server.counters.connections.opened).toBe(1);
  });

  it('makes ioredis ask the next Sentinel after its connectTimeout, in virtual time', async () => {
    await using group = await STARTS['Sentinel group']();
    await group.inVirtualTime(async () => {
      group.sentinels[0]!.blackhole();
      const startedAtMs = Date.now();
      const redis = new Redis({ name: group.name, sentinels: group.sentinels }).on('error', () => undefined);
      expect(await redis.ping()).toBe('PONG');
      expect(Math.round((Date.now() - startedAtMs) / 1000)).toBe(10);
      redis.disconnect();
    });
  });

  it('refuses a connection in virtual time only after the blackhole ends, even if the node was killed', async () => {
    await using server = await startServer(STILL);
    await server.inVirtualTime(async () => {
      const hole = server.primary.blackhole();
      await server.primary.kill();
      const startedAtMs = Date.now();
      setTimeout(() => hole.heal(), 133_500);
      for (const [code, seconds] of [
        ['ETIMEDOUT', 131],
        ['ECONNREFUSED', 134],
      ]) {
        expect(await once(connect(server.primary.port), 'error')).toMatchObject([{ code }]);
        expect(Math.round((Date.now() - startedAtMs) / 1000)).toBe(seconds);
      }
    });
  });

  it('lets the connectTimeout of ioredis fire with the Connector', async () => {
    await using server = await startServer(STILL);
    server.primary.blackhole();
    const redis = new Redis({ port: server.port, Connector: server.Connector, connectTimeout: 5 });
    onTestFinished(() => redis.disconnect());
    expect(
      await once(
        redis.on('error', () => undefined),
        'error',
      ),
    ).toMatchObject([{ code: 'ETIMEDOUT' }]);
  });
});

describe('an array that the handle returns, such as nodes or events,', () => {
  it('does not change after it was returned', async () => {
    const cluster = await startWithManualClock();
    const fault = cluster.dropMessages({ type: 'PONG', times: 1 });
    const results = () => [cluster.lostWrites(), cluster.events, cluster.nodes, fault.log, cluster.faults];
    const before = results();
    const lengths = before.map(({ length }) => length);
    const master = cluster.nodeForKey('lock');
    master.replicas[0]!.pauseReplication();
    await master.command('SET', 'lock', 'mine');
    await cluster.failover(master, { mode: 'takeover' });
    await cluster.addNode();
    expect(before.map(({ length }) => length)).toEqual(lengths);
    for (const [index, { length }] of results().entries()) expect(length).toBeGreaterThan(lengths[index]!);
  });
});

// Redis 7.2.4 accepts CLUSTER REPLICATE for a master that it knows only from gossip, and reports master_link_status:down.
it('addNode() adds a replica to a master that has just been blackholed', async () => {
  const cluster = await STARTS.cluster();
  const master = cluster.nodeForKey('key');
  master.blackhole();
  const added = await cluster.addNode({ replicaOf: master });
  expect(added.master).toBe(master);
  expect(await added.command('INFO', 'replication')).toContain('master_link_status:down');
  cluster.heal();
  await cluster.waitFor('ok');
});

it('bus messages that are queued for a blackholed node count towards maxmemory', async () => {
  await using cluster = await startCluster(3, 0, { clock: 'manual', seed: 1, config: { maxmemory: '3mb' } });
  const node = cluster.nodeForKey('b');
  cluster.nodeForKey('a').blackhole();
  for (let count = 0; count < 30; count++) await node.command('PUBLISH', 'news', 'x'.repeat(100_000));
  await expect(node.command('SET', 'b', 1)).rejects.toThrow('OOM');
  cluster.heal();
  await cluster.advance(100);
  expect(await node.command('SET', 'b', 1)).toBe('OK');
});

it('the source of an atomic migration on Redis gives up after repl-timeout if the target is silent', async () => {
  const config = { 'repl-timeout': 10, 'rdb-key-save-delay': 1_000_000 };
  await using cluster = await startCluster(3, 0, { clock: 'manual', seed: 1, version: '8.8', config });
  const [source, target] = [cluster.nodeForKey('b'), cluster.nodeForKey('a')];
  const status = async () => String(await source.command('CLUSTER', 'MIGRATION', 'STATUS', 'ALL'));
  await source.command('SET', 'b', 1);
  await target.command('CLUSTER', 'MIGRATION', 'IMPORT', 3300, 3300);
  await cluster.advance(500);
  target.blackhole();
  await cluster.advance('10s');
  expect(await status()).toContain('state,send-stream');
  await cluster.advance('2s');
  expect(await status()).toContain('Main channel - Connection timeout (state: send-stream');
});
