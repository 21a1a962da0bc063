/** Explains a failover that cannot happen, because too few masters are left to vote for a replica. */

import type { Kit } from '../../components/kit.js';
import { clusterStateOf } from '../../components/nodes/cluster-state-of.js';
import type { TestNode } from '../../components/nodes/test-node.js';

/**
 * Explains that too few masters can vote in a failover. Undefined if some running replica reaches a majority
 * of the masters that have slots, or if no replica is running.
 */
export function explainMissingMajority({ members, links }: Kit): string | undefined {
  const running = members.filter(({ state }) => state === 'running');
  const replicas = running.filter(({ role }) => role === 'replica');
  const voters = running.filter(({ slots }) => slots.length > 0);
  const shardsSeenBy = (replica: TestNode): number =>
    clusterStateOf(replica)?.nodes.list.filter(({ slots }) => slots.count > 0).length ?? 0;
  const votesFor = (replica: TestNode): number =>
    voters.filter((voter) => !links.silences('bus', voter, replica)).length;
  const shards = Math.max(0, ...replicas.map(shardsSeenBy));
  const votes = Math.max(0, ...replicas.map(votesFor));
  const needed = Math.floor(shards / 2) + 1;
  if (shards === 0 || votes >= needed) return undefined;
  const remedy = shards < 3 ? 'Start at least 3 masters that have slots' : 'Bring a master back';
  return `No replica can be elected: a failover needs a majority of the masters (${needed} of ${shards}), and ${votes} can vote. ${remedy}, or use failover(replica, { mode: 'takeover' }), which needs no votes.`;
}
