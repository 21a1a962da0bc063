/** The made-up IP addresses that hostnames resolve to. A node has one at a time, and every port of it leads to that node. */
import { madeUpAddress } from '../../routing/hosts.js';
import type { NameTable } from '../../routing/name-table.js';
import type { TestNode } from '../nodes/test-node.js';

interface Parts {
  readonly nameTable: NameTable;
}

export class NodeAddresses {
  readonly #kit: Parts;
  readonly #current = new Map<TestNode, string>();
  /** Former addresses too. */
  readonly #owners = new Map<string, TestNode>();

  constructor(kit: Parts) {
    this.#kit = kit;
  }

  /** They are numbered in the order of first use, so that a run repeats. */
  of(node: TestNode): string {
    const known = this.#current.get(node);
    if (known !== undefined) return known;
    const ip = madeUpAddress((block) => 76 - block, this.#owners.size);
    this.#current.set(node, ip);
    this.#owners.set(ip, node);
    // After clear() the address stays in the table, so that a client which has kept it reaches no real server.
    this.#kit.nameTable.setRoute(ip, () => this.routeOf(ip) ?? 'refused');
    return ip;
  }

  /** @returns the node's address, which swallows packets from now on. */
  retire(node: TestNode): string {
    const ip = this.of(node);
    this.#current.delete(node);
    return ip;
  }

  ownerOf(ip: string): TestNode | undefined {
    return this.#owners.get(ip);
  }

  routeOf(ip: string): TestNode | 'swallowed' | undefined {
    const node = this.#owners.get(ip);
    return node === undefined || this.#current.get(node) === ip ? node : 'swallowed';
  }

  clear(): void {
    this.#current.clear();
    this.#owners.clear();
  }
}
