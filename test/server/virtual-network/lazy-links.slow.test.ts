/** Large clusters release their bus links after use, which must make no difference to any node. */
import { expect, it, vi } from 'vitest';
import { startClusterInMemory } from '../../../src/kit/start/start-cluster.js';
import { ProcessBusLink } from '../../../src/server/virtual-network/process-bus-link.js';

async function run() {
  await using cluster = await startClusterInMemory({
    masters: 33,
    seed: 1,
    clock: 'manual',
    startTime: 1e12,
    nodeTimeout: '4s',
  });
  await cluster.advance('1s');
  cluster.replicas[1]?.pause();
  await cluster.masters[0]?.kill();
  await cluster.advance('2s');
  cluster.replicas[1]?.resume();
  await cluster.waitFor('ok');
  const view = await cluster.masters[1]?.command('CLUSTER', 'NODES');
  return { story: [cluster.timeline(), view], connections: cluster.kit.network.connectionCount };
}

it('a failover among 66 nodes is the same with bus links opened on demand as with all links kept open', async () => {
  const releasing = await run();
  vi.spyOn(ProcessBusLink.prototype, 'isIdle', 'get').mockReturnValue(false);
  const keeping = await run();
  expect(releasing.story).toEqual(keeping.story);
  expect(releasing.connections).toBeLessThan(keeping.connections / 5);
});
