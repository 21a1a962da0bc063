/** Synchronizes replicas and checks that they have caught up, in any topology. */

import type { FailoverMode } from '../../api/types/topology.js';
import { RedisTestClusterError } from '../../base/error.js';
import type { ClockController } from '../../server/io/clock-controller.js';
import type { NodeProcess } from '../../server/virtual-network/node-process.js';
import type { LinkFaults } from '../components/faults/link-faults.js';
import type { Kit } from '../components/kit.js';
import type { TestNode } from '../components/nodes/test-node.js';

/** Which replica is not in sync with its running master, in words; null when all are. */
export function syncProblem(nodes: readonly TestNode[]): string | null {
  for (const node of nodes) {
    if (node.state !== 'running' || node.role !== 'replica') continue;
    const { master } = node;
    if (master?.isRunning !== true) continue;
    if (!node.backendNode.node.replication.isMasterLinkUp() || !hasAllWrites(master, node))
      return `${node.name} is not in sync with ${master.name}${oldAddressHint(node)}`;
  }
  return null;
}

function oldAddressHint({ backendNode: { builtIn, node } }: TestNode): string {
  const { host = '', port = 0 } = node.replication.masterAddress() ?? {};
  const isOld = builtIn?.ownIp != null && builtIn.network.resolver?.route(host, port) === 'swallowed';
  return isOld ? `, because it still tries the old address ${host}` : '';
}

/** Whether the replica has every write of the master. Pings may still be in flight. */
export function hasAllWrites(master: TestNode, replica: TestNode): boolean {
  const sender = master.backendNode.builtIn?.node.replication;
  const receiver = replica.backendNode.builtIn?.node.replication;
  if (sender === undefined || receiver === undefined) {
    // A real replica also counts as caught up if it lacks only the heartbeats that are still on their way.
    // Our proxy in front of the master counts those bytes.
    const real = master.backendNode.node.replication;
    const behind = real.offset() - replica.backendNode.node.replication.offset();
    return behind === 0 || behind === real.heartbeatBytesInFlightTo?.(replica.name);
  }
  return receiver.replicationId === sender.replicationId && receiver.offset() >= sender.lastWriteOffset;
}

/**
 * Whether a fault of the test keeps the replica behind its master. Waiting until such a replica is in sync
 * would defeat the fault.
 */
export function isLaggingByFault(links: LinkFaults, replica: TestNode): boolean {
  const { master } = replica;
  if (master === null) return false;
  if (master.state === 'paused' || isLoadingData(master) || isLoadingData(replica)) return true;
  return hasReplicationFault(links, replica);
}

/**
 * Whether the replica's master has been rescheduled, and the replica still dials the old address, or has not
 * noticed that its link is dead.
 */
export function followsOldAddress({ hostnames, links }: Kit, replica: TestNode): boolean {
  const { master } = replica;
  if (!hostnames.addresses.areOwn || !replica.isRunning || master?.isRunning !== true) return false;
  const { replication, config } = replica.backendNode.node;
  if (hostnames.route(replication.masterAddress()?.host ?? '') === 'swallowed') return true;
  const port = config.values['replica-announce-port'] || replica.backendNode.addressForNodes.port;
  const isServed = master.backendNode.builtIn?.node.replication.replicas.some(
    (one) => one.listeningPort === port,
  );
  return isServed === false && replication.isMasterLinkUp() && !hasReplicationFault(links, replica);
}

/** Whether a lag, a hold or a partition applies to the link between the replica and its master. */
export function hasReplicationFault(links: LinkFaults, replica: TestNode): boolean {
  const { master } = replica;
  return master !== null && links.disturbs('replication', master, replica);
}

/**
 * Whether a cluster node learns nothing over the bus for now. That applies to an isolated master, or a
 * replica that is loading, has a stale view, or is cut off from its master.
 */
