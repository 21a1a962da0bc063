/** Validates the options of failover(), and chooses the replica to promote. */

import type { FailoverMode, FailoverOptions } from '../../../../api/types/topology.js';
import { throwInvalidArgument } from '../../../../base/arguments.js';
import { timeoutOptionMs } from '../../../../base/timeout-option.js';
import { failsOverEmptyMasters } from '../../../../server/cluster/failover/election.js';
import type { Kit } from '../../../components/kit.js';
import type { TestNode } from '../../../components/nodes/test-node.js';
import { bestFailoverCandidates } from '../../replication.js';
import { stoppedNodeEntryOf, successorOfStopped } from '../stopped-nodes.js';

export interface FailoverPlan {
  readonly mode: FailoverMode;
  readonly oldMaster: 'replica' | 'dead' | 'partitioned';
  /**
   * The option `after`: the client commands that the master must run before the failover, and the real-time
   * limit for them.
   */
  readonly after:
    | (NonNullable<FailoverOptions['after']> & { readonly limitMs: number | undefined })
    | undefined;
  readonly master: TestNode;
  /** The replica that is to be promoted; null = whichever wins. */
  readonly candidate: TestNode | null;
}

const CALL = 'failover()';

/** @throws RedisTestClusterError INVALID_ARGUMENT */
export function planFailover(kit: Kit, node: TestNode, options: FailoverOptions): FailoverPlan {
  const mode = options.mode ?? 'graceful';
  const oldMaster = options.oldMaster ?? (mode === 'crash' ? 'dead' : 'replica');
  if (mode === 'graceful' && oldMaster === 'partitioned')
    throwInvalidArgument(
      CALL,
      "a graceful failover needs the old master; with oldMaster: 'partitioned' use mode: 'force'",
    );
  const master = node.role === 'master' ? node : node.master;
  if (master === null)
    return throwInvalidArgument(CALL, `${node.name} is a replica whose master is not in this cluster`);
  assertNotReplaced(kit, master);
  const needsMaster = mode === 'graceful' || mode === 'crash' || options.after !== undefined;
  if (master.state === 'paused' && needsMaster)
    throwInvalidArgument(CALL, `${master.name} is paused; resume() it first`);
  if (!master.isRunning && (mode === 'graceful' || mode === 'crash' || oldMaster === 'partitioned'))
    throwInvalidArgument(
      CALL,
      `${master.name} is not running; use mode: 'force' or 'takeover', or waitFor('ok')`,
    );
  if (!master.isRunning && options.oldMaster === 'replica')
    throwInvalidArgument(
      CALL,
      `${master.name} is not running; omit oldMaster, and restart() it after the failover`,
    );
  const candidate = candidateOf(kit, node, master, mode);
  if (
    (mode !== 'takeover' || oldMaster === 'replica') &&
    options.after === undefined &&
    master.isRunning &&
    cannotHoldElection(master, candidate ?? master)
  )
    throwInvalidArgument(
      CALL,
      `${master.name} has no slots, and Redis does not fail such a master over; move a slot to it first`,
    );
  return {
    mode,
    oldMaster: master.isRunning ? oldMaster : 'dead',
    after: options.after && { ...options.after, limitMs: timeoutOptionMs(`${CALL} after`, options.after) },
    master,
    candidate,
  };
}

/** Refuses a stopped master whose failover is already over. No mode can promote it before it has rejoined. */
function assertNotReplaced(kit: Kit, master: TestNode): void {
  const successor = successorOfStopped(kit, master);
  // A replica that has missed the failover still follows the stopped master, and can be promoted.
  if (successor === null || master.replicas.some(({ state }) => state === 'running')) return;
  // A node that the cluster has forgotten does not rejoin after a restart.
  const remedy =
    stoppedNodeEntryOf(kit, master) === null
      ? ''
      : "; to make it the master again, restart() it and await waitFor('ok') first";
  throwInvalidArgument(CALL, `${master.name} is not running, and ${successor.name} has replaced it${remedy}`);
}

export function cannotHoldElection(master: TestNode, { version }: Pick<TestNode, 'version'>): boolean {
  return master.slots.length === 0 && !failsOverEmptyMasters(version);
}

/**
 * The replica to promote: the given node if it is a replica, or else the master's replica with the most data,
 * as in an election.
 */
function candidateOf(
  { links, nodes }: Kit,
  node: TestNode,
  master: TestNode,
  mode: FailoverMode,
): TestNode | null {
  const running = master.replicas.filter(({ state }) => state === 'running');
  if (running.length === 0)
    throwInvalidArgument(CALL, `${master.name} has no running replica that could be promoted`);
  if (node !== master) {
    return running.includes(node) ? node : throwInvalidArgument(CALL, `${node.name} is ${node.state}`);
  }
  if (mode === 'crash') return null;
  const offset = (replica: TestNode): number => replica.backendNode.node.replication.offset();
  const voters = nodes.masters.filter((one) => one.slots.length > 0);
  const getsVotes = (replica: TestNode): boolean =>
    2 * voters.filter((voter) => !links.silences('bus', voter, replica)).length > voters.length;
  // An isolated replica gets no votes. A takeover needs none, and tests use it to cause a split brain.
  const reachable = running.filter((replica) =>
    mode === 'takeover' ? !replica.isDark : !links.isolates('bus', replica) && getsVotes(replica),
  );
  // Prefer a replica that reaches a majority of the masters, or is fully isolated. If a replica reaches only
  // a minority, failover() would wait in vain for the masters to hear of its takeover.
  const heard = reachable.filter((replica) => links.isolates('bus', replica) || getsVotes(replica));
  const eligible = [heard, reachable].find(({ length }) => length > 0) ?? running;
  return bestFailoverCandidates(links, eligible, mode).reduce((best, replica) =>
    offset(replica) > offset(best) ? replica : best,
  );
}
