/**
 * Assigns simulated IP addresses to the nodes, one per node at a time. With the option `ownAddresses`, a node
 * has its address from its creation, and knows it. Without that option, a node gets an address with its first
 * hostname. Only DNS lookups show such an address, and all of its ports lead to the node.
 */

import type { Timer } from '../../../server/time/clock.js';
import type { NodeProcess } from '../../../server/virtual-network/node-process.js';
import { CLOSED_PORT } from '../../../server/virtual-network/resolver.js';
import { canonicalHost, mappedIpv4Of, syntheticIp } from '../../routing-rules/hosts.js';
import type { DnsTable } from '../../routing-rules/name-table.js';
import type { RouteTarget } from '../../routing-rules/rule.js';
import type { DeploymentState } from '../deployment-state.js';
import type { TestNode } from '../nodes/test-node.js';
import { nodesByPort } from './shared-hostname.js';

type KitSubset = DeploymentState & { readonly dnsTable: DnsTable };

/**
 * The number of /16 address blocks. They count down from 127.76, and the setup entry uses the higher ones.
 */
const BLOCKS = 76;
/**
 * Redis's default ports. A node listens on arbitrary ports, but at its simulated IP address it can also be
 * reached on these, as in production.
 */
export const STANDARD_PORTS = { data: 6379, bus: 16_379, sentinel: 26_379 };

export class SimulatedIps {
  /** The option `ownAddresses`. */
  readonly areOwn: boolean;
  /**
   * Whether the test has read `natMap`. A client that uses it connects to the nodes' real addresses instead
   * of the simulated ones.
   */
  mayBeBypassed = false;
  readonly #kit: KitSubset;
  readonly #current = new Map<TestNode, string>();
  readonly #owners = new Map<string, TestNode>();
  #count = 0;
  /** The IP address that each node had after the start with `ownAddresses`, which reset() restores. */
  #first: readonly (readonly [TestNode, NodeProcess, string])[] = [];
  readonly #timeouts: Timer[] = [];
  readonly #addressesOf: (name: string) => readonly string[];

