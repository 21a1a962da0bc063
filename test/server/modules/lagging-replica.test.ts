/** Queries between shards have connections of their own, which are not the replication stream. */
import { expect, it } from 'vitest';
import { startCluster } from '../../../src/index.js';
import { OPTIONS, run } from './search/support.js';

const COUNT = 'FT.AGGREGATE shop * GROUPBY 0 REDUCE COUNT 0 AS count';

it.each(['lag', 'pauseReplication'])('%s() delays no query, also after a promotion', async (fault) => {
  await using cluster = await startCluster(3, 1, { ...OPTIONS, modules: true });
  const master = cluster.nodeForKey('a');
  const other = cluster.nodeForKey('b');
  const replica = master.replicas[0]!;
  await run(master, 'FT.CREATE shop SCHEMA n NUMERIC');
  await run(master, 'TS.ADD {a}series 1 1 LABELS room hall');
  await run(other, 'HSET b n 1');
  await cluster.waitFor('in-sync');

  using _fault = fault === 'lag' ? replica.lag('1m') : replica.pauseReplication();
  await run(master, 'HSET a n 2');
  expect(await run(replica, COUNT)).toEqual([1, ['count', '2']]);

  await run(replica, 'CLUSTER FAILOVER TAKEOVER');
  await cluster.advance('2s');
  // The promoted replica never got the second document.
  expect(await run(other, COUNT)).toEqual([1, ['count', '1']]);
  for (const node of cluster.masters) await run(node, 'timeseries.REFRESHCLUSTER');
  expect(await run(other, 'TS.QUERYINDEX room=hall')).toEqual(['{a}series']);

  using _delay = cluster.delayMessages('2s', { to: replica, scope: 'replication' });
  const late = run(other, COUNT);
  await cluster.advance('1s');
  expect(await late).toEqual([0]);
});
