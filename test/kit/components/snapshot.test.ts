/** snapshot() and restore() bring the data back, wherever their slots have moved since. */
import { expect, it } from 'vitest';
import { type Cluster, connectCluster, keyForSlot, shareCluster } from '../../../src/index.js';
import { errorMatching, startWithManualClock } from './testkit.js';

const LIBRARY = "#!lua name=lib\nredis.register_function('answer', function() return 42 end)";

/** One key of each type, in slots all over the cluster. */
const SEED: readonly (readonly [slot: number, ...command: string[]])[] = [
  [1, 'SET', 'KEY', 'größe'],
  [3000, 'RPUSH', 'KEY', 'a', 'b'],
  [6000, 'SADD', 'KEY', '1', '2', 'three'],
  [9000, 'ZADD', 'KEY', '1.5', 'one'],
  [12_000, 'HSET', 'KEY', 'field', 'value'],
  [16_000, 'XADD', 'KEY', '5-1', 'field', 'value'],
];

async function fill(cluster: Cluster): Promise<void> {
  for (const [slot, ...command] of SEED)
    await cluster
      .nodeForSlot(slot)
      .command(...(command.map((word) => (word === 'KEY' ? keyForSlot(slot) : word)) as [string]));
  for (const node of cluster.masters) await node.command('FUNCTION', 'LOAD', 'REPLACE', LIBRARY);
  await cluster.nodeForSlot(1).command('PEXPIRE', keyForSlot(1), 60_000);
}

async function contentOf(cluster: Cluster): Promise<unknown[]> {
  const at = (slot: number, name: string, ...rest: (string | number)[]): Promise<unknown> =>
    cluster.nodeForSlot(slot).command(name, keyForSlot(slot), ...rest);
  return await Promise.all([
    at(1, 'GET'),
    at(1, 'PTTL'),
    at(3000, 'LRANGE', 0, -1),
    at(6000, 'SCARD'),
    at(9000, 'ZSCORE', 'one'),
    at(12_000, 'HGETALL'),
    at(16_000, 'XRANGE', '-', '+'),
    at(16_000, 'PTTL'),
    ...cluster.masters.map((node) => node.command('FCALL', 'answer', 0)),
  ]);
}

it('restore() restores every type, remaining TTLs and functions, on replicas too', async () => {
  const cluster = await startWithManualClock();
  await fill(cluster);
  const before = await contentOf(cluster);
  const saved = await cluster.snapshot();
  expect(before).toContain(60_000);
  await cluster.advance('1h');
  for (const node of cluster.masters) {
    await node.command('FLUSHALL');
    await node.command('FUNCTION', 'FLUSH');
  }
  await cluster.nodeForSlot(77).command('SET', keyForSlot(77), 'of a test');
  await cluster.restore(saved);
  expect(await contentOf(cluster)).toEqual(before);
  expect(await cluster.nodeForSlot(77).command('EXISTS', keyForSlot(77))).toBe(0);
  for (const replica of cluster.replicas)
    expect(await replica.command('DBSIZE')).toBe(await replica.master?.command('DBSIZE'));
  await cluster.advance('1m');
  expect(await cluster.nodeForSlot(1).command('GET', keyForSlot(1))).toBeNull();
});

it('restore() loads a snapshot from JSON into a cluster with other masters, and into a shared cluster', async () => {
  const cluster = await startWithManualClock();
  await fill(cluster);
  const before = await contentOf(cluster);
  const file = JSON.stringify(await cluster.snapshot());
  const other = await startWithManualClock({ masters: 5, replicas: 0 });
  await other.restore(JSON.parse(file));
  expect((await contentOf(other)).slice(0, 8)).toEqual(before.slice(0, 8));
  const shared = await connectCluster((await shareCluster(cluster)).address);
  await shared.flush();
  await shared.restore(JSON.parse(file));
  expect(await contentOf(cluster)).toEqual(before);
  expect((await shared.snapshot()).keys).toHaveLength(SEED.length);
  await shared.close();
});

it('restore() refuses an argument that is not a snapshot, and says what it expects', async () => {
  const cluster = await startWithManualClock({ masters: 1, replicas: 0 });
  await expect(cluster.restore({} as never)).rejects.toMatchObject(
    errorMatching('INVALID_ARGUMENT', 'the result of snapshot()'),
  );
});

it('snapshots, failovers and slot migrations work although rename-command has disabled their commands', async () => {
  const taken = ['FLUSHALL', 'KEYS', 'CONFIG', 'CLUSTER', 'DUMP', 'RESTORE', 'REPLICAOF'];
  const cluster = await startWithManualClock({
    config: { 'rename-command': [...taken.map((name) => `${name} ""`), 'SET put', 'GET SET'] },
  });
  const node = cluster.nodeForSlot(0);
  const key = keyForSlot(0);
  await expect(node.command('FLUSHALL')).rejects.toThrow("unknown command 'FLUSHALL'");
  await node.command('PUT', key, 'value');
  const saved = await cluster.snapshot();
  await cluster.flush();
  expect(await node.replicas[0]?.command('DBSIZE')).toBe(0);
  await cluster.restore(saved);
  const { promoted } = await cluster.failover(node);
  await cluster.migrateSlot({ slot: 0, to: cluster.masters.find((master) => master !== promoted)! });
  expect(await cluster.nodeForSlot(0).command('SET', key)).toBe('value');
});
