/** How to find the node that is meant, among those of this process and those of another one. */

import { slotForKey } from '../../fixtures/keys.js';
import { escaped, show } from '../base/arguments.js';
import { RedisTestClusterError } from '../base/error.js';
import { redactText } from '../base/secrets.js';
import { findNode } from './node-names.js';

/** What a directory tells nodes apart by. */
export interface ListedNode {
  readonly id: string;
  /** `host:port` */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly uri: string;
  readonly isRunning: boolean;
  readonly role: 'master' | 'replica';
}

/** Who says that a slot is his. */
export interface SlotClaims<Node> {
  /** The config epoch with which the node, which runs, serves the slot; null when it does not. */
  epochOfClaim(node: Node, slot: number): number | null;
  /** When no running node claims it: the one that the others still hold for its owner. */
  ownerByHearsay(slot: number): Node | undefined;
}

export class NodeDirectory<Node extends ListedNode> {
  readonly nodes: readonly Node[];
  readonly #claims: SlotClaims<Node>;

  /** @param nodes the list that changes as nodes come and go. */
  constructor(nodes: readonly Node[], claims: SlotClaims<Node>) {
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

  get rootNodes(): { url: string }[] {
    return this.nodes.map(({ uri }) => ({ url: uri }));
  }

  /** Of several that claim a slot, the one with the greatest config epoch. */
  nodeForSlot(slot: number): Node {
    let owner: Node | undefined;
    let ownerEpoch = -1;
    for (const node of this.nodes) {
      const epoch = this.#claims.epochOfClaim(node, slot);
      if (epoch === null || epoch <= ownerEpoch) continue;
      owner = node;
      ownerEpoch = epoch;
    }
    return owner ?? this.#claims.ownerByHearsay(slot) ?? noSuchNode(`no node serves slot ${slot}`);
  }

  nodeForKey(key: string | Uint8Array): Node {
    return this.nodeForSlot(slotForKey(key));
  }

  node(which: string | number): Node {
    const found = findNode(this.nodes, which);
    return (
      found ??
      noSuchNode(
        `this cluster has no node ${typeof which === 'string' ? escaped(redactText(which.slice(0, 200))) : show(which)}; it has ${this.nodes.map(({ name }) => name).join(', ')}`,
      )
    );
  }
}

/** @throws RedisTestClusterError NO_SUCH_NODE */
export function noSuchNode(what: string): never {
  throw new RedisTestClusterError('NO_SUCH_NODE', what);
}
