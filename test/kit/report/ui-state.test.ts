/** The state that the web UI and reports get during an outage. */
import { expect, it } from 'vitest';
import { type Cluster, keyForSlot, type TestNode } from '../../../src/index.js';
import { ApiSession } from '../../../src/kit/control/http/api-session.js';
import type { UiState } from '../../../src/kit/report/ui-state.js';
import { startWithManualClock } from '../components/testkit.js';

const stateOf = async (cluster: Cluster) => (await new ApiSession(cluster).call('picture', {})) as UiState;
const shardsOf = async (cluster: Cluster) => (await stateOf(cluster)).nodes.map(({ shard }) => shard);

it('the web UI counts the keys of a frozen master once after it has been replaced', async () => {
  const cluster = await startWithManualClock();
  const old = cluster.nodeForSlot(0);
  await old.command('SET', keyForSlot(0), 'value');
  await cluster.waitFor('in-sync');
  old.pause();
  await cluster.waitFor('ok');
  const { keys, nodes } = await stateOf(cluster);
  expect(keys).toMatchObject({ total: 1, fullest: [[0, 1]] });
  expect(nodes[0]).toMatchObject({ replacedBy: cluster.nodeForSlot(0).name, keys: 1, hasKeyCount: true });
});

it('the web UI keeps a replaced master in its shard when all nodes stop, and when it starts again alone', async () => {
  const cluster = await startWithManualClock();
  const before = await shardsOf(cluster);
  const { demoted } = await cluster.failover(cluster.nodeForSlot(0), { mode: 'crash' });
  for (const node of cluster.nodes) await node.kill();
  expect(await shardsOf(cluster)).toEqual(before);
  await demoted.restart();
  expect(await shardsOf(cluster)).toEqual(before);
});

it('the web UI gives a new master a shard of its own, and moves a replica to the shard of its new master', async () => {
  const cluster = await startWithManualClock();
  const [first, second] = cluster.masters as [TestNode, TestNode];
  const [replica] = first.replicas as [TestNode];
  const added = await cluster.addNode();
  await replica.command('CLUSTER', 'REPLICATE', second.id);
  const { nodes } = await stateOf(cluster);
  expect(nodes.find(({ name }) => name === replica.name)?.shard).toBe(second.name);
  expect(nodes.at(-1)).toMatchObject({ shard: added.name, replacedBy: null });
});
