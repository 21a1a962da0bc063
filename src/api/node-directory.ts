/** Looks up nodes, both in this process and on a shared cluster. */

import { slotForKey } from '../../fixtures/keys.js';
import { describeValue, escapeControlCharacters } from '../base/arguments.js';
import { RedisTestClusterError } from '../base/error.js';
import { redactText } from '../base/secrets.js';
import { findNode, type NamedNode } from './node-names.js';
import type { SlotRanges } from './types/nodes.js';

export interface DirectoryNode extends NamedNode {
  readonly uri: string;
  readonly isRunning: boolean;
  readonly role: 'master' | 'replica';
  readonly slots: SlotRanges;
}

/** Which nodes claim a slot. */
export interface SlotClaims<Node> {
  /** The current primary of a standalone server or Sentinel group, where no node claims slots. */
  readonly primary?: Node;
  /** The config epoch with which a node, running or not, claims the slot; null if it does not. */
  epochOfClaim(node: Node, slot: number): number | null;
  /** For a slot that no node claims, the node that the others still list as its owner. */
  ownerByGossip(slot: number): Node | undefined;
}

export class NodeDirectory<Node extends DirectoryNode> {
  readonly nodes: readonly Node[];
  readonly #claims: SlotClaims<Node>;
  readonly #all: readonly Node[];
  readonly #noun: string;

  /**
   * @param nodes the data nodes: a list that changes as they come and go.
   * @param all those that node() finds, which includes Sentinels.
   * @param noun what messages call the deployment.
   */
  constructor(nodes: readonly Node[], claims: SlotClaims<Node>, all = nodes, noun = 'cluster') {
    this.#noun = noun;
    this.#all = all;
    this.nodes = nodes;
    this.#claims = claims;
  }

  get masters(): Node[] {
    return this.nodes.filter((node) => node.isRunning && node.role === 'master');
  }

  get replicas(): Node[] {
    return this.nodes.filter((node) => node.isRunning && node.role === 'replica');
  }

  get seeds(): { host: string; port: number }[] {
    return this.nodes.map(({ host, port }) => ({ host, port }));
  }

  get url(): string {
    const running = this.nodes.filter(({ isRunning }) => isRunning);
    return (running.find((node) => !this.isReplaced(node)) ?? running[0] ?? this.nodes[0])?.uri ?? '';
  }

  get rootNodes(): { url: string }[] {
    return this.nodes.map(({ uri }) => ({ url: uri }));
  }

  /** Of several that claim a slot, the one with the greatest config epoch, and then a running one. */
  nodeForSlot(slot: number): Node {
    let owner: Node | undefined;
    let ownerEpoch = -1;
    for (const node of this.nodes) {
      const epoch = this.#claims.epochOfClaim(node, slot);
      if (epoch === null || epoch < ownerEpoch) continue;
      if (epoch === ownerEpoch && (owner?.isRunning || !node.isRunning)) continue;
      owner = node;
      ownerEpoch = epoch;
    }
    return owner ?? this.#claims.ownerByGossip(slot) ?? noSuchNode(`no node serves slot ${slot}`);
  }

  /**
   * Whether the node calls itself a master, although a failover has given all of its keys to another node.
   * A master that is frozen or cut off does not hear of that. Its data no longer counts.
   */
  isReplaced(node: Node): boolean {
    const claims = this.#claims;
    if (node.role !== 'master') return false;
    if (claims.primary !== undefined) return node !== claims.primary;
    const { slots } = node;
    for (const [first, last] of slots)
      for (let slot = first; slot <= last; slot++) {
        const epoch = claims.epochOfClaim(node, slot) ?? 0;
        if (!this.nodes.some((other) => (claims.epochOfClaim(other, slot) ?? 0) > epoch)) return false;
      }
    return slots.length > 0;
  }

  nodeForKey(key: string | Uint8Array): Node {
    return this.nodeForSlot(slotForKey(key));
  }

  node(which: string | number): Node {
    const found = findNode(this.#all, which);
    return (
      found ??
      noSuchNode(
        `this ${this.#noun} has no node ${typeof which === 'string' ? escapeControlCharacters(redactText(which.slice(0, 200))) : describeValue(which)}; it has ${this.#all.map(({ name }) => name).join(', ')}`,
      )
    );
  }
}

/** @throws RedisTestClusterError NO_SUCH_NODE */
export function noSuchNode(what: string): never {
  throw new RedisTestClusterError('NO_SUCH_NODE', what);
}
