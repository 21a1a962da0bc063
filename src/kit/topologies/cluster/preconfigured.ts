/**
 * Starts built-in nodes as a cluster that is already formed. They begin in the state that handshakes,
 * heartbeats and the first sync would reach in about ten seconds. Replicas do synchronize, but without the
 * usual delays. The remaining state spreads by normal gossip afterwards.
 */

import type { ClusterState } from '../../../server/cluster/cluster-state.js';
import { NodeFlag } from '../../../server/cluster/membership/node-flags.js';
import {
  followMyMaster,
  initialPingOf,
  receiveInitialPings,
  skipWritableDelay,
} from '../../../server/cluster/membership/preconfigured-start.js';
import type { ClockController } from '../../../server/io/clock-controller.js';
import { applySkippedIdleTime } from '../../../server/node/lifecycle/idle.js';
import { type LinkedNode, linkAllNodes } from '../../../server/virtual-network/lazy-links.js';
import type { NodeProcess } from '../../../server/virtual-network/node-process.js';
import { reseedForStart } from '../../components/time/seeded-run.js';
import { syncReplicasNow } from '../replication.js';

/**
 * Starts all nodes as a formed cluster.
 * @param startTimeMs the virtual time at which the user gets the cluster; the nodes are idle until then. Null
 * for right away.
 */
export function startAsFormedCluster(
  clockController: ClockController,
  processes: readonly NodeProcess[],
  startTimeMs: number | null,
): void {
  let members: readonly LinkedNode[] = [];
  clockController.input(() => {
    reseedForStart(clockController, processes);
    for (const process of processes) process.start();
    members = processes.map((process) => ({ process, state: stateOf(process) }));
    linkAllNodes(members);
    for (const { process, state } of members) {
      process.deliver(() => {
        skipWritableDelay(state);
        followMyMaster(state);
      });
    }
  });

  syncReplicasNow(clockController, processes);

  // Give the replicas an offset above 0, as their master's first ping does, so that CLUSTER SLOTS lists them.
  if (startTimeMs === null) clockController.input(() => pingReplicas(processes));
  else skipIdleUntil(clockController, processes, startTimeMs);
  clockController.input(() => {
    const introductions = new Map(members.map(({ state }) => [state.myself.id, initialPingOf(state)]));
    for (const { process, state } of members)
      process.deliver(() => receiveInitialPings(state, introductions));
  });
}

/**
 * Keeps spare replicas from migrating to the masters that start without any. Redis spares a master whose line in nodes.conf
 * precedes all replicas, as each does at the start. Built-in nodes read the file regardless of its order, because Redis
 * writes it in a random one, so that after a restart such a master usually attracts a replica.
 */
export function keepReplicasInPlace(processes: readonly NodeProcess[]): void {
  for (const process of processes.filter(({ isRunning }) => isRunning))
    for (const node of stateOf(process).nodes.list)
      if (node.replicas.length === 0) node.flags &= ~NodeFlag.MIGRATE_TO;
}

/** Skips the clock forward to `timeMs`, unless an event is due before then. */
export function skipIdleUntil(
  clockController: ClockController,
  processes: readonly NodeProcess[],
  timeMs: number,
): void {
  const restMs = timeMs - clockController.clock.nowMs();
  if (restMs <= 0 || clockController.clock.nextEventMs <= timeMs) return;
  const nodes = processes.map(({ node }) => node);
  clockController.skip(restMs, () => applySkippedIdleTime(nodes, restMs));
}

/**
 * Advances the replication offsets as if each master had sent one ping. It does nothing if a replica is not
 * in sync yet.
 */
function pingReplicas(processes: readonly NodeProcess[]): void {
  if (processes.some(({ node }) => node.isReplica && !node.replication.isMasterLinkUp())) return;
  for (const process of processes) {
    const { replication } = process.node;
    if (replication.isReplica || replication.replicas.length > 0)
      process.deliver(() => replication.skipHeartbeats(0, { count: 1, lastAgoMs: 0 }));
  }
}

function stateOf({ node }: NodeProcess): ClusterState {
  if (node.cluster === null) throw new Error('a node of a cluster has no cluster');
  return node.cluster.state;
}
