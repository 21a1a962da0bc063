/** Waits until the nodes are ready for a drill, or have got over its outage. */

import { TOPOLOGIES } from '../api/topologies.js';
import type { Kit } from '../kit/components/kit.js';
import type { TestNode } from '../kit/components/nodes/test-node.js';
import { untilOkApartFromLag } from '../kit/topologies/cluster/moves/settling.js';
import { hasReplicationFault } from '../kit/topologies/replication.js';
import { promotionLimitMs } from '../kit/topologies/sentinel/sentinel-failover.js';
import type { SentinelTopology } from '../kit/topologies/sentinel/sentinel-topology.js';

/** How long the nodes get, in addition to the time for their elections. */
const LIMIT_MS = 120_000;
/** How many node timeouts the elections of a cluster may take. */
const ELECTION_TIMEOUTS = 8;

/** Like waitFor('ok'), except that a replica need not catch up while a fault keeps it behind, such as its own host loss. */
export async function untilOk(kit: Kit): Promise<void> {
  const { topology, links, nodes, time } = kit;
  const timeout = LIMIT_MS + electionMs(kit);
  const mayLag = (replica: TestNode): boolean => hasReplicationFault(links, replica);
  const problem = (): string | null => topology.problem('ok', mayLag);
  if (TOPOLOGIES[topology.kind].hasClusterMode) await untilOkApartFromLag(kit, { timeout });
  else if (!nodes.replicas.some(mayLag)) await time.waitFor('ok', { timeout });
  else
    await time.waitFor(
      () => problem() === null,
      { timeout, what: 'the nodes to be ok' },
      () => problem() ?? undefined,
    );
}

function electionMs({ topology }: Kit): number {
  // Without a running Sentinel, the limit of a promotion is negative.
  if (TOPOLOGIES[topology.kind].hasSentinels)
    return Math.max(0, promotionLimitMs(topology as SentinelTopology));
  const running = topology.dataNodes.find(({ isRunning }) => isRunning);
  return running === undefined ? 0 : ELECTION_TIMEOUTS * (topology.failureDetection?.(running).ms ?? 0);
}
