/** Makes the Sentinels fail over, and waits for their result. */

import { assertNotCancelled } from '../../../api/calls/cancellation.js';
import type { FailoverResultOf } from '../../../api/types/topology.js';
import { throwInvalidArgument } from '../../../base/arguments.js';
import { RedisTestClusterError } from '../../../base/error.js';
import { hasCoordinatedFailover } from '../../../server/sentinel/state.js';
import type { Partition } from '../../components/faults/link-faults.js';
import type { Kit } from '../../components/kit.js';
import { runOnNode } from '../../components/nodes/admin-commands.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { SentinelFailoverOptions } from '../../components/types.js';
import { replicaObstacles } from '../replica-obstacles.js';
import {
  assertFailoverKeptWrites,
  isLaggingByFault,
  isLoadingData,
  replicaPriorityOf,
  syncProblem,
} from '../replication.js';
import { whyReplicasAreUnknown } from './failover-obstacle.js';
import { untilLoadingReplicasRankLower, untilPrefersLiveReplica } from './replica-choice.js';
import { withPreferredReplica } from './replica-priority.js';
import type { SentinelTopology } from './sentinel-topology.js';

const CALL = 'failover()';
/**
 * How many failover timeouts to wait. It allows for three split votes, each repeated after twice that
 * timeout.
 */
const TIMEOUTS_TO_WAIT = 7;
/** The duration of TILT mode, in which a Sentinel that was paused takes no action. */
const TILT_MS = 30_000;
/** How long the other nodes get to follow the new primary. Those behind a fault are not waited for. */
const FOLLOW_MS = 30_000;
/**
 * How long a forced failover waits for the other nodes. The old primary accepts writes for at least 8 s, and
 * the test needs the rest of that time.
 */
const FORCED_FOLLOW_MS = 6000;
/** The timeout for Sentinels to discover each other. They send a hello message every two seconds. */
const HELLOS_MS = 6000;

type GroupKit = Kit<SentinelTopology>;

/** The groups whose leader was still waiting for a replica when the last failover() returned. */
const unfinished = new WeakSet<GroupKit>();

interface Plan {
  readonly demoted: TestNode;
  /** The replicas that can be promoted. */
  readonly candidates: readonly TestNode[];
  /** The running Sentinels that know the primary. */
  readonly watching: readonly TestNode[];
  /** How long the promotion may take. */
  readonly limitMs: number;
}

/** How long the Sentinels may take to replace a primary that has failed. */
export function electionLimitMs(downAfterMs: number, failoverTimeoutMs: number): number {
  return downAfterMs + TIMEOUTS_TO_WAIT * failoverTimeoutMs;
}

/** How long a promotion may take with the Sentinels' current settings, including time for TILT mode. */
export function promotionLimitMs(topology: SentinelTopology): number {
  const running = topology.sentinels.filter(({ state }) => state === 'running');
  const downAfterMs = Math.max(...running.map((node) => topology.viewOf(node)?.downAfterMs ?? 0));
  return TILT_MS + electionLimitMs(downAfterMs, topology.shape.failoverTimeoutMs);
}

export async function failOverGroup(
  kit: GroupKit,
  options: SentinelFailoverOptions,
): Promise<FailoverResultOf<TestNode, Partition>> {
  const { topology, time, links } = kit;
  const { mode = 'force', to, oldMaster } = options;
  await time.settle();
  const isOver = (): boolean =>
    topology.sentinels.every((node) => topology.viewOf(node)?.isFailingOver !== true);
  if (unfinished.delete(kit) && !isOver()) await time.runUntil(isOver, { timeout: FOLLOW_MS });
  assertNotCancelled();
  const plan = planOf(kit, options);
  const { demoted, candidates } = plan;
  const startMs = time.now();
  if (demoted.replicas.some(isLoadingData)) await untilLoadingReplicasRankLower(kit);
  let partition: Partition | null = null;
  const replacePrimary = async (): Promise<void> => {
    if (oldMaster === 'partitioned') partition = links.partition(CALL, [demoted], undefined, {});
    else if (mode === 'crash' || (mode === 'force' && oldMaster === 'dead')) await demoted.kill();
    if (mode !== 'crash') await request(kit, plan, mode === 'graceful' ? ['COORDINATED'] : []);
    await untilPromoted(kit, plan);
  };
  const rivals = candidates.filter((node) => node !== to);
  if (to === undefined || rivals.length === 0) await replacePrimary();
  else await withPreferredReplica(kit, to, rivals, replacePrimary);
  const promoted = topology.primary;
  if (mode === 'graceful') assertFailoverKeptWrites(links, demoted, promoted);
  if (to !== undefined && promoted !== to)
    throw new RedisTestClusterError(
      'COMMAND_FAILED',
      `${CALL}: the Sentinels promoted ${promoted.name}, because their leader had no contact with ${to.name}. End its faults first.`,
    );
  // Detect unresponsive nodes. The Sentinel that leads the failover waits for an unresponsive replica until
  // it has marked the replica as down. If failover() waited as long, the test could no longer write to the
  // old primary.
  const isSilent = (node: TestNode): boolean =>
    node.state !== 'running' ||
    isLaggingByFault(links, node) ||
    links.silences('replication', node, promoted);
  const isConvertible =
    demoted.state === 'running' &&
    (!isSilent(demoted) ||
      plan.watching.some((sentinel) => !links.silences('replication', sentinel, demoted)));
  if (mode !== 'force' || oldMaster !== undefined || !isConvertible)
    await untilFollowed(kit, plan, promoted, 'end', FOLLOW_MS);
  else {
    const hasSilent = topology.dataNodes.some((node) => node !== promoted && isSilent(node));
    const isFollowed = await untilFollowed(kit, plan, promoted, hasSilent ? 'sync' : 'end', FORCED_FOLLOW_MS);
    if (hasSilent || !isFollowed) unfinished.add(kit);
    if (!isFollowed) await untilFollowed(kit, plan, promoted, 'name', FOLLOW_MS);
  }
  if (oldMaster === 'dead') await demoted.kill();
  if (oldMaster === 'replica') await untilConverted(kit, plan, promoted);
  return { promoted, demoted, ms: time.now() - startMs, partition };
}

