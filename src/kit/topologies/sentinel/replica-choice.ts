/**
 * Delays a failover until the Sentinel would choose a responsive replica. For a few seconds after a replica
 * stops answering, a Sentinel may still choose it, and would then wait in vain for the promotion.
 */
import type { Kit } from '../../components/kit.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import { isLoadingData } from '../replication.js';
import { rediscoveryMs, usesOldAddress } from './rediscovery.js';
import type { SentinelTopology } from './sentinel-topology.js';

/** A Sentinel promotes no replica that has not answered for five seconds. */
const MAX_SILENCE_MS = 5000;
/**
 * The timeout for a Sentinel to reconnect to a replica. A Sentinel keeps a link for at least 15 seconds, and
 * may need ten more for the next INFO.
 */
const RECONNECT_MS = 25_000;

/**
 * How long until the Sentinels see a replica's first offset: two seconds until the next hello message, and
 * ten until the next INFO.
 */
const FIRST_OFFSET_MS = 12_000;

/**
 * Waits until the Sentinels would not prefer a replica that is loading. Sentinels prefer the highest
 * replication offset, and a loading replica reports 1. In a new group, the healthy replicas report less until
 * they have replicated a Sentinel's hello message.
 */
export async function untilLoadingReplicasRankLower({
  topology,
  time,
}: Kit<SentinelTopology>): Promise<void> {
  const { primary } = topology;
  const isLoaded = (): boolean => !primary.replicas.some(isLoadingData);
  if (primary.state !== 'running' || primary.backendNode.node.replication.offset() > 1) return;
  await time.runUntil(isLoaded, { timeout: FIRST_OFFSET_MS });
}

/**
 * Waits until the Sentinel that leads the failover would choose a responsive replica.
 * @returns whether any waiting was needed.
 */
export async function untilPrefersLiveReplica(
  kit: Kit<SentinelTopology>,
  leader: TestNode,
  candidates: readonly TestNode[],
): Promise<boolean> {
  const { topology, links, time } = kit;
  const peerOf = (node: TestNode) => topology.viewOf(leader)?.peerAt(node.backendNode.addressForNodes.port);
  const isSilent = (node: TestNode): boolean =>
    node.state !== 'running' || isLoadingData(node) || links.silences('replication', leader, node);
  const hasMoved = (node: TestNode): boolean => usesOldAddress(topology, leader, node);
  const mayChoose = (node: TestNode): boolean => {
    const peer = peerOf(node);
    if (peer === undefined || peer.isDown || (!peer.isConnected && !node.isRunning)) return false;
    return peer.priority > 0 && peer.silentMs <= MAX_SILENCE_MS;
  };
  // A paused or loading replica still accepts TCP connections, so the Sentinel will soon reconnect to it, and
  // could then promote it.
  const isAboutToReturn = (node: TestNode): boolean =>
    (node.state === 'paused' || isLoadingData(node)) &&
    peerOf(node)?.isConnected === false &&
    mayChoose(node);
  const prefersLiveReplica = (): boolean => {
    const view = topology.viewOf(leader);
    // A real Sentinel does not report which replica it prefers, so wait until it has ruled out every
    // unresponsive one.
    if (view?.preferredPort === undefined) return !topology.dataNodes.filter(isSilent).some(mayChoose);
    if (topology.dataNodes.some(isAboutToReturn)) return false;
    const port = view.preferredPort();
    // Check that the Sentinel prefers a replica that it can reach. It has none right after its start, and
    // after reschedule() it may prefer an address that is gone.
    return topology.dataNodes.some(
      (node) => node.port === port && !isSilent(node) && !hasMoved(node) && topology.reaches(leader, node),
    );
  };
  if (prefersLiveReplica() || candidates.every(isSilent)) return false;
  await time.runUntil(prefersLiveReplica, {
    timeout:
      candidates.some(hasMoved) || topology.dataNodes.some(isLoadingData)
        ? RECONNECT_MS + rediscoveryMs(kit, candidates)
        : MAX_SILENCE_MS + 1000,
  });
  return true;
}
