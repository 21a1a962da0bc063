/** Adds and removes replicas and Sentinels, by the procedures of the Sentinel manual. */
import { assertNotCancelled, uninterrupted } from '../../../api/calls/cancellation.js';
import { MAX_REPLICAS, MAX_SENTINELS } from '../../../api/start-options.js';
import type { AddReplicaOptions } from '../../../api/types/topology.js';
import { throwInvalidArgument } from '../../../base/arguments.js';
import { ConfigError } from '../../../server/config/config-error.js';
import { chooseVersion } from '../../../server/io/choose-version.js';
import type { Kit } from '../../components/kit.js';
import { runOnNode } from '../../components/nodes/admin-commands.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import { createBackendNode, planNewNode } from '../cluster/new-node.js';
import { followsOldAddress, hasReplicationFault, isLoadingData, syncProblem } from '../replication.js';
import { failoverObstacle } from './failover-obstacle.js';
import { rediscoveryMs, usesOldAddress } from './rediscovery.js';
import { promotionLimitMs } from './sentinel-failover.js';
import type { SentinelNode } from './sentinel-node.js';
import type { SentinelTopology } from './sentinel-topology.js';

/**
 * The timeout for discovering a new member. It covers a first synchronization, and several of the ten-second
 * periods between a Sentinel's INFO commands.
 */
const DISCOVERY_MS = 60_000;

type GroupKit = Kit<SentinelTopology>;

export async function addGroupReplica(kit: GroupKit, options: AddReplicaOptions): Promise<TestNode> {
  const call = 'addNode()';
  const { topology } = kit;
  let master = await primaryToJoin(kit, call);
  if (topology.dataNodes.length > MAX_REPLICAS)
    throwInvalidArgument(call, `a group has at most ${MAX_REPLICAS} replicas`);
  const version = chooseVersion(options.version) ?? kit.backend.version;
  const release = planNewNode({ version, master, zone: undefined }, [], []);
  const node = await topology.memberList.add('redis', (plan) =>
    createBackendNode(kit, { ...release, ...plan }),
  );
  await start(kit, call, node);
  const isFound = (): boolean =>
    node.master !== null &&
    (syncProblem([node]) === null || kit.links.separates('replication', node, master)) &&
    topology.sentinels.every((sentinel) => hasFound(kit, sentinel, node));
  const isLeftBehind = (): boolean =>
    node.state === 'running' && topology.primary !== master && topology.primary !== node;
  for (;;) {
    await kit.time.waitFor(() => isFound() || isLeftBehind(), {
      timeout: DISCOVERY_MS,
      what: `${node.name} to sync and be discovered`,
    });
    if (!isLeftBehind()) return node;
    // Point the new replica at the new primary, because a failover reconfigures only the replicas that the
    // Sentinels had already discovered.
    master = topology.primary;
    const { ip, port } = topology.memberList.addressOf(master);
    await runOnNode(node, kit.clockController, 'REPLICAOF', ip, port);
    // Ignore an error, as a Sentinel does, because the command CONFIG may be disabled.
    await runOnNode(node, kit.clockController, 'CONFIG', 'REWRITE').catch(() => {});
  }
}

export async function addSentinel(kit: GroupKit): Promise<SentinelNode> {
  const call = 'addSentinel()';
  const { topology, members } = kit;
  await primaryToJoin(kit, call);
  if (topology.sentinels.length >= MAX_SENTINELS)
    throwInvalidArgument(call, `a group has at most ${MAX_SENTINELS} Sentinels`);
  const node = await topology.memberList.add('sentinel', (plan) => createBackendNode(kit, plan));
  await start(kit, call, node);
  const isFound = (): boolean =>
    members.every((other) => hasFound(kit, node, other)) &&
    topology.sentinels.every((other) => hasFound(kit, other, node));
  await kit.time.waitFor(isFound, {
    timeout: DISCOVERY_MS + rediscoveryMs(kit, members),
    what: `the Sentinel ${node.name} to be discovered`,
  });
  return node as SentinelNode;
}

