/** The state of the nodes that control clients receive whenever it changes. */

import type { TopologyKind } from '../../../api/capabilities.js';
import { noSuchNode } from '../../../api/node-directory.js';
import type { ClusterStateMessage, NodeStateMessage } from '../../../api/protocol.js';
import type { SlotRanges } from '../../../server/cluster/slots/slot-bitmap.js';
import { clusterStateOf } from '../../components/nodes/cluster-state-of.js';
import type { TestNode } from '../../components/nodes/test-node.js';
import type { Deployment } from '../../topologies/deployment.js';
import type { SentinelGroup } from '../../topologies/sentinel/sentinel-group.js';
import type { Server } from '../../topologies/standalone/server.js';

/** Gives each node a key that survives changes of its address and id. */
export class NodeKeys {
  readonly #keys = new Map<TestNode, string>();

  keyOf(node: TestNode): string {
    const known = this.#keys.get(node);
    if (known !== undefined) return known;
    const key = `n${this.#keys.size + 1}`;
    this.#keys.set(node, key);
    return key;
  }

  /**
   * Finds a node.
   * @param which a key from keyOf(), an id, `host:port` or a port.
   * @throws RedisTestClusterError NO_SUCH_NODE
   */
  find(cluster: Deployment, which: unknown): TestNode {
    // Search removed nodes too, because their events can still be asked for.
    const known = [...cluster.kit.members, ...this.#keys.keys()].find((node) => this.keyOf(node) === which);
    if (known !== undefined) return known;
    if (typeof which === 'string' || typeof which === 'number') return cluster.kit.nodes.node(which);
    return noSuchNode(`a node is named by its id, its host:port or its port, got ${JSON.stringify(which)}`);
  }
}

/** The topology-specific state that remote clients receive besides the data nodes. */
const OWN_STATE: Record<TopologyKind, (handle: never, keys: NodeKeys) => Omit<ClusterStateMessage, 'nodes'>> =
  {
    cluster: () => ({}),
    standalone: ({ port, url, primary }: Server, keys) => ({
      server: { port, url, primary: keys.keyOf(primary) },
    }),
    sentinel: (group: SentinelGroup, keys) => ({
      group: {
        name: group.name,
        primary: keys.keyOf(group.primary),
        sentinels: group.sentinels.map((node) => nodeState(group, node, keys)),
      },
    }),
  };

export function clusterState(cluster: Deployment, keys: NodeKeys): ClusterStateMessage {
  const nodes = cluster.nodes.map((node) => nodeState(cluster, node, keys));
  return { nodes, ...OWN_STATE[cluster.kit.topology.kind](cluster as never, keys) };
}

function nodeState(cluster: Deployment, node: TestNode, keys: NodeKeys): NodeStateMessage {
  const { id, host, port, busPort, version, name, uri, state, role, master, slots, connectionCount } = node;
  return {
    key: keys.keyOf(node),
    id,
    host,
    port,
    busPort,
    version,
    zone: node.zone,
    name,
    uri,
    state,
    role,
    master: master === null ? null : keys.keyOf(master),
    slots,
    assigned: node.isRunning ? [] : assignedTo(node, cluster),
    configEpoch: clusterStateOf(node)?.myself.configEpoch ?? epochOfSlots(node, cluster),
    connectionCount,
  };
}

/** The config epoch with which a stopped node keeps its slots; 0 if it has none. */
function epochOfSlots(node: TestNode, { kit }: Deployment): number {
  const slot = node.slots[0]?.[0];
  return slot === undefined ? 0 : (kit.topology.epochOfClaim(node, slot) ?? 0);
}

/** The slots that other nodes still assign to a stopped node. */
function assignedTo({ id }: TestNode, cluster: Deployment): SlotRanges {
  for (const { isRunning, backendNode } of cluster.nodes) {
    const seen = isRunning ? backendNode.node.cluster?.state.nodes.get(id) : undefined;
    if (seen !== undefined) return seen.slots.ranges;
  }
  return [];
}
