import { describe, expect, it } from 'vitest';
import { type Cluster, type ClusterOptions, startCluster } from '../../src/index.js';

/** A paused migration of the slot of `{a}`, with one key on each side. */
async function pausedMigration(options: ClusterOptions) {
  const cluster = await startCluster({ clock: 'manual', seed: 1, ...options });
  await cluster.nodeForKey('a').command('SET', '{a}old', 'here');
  const migration = await cluster.migrateSlot({ key: 'a', to: cluster.nodeForSlot(0), pauseAt: 'migrating' });
  await migration.target.command('ASKING');
  await migration.target.command('SET', '{a}order', 'paid');
  await cluster.waitFor('in-sync');
  return { cluster, migration, [Symbol.asyncDispose]: () => cluster.stop() };
}

const listed = (cluster: Cluster) => cluster.lostWrites().map(({ keys, reason }) => `${keys} ${reason}`);

describe('lostWrites() after a failover in a paused migration', () => {
  it.each([
    ['source', 'crash'],
    ['source', 'graceful'],
    ['target', 'crash'],
  ] as const)('lists the keys on the target if the %s is replaced (%s)', async (side, mode) => {
    await using paused = await pausedMigration({ version: '8.8' });
    const { cluster, migration } = paused;
    await cluster.failover(migration[side], { mode, oldMaster: 'replica' });
    expect(listed(cluster)).toEqual(['{a}order stranded']);
  });

  it('drops them when the migration is opened again', async () => {
    await using paused = await pausedMigration({ version: '8.8' });
    const { cluster, migration } = paused;
    const { promoted } = await cluster.failover(migration.source, { mode: 'crash' });
    expect(await promoted.command('GET', '{a}order')).toBeNull();
    await promoted.command('CLUSTER', 'SETSLOT', migration.slot, 'MIGRATING', migration.target.id);
    expect(listed(cluster)).toEqual([]);
  });

  it.each(['source', 'target'] as const)(
    'lists none on Valkey, whose replicas of the %s know the migration',
    async (side) => {
      await using paused = await pausedMigration({ version: 'valkey-9.0' });
      await paused.cluster.failover(paused.migration[side], { mode: 'crash' });
      expect(listed(paused.cluster)).toEqual([]);
    },
  );
});
