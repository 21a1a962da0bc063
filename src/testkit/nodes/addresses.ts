/** Addresses that only clients are told: nodes go on reaching each other where they are. */

import { invalid, show } from '../../base/arguments.js';
import type { ToldAddress } from '../../cluster/describe/endpoint.js';
import type { RealTimePump } from '../../io/real-time-pump.js';
import type { AddressMap, ClientAddressesOf } from '../../protocol/types/nodes.js';
import { fromByteString, toByteString } from '../../resp/byte-string.js';
import type { TestNode } from './test-node.js';

/** `host:port` for each node: an array in the order of `nodes`, or a function, which is also called for nodes added later. */
export type ClientAddresses<Node = TestNode> = ClientAddressesOf<Node>;

/** What the addresses need of their cluster. */
export interface AddressesOwner {
  readonly pump: RealTimePump;
  readonly nodes: readonly TestNode[];
  assertRunning(): void;
}

const CALL = 'mapAddresses()';
const FORM = /^(?:\[(.+)\]|(.+)):(\d{1,5})$/;

export class Addresses {
  readonly #owner: AddressesOwner;
  #addresses: ClientAddresses | null = null;
  /** What reset() goes back to. */
  #first: ClientAddresses | null = null;
  /** By node: a function is asked once for each. */
  #told = new Map<TestNode, ToldAddress>();
  /** Ids that were looked up. */
  #byId = new Map<string, TestNode>();

  constructor(owner: AddressesOwner) {
    this.#owner = owner;
  }

  map(addresses: ClientAddresses | null = null): AddressMap {
    this.#owner.assertRunning();
    const { nodes, pump } = this.#owner;
    if (Array.isArray(addresses) && addresses.length !== nodes.length)
      invalid(CALL, `needs an address for each of the ${nodes.length} nodes, got ${addresses.length}`);
    const told = new Map<TestNode, ToldAddress>();
    if (addresses !== null)
      for (const [index, node] of nodes.entries()) told.set(node, addressFor(addresses, node, index));
    const map = mapOf(told);
    if (Object.keys(map).length < told.size) invalid(CALL, 'two nodes have the same address');
    pump.input(() => {
      this.#addresses = addresses;
      this.#told = told;
    });
    return map;
  }

  /** Where clients find the nodes that there are now. */
  get natMap(): AddressMap {
    const told = this.#owner.nodes.map((node) => [node, this.of(node.id)] as const);
    return mapOf(told.filter((entry): entry is readonly [TestNode, ToldAddress] => entry[1] !== null));
  }

  /** From now on reset() comes back to these. */
  remember(): void {
    this.#first = this.#addresses;
  }

  restore(): void {
    if (this.#addresses !== this.#first) this.map(this.#first);
  }

  /** What clients are told of the node with that id; null: where it is. */
  readonly of = (id: string): ToldAddress | null => {
    if (this.#addresses === null) return null;
    const node = this.#nodeOf(id);
    if (node === undefined) return null;
    const known = this.#told.get(node);
    // A list says nothing of nodes that came later.
    if (known !== undefined || typeof this.#addresses !== 'function') return known ?? null;
    const told = addressFor(this.#addresses, node, this.#owner.nodes.indexOf(node));
    this.#told.set(node, told);
    return told;
  };

  #nodeOf(id: string): TestNode | undefined {
    const known = this.#byId.get(id);
    if (known?.id === id) return known;
    this.#byId = new Map(this.#owner.nodes.map((node) => [node.id, node]));
    return this.#byId.get(id);
  }
}

function addressFor(addresses: ClientAddresses, node: TestNode, index: number): ToldAddress {
  const given: unknown = typeof addresses === 'function' ? addresses(node, index) : addresses[index];
  const [, ipv6, other = '', port = ''] = typeof given === 'string' ? (FORM.exec(given) ?? []) : [];
  const host = ipv6 ?? other;
  if (host === '' || Number(port) < 1 || Number(port) > 65_535)
    invalid(CALL, `the address of ${node.name} must be a text such as '10.0.0.1:6379', got ${show(given)}`);
  return { host: toByteString(host), port: Number(port) };
}

function mapOf(told: Iterable<readonly [TestNode, ToldAddress]>): AddressMap {
  return Object.fromEntries(
    [...told].map(([node, { host, port }]) => [`${fromByteString(host)}:${port}`, node.address]),
  );
}
