/** What the Sentinels of a group believe, as plain values. It imports only types, so other topologies load no Sentinel code. */
import type { SentinelView } from '../backends/backend.js';
import type { TestNode } from '../components/nodes/test-node.js';
import type { SentinelTopology } from '../topologies/sentinel/sentinel-topology.js';

export interface UiGroup {
  readonly name: string;
  /** The node that was promoted last. */
  readonly primary: string;
  readonly quorum: number;
  readonly downAfterMs: number;
}

export interface UiSentinel extends Pick<SentinelView, 'configEpoch' | 'failoverState' | 'isTilted'> {
  /** The node that this Sentinel reports to clients as the primary. */
  readonly primary: string | null;
  /**
   * This Sentinel's view of the primary. `silent`: the connection is lost, but down-after-milliseconds has
   * not passed.
   */
  readonly opinion: 'up' | 'silent' | 'sdown' | 'odown';
  /** The other nodes and Sentinels that this Sentinel has marked as sdown. */
  readonly down: readonly string[];
}

export function uiGroupOf({ shape, primary }: SentinelTopology): UiGroup {
  return { name: shape.name, primary: primary.name, quorum: shape.quorum, downAfterMs: shape.downAfterMs };
}

/**
 * A Sentinel's view of its group.
 * @returns undefined for a data node, and for a Sentinel that is stopped or does not monitor the group.
 */
export function uiSentinelOf(topology: SentinelTopology, node: TestNode): UiSentinel | undefined {
  const view = topology.dataNodes.includes(node) ? undefined : topology.viewOf(node);
  if (view === undefined) return undefined;
  const primary = topology.namedBy(node);
  const seen = ({ backendNode }: TestNode) => view.peerAt(backendNode.addressForNodes.port);
  const { isDown = false, isConnected = false } = (primary && seen(primary)) ?? {};
  const { configEpoch, failoverState, isTilted, isOdown } = view;
  return {
    configEpoch,
    failoverState,
    isTilted,
    primary: primary?.name ?? null,
    // Check `isDown` first: a failover's leader already names the promoted replica while the old primary is
    // still odown.
    opinion: isDown ? (isOdown ? 'odown' : 'sdown') : isConnected ? 'up' : 'silent',
    down: [...topology.dataNodes, ...topology.sentinels]
      .filter((other) => other !== primary && seen(other)?.isDown === true)
      .map(({ name }) => name),
  };
}
