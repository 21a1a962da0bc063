import { expect, it } from 'vitest';
import { errorMatching, startTestCluster } from '../../testkit/testkit.js';
import { defineClusterTests } from '../on-every-engine.js';
import { describeInContainer, engine } from './in-container.js';

/** These tests need faults between nodes, which a container refuses. */
const without = [
  'aborts a migration whose promoted source',
  'injects client and bus faults',
  "freezes a node's view",
];

describeInContainer('a cluster', { without }, () => {
  defineClusterTests(engine);

  it('refuses the drill of a lost host before any call', async () => {
    const cluster = await startTestCluster({ engine, masters: 1, replicas: 0 });
    await expect(cluster.drill('host-loss', () => expect.unreachable())).rejects.toMatchObject(
      errorMatching('UNSUPPORTED', "Use 'freeze'"),
    );
  });
});
