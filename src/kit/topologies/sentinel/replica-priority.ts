/** Steers which replica the Sentinels promote, as an operator would: with `replica-priority`, of which the lowest above 0 wins. */
import type { Kit } from '../../components/kit.js';
import { pipelineOnNode, runOnNode } from '../../components/nodes/admin-commands.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import { replicaPriorityOf } from '../replication.js';
import { rediscoveryMs } from './rediscovery.js';
import type { SentinelTopology } from './sentinel-topology.js';

/** The timeout for the Sentinels to see a new priority. They ask for INFO every ten seconds. */
const NOTICE_MS = 25_000;

/** Runs `work` while the Sentinels prefer `wanted` to its rivals, and then restores the priorities. */
export async function withPreferredReplica(
  kit: Kit<SentinelTopology>,
  wanted: TestNode,
  rivals: readonly TestNode[],
  work: () => Promise<void>,
): Promise<void> {
  const { topology, time, clockController, links } = kit;
  const changes = [wanted, ...rivals.filter((node) => replicaPriorityOf(node) === 1)].map((node) => ({
    node,
    before: replicaPriorityOf(node),
    meanwhile: node === wanted ? 1 : 2,
  }));
  const hasNoticed = (sentinel: TestNode): boolean =>
    sentinel.state !== 'running' ||
    changes.every(
      ({ node, meanwhile }) =>
        links.silences('replication', sentinel, node) ||
        topology.viewOf(sentinel)?.peerAt(node.backendNode.addressForNodes.port)?.priority === meanwhile,
    );
  // Wait longer if a failover is still in progress, because until its end a Sentinel does not list the old
  // primary as a replica.
  const isBusy = topology.sentinels.some((node) => topology.viewOf(node)?.isFailingOver === true);
  const busyMs = isBusy ? topology.shape.failoverTimeoutMs : 0;
  try {
    for (const { node, meanwhile } of changes)
      await runOnNode(node, clockController, 'CONFIG', 'SET', 'replica-priority', meanwhile);
    await time.waitFor(() => topology.sentinels.every(hasNoticed), {
      timeout: NOTICE_MS + busyMs + rediscoveryMs(kit, [wanted, ...rivals]),
      what: `the Sentinels to see the replica-priority of ${wanted.name}`,
    });
    await work();
  } finally {
    // CONFIG REWRITE is needed, because the Sentinels have made the nodes save the temporary priorities.
    for (const { node, before } of changes)
      if (node.state === 'running')
        await pipelineOnNode(node, clockController, [
          ['CONFIG', 'SET', 'replica-priority', before],
          ['CONFIG', 'REWRITE'],
        ]);
  }
}
