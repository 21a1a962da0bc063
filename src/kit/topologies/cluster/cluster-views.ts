/** Changes to what nodes report: new or unusual addresses, stale views, and slots that two nodes claim. */

import type { CommandArgument, OneOrMore } from '../../../api/types/nodes.js';
import type { Announcement, DisputeOptions } from '../../../api/types/topology.js';
import { describeValue, throwInvalidArgument } from '../../../base/arguments.js';
import { BeforeSleepFlag } from '../../../server/cluster/cluster-state.js';
import { REJOIN_DELAY_MAX_MS } from '../../../server/cluster/constants.js';
import { asAnnouncedIp } from '../../../server/cluster/membership/announced-address.js';
import { until } from '../../../server/releases/since.js';
import { Fault } from '../../components/faults/fault.js';
import { toArray } from '../../components/faults/message-filter.js';
import { runOnNode } from '../../components/nodes/admin-commands.js';
import { clusterStateOf } from '../../components/nodes/cluster-state-of.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import { zoneDirective } from '../../components/nodes/zones.js';
import type { MissedNews } from '../../components/types.js';
import { isCutOffFromBus, isLoadingData } from '../replication.js';
import type { ClusterKit } from './cluster-topology.js';
import { conditionWithEarlyHeartbeats } from './early-heartbeats.js';
import { requireRunningMaster } from './moves/node-commands.js';
import { problemApartFromLag, untilOkApartFromLag, untilSettled } from './moves/settling.js';
import { changesView, withoutViewChanges } from './moves/stale-view.js';
import { createBackendNode } from './new-node.js';
import { nodeSubsetOf, unawareViewers } from './obstacles.js';

/** Matches Redis 6, which has no hostnames, and whose CONFIG SET takes only one directive. */
const isRedis6 = until('7.0');

/** The active staleView() and disputeSlot() faults of each node, which can have several at once. */
const staleViews = new WeakMap<TestNode, Set<Fault<MissedNews>>>();

export async function announceAddresses(
  kit: ClusterKit,
  nodes: OneOrMore<TestNode>,
  how: Announcement,
): Promise<void> {
  const call = 'announce()';
  await untilSettled(kit);
  const { ip, port, busPort, hostname, preferredEndpointType: type } = how;
  const settings: CommandArgument[][] = [];
  const set = (directive: string, value: string | number | undefined): void => {
    if (value !== undefined) settings.push([directive, value]);
  };
  set('cluster-announce-ip', ip);
  set(kit.backend.identity !== null ? 'cluster-announce-tls-port' : 'cluster-announce-port', port);
  set('cluster-announce-bus-port', busPort);
  set('cluster-announce-hostname', hostname);
  set('cluster-preferred-endpoint-type', type);
  if (settings.length === 0)
    throwInvalidArgument(call, 'needs one of ip, port, busPort, hostname, preferredEndpointType');
  const chosen = toArray(nodes);
  const old = chosen.find(({ version }) => isRedis6(version));
  if (old !== undefined && (hostname ?? type) !== undefined)
    throwInvalidArgument(
      call,
      `hostname and preferredEndpointType need Redis 7.0 or later; ${old.name} is ${old.version}`,
    );
  for (const node of chosen)
    for (const pairs of isRedis6(node.version) ? settings : [settings.flat()])
      await runOnNode(node, kit.clockController, 'CONFIG', 'SET', ...pairs);
  for (const node of chosen) await untilKnown(kit, node, ip);
  kit.hostnames.onChange?.();
}

export async function changeAddress(kit: ClusterKit, node: TestNode): Promise<void> {
  await untilSettled(kit);
  const wasOk = problemApartFromLag(kit) === null;
  const isServing = (): boolean => clusterStateOf(node)?.ok === true;
  const wasServing = isServing();
  const backendNode = await createBackendNode(kit, {
    disk: node.backendNode.disk,
    version: node.version,
    config: zoneDirective(node.zone),
  });
  kit.assertRunning();
  if (node.isRunning) node.backendNode.saveData(true);
  await node.kill();
  node.moveTo(backendNode);
  kit.clockController.input(() => {
    kit.hostnames.onBackendNode(node);
    kit.links.onBackendNode(node);
    kit.clients.onBackendNode(node);
    backendNode.start();
  });
  await untilKnown(kit, node);
  await bringReplicasAlong(kit, node);
  if (wasOk) await untilOkApartFromLag(kit);
  else if (wasServing && !isServing()) await kit.time.runUntil(isServing, { timeout: REJOIN_DELAY_MAX_MS });
}

/**
 * Points a master's replicas at its new address. A replica that learns its master's new address by gossip
 * keeps connecting to the old one.
 */
