/**
 * What a topology change waits for before it begins: the end of the previous one. Redis spreads updates with heartbeats, does not
 * repeat an election within a few node timeouts, and forgets a manual failover after five seconds.
 */

import type { LimitOptions } from '../../../../base/timeout-option.js';
import type { ClusterState } from '../../../../server/cluster/cluster-state.js';
import { ELECTION_TIMEOUT_MIN_MS, SLOT_COUNT } from '../../../../server/cluster/constants.js';
import type { Kit } from '../../../components/kit.js';
import { clusterStateOf } from '../../../components/nodes/cluster-state-of.js';
import type { TestNode } from '../../../components/nodes/test-node.js';
import type { ExtendableCondition } from '../../../components/time/conditions.js';
import {
  hasReplicationFault,
  isCutOffFromBus,
  isLaggingByFault,
  isLoadingData,
  syncProblem,
} from '../../replication.js';
import { conditionWithEarlyHeartbeats } from '../early-heartbeats.js';
import { cutOffNodes } from '../majority-side.js';
import {
  flagsAsFailing,
  type NodeSubset,
  nodeObstacles,
  nodeSubsetOf,
  type WaitObstacle,
  willLearnByPing,
} from '../obstacles.js';
import { healthProblems, viewDisagreements, whyClusterIsNotOk } from '../readiness.js';

/**
 * How long a topology change waits for the previous one, in virtual time. It then begins anyway, and reports
 * any obstacle itself.
 */
const SETTLE_TIMEOUT_MS = 60_000;
/**
 * The shorter wait for the previous change while a fault delays or drops bus messages, which may never
 * arrive.
 */
const FAULTY_BUS_TIMEOUT_MS = 15_000;
/**
 * How long to wait for a bus link. Nodes reconnect in their next cron run, so a link that is still missing
 * after this time has another cause.
 */
const RECONNECT_MS = 1000;

/**
 * Resolves when the running nodes agree on roles, slots and epochs, and the replicas are in sync. It does not wait for what a
 * fault of the test prevents.
 */
export async function untilSettled(kit: Kit): Promise<void> {
  const { members, links } = kit;
  const isBusDisturbed = hasBusFault(kit);
  await untilAgreed(kit, function* (scope) {
    yield* nodeObstacles(
      nodeSubsetOf(members, (node) => !isLaggingByFault(links, node)),
      (node) => syncProblem([node]) !== null,
    );
    const isDown = (node: TestNode): boolean => {
      if (clusterStateOf(node)?.ok !== false) return false;
      const running = scope.nodes;
      return isCovered(running) && !(isBusDisturbed && running.some((other) => flagsAsFailing(node, other)));
    };
    yield* nodeObstacles(scope, isDown);
  });
  const timeout = isBusDisturbed ? FAULTY_BUS_TIMEOUT_MS : RECONNECT_MS;
  if (hasStaleAddress(kit)) await kit.time.runUntil(() => !hasStaleAddress(kit), { timeout });
}

/**
 * Whether a running node has been rescheduled, and another one that could hear of that still knows it by its
 * former address.
 */
export function hasStaleAddress(kit: Kit): boolean {
  if (!kit.hostnames.addresses.areOwn) return false;
  const running = kit.members.filter((node) => node.state === 'running' && !isLoadingData(node));
  return running.some((viewer) =>
    running.some((node) => isStaleAt(kit, viewer, node) && !kit.links.silences('bus', viewer, node)),
  );
}

function isStaleAt({ network }: Kit, viewer: TestNode, node: TestNode): boolean {
  const seen = viewer === node ? undefined : clusterStateOf(viewer)?.nodes.get(node.id);
  return seen !== undefined && network.resolver?.route(seen.ip) === 'swallowed';
}

/**
 * Waits until a replica has bus links with enough masters to win an election. A master sends its vote on the
 * link that it has opened itself, which is missing for a moment after the replica restarts. The replica would
 * lose the election, and retry only after four node timeouts.
 */
export async function untilVotersAreLinked(kit: Kit, replica: TestNode): Promise<void> {
  const canWin = (): boolean => hasLinkedVoters(kit, replica);
  if (!canWin()) await kit.time.runUntil(canWin, { timeout: RECONNECT_MS });
}

/**
 * Waits until a replica has a bus link to its master. Without one, as for a moment after a restart, it
 * refuses a graceful failover.
 */
export async function untilLinkedToMaster(kit: Kit, replica: TestNode, master: TestNode): Promise<void> {
  const isLinked = (): boolean => clusterStateOf(replica)?.nodes.get(master.id)?.hasLink !== false;
  if (!isLinked() && !kit.links.separates('bus', replica, master))
    await kit.time.runUntil(isLinked, { timeout: RECONNECT_MS });
}

/**
 * Waits until the Valkey replicas of these masters are in sync. A Valkey replica learns from the replication
 * stream that a slot's migration has ended. If it were still synchronizing, it would go on seeing the slot as
 * migrating or importing.
 */
