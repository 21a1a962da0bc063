/** Mapped addresses, which only clients see. Nodes still connect to each other's real addresses. */

import type { AddressMap } from '../../../api/types/nodes.js';
import { describeValue, throwInvalidArgument } from '../../../base/arguments.js';
import type { AdvertisedAddress } from '../../../server/cluster/describe/endpoint.js';
import { fromByteString, toByteString } from '../../../server/resp/byte-string.js';
import type { DeploymentState } from '../deployment-state.js';
import type { Hostnames } from '../names/hostnames.js';
import type { ClientAddresses } from '../types.js';
import type { TestNode } from './test-node.js';

const CALL = 'mapAddresses()';
const FORM = /^(?:\[(.+)\]|(.+)):(\d{1,5})$/;

type KitSubset = DeploymentState & { readonly hostnames: Hostnames };

export class MappedAddresses {
  readonly #kit: KitSubset;
  #addresses: ClientAddresses | null = null;
  /** The mapped address of each node. Removed nodes stay, so that no address is given out twice. */
  #announced = new Map<TestNode, AdvertisedAddress>();
  /** The address mapping that reset() restores. */
  #first = { addresses: this.#addresses, announced: this.#announced };
  /** The nodes by id, including former ids: peers go on listing a node that has left or lost its identity. */
  readonly #byId = new Map<string, TestNode>();

  constructor(kit: KitSubset) {
    this.#kit = kit;
  }

  map(addresses: ClientAddresses | null = null): AddressMap {
    this.#kit.assertRunning();
    const { members: nodes, clockController, topology } = this.#kit;
    if (Array.isArray(addresses) && addresses.length !== nodes.length)
      throwInvalidArgument(
        CALL,
        `needs an address for each of the ${nodes.length} nodes${topology.dataNodes.length < nodes.length ? ' and Sentinels' : ''}, got ${addresses.length}`,
      );
    const announced = new Map<TestNode, AdvertisedAddress>();
    if (addresses !== null)
      for (const [index, node] of nodes.entries()) announced.set(node, addressFor(addresses, node, index));
    const map = mapOf(announced);
    if (Object.keys(map).length < announced.size)
      throwInvalidArgument(CALL, 'two nodes have the same address');
    clockController.input(() => {
      this.#addresses = addresses;
      this.#announced = announced;
    });
    this.#noteIds();
    this.#kit.hostnames.onChange?.();
    return map;
  }

  /** Gives a new node the address for the next unused index. An array has none for it, so it keeps its real one. */
  assign(node: TestNode): void {
    this.#noteIds();
    if (typeof this.#addresses !== 'function' || this.#announced.has(node)) return;
    const address = addressFor(this.#addresses, node, this.#announced.size);
    const name = `${fromByteString(address.host)}:${address.port}`;
    if (
      this.#kit.members.some(
        (other) =>
          this.#announced.get(other)?.host === address.host &&
          this.#announced.get(other)?.port === address.port,
      )
    )
      throwInvalidArgument(
        CALL,
        `the function returned ${describeValue(name)} for the new node ${node.name}, but another node has that address`,
      );
    this.#announced.set(node, address);
  }

  /** Maps the address that each current node announces to its real address, for ioredis's option `natMap`. */
  get natMap(): AddressMap {
    const { own } = this.#kit.hostnames.addresses;
    const announced = this.#kit.members.map((node) => {
      const host = own.get(node);
      return [node, this.of(node.id) ?? (host === undefined ? null : { host, port: node.port })] as const;
    });
    return mapOf(
      announced.filter((entry): entry is readonly [TestNode, AdvertisedAddress] => entry[1] !== null),
    );
  }

  /** Whether clients have been given this address for some node. */
  isMapped(host: string, port: number): boolean {
    for (const address of this.#announced.values())
      if (address.port === port && address.host.toLowerCase() === host) return true;
    return false;
  }

  /** Saves the current address mapping as the one that reset() restores. */
  remember(): void {
    this.#first = { addresses: this.#addresses, announced: new Map(this.#announced) };
    this.#noteIds();
  }

  restore(): void {
    this.#addresses = this.#first.addresses;
    this.#announced = new Map(this.#first.announced);
    this.#byId.clear();
    this.#noteIds();
  }

  /** The address that clients are given for a node; null: its real one. A Sentinel asks by `host:port` instead of the id. */
  readonly of = (id: string): AdvertisedAddress | null => {
    if (this.#addresses === null) return null;
    const colon = id.lastIndexOf(':');
    if (colon < 0 && !this.#byId.has(id)) this.#noteIds();
    const node =
      colon < 0
        ? this.#byId.get(id)
        : this.#kit.hostnames.nodeAt(id.slice(0, colon), Number(id.slice(colon + 1)));
    if (node === undefined) return null;
    // Nodes of an attached cluster appear without addNode().
    if (!this.#announced.has(node) && this.#kit.members.includes(node)) this.assign(node);
    return this.#announced.get(node) ?? null;
  };

  #noteIds(): void {
    for (const node of this.#kit.members) this.#byId.set(node.id, node);
  }
}

function addressFor(addresses: ClientAddresses, node: TestNode, index: number): AdvertisedAddress {
  const given: unknown = typeof addresses === 'function' ? addresses(node, index) : addresses[index];
  const [, ipv6, other = '', port = ''] = typeof given === 'string' ? (FORM.exec(given) ?? []) : [];
  const host = ipv6 ?? other;
  if (host === '' || Number(port) < 1 || Number(port) > 65_535)
    throwInvalidArgument(
      CALL,
      `the address of ${node.name} must be a string such as '10.0.0.1:6379', got ${describeValue(given)}`,
    );
  return { host: toByteString(host), port: Number(port) };
}

function mapOf(announced: Iterable<readonly [TestNode, AdvertisedAddress]>): AddressMap {
  return Object.fromEntries(
    [...announced].map(([node, { host, port }]) => [`${fromByteString(host)}:${port}`, node.address]),
  );
}