/** @throws RedisTestClusterError before any effect, if the failover cannot succeed. */
function planOf(
  { topology, backend }: GroupKit,
  { mode = 'force', to, oldMaster }: SentinelFailoverOptions,
): Plan {
  if (mode === 'graceful' && !hasCoordinatedFailover(backend.version))
    throw new RedisTestClusterError(
      'UNSUPPORTED',
      `${CALL}: mode 'graceful' needs Valkey 9. Start with version: 'valkey-9.1', or use mode: 'force'.`,
    );
  const { primary: demoted, shape } = topology;
  const running = topology.sentinels.filter(({ state }) => state === 'running');
  const views = running.flatMap((node) => topology.viewOf(node) ?? []);
  const watching = running.filter((node) => topology.namedBy(node) === demoted);
  const candidates = demoted.replicas.filter(
    (node) => node.state === 'running' && !isLoadingData(node) && replicaPriorityOf(node) > 0,
  );
  const late = (to === undefined ? (candidates.length === 0 ? topology.dataNodes : []) : [to]).find(
    (node) =>
      node !== demoted && node.state === 'running' && (node.master !== demoted || isLoadingData(node)),
  );
  if (late !== undefined)
    throwInvalidArgument(
      CALL,
      `${late.name} is not ready: the Sentinels have not made it a replica of ${demoted.name} yet. Call waitFor('ok') first. ${replicaObstacles([late]) ?? ''}`.trimEnd(),
    );
  if (to !== undefined && !candidates.includes(to))
    throwInvalidArgument(CALL, `to must be a running replica with a replica-priority above 0, got ${to}`);
  if (candidates.length === 0)
    throwInvalidArgument(
      CALL,
      `there is no running replica with a replica-priority above 0. ${topology.dataNodes.length === 1 ? 'Call addNode() first.' : 'Restart or resume one first.'}`,
    );
  const quorum = Math.min(...views.map((view) => view.quorum));
  const needed =
    mode !== 'force' && views.length > 0 ? Math.max(quorum, (topology.sentinels.length >> 1) + 1) : 1;
  if (watching.length < needed) {
    const remedy =
      running.length < needed
        ? 'Restart or resume the others first.'
        : running.some((node) => topology.viewOf(node) !== undefined && topology.namedBy(node) === undefined)
          ? `The others still have an old address of ${demoted.name}, as after reschedule(). Advance the clock past down-after-milliseconds, so that they fail over by themselves, or find it again by its hostname.`
          : `The others name another primary, or do not monitor ${shape.name}. Call waitFor('ok') first.`;
    throwInvalidArgument(
      CALL,
      `needs ${needed} running Sentinels that know the primary, but has ${watching.length}. ${remedy}`,
    );
  }
  if (mode === 'graceful' && (demoted.state !== 'running' || oldMaster === 'partitioned'))
    throwInvalidArgument(
      CALL,
      "a graceful failover needs a running primary that can be reached. Use mode: 'force'.",
    );
  const unknown = whyReplicasAreUnknown(topology, to === undefined ? candidates : [to]);
  if (unknown !== null)
    throw new RedisTestClusterError(
      'COMMAND_FAILED',
      `${CALL}: the Sentinels would find no suitable replica to promote (NOGOODSLAVE): ${unknown}`,
    );
  return { demoted, candidates, watching, limitMs: promotionLimitMs(topology) };
}