export async function removeMember(kit: GroupKit, node: TestNode): Promise<void> {
  const call = 'removeNode()';
  const { topology, members, time } = kit;
  // An overlapping call may have removed the node.
  if (!members.includes(node)) return;
  if (node === topology.primary)
    throwInvalidArgument(call, `${node.name} is the primary. Call failover() first.`);
  if (topology.sentinels.every((one) => one === node))
    throwInvalidArgument(call, `${node.name} is the last Sentinel. Call addSentinel() first.`);
  await runningPrimary(kit, call);
  // Remove a Sentinel after a pending failover, which may need its vote. Remove a replica before that
  // failover, so that it is not promoted.
  const isSentinel = !topology.dataNodes.includes(node);
  if (isSentinel) await untilSafeToReset(kit);
  await node.kill();
  topology.memberList.remove(node);
  if (!isSentinel) await untilSafeToReset(kit);
  // Reset the Sentinels one at a time, because a Sentinel that knows no others could elect itself.
  for (const sentinel of topology.sentinels) {
    if (sentinel.state !== 'running') continue;
    // Do not reset a Sentinel that is cut off from the primary: it would forget the replicas that it needs
    // for the coming failover.
    const { primary } = topology;
    if (isFailoverAhead(kit) && kit.links.separates('replication', sentinel, primary)) continue;
    await runOnNode(sentinel, kit.clockController, 'SENTINEL', 'RESET', topology.shape.name);
    await time.settle();
    await time.runUntil(() => members.every((other) => hasFound(kit, sentinel, other)), {
      timeout: DISCOVERY_MS,
    });
  }
}

/**
 * Waits until SENTINEL RESET is safe. That command drops a failover halfway, and forgets for good the nodes
 * that do not replicate the primary yet.
 */
async function untilSafeToReset(kit: GroupKit): Promise<void> {
  const { topology, time, links } = kit;
  await untilPrimaryIsFound(kit);
  const willReconfigure = (sentinel: TestNode, node: TestNode): boolean =>
    node !== topology.primary &&
    node.state === 'running' &&
    !isLoadingData(node) &&
    node.master !== topology.primary &&
    knows(topology, sentinel, node) &&
    !links.silences('replication', sentinel, node) &&
    !topology.memberList.isUnresolvable(node);
  const isDone = (sentinel: TestNode): boolean =>
    sentinel.state !== 'running' ||
    links.silences('replication', sentinel, topology.primary) ||
    (topology.viewOf(sentinel)?.isFailingOver !== true &&
      !topology.dataNodes.some((node) => willReconfigure(sentinel, node)));
  const isSafe = (): boolean => topology.sentinels.every(isDone);
  if (isSafe()) return;
  // The wait includes the failover timeout, after which Sentinels reconfigure a replica that missed a
  // failover.
  await time.runUntil(isSafe, {
    timeout: DISCOVERY_MS + topology.shape.failoverTimeoutMs + rediscoveryMs(kit, topology.dataNodes),
  });
}

/**
 * Whether the Sentinel knows the node's address. A hostname counts too, because the Sentinel resolves it
 * again when it reconnects to a rescheduled node.
 */
function knows(topology: SentinelTopology, sentinel: TestNode, node: TestNode): boolean {
  const view = topology.viewOf(sentinel);
  const { ip: host, port } = topology.memberList.addressOf(node);
  return view?.peerAt(port) !== undefined || view?.hasReplicaNamed?.(host) === true;
}

/** Waits until the Sentinels have found a rescheduled primary by its hostname, or have replaced it. */
async function untilPrimaryIsFound(kit: GroupKit): Promise<void> {
  const { topology, time } = kit;
  const isFound = (): boolean =>
    !topology.sentinels.some(
      (one) => one.state === 'running' && usesOldAddress(topology, one, topology.primary),
    );
  if (!isFound())
    await time.runUntil(isFound, { timeout: DISCOVERY_MS + rediscoveryMs(kit, [topology.primary]) });
}

