/** Options that earlier releases tolerated are still accepted. */
import { expect, it } from 'vitest';
import { connectCluster, shareCluster, startCluster } from '../../src/index.js';
import { planRuns } from '../../src/simulation/simulation-options.js';

it('a range of seeds may have other fields', () => {
  const seeds = { from: 7, count: 2, label: 'nightly' };
  expect(planRuns({ seeds })).toEqual(planRuns({ seeds: [7, 8] }));
});

it('a connection may be given a number as its name', async () => {
  await using cluster = await startCluster(1, 0);
  const { address } = await shareCluster(cluster);
  await using remote = await connectCluster(address, { name: 3 as never });
  expect(remote.seeds).toEqual(cluster.seeds);
});
