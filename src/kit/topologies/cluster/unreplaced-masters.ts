/** Finds the masters that are down and still own slots, and explains why no replica can take over. */

import type { ClusterState } from '../../../server/cluster/cluster-state.js';
import { isDataTooOld } from '../../../server/cluster/failover/election.js';
import { NodeFlag } from '../../../server/cluster/membership/node-flags.js';
import type { Kit } from '../../components/kit.js';
import { clusterStateOf } from '../../components/nodes/cluster-state-of.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import { explainMissingMajority } from './majority.js';
import { cutOffNodes } from './majority-side.js';

/** The masters that are stopped, paused or cut off, and whose slots no other node has taken over. */
export function unreplacedMasters(kit: Kit): TestNode[] {
  const cutOff = cutOffNodes(kit);
  const isUp = (node: TestNode): boolean => node.state === 'running' && !cutOff.has(node);
  return kit.members.filter((node) => !isUp(node) && node.slots.length > 0 && !kit.nodes.isReplaced(node));
}

/**
 * Names the obstacle of each replica and its remedy, for the unreplaced masters that have no replica which
 * could be elected. It returns nothing for a failover that only needs more time.
 */
export function electionObstacles(kit: Kit): string[] {
  // While all nodes are down, it is not a replica that keeps the cluster from recovering.
  if (!kit.members.some(({ state }) => state === 'running')) return [];
  return unreplacedMasters(kit).flatMap((master) => {
    const { replicas } = master;
    if (replicas.length === 0)
      return `The master ${master.name} has no replica that could take over. Bring it back, or give it a replica before the crash: start the cluster with replicas, and restart() a master that a failover has replaced.`;
    const lines = replicas.flatMap((replica) => {
      const obstacle = obstacleOf(kit, replica);
      return obstacle === null ? [] : `The replica ${replica.name} of ${master.name} ${obstacle}`;
    });
    return lines.length === replicas.length ? lines : [];
  });
}

/** Why the replica cannot be elected, as the end of a sentence and a remedy; null if it can. */
function obstacleOf(kit: Kit, replica: TestNode): string | null {
  const state = clusterStateOf(replica);
  if (state === null)
    return 'is stopped. Bring the master back, because a restarted replica must sync before it can be elected.';
  if (replica.state === 'paused') return 'is paused. Call its resume().';
  if (isCutOffFromVoters(kit, replica, state))
    return 'is cut off from the masters that would elect it. End the partition or the other fault on its links.';
  // A forced failover needs votes too.
  const orForce =
    explainMissingMajority(kit) === undefined ? ", or use failover(replica, { mode: 'force' })" : '';
  if (state.myself.hasFlag(NodeFlag.NOFAILOVER))
    return `is forbidden to fail over by cluster-replica-no-failover. Set that to no${orForce}.`;
  if (!isDataTooOld(state, state.host.nowMs())) return null;
  const { replication } = state.host;
  if (!replication.isMasterLinkUp() && replication.masterLinkDownSinceMs() === 0)
    return "has never synced with it since its own start, so it cannot be elected. After restart() or addNode(), await waitFor('ok') before the next crash: waitFor('in-sync') does not wait for a former master to rejoin.";
  return `is too stale to be elected: its replication link has been down for longer than cluster-replica-validity-factor allows. Set that to 0${orForce}.`;
}

/** Whether enough masters are running to elect the replica, but faults keep it from a majority of them. */
function isCutOffFromVoters({ members, links }: Kit, replica: TestNode, view: ClusterState): boolean {
  const needed = Math.floor(view.nodes.list.filter(({ slots }) => slots.count > 0).length / 2) + 1;
  const voters = members.filter(({ state, slots }) => state === 'running' && slots.length > 0);
  const reached = voters.filter((voter) => !links.silences('bus', voter, replica));
  return voters.length >= needed && reached.length < needed;
}