async function request(
  kit: GroupKit,
  { demoted, watching, candidates, limitMs }: Plan,
  flags: readonly string[],
): Promise<void> {
  const { topology, links, clockController, time } = kit;
  const reaches = (sentinel: TestNode) => (node: TestNode) => !links.separates('replication', sentinel, node);
  const leader =
    watching.find((sentinel) => candidates.every(reaches(sentinel))) ??
    watching.find((sentinel) => candidates.some(reaches(sentinel))) ??
    (watching[0] as TestNode);
  // Wait until the leading Sentinel has ended its previous failover, or it would answer INPROG. A replica
  // that is cut off can delay that until the failover timeout.
  const isFree = (): boolean => topology.viewOf(leader)?.failoverState !== 'reconf_slaves';
  const wasBusy = !isFree();
  if (wasBusy) await time.runUntil(isFree, { timeout: limitMs });
  const hasWaited = (await untilPrefersLiveReplica(kit, leader, candidates)) || wasBusy;
  // A COORDINATED failover needs votes, so wait until the leader knows the other Sentinels. If it has lost
  // its sentinel.conf, that takes until their next hello messages.
  const knowsVoters = (): boolean =>
    watching.filter(reaches(leader)).every((node) => node === leader || topology.reaches(leader, node));
  if (flags.includes('COORDINATED') && !knowsVoters())
    await time.runUntil(knowsVoters, { timeout: HELLOS_MS });
  // Skip SENTINEL FAILOVER if the Sentinels have replaced a dead primary by themselves during the waits
  // above.
  if (hasWaited && topology.primary !== demoted) return;
  await runOnNode(leader, clockController, 'SENTINEL', 'FAILOVER', topology.shape.name, ...flags).catch(
    (error: Error) => {
      if (!hasWaited || !error.message.includes('INPROG')) throw error;
    },
  );
}

/**
 * Waits until the Sentinels have promoted a replica. The wait ends early if they abort the failover while the
 * primary is healthy, because they retry only when the primary is down.
 */
async function untilPromoted(
  { topology, links, time, log, events }: GroupKit,
  { demoted, candidates, limitMs }: Plan,
): Promise<void> {
  const what = 'the Sentinels to promote a replica';
  let abort: string | undefined;
  const stopWatching = log.onEvent(({ node, event }) => {
    if (event.kind === 'sentinel' && event.event.startsWith('-failover-abort'))
      abort = `the Sentinel ${node} has aborted the failover (${event.event})`;
  });
  const isIdle = (sentinel: TestNode): boolean =>
    !sentinel.isRunning ||
    (topology.viewOf(sentinel)?.isFailingOver === false &&
      topology.reaches(sentinel, demoted) &&
      !links.disturbs('replication', sentinel, demoted));
  const isGivenUp = (): boolean =>
    abort !== undefined &&
    demoted.state === 'running' &&
    demoted.role === 'master' &&
    topology.sentinels.every(isIdle);
  const ms = await time
    .waitFor(
      () => topology.primary !== demoted || isGivenUp(),
      { timeout: limitMs, what },
      () => replicaObstacles(candidates),
    )
    .finally(stopWatching);
  if (topology.primary !== demoted) return;
  throw events.timeout(
    `waited ${ms} ms of ${demoted.backendNode.builtIn === null ? 'real' : 'virtual'} time for ${what}`,
    `${abort}. Check the faults on the replicas, and the permissions of the Sentinels' user.\n${replicaObstacles(candidates) ?? ''}`.trimEnd(),
  );
}

/**
 * Waits until the group follows the new primary.
 * @param stage 'name': the Sentinels name it. 'sync': its replicas are also in sync. 'end': the leader has
 * also ended the failover.
 */
function untilFollowed(
  { topology, links, time }: GroupKit,
  { watching, candidates }: Plan,
  promoted: TestNode,
  stage: 'name' | 'sync' | 'end',
  timeout: number,
): Promise<boolean> {
  const knows = (sentinel: TestNode): boolean =>
    sentinel.state !== 'running' ||
    links.disturbs('replication', sentinel, promoted) ||
    // node-redis rejects a primary that is flagged as disconnected or as failing over.
    (topology.namedBy(sentinel) === promoted &&
      topology.reaches(sentinel, promoted) &&
      (stage !== 'end' || topology.viewOf(sentinel)?.isFailingOver === false));
  const canSync = (node: TestNode): boolean =>
    node.master === promoted &&
    !isLaggingByFault(links, node) &&
    !links.silences('replication', node, promoted);
  const isInSync = (): boolean => stage === 'name' || syncProblem(candidates.filter(canSync)) === null;
  return time.runUntil(() => watching.every(knows) && isInSync(), { timeout });
}

/** Waits until the old primary is a replica of the new one, unless it is paused or partitioned. */
async function untilConverted(
  { links, time }: GroupKit,
  { demoted, limitMs }: Plan,
  promoted: TestNode,
): Promise<void> {
  if (!demoted.isRunning) await demoted.restart();
  if (demoted.state === 'paused' || links.disturbs('replication', demoted, promoted)) return;
  await time.waitFor(() => demoted.master === promoted && syncProblem([demoted]) === null, {
    timeout: limitMs,
    what: `the Sentinels to make ${demoted.name} a replica`,
  });
}