export async function untilReplicasKnowSlots(kit: Kit, masters: readonly TestNode[]): Promise<void> {
  const hears = (replica: TestNode): boolean =>
    !replica.version.startsWith('valkey') ||
    replica.state !== 'running' ||
    isLaggingByFault(kit.links, replica) ||
    replica.backendNode.node.replication.isMasterLinkUp();
  const isReady = (): boolean => masters.every(({ replicas }) => replicas.every(hears));
  if (!isReady()) await kit.time.runUntil(isReady, { timeout: FAULTY_BUS_TIMEOUT_MS });
}

/**
 * Whether the replica has bus links with enough voters to win an election. Also true if waiting for the links
 * would not help.
 */
export function hasLinkedVoters(kit: Kit, replica: TestNode): boolean {
  if (!kit.backend.capabilities.has('node-state') || hasBusFault(kit)) return true;
  const voters = kit.nodes.masters.filter((node) => node.state === 'running' && node.slots.length > 0);
  const needed = Math.min(voters.length, Math.floor((clusterStateOf(replica)?.size ?? 0) / 2) + 1);
  const reaches = (viewer: TestNode, node: TestNode): boolean =>
    clusterStateOf(viewer)?.nodes.get(node.id)?.hasLink !== false && !isStaleAt(kit, viewer, node);
  return voters.filter((voter) => reaches(voter, replica) && reaches(replica, voter)).length >= needed;
}

/**
 * Waits for the previous topology change to end, before a failover that may lose writes. It does not wait for
 * pending writes to be replicated. It returns at once if a fault makes a replica of the shard lag.
 * @param needsSync whether a replica has to complete its synchronization first.
 */
export async function untilSettledIgnoringSync(
  kit: Kit,
  target: TestNode,
  needsSync: (replica: TestNode) => boolean,
): Promise<void> {
  const replicas = nodeSubsetOf(
    kit.members,
    (node) => node.state === 'running' && node.master === (target.master ?? target),
  );
  const isLinked = (replica: TestNode): boolean =>
    replica.master?.isRunning !== true || replica.backendNode.node.replication.isMasterLinkUp();
  if (replicas.nodes.some((replica) => isLaggingByFault(kit.links, replica))) return;
  await untilAgreed(kit, () =>
    nodeObstacles(replicas, (replica) => !isLinked(replica) && needsSync(replica)),
  );
}

/** Why the cluster is not ok, apart from replicas that a fault keeps behind; null if it is. */
export function problemApartFromLag(kit: Kit): string | null {
  const { members, links, hostnames } = kit;
  const inTouch = members.filter((node) => !isCutOffFromBus(links, node));
  return whyClusterIsNotOk(
    inTouch.length === members.length ? kit : { members: inTouch, links, hostnames },
    (replica) => hasReplicationFault(links, replica),
  );
}

/** The goal that problemApartFromLag() is null. */
export function okApartFromLag(kit: Kit): ExtendableCondition {
  const { members, links } = kit;
  const inTouch = nodeSubsetOf(members, (node) => !isCutOffFromBus(links, node));
  const scope: NodeSubset = {
    get nodes() {
      const { nodes } = inTouch;
      const cutOff = cutOffNodes({ members: nodes, links });
      return nodes.filter((node) => !cutOff.has(node));
    },
    has(one, other = one) {
      if (!links.isCutting) return inTouch.has(one, other);
      const { nodes } = this;
      return nodes.includes(one) && nodes.includes(other);
    },
  };
  return conditionWithEarlyHeartbeats(kit, () =>
    healthProblems(kit, scope, (replica) => hasReplicationFault(links, replica)),
  );
}

/**
 * Waits until all replicas are listed. A replica that has restarted empty is missing from CLUSTER SLOTS until
 * the others have heard of its offset.
 */
export async function untilReplicasAreListed(kit: Kit): Promise<void> {
  const goal = okApartFromLag(kit);
  // Also wait if a replica is cut off: untilSettled() returns at once during a partition, so the previous
  // topology change may still be in progress.
  const hasCutReplica = kit.nodes.replicas.some(
    (node) => isCutOffFromBus(kit.links, node) || hasReplicationFault(kit.links, node),
  );
  if (goal.holds()) return;
  if (hasCutReplica || goal.longerLimitMs() > 0 || whyClusterIsNotOk(kit, () => true) === null)
    await kit.time.runUntil(goal, { timeout: hasBusFault(kit) ? FAULTY_BUS_TIMEOUT_MS : SETTLE_TIMEOUT_MS });
}

/** The end of a topology change: waits for `'ok'`, but not for replicas that a fault keeps behind. */
export async function untilOkApartFromLag(kit: Kit, options: LimitOptions = {}): Promise<void> {
  await kit.time.waitFor(okApartFromLag(kit), { ...options, what: 'the cluster to be ok' }, () =>
    [problemApartFromLag(kit) ?? [], kit.topology.obstacle?.() ?? []].flat().join('\n'),
  );
}

