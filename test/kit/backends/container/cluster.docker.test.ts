import { expect, it } from 'vitest';
import { errorMatching, startTestCluster } from '../../components/testkit.js';
import { defineClusterTests } from '../on-every-engine.js';
import { describeInContainer, engine } from './in-container.js';

/** These tests need faults between nodes, which a container refuses. */
const without = [
  'abort() ends a migration whose source has failed over',
  "inject() fails a client's command, and a partition",
  'staleView() keeps a real node',
];

describeInContainer('a cluster', { without }, () => {
  defineClusterTests(engine);

  it("refuses the drill 'host-loss' before it calls the code under test", async () => {
    const cluster = await startTestCluster({ engine, masters: 1, replicas: 0 });
    await expect(cluster.drill('host-loss', () => expect.unreachable())).rejects.toMatchObject(
      errorMatching('UNSUPPORTED', "Use 'freeze'"),
    );
  });
});
