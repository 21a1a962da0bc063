/** Waiting for nodes that were just started with their nodes.conf to be one healthy cluster. */

import { RedisTestClusterError } from '../../../base/error.js';
import type { ClockController } from '../../../server/io/clock-controller.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import { TimeControl } from '../../components/time/time-control.js';
import { READY_TIMEOUT_MS } from '../../components/topology.js';

/**
 * The most nodes for which each replica broadcasts its replication offset at the start. In a larger cluster a
 * replica tells only its master, because the broadcasts could take a million messages.
 */
const MAX_ANNOUNCED = 200;

/**
 * Makes all nodes list the replicas in CLUSTER SLOTS without delay. Redis lists a replica once it has heard
 * that the replica's offset is above 0. The offset rises with the master's first replication ping. Heartbeats
 * take seconds to spread that in a small cluster, and minutes among a hundred nodes. So each replica
 * broadcasts its offset at once, as it would after a promotion.
 */
export async function announceReplicas(
  clockController: ClockController,
  nodes: readonly TestNode[],
): Promise<void> {
  const replicas = nodes.filter((node) => node.process.node.cluster?.state.myself.isReplica === true);
  let streaming = 0;
  const allStream = (): boolean => {
    while ((replicas[streaming]?.process.node.replication.offset() ?? 0) > 0) streaming++;
    const next = replicas[streaming];
    if (next !== undefined) assertReplicaAccepted(next);
    return streaming === replicas.length;
  };
  // After a timeout, the wait for 'ok' that follows reports the reason.
  if (!(await new TimeControl(clockController).advanceUntil(allStream, READY_TIMEOUT_MS))) return;
  const to = nodes.length <= MAX_ANNOUNCED ? 'all' : 'my-master';
  clockController.input(() => {
    for (const { process } of replicas) process.deliver(() => process.node.cluster?.announce(to));
  });
}

/**
 * Fails if the master has refused the replica. A replica that its master refuses retries forever, so waiting
 * does not help.
 * @throws RedisTestClusterError START_FAILED with the master's error.
 */
export function assertReplicaAccepted(replica: TestNode): void {
  const refusal = replica.isRunning ? (replica.backendNode.builtIn?.node.replication.refusal ?? null) : null;
  if (refusal === null) return;
  throw new RedisTestClusterError(
    'START_FAILED',
    `the replica ${replica.name} is refused by its master ${replica.master?.name ?? ''}: "${refusal.slice(1)}"; the directives masteruser and masterauth must name a user with the permissions +psync +replconf +ping`,
  );
}