/** @param further finds further obstacles. It gets the nodes that have to agree. */
async function untilAgreed(kit: Kit, further: (scope: NodeSubset) => Iterable<WaitObstacle>): Promise<void> {
  const { members, links, time, backend } = kit;
  // Do not wait on real servers, whose internal state does not show here whether a change is in progress.
  if (!backend.capabilities.has('node-state')) return;
  if (links.isCutting || members.some(({ backendNode }) => backendNode.busFilter !== null)) return;
  const scope = nodeSubsetOf(
    members,
    (node) => node.state === 'running' && !isLoadingData(node) && !isCutOffFromBus(links, node),
  );
  // The wait gets no longer limit in a large cluster, because the change begins anyway after it.
  const { holds: isSettled } = conditionWithEarlyHeartbeats(kit, function* () {
    yield* nodeObstacles(scope, (node) => isInProgress(clusterStateOf(node)));
    yield* viewDisagreements(kit, scope);
    yield* unknownEpochs(kit, scope);
    yield* further(scope);
  });
  if (isSettled()) return;
  await time.runUntil(isSettled, { timeout: hasBusFault(kit) ? FAULTY_BUS_TIMEOUT_MS : SETTLE_TIMEOUT_MS });
}

function hasBusFault({ members, links, network }: Kit): boolean {
  return (
    network.hasRules &&
    members.some((one, index) => members.slice(index + 1).some((other) => links.disturbs('bus', one, other)))
  );
}

/**
 * Finds the nodes that do not know the config epoch of a master. A migration needs that: a target that wrongly
 * believes its epoch to be the highest does not raise it, and can then lose the slot to an older claim.
 */
function* unknownEpochs(kit: Kit, scope: NodeSubset): Generator<WaitObstacle> {
  const isUnknown = (viewer: TestNode, master: TestNode): boolean => {
    const own = clusterStateOf(master)?.myself;
    return (
      own?.isReplica === false && clusterStateOf(viewer)?.nodes.get(own.id)?.configEpoch !== own.configEpoch
    );
  };
  const { nodes } = scope;
  const masters = nodes.filter(({ role }) => role === 'master');
  for (const viewer of nodes)
    for (const master of masters)
      if (isUnknown(viewer, master))
        yield {
          stands: () => scope.has(viewer, master) && isUnknown(viewer, master),
          isNews: () => willLearnByPing(kit, viewer, master),
          subject: master,
        };
}

/**
 * Whether all slots have a running master. Then every node will report cluster_state:ok; a master does so
 * some seconds after its start.
 */
function isCovered(running: readonly TestNode[]): boolean {
  let served = 0;
  for (const node of running) for (const [first, last] of node.slots) served += last - first + 1;
  return served >= SLOT_COUNT;
}

function isInProgress(state: ClusterState | null): boolean {
  return (
    state !== null && (state.manualFailover.endMs !== 0 || state.nodes.list.some((node) => node.inHandshake))
  );
}

/**
 * The earliest time at which the replica can win an election. A replica starts no new election for four node
 * timeouts after its last one (clusterHandleSlaveFailover of cluster.c). A voter also waits two node timeouts
 * before it votes again to replace the same master.
 * @returns Unix ms.
 */
export function electableAtMs(replica: TestNode, master: TestNode, nodes: readonly TestNode[]): number {
  const own = clusterStateOf(replica);
  if (own === null) return 0;
  const timeoutMs = own.host.config['cluster-node-timeout'];
  const retryMs = 2 * Math.max(2 * timeoutMs, ELECTION_TIMEOUT_MIN_MS);
  let atMs = own.election.timeMs === 0 ? 0 : own.election.timeMs + retryMs + 1;
  for (const voter of nodes) {
    const votedMs = clusterStateOf(voter)?.nodes.get(master.id)?.votedTimeMs ?? 0;
    if (votedMs !== 0 && voter.role === 'master') atMs = Math.max(atMs, votedMs + 2 * timeoutMs);
  }
  return atMs;
}

/**
 * The time at which the votes of the replica's last election expire. Until then, the replica would count them
 * again in a new failover.
 * @returns Unix ms; 0 if there was no election.
 */
export function votesExpireAtMs(replica: TestNode): number {
  const own = clusterStateOf(replica);
  if (own === null || own.election.timeMs === 0) return 0;
  const timeoutMs = own.host.config['cluster-node-timeout'];
  return own.election.timeMs + Math.max(2 * timeoutMs, ELECTION_TIMEOUT_MIN_MS) + 1;
}

/**
 * Whether the master knows the replica, and their bus and replication links are up. A graceful failover needs
 * that.
 */
export function isFullyLinked(replica: TestNode, master: TestNode): boolean {
  const seen = clusterStateOf(master)?.nodes.get(replica.id);
  return (
    seen?.replicaOf?.id === master.id &&
    seen.hasLink &&
    clusterStateOf(replica)?.nodes.get(master.id)?.hasLink === true &&
    replica.backendNode.node.replication.isMasterLinkUp()
  );
}
