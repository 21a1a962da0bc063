/** Slot migrations whose source or target is replaced or goes silent. */
import { describe, expect, it } from 'vitest';
import type { ClusterOptions, TestNode } from '../../../src/index.js';
import { startWithManualClock } from '../testkit/testkit.js';

async function start(options: ClusterOptions) {
  const cluster = await startWithManualClock({ masters: 3, replicas: 1, nodeTimeout: 3000, ...options });
  const source = cluster.nodeForKey('b');
  const target = cluster.nodeForKey('c');
  await source.command('MSET', '{b}1', 1, '{b}2', 2);
  await cluster.waitFor('in-sync');
  return { cluster, source, target, route: { key: 'b', to: target } };
}

describe('abort() returns the keys', () => {
  it.each(['source', 'target'] as const)('after the %s has failed over and back', async (end) => {
    const { cluster, source, route } = await start({});
    const move = await cluster.migrateSlot({ ...route, pauseAt: { keys: 1 } });
    await cluster.failover(move[end]);
    await cluster.failover(move[end]);
    await move.abort();
    await cluster.waitFor('ok');
    expect(await source.command('DBSIZE')).toBe(2);
  });

  it.each(['7.0', '7.2', '8.8', 'valkey-9.0'] as const)(
    'after a new node has replaced the source on %s',
    async (version) => {
      const { cluster, source, route } = await start({ version });
      const move = await cluster.migrateSlot({ ...route, pauseAt: { keys: 1 } });
      const added = await cluster.addNode({ replicaOf: source });
      await cluster.failover(added);
      await cluster.removeNode(source);
      await move.abort();
      await cluster.waitFor('ok');
      expect(await added.command('DBSIZE')).toBe(2);
    },
  );
});

it.each(['source', 'target'] as const)(
  "abort() right after a failover on Valkey clears the slot's migration state on the former %s",
  async (end) => {
    const { cluster, route } = await start({ version: 'valkey-9.0' });
    const move = await cluster.migrateSlot({ ...route, pauseAt: { keys: 1 } });
    await cluster.failover(move[end]);
    await move.abort();
    await cluster.advance('10s');
    expect(await move[end].command('CLUSTER', 'NODES')).not.toContain('[');
  },
);

describe('an atomic migration', () => {
  it("pauses in 'stream-eof' before the target takes the slot", async () => {
    const { cluster, source, target, route } = await start({ version: '8.8' });
    const move = await cluster.migrateSlot({ ...route, how: 'atomic', pauseAt: 'stream-eof' });
    await cluster.advance('1s');
    expect(move.state).toBe('stream-eof');
    expect(cluster.nodeForKey('b')).toBe(source);
    await move.continue();
    expect(await target.command('DBSIZE')).toBe(2);
  });

  it('stays in the handshake with a frozen source that has been replaced', async () => {
    const { cluster, source, target } = await start({ version: '8.8' });
    source.pause();
    await target.command('CLUSTER', 'MIGRATION', 'IMPORT', 3300, 3300);
    await cluster.advance('90s');
    expect(await target.command('DBSIZE')).toBe(0);
    source.resume();
    await cluster.advance('10s');
    expect(await target.command('DBSIZE')).toBe(2);
  });

  it.each(['rescheduled', 'partitioned'])(
    'is retried after repl-timeout if the source is %s',
    async (fate) => {
      const { cluster, source, target, route } = await start({ version: '8.8', ownAddresses: true });
      const move = await cluster.migrateSlot({ ...route, how: 'atomic', pauseAt: 'handoff' });
      if (fate === 'rescheduled') await cluster.reschedule(source, { data: 'kept' });
      else await cluster.failover(source, { mode: 'takeover', oldMaster: 'partitioned' });
      const startMs = cluster.now();
      await move.continue();
      expect(cluster.now() - startMs).toBeGreaterThan(59_000);
      expect(await target.command('DBSIZE')).toBe(2);
    },
  );

  it.each([true, false])('is retried when connecting times out (ownAddresses: %s)', async (ownAddresses) => {
    const { cluster, source, target, route } = await start({ version: '8.8', ownAddresses });
    source.blackhole();
    const startMs = cluster.now();
    await cluster.migrateSlot({ ...route, how: 'atomic' });
    expect(cluster.now() - startMs).toBeGreaterThan(120_000);
    expect(await target.command('DBSIZE')).toBe(2);
  });

  it.each(['8.8', 'valkey-9.0'] as const)(
    'ignores pauseReplication() of a promoted replica on %s',
    async (version) => {
      const { cluster, source, target, route } = await start({ version });
      source.replicas[0]!.pauseReplication();
      const { promoted } = await cluster.failover(source, { mode: 'crash' });
      await cluster.migrateSlot({ ...route, how: 'atomic' });
      expect(await target.command('DBSIZE')).toBe(2);
      await cluster.migrateSlot({ key: 'b', to: promoted, how: 'atomic' });
      expect(await promoted.command('DBSIZE')).toBe(2);
    },
  );
});