/**
 * Whether a partition has cut the primary off, and the Sentinels will replace it unless that partition heals.
 */
function isFailoverAhead(kit: GroupKit): boolean {
  const { topology } = kit;
  return topology.isCutOff(topology.primary) && failoverObstacle(kit, topology, 'lasting') === null;
}

/** Waits for the successor of an isolated primary. A new member could not reach that primary, so it would never hear of the failover. */
async function primaryToJoin(kit: GroupKit, call: string): Promise<TestNode> {
  const { topology, time, links } = kit;
  await runningPrimary(kit, call);
  await untilPrimaryIsFound(kit);
  const { primary } = topology;
  if (!links.isolates('replication', primary) || !isFailoverAhead(kit)) return primary;
  await time.runUntil(() => !isFailoverAhead(kit), { timeout: promotionLimitMs(topology) });
  return await runningPrimary(kit, call);
}

/**
 * Returns the primary, and throws unless it is usable. Sentinels discover replicas and each other through it.
 */
async function runningPrimary({ topology, time, hostnames }: GroupKit, call: string): Promise<TestNode> {
  await time.settle();
  assertNotCancelled();
  const { primary } = topology;
  // Refuse if no Sentinel knows the primary's current address. A new member would follow a primary that is
  // about to be replaced, and SENTINEL RESET would lose all replicas.
  const running = topology.sentinels.filter((one) => one.state === 'running' && topology.viewOf(one));
  const isLost = running.length > 0 && running.every((one) => topology.namedBy(one) === undefined);
  if (hostnames.addresses.areOwn && isLost)
    throwInvalidArgument(
      call,
      `the Sentinels do not know the current address of the primary ${primary.name}, as after reschedule(). Advance the clock past down-after-milliseconds, so that they find or replace it.`,
    );
  if (primary.state === 'running') return primary;
  return throwInvalidArgument(
    call,
    `the primary ${primary.name} is ${primary.state}. Call waitFor('ok') first.`,
  );
}

async function start(kit: GroupKit, call: string, node: TestNode): Promise<void> {
  try {
    kit.clockController.input(() => node.backendNode.start());
    await node.backendNode.settled?.();
    kit.addresses.assign(node);
  } catch (error) {
    await uninterrupted(() => node.kill());
    kit.topology.memberList.remove(node);
    if (error instanceof ConfigError)
      throwInvalidArgument(
        call,
        `release ${node.version} does not start with this group's config: ${error.message}`,
      );
    throw error;
  }
}

/**
 * Whether the Sentinel has discovered the other member. Also true if a fault or a wrong address keeps the
 * Sentinel from ever finding it.
 */
function hasFound(kit: GroupKit, sentinel: TestNode, other: TestNode): boolean {
  const { topology, links } = kit;
  const { primary, memberList } = topology;
  // Give up on a member whose hostname will still resolve to its old address when the discovery times out.
  const isNameLate = kit.hostnames.remainingDelayMs > DISCOVERY_MS && memberList.hasOutdatedName(other);
  const isCutOff = (node: TestNode): boolean =>
    node.state !== 'running' || isLoadingData(node) || links.separates('replication', node, primary);
  return (
    other === sentinel ||
    topology.reaches(sentinel, other) ||
    [sentinel, other].some(isCutOff) ||
    links.silences('replication', sentinel, other) ||
    followsOldAddress(kit, other) ||
    (hasReplicationFault(links, other) && !other.backendNode.node.replication.isMasterLinkUp()) ||
    (other !== primary && (memberList.isUnresolvable(other) || isNameLate)) ||
    // Sentinels discover data nodes in the primary's list of replicas, so they never find one that is still a
    // master, or that announces a wrong address.
    (other !== primary && (other.role === 'master' || memberList.announcementProblem(other) !== null))
  );
}