async function bringReplicasAlong(kit: ClusterKit, master: TestNode): Promise<void> {
  for (const replica of master.replicas) {
    if (
      replica.state !== 'running' ||
      isLoadingData(replica) ||
      // Skip a replica that is cut off: CLUSTER REPLICATE would only break a link that it still believes to
      // be up.
      kit.links.separates('replication', master, replica) ||
      clusterStateOf(replica)?.nodes.get(master.id)?.busPort !== clusterStateOf(master)?.myself.busPort ||
      replica.backendNode.node.replication.masterAddress()?.port === master.port
    )
      continue;
    await runOnNode(replica, kit.clockController, 'CLUSTER', 'REPLICATE', master.id);
  }
}

export function injectStaleView(kit: ClusterKit, node: TestNode): Fault<MissedNews> {
  return freezeViews(kit, [node], `${node.name} has a stale view`);
}

function freezeViews(kit: ClusterKit, nodes: readonly TestNode[], description: string): Fault<MissedNews> {
  const fault: Fault<MissedNews> = new Fault(kit.faults, description, () => {
    for (const node of nodes) {
      const faults = staleViews.get(node);
      faults?.delete(fault);
      if (faults?.size === 0) node.backendNode.busFilter = null;
    }
  });
  for (const node of nodes) freezeView(kit, node, fault);
  return fault;
}

function freezeView(kit: ClusterKit, node: TestNode, fault: Fault<MissedNews>): void {
  const faults = staleViews.get(node) ?? new Set();
  staleViews.set(node, faults.add(fault));
  node.backendNode.busFilter = (message) => {
    const state = clusterStateOf(node);
    if (state === null) return null;
    if (changesView(message, state)) {
      const from = kit.members.find(({ id }) => id === message.sender) ?? null;
      for (const one of faults)
        one.count({ atMs: kit.clockController.clock.nowMs(), from, type: message.type });
    }
    return withoutViewChanges(message, state);
  };
}

export async function disputeSlot(
  kit: ClusterKit,
  slot: number,
  claimants: readonly [TestNode, TestNode],
  options: DisputeOptions = {},
): Promise<Fault<MissedNews>> {
  const call = 'disputeSlot()';
  if (claimants[0] === claimants[1])
    throwInvalidArgument(call, `takes an array of two different masters, got ${describeValue(claimants)}`);
  const nodes = claimants.map((node) => requireRunningMaster(call, 'claimants', node));
  const { epochs } = options;
  const fault = freezeViews(kit, nodes, `${nodes.map(({ name }) => name).join(' and ')} claim slot ${slot}`);
  try {
    for (const [index, node] of nodes.entries()) await claim(kit, node, slot, epochs?.[index]);
    await kit.time.advance(0);
  } catch (error) {
    fault.dispose();
    throw error;
  }
  return fault;
}

async function claim(
  kit: ClusterKit,
  node: TestNode,
  slot: number,
  epoch: number | undefined,
): Promise<void> {
  if (epoch !== undefined) setEpoch(kit, node, epoch);
  const state = clusterStateOf(node);
  if (state?.slots.ownerOf(slot) === state?.myself) return;
  await runOnNode(node, kit.clockController, 'CLUSTER', 'SETSLOT', slot, 'NODE', node.id);
}

function setEpoch(kit: ClusterKit, { process }: TestNode, epoch: number): void {
  kit.clockController.input(() =>
    process.deliver(() => {
      const state = process.node.cluster?.state;
      if (state === undefined) return;
      state.myself.configEpoch = epoch;
      state.currentEpoch = Math.max(state.currentEpoch, epoch);
      state.doBeforeSleep(BeforeSleepFlag.SAVE_CONFIG);
    }),
  );
}

/**
 * Waits until the other nodes know the address that the node announces.
 * @param ip the IP address that they must know; empty for any.
 */
async function untilKnown(kit: ClusterKit, node: TestNode, ip = ''): Promise<void> {
  const { members, links } = kit;
  const viewers = nodeSubsetOf(
    members,
    (viewer) =>
      viewer !== node &&
      viewer.state === 'running' &&
      !links.separates('bus', viewer, node) &&
      !isCutOffFromBus(links, viewer),
  );
  const isOutdated = (viewer: TestNode): boolean => {
    const own = clusterStateOf(node)?.myself;
    const seen = own && clusterStateOf(viewer)?.nodes.get(own.id);
    if (own === undefined || seen === undefined || isCutOffFromBus(links, node)) return false;
    return (
      seen.port !== own.port ||
      seen.tlsPort !== own.tlsPort ||
      seen.busPort !== own.busPort ||
      seen.hostname !== own.hostname ||
      (ip !== '' && seen.ip !== asAnnouncedIp(ip))
    );
  };
  await kit.time.waitFor(
    conditionWithEarlyHeartbeats(kit, () => unawareViewers(kit, viewers, node, isOutdated)),
    { what: `all nodes to know where ${node.name} is` },
  );
}