  /** @param addressesOf gives the IP addresses of a hostname. */
  constructor(kit: KitSubset, addressesOf: (name: string) => readonly string[]) {
    this.#addressesOf = addressesOf;
    this.#kit = kit;
    this.areOwn = kit.startContext.ownAddresses === true;
    if (this.areOwn) kit.backend.useOwnAddresses?.(() => this.#next());
  }

  /** The current IP address of each node with `ownAddresses`; empty without that option. */
  get own(): ReadonlyMap<TestNode, string> {
    return this.areOwn ? this.#current : new Map();
  }

  /** Whether a node has left an address that the other nodes knew. */
  get hasMoved(): boolean {
    return this.areOwn && this.#owners.size > this.#current.size;
  }

  /** The node of each simulated IP address, including addresses that nodes have left. */
  get owners(): ReadonlyMap<string, TestNode> {
    return this.#owners;
  }

  /**
   * Returns a node's simulated IP address. Addresses are assigned in the order of first use, so that runs
   * repeat.
   */
  of(node: TestNode): string {
    return this.#current.get(node) ?? this.#give(node, this.#next());
  }

  /** Registers the IP address that a node's new instance was created with. */
  adopt(node: TestNode): void {
    this.#give(node, node.process.ip);
  }

  /** Moves the node to another machine. Packets to its former address are dropped from now on. */
  retire(node: TestNode): void {
    const { network } = this.#kit;
    // A replica reconnects as soon as its master has exited. That attempt is refused instead of dropped,
    // because a real machine outlives its process for a moment.
    if (!node.isRunning) network.refuseAttemptsAt(node.name);
    network.loseConnectionsTo(this.of(node));
    this.#current.delete(node);
    node.process.machine++;
    network.onLossChanged();
    if (!this.areOwn) {
      network.dropBlockedOf(node.name);
      return;
    }
    this.#timeouts.push(network.loseConnectionsOf(node.name));
    node.process.ownIp = this.of(node);
  }

  ownerOf(ip: string): TestNode | undefined {
    return this.#owners.get(unmapped(ip));
  }

  routeOf(ip: string): TestNode | 'swallowed' | undefined {
    const node = this.ownerOf(ip);
    if (node === undefined) return undefined;
    // A removed node takes its own address with it, as a deleted pod does.
    const isRemoved = this.areOwn && !node.isRunning && !this.#kit.members.includes(node);
    return this.#current.get(node) === unmapped(ip) && !isRemoved ? node : 'swallowed';
  }

  /**
   * Maps ports of an IP address to the nodes that announce them, for nodes that share one hostname. A client
   * that connects to such a port reaches that node, whichever node owns the IP address.
   */
  forwardedPortsOf(ip: string): ReadonlyMap<number, TestNode> {
    return this.areOwn ? new Map() : nodesByPort(this.#kit, (name) => this.#addressesOf(name).includes(ip));
  }

  /** Whether the node accepts commands at this port of its simulated IP address, such as 6379. */
  isClientPort(node: TestNode, port: number): boolean {
    if (!this.areOwn || port === node.port) return true;
    return port === STANDARD_PORTS[node.process.options.sentinel === undefined ? 'data' : 'sentinel'];
  }

  isBusPort(node: TestNode, port: number): boolean {
    return !this.areOwn || port === node.busPort || port === STANDARD_PORTS.bus;
  }

  remember(): void {
    this.#first = [...this.own].map(([node, ip]) => [node, node.process, ip]);
  }

  clear(): void {
    for (const timer of this.#timeouts.splice(0)) timer.cancel();
    this.mayBeBypassed = false;
    this.#current.clear();
    this.#owners.clear();
    this.#count = this.#first.length;
    for (const [node, process, ip] of this.#first) {
      this.#current.set(node, ip);
      this.#owners.set(ip, node);
      process.ownIp = ip;
    }
  }

  /**
   * Decides where a client's connection to a simulated IP address goes. Any port is accepted, because the
   * application may be configured with any. The exception is a port that the node announces but does not
   * listen on.
   */
  #routeOfClient(ip: string, port: number): RouteTarget {
    const node = this.routeOf(ip) ?? 'refused';
    if (typeof node === 'string') return node;
    if (!this.areOwn || !node.isRunning) return this.forwardedPortsOf(ip).get(port) ?? node;
    const isWrong = !this.isClientPort(node, port) && announcedPortsOf(node.process).includes(port);
    if (!isWrong && !node.process.refusesOtherHosts) return node;
    return node.isDark ? 'swallowed' : 'refused';
  }

  #next(): string {
    const { addressBlock = 0 } = this.#kit.startContext;
    return syntheticIp((block) => BLOCKS - ((addressBlock + block) % BLOCKS), this.#count++);
  }

  #give(node: TestNode, ip: string): string {
    const { dnsTable, network } = this.#kit;
    this.#current.set(node, ip);
    this.#owners.set(ip, node);
    // After clear() the address stays in the table, so that a client which has kept it reaches no real server.
    dnsTable.setRoute(ip, (port) => this.#routeOfClient(ip, port));
    if (this.areOwn)
      for (const port of [node.port, node.busPort, CLOSED_PORT]) network.reserve(ip, port, node.name);
    return ip;
  }
}

function announcedPortsOf({ node }: NodeProcess): number[] {
  const { values } = node.config;
  if (node.sentinel !== null) return [node.sentinel.settings.announcePort];
  return [
    values['replica-announce-port'],
    values['cluster-announce-port'],
    values['cluster-announce-tls-port'],
    values['cluster-announce-client-port'],
    values['cluster-announce-client-tls-port'],
  ];
}

/** Converts an IPv4-mapped IPv6 address to IPv4, and returns any other address as it is. */
function unmapped(ip: string): string {
  return (ip.includes(':') && mappedIpv4Of(canonicalHost(ip))) || ip;
}
