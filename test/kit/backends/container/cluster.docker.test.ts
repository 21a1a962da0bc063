import { expect, it } from 'vitest';
import { failure, startFor } from '../../testkit/testkit.js';
import { behavesAsCluster } from '../on-every-engine.js';
import { describeInContainer, engine } from './in-container.js';

/** These tests need faults between nodes, which a container refuses. */
const without = [
  'aborts a migration whose promoted source',
  'injects client and bus faults',
  "freezes a node's view",
];

describeInContainer('a cluster', { without }, () => {
  behavesAsCluster(engine);

  it('refuses the drill of a lost host before any call', async () => {
    const cluster = await startFor({ engine, masters: 1, replicas: 0 });
    await expect(cluster.drill('host-loss', () => expect.unreachable())).rejects.toMatchObject(
      failure('UNSUPPORTED', "Use 'freeze'"),
    );
  });
});
