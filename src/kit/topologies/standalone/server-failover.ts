/** Promotes a replica of a standalone server with the commands that an operator would use. */

import { assertNotCancelled } from '../../../api/calls/cancellation.js';
import type { FailoverMode, FailoverResultOf } from '../../../api/types/topology.js';
import { throwInvalidArgument } from '../../../base/arguments.js';
import type { Partition } from '../../components/faults/link-faults.js';
import type { Kit } from '../../components/kit.js';
import { runOnNode } from '../../components/nodes/admin-commands.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { DeploymentTime } from '../../components/time/time.js';
import type { ServerFailoverOptions } from '../../components/types.js';
import { bestFailoverCandidates, followsOldAddress, isLaggingByFault, syncProblem } from '../replication.js';
import type { StandaloneTopology } from './standalone-topology.js';

const CALL = 'failover()';
/** How long a graceful failover waits for the replica to catch up. */
const CATCH_UP_MS = 30_000;
/** How long the other nodes get to resynchronize. Those behind a fault are not waited for. */
const RESYNC_MS = 15_000;

export async function failOverServer(
  kit: Kit<StandaloneTopology>,
  options: ServerFailoverOptions,
): Promise<FailoverResultOf<TestNode, Partition>> {
  const { topology, time, links, members } = kit;
  await time.settle();
  assertNotCancelled();
  const demoted = topology.primary;
  const likelyMode = options.mode ?? (demoted.state === 'running' ? 'graceful' : 'force');
  const promoted = candidateOf(kit, options.to, likelyMode);
  const isReachable =
    demoted.state === 'running' &&
    !links.separates('replication', demoted, promoted) &&
    !followsOldAddress(kit, promoted);
  const mode = options.mode ?? (isReachable ? 'graceful' : 'force');
  const oldMaster = options.oldMaster ?? (mode === 'crash' || !demoted.isRunning ? 'dead' : 'replica');
  if (mode === 'graceful' && oldMaster === 'partitioned')
    throwInvalidArgument(
      CALL,
      "a graceful failover cannot have oldMaster: 'partitioned'. Use mode: 'force'.",
    );
  if (mode === 'graceful' && !isReachable)
    throwInvalidArgument(CALL, "a graceful failover needs a running, reachable primary. Use mode: 'force'.");

  const startMs = time.now();
  const partition = oldMaster === 'partitioned' ? links.partition(CALL, [demoted], undefined, {}) : null;
  if (mode === 'graceful') await handOver(kit, demoted, promoted);
  if (oldMaster === 'dead' || (mode === 'crash' && partition === null)) await demoted.kill();
  if (mode !== 'graceful') await topology.promote(promoted);
  if (oldMaster === 'replica' && !demoted.isRunning) await demoted.restart();
  const canSync = (node: TestNode): boolean => node.master === promoted && !isLaggingByFault(links, node);
  await time.runUntil(() => syncProblem(members.filter(canSync)) === null, { timeout: RESYNC_MS });
  return { promoted, demoted, ms: time.now() - startMs, partition };
}

/**
 * Runs a graceful failover. Writes wait until the replica has everything, and are then answered with
 * READONLY.
 */
async function handOver(
  { clockController, time, topology }: Kit<StandaloneTopology>,
  primary: TestNode,
  replica: TestNode,
): Promise<void> {
  await runOnNode(primary, clockController, 'CLIENT', 'PAUSE', 2 * CATCH_UP_MS, 'WRITE');
  try {
    const hasPassedPause = await watchPausedOffset(time, primary, replica);
    await time.waitFor(() => syncProblem([replica]) === null || hasPassedPause(), {
      timeout: CATCH_UP_MS,
      what: `${replica.name} to catch up with the primary (mode: 'force' does not wait)`,
    });
    await topology.promote(replica);
  } finally {
    if (primary.state === 'running') await runOnNode(primary, clockController, 'CLIENT', 'UNPAUSE');
  }
}

/**
 * Returns a function that tells whether the replica has every write of a real primary under CLIENT PAUSE. A
 * real server does not report the offset of its last write. Its current offset is used instead, because only
 * pings follow during the pause.
 */
async function watchPausedOffset(
  time: DeploymentTime,
  primary: TestNode,
  replica: TestNode,
): Promise<() => boolean> {
  if (primary.backendNode.builtIn !== null) return () => false;
  await time.settle();
  const offset = primary.backendNode.node.replication.offset();
  return () => {
    const { replication } = replica.backendNode.node;
    return replication.isMasterLinkUp() && replication.offset() >= offset;
  };
}

/**
 * The replica to promote. By default it is the one with the most data, among those that no partition or old
 * address has cut off if there are any.
 */
function candidateOf(kit: Kit, wanted: TestNode | undefined, mode: FailoverMode): TestNode {
  const { members, links } = kit;
  const replicas = members.filter(({ state, role }) => state === 'running' && role === 'replica');
  if (wanted !== undefined)
    return replicas.includes(wanted)
      ? wanted
      : throwInvalidArgument(CALL, `to must be a running replica, got ${wanted}`);
  const cutOff = new Set(links.partitions.flatMap(({ sides }) => sides?.group ?? []));
  const reachable = replicas.filter((node) => !cutOff.has(node.name) && !followsOldAddress(kit, node));
  const offset = ({ backendNode }: TestNode): number => backendNode.node.replication.offset();
  const [best] = bestFailoverCandidates(links, reachable.length > 0 ? reachable : replicas, mode).toSorted(
    (one, other) => offset(other) - offset(one),
  );
  const remedy =
    members.length === 1
      ? 'Use startServer({ replicas: 1 }). For the setup entry or run, add a replica to the option server or to the Compose file.'
      : 'Restart or resume one first.';
  return best ?? throwInvalidArgument(CALL, `there is no running replica to promote. ${remedy}`);
}