export function isCutOffFromBus(links: LinkFaults, node: TestNode): boolean {
  if (node.state !== 'running') return false;
  if (node.role !== 'replica') return node.busPort !== 0 && links.isCutting && links.isolates('bus', node);
  if (isLoadingData(node) || node.backendNode.busFilter !== null) return true;
  if (!links.isDisturbing || node.busPort === 0) return false;
  // A partitioned replica that sees the cluster as down is cut off from the majority, even if it reaches its
  // master.
  if (node.backendNode.node.cluster?.state.ok === false && [...links.separatedFrom('bus', node)].length > 0)
    return true;
  const { master } = node;
  return master === null ? links.isolates('bus', node) : links.silences('bus', master, node);
}

/**
 * Narrows down the candidates of a failover. Replicas that are not loading are preferred. A graceful failover
 * waits for its replica to catch up, so it also prefers those that no fault keeps behind.
 */
export function bestFailoverCandidates(
  links: LinkFaults,
  replicas: readonly TestNode[],
  mode: FailoverMode,
): readonly TestNode[] {
  const prefer = (among: readonly TestNode[], isGood: (replica: TestNode) => boolean): readonly TestNode[] =>
    among.some(isGood) ? among.filter(isGood) : among;
  const loaded = prefer(replicas, (replica) => !isLoadingData(replica));
  if (mode !== 'graceful') return loaded;
  const undisturbed = prefer(loaded, (replica) => !hasReplicationFault(links, replica));
  return prefer(undisturbed, (replica) => !isCutOffFromBus(links, replica));
}

/**
 * Fails if a graceful failover has lost writes. Redis gives up the graceful failover of a master that stays
 * cut off, and the automatic failover that follows can lose writes.
 * @throws RedisTestClusterError COMMAND_FAILED
 */
export function assertFailoverKeptWrites(links: LinkFaults, demoted: TestNode, promoted: TestNode): void {
  if (!demoted.isRunning || demoted.role !== 'master' || !links.silences('replication', demoted, promoted))
    return;
  // Only built-in nodes are checked, because a real server does not report the offset of its last write.
  const [sender, receiver] = [demoted, promoted].map(
    ({ backendNode }) => backendNode.builtIn?.node.replication,
  );
  if (sender === undefined || receiver === undefined) return;
  if (sender.lastWriteOffset < receiver.secondReplicationOffset) return;
  throw new RedisTestClusterError(
    'COMMAND_FAILED',
    `failover(): ${demoted.name} is cut off, so the graceful failover did not happen. An automatic failover has promoted ${promoted.name}, which lacks some writes. End the fault first, or use mode: 'force'.`,
  );
}

export function replicaPriorityOf({ backendNode: { node } }: TestNode): number {
  return node.replication.priority?.() ?? node.config.values['replica-priority'];
}

/** Whether the node is loading its data after a restart. */
export function isLoadingData({ isRunning, backendNode }: TestNode): boolean {
  return isRunning && backendNode.builtIn?.node.isStarting === true;
}

/** Virtual time that connecting to a master may take: the network opens a connection in a millisecond. */
const CONNECT_LIMIT_MS = 10;

/** Runs the first synchronization of built-in nodes that have just started, without repl-diskless-sync-delay. */
export function syncReplicasNow(clockController: ClockController, processes: readonly NodeProcess[]): void {
  const masters = processes.filter((process) => !process.node.isReplica);
  const replicas = processes.filter((process) => process.node.isReplica);
  const limitMs = clockController.clock.nowMs() + CONNECT_LIMIT_MS;
  const attached = (): number =>
    masters.reduce((count, { node }) => count + node.replication.replicas.length, 0);
  while (attached() < replicas.length && clockController.runNextInstant(limitMs)) {
    // The loop's condition does the work: each step of the clock advances the replication handshakes.
  }
  clockController.input(() => {
    for (const process of masters) {
      process.deliver(() => {
        process.node.replication.serveWaitingReplicas();
        process.node.persistence.child.check();
      });
    }
  });
  clockController.input(() => {
    for (const process of replicas) process.deliver(() => process.node.replication.cron());
  });
}
