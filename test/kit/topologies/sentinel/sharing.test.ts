import { expect, it } from 'vitest';
import {
  connectCluster,
  connectSentinel,
  type RemoteSentinelNode,
  shareCluster,
  startSentinel,
  startServer,
} from '../../../../src/index.js';

it('connectSentinel() shows the state of a shared group, and can inject faults into its Sentinels', async () => {
  await using group = await startSentinel({ clock: 'manual', name: 'orders', downAfter: '2s' });
  await using shared = await connectSentinel((await shareCluster(group)).address);
  const [sentinel] = shared.sentinels as [RemoteSentinelNode];
  expect(String(shared)).toBe(String(group));
  expect([shared.name, sentinel.role, shared.node(sentinel.port)]).toEqual(['orders', 'sentinel', sentinel]);
  expect(shared.sentinels).toEqual(group.sentinels.map(({ address }) => expect.objectContaining(address)));

  await shared.isolate(sentinel);
  const to = shared.nodes[2]!;
  const { promoted, partition } = await shared.failover({ to, mode: 'crash', oldMaster: 'partitioned' });
  expect([promoted, shared.primary, group.primary.name]).toEqual([to, to, to.name]);
  const named = () => sentinel.command('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'orders');
  expect(await named()).toContain(String(shared.nodes[0]?.port));
  await partition?.heal();
  await shared.heal();
  await shared.waitFor('ok');
  expect(await named()).toContain(String(to.port));
});

it('a shared group restarts a killed Sentinel for the next holder of the lease', async () => {
  await using group = await startSentinel({ clock: 'manual' });
  const { address } = await shareCluster(group);
  await using first = await connectSentinel(address);
  await using second = await connectSentinel(address);
  await first.exclusive();
  await expect(second.sentinels[0]?.kill()).rejects.toMatchObject({ code: 'IN_USE' });
  await first.sentinels[0]?.kill();
  await first.close();
  await second.acquire('exclusive', 'keep');
  expect(second.sentinels[0]?.state).toBe('running');
});

it('connectCluster() and connectSentinel() name the right function when given another kind of deployment', async () => {
  await using group = await startSentinel({ clock: 'manual', replicas: 0, sentinels: 1 });
  await using server = await startServer();
  await expect(connectCluster((await shareCluster(group)).address)).rejects.toThrow('use connectSentinel()');
  await expect(connectSentinel((await shareCluster(server)).address)).rejects.toThrow('use connectServer()');
});
