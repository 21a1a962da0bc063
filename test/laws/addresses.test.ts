import { expect, it } from 'vitest';
import { errorMatching, startWithManualClock } from '../kit/components/testkit.js';
import { connectInMemory } from './wire.js';

const mapAddresses = (_node, index) => `node-${index}.invalid:6379`;

it("mapAddresses never gives a removed node's address to a new node before reset()", async () => {
  const cluster = await startWithManualClock({ masters: 1, replicas: 2, mapAddresses });
  const indexes = () => Object.keys(cluster.natMap).map((address) => Number(address[5]));
  await cluster.removeNode(cluster.nodes[1]);
  await cluster.addNode();
  expect(indexes()).toEqual([0, 2, 3]);
  await cluster.reset();
  await cluster.addNode();
  expect(indexes()).toEqual([0, 1, 2, 3]);
});

it('maintenance notifications and injected MOVED replies use the addresses from mapAddresses', async () => {
  const cluster = await startWithManualClock({ replicas: 0, mapAddresses });
  const [from, to] = cluster.nodes;
  cluster.offerMaintenanceNotices();
  const client = connectInMemory(cluster, from);
  await client('HELLO 3', 'CLIENT MAINT_NOTIFICATIONS ON');
  from.push({ notice: 'SMIGRATED', moves: [{ from, to, slots: 1 }] });
  expect(await client()).toContain('node-0.invalid:6379 $19 node-1.invalid:6379');
  from.inject({ moved: to });
  expect(await client('GET b')).toBe('-MOVED 3300 node-1.invalid:6379');
});

it("addNode() spreads a shard's nodes over the zones, and a node keeps its zone when its address changes", async () => {
  const cluster = await startWithManualClock({
    version: 'valkey-9.1',
    masters: 2,
    replicas: 0,
    zones: ['a', 'b', 'c'],
  });
  const [, master] = cluster.masters;
  const replica = await cluster.addNode({ replicaOf: master });
  await cluster.addNode({ replicaOf: master });
  await cluster.addNode({ zone: 'süd' });
  await cluster.changeAddress(replica);
  await master.kill();
  expect(cluster.nodes.map(({ zone }) => zone)).toEqual(['a', 'b', 'c', 'a', 'süd']);
  expect(await replica.command('CONFIG', 'GET', 'availability-zone')).toEqual(['availability-zone', 'c']);
  await cluster.reset();
  expect((await cluster.addNode({ replicaOf: master })).zone).toBe('c');
});

it.each([
  ['RDB format version 13', { version: '8.6' }, { version: 'valkey-9.1' }],
  ['zone needs Valkey', {}, { zone: 'a' }],
  ['zone conflicts', { version: 'valkey-9.1', config: { 'availability-zone': 'b' } }, { zone: 'a' }],
  ['cluster-databases', { version: 'valkey-9.1', config: { 'cluster-databases': 2 } }, { version: '7.2' }],
  ['another node has that address', { mapAddresses: () => 'same.invalid:1' }, {}],
])('addNode() is refused and adds nothing: %s', async (reason, options, node) => {
  const cluster = await startWithManualClock({ masters: 1, replicas: 0, ...options });
  await expect(cluster.addNode({ replicaOf: cluster.nodes[0], ...node })).rejects.toMatchObject(
    errorMatching('INVALID_ARGUMENT', reason),
  );
  expect(cluster.nodes).toHaveLength(1);
});
