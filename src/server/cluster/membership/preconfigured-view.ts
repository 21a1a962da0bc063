/** A preconfigured cluster: one description, from which each node builds its state. */

import type { ClusterHost } from '../cluster-host.js';
import { ClusterState } from '../cluster-state.js';
import { SLOT_COUNT } from '../constants.js';
import { addReplica } from '../shards/replica-list.js';
import { SlotBitmap, type SlotRanges } from '../slots/slot-bitmap.js';
import { ClusterNode } from './cluster-node.js';
import { GossipDeduplicator, type InitialNodes, NodeFieldArrays } from './node-arrays.js';
import { createNodeDescription, type NodeDescription } from './node-description.js';
import { NodeFlag } from './node-flags.js';

export interface PreconfiguredNode {
  readonly id: string;
  readonly shardId: string;
  readonly ip: string;
  readonly port: number;
  readonly tlsPort: number;
  readonly busPort: number;
  /** Index of the master this node replicates; null for a master. */
  readonly masterIndex: number | null;
  /** The node's slots. Each slot belongs to exactly one node. */
  readonly slots: SlotRanges;
  readonly configEpoch: number;
}

/** A preconfigured state, used instead of a nodes.conf. */
export interface PreconfiguredState {
  stateFor(host: ClusterHost): ClusterState;
}

export class PreconfiguredView implements InitialNodes {
  readonly #nodes: readonly PreconfiguredNode[];
  /** Each node's slots, which the nodes' cluster states share until they change them. */
  readonly #slots: readonly SlotBitmap[];
  readonly gossiped: GossipDeduplicator;
  readonly ids: readonly string[];
  readonly descriptions: readonly NodeDescription[];
  /** For each slot, 1 plus the index of its owner in `#nodes`. */
  readonly #owners = new Uint16Array(SLOT_COUNT);

  constructor(nodes: readonly PreconfiguredNode[]) {
    this.#nodes = nodes;
    this.gossiped = new GossipDeduplicator(nodes.length);
    this.ids = nodes.map(({ id }) => id);
    this.descriptions = nodes.map(({ shardId, ip, port, tlsPort, busPort }) =>
      createNodeDescription({ shardId, ip, port, tlsPort, busPort }),
    );
    this.#slots = nodes.map(({ slots }, index) => {
      if (slots.length === 0) return SlotBitmap.EMPTY;
      const set = new SlotBitmap();
      for (const [first, last] of slots) {
        this.#owners.fill(index + 1, first, last + 1);
        set.addRange(first, last);
      }
      return SlotBitmap.shared(set.snapshot());
    });
  }

  /** The initial state of the node with this index. */
  seenBy(index: number): PreconfiguredState {
    return { stateFor: (host) => this.#stateFor(host, index) };
  }

  #stateFor(host: ClusterHost, myIndex: number): ClusterState {
    const nowMs = host.nowMs();
    const rows = new NodeFieldArrays(this.#nodes.length, this);
    const nodes = this.#nodes.map((formed, index) => {
      const role = formed.masterIndex === null ? NodeFlag.MASTER : NodeFlag.REPLICA;
      const flags = index === myIndex ? role | NodeFlag.MYSELF : role;
      const node = new ClusterNode(
        formed.id,
        this.descriptions[index] as NodeDescription,
        flags,
        nowMs,
        rows,
      );
      node.configEpoch = formed.configEpoch;
      // A node can save nodes.conf before its first heartbeat. Without a pong time in that file, it would ping too soon
      // after a restart.
      if (index !== myIndex) node.pongReceivedMs = nowMs;
      node.shardOrder = index + 1;
      node.slots = this.#slots[index] as SlotBitmap;
      return node;
    });
    for (const [index, { masterIndex }] of this.#nodes.entries()) {
      if (masterIndex === null) continue;
      const node = nodes[index] as ClusterNode;
      const master = nodes[masterIndex] as ClusterNode;
      node.replicaOf = master;
      addReplica(master, node);
    }
    const myself = nodes[myIndex] as ClusterNode;
    const state = new ClusterState(host, myself);
    for (const node of nodes) if (node !== myself) state.nodes.add(node);
    state.slots.begin(this.#owners, nodes);
    state.shardJoins = nodes.length;
    // redis-cli gives every node its own epoch, so the greatest equals the number of nodes.
    state.currentEpoch = nodes.length;
    return state;
  }
}