it.each(['source', 'target'] as const)(
  'a second abort() cleans up the %s, which was paused during the first',
  async (end) => {
    const { cluster, source, route } = await start({});
    const migration = await cluster.migrateSlot({ ...route, pauseAt: { keys: 1 } });
    migration[end].pause();
    await migration.abort();
    migration[end].resume();
    await migration.abort();
    expect(await source.command('MGET', '{b}1', '{b}2')).toEqual(['1', '2']);
    expect(await migration[end].command('CLUSTER', 'NODES')).not.toContain('[');
    expect(cluster.lostWrites()).toEqual([]);
  },
);

describe('lostWrites() after the promoted source has kept a migrated key', () => {
  async function duplicate(...later: string[]) {
    const { cluster, source, target, route } = await start({});
    const move = await cluster.migrateSlot({ ...route, pauseAt: 'migrating' });
    source.replicas[0]!.pauseReplication();
    await move.step();
    for (const text of later) {
      await target.command('ASKING');
      await target.command('APPEND', '{b}1', text);
    }
    await cluster.failover(source, { mode: 'crash' });
    return { cluster, target, slot: move.slot };
  }

  it('lists nothing when the target takes the slot', async () => {
    const { cluster, target, slot } = await duplicate();
    await target.command('CLUSTER', 'SETSLOT', slot, 'NODE', target.id);
    await cluster.advance('5s');
    expect(await target.command('MGET', '{b}1', '{b}2')).toEqual(['1', '2']);
    expect(cluster.lostWrites()).toEqual([]);
  });

  it('lists only what was written after the migration', async () => {
    const { cluster } = await duplicate('more');
    expect(cluster.lostWrites()).toMatchObject([{ command: 'APPEND' }]);
  });
});

describe('a replica that is cut off until just after a failover', () => {
  async function failOverWithoutOneReplica(
    version: NonNullable<ClusterOptions['version']>,
    end: 'source' | 'target',
  ) {
    const { cluster, route } = await start({
      version,
      replicas: 2,
      nodeTimeout: 15_000,
      ownAddresses: true,
      seed: 1,
    });
    const move = await cluster.migrateSlot({ ...route, pauseAt: { keys: 1 } });
    const [late, winner] = move[end].replicas as [TestNode, TestNode];
    cluster.isolate(late);
    await move[end].kill();
    await cluster.waitFor(() => winner.role === 'master');
    cluster.heal();
    await cluster.advance('20s');
    return { cluster, move, late };
  }

  it.each([
    ['valkey-8.1', 'master'],
    ['valkey-9.0', 'master'],
    ['valkey-9.1', 'replica'],
  ] as const)('on %s ends as a %s without slots', async (version, role) => {
    const { late } = await failOverWithoutOneReplica(version, 'target');
    expect([late.role, late.slots]).toEqual([role, []]);
  });

  it('strands the migrated keys, because the source redirects clients to this replica', async () => {
    const { cluster, move } = await failOverWithoutOneReplica('valkey-8.1', 'target');
    expect(cluster.lostWrites()).toMatchObject([{ keys: move.movedKeys, reason: 'stranded' }]);
  });

  it.each(['source', 'target'] as const)("is not mistaken for the migration's %s by abort()", async (end) => {
    const { cluster, move, late } = await failOverWithoutOneReplica('valkey-8.1', end);
    expect(late.role).toBe('master');
    await move.abort();
    expect(await cluster.nodeForKey('b').command('MGET', '{b}1', '{b}2')).toEqual(['1', '2']);
    expect(cluster.lostWrites()).toEqual([]);
  });
});

it('rollingReplace() follows a failover beside a replica whose replication link is cut', async () => {
  const { cluster, source } = await start({ replicas: 2, nodeTimeout: 15_000 });
  cluster.isolate(source.replicas[0] as TestNode, { scope: 'replication' });
  await cluster.failover(source);
  expect(await cluster.rollingReplace()).toHaveLength(9);
  expect(await cluster.nodeForKey('b').command('DBSIZE')).toBe(2);
});
