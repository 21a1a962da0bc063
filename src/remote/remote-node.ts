/** One node of a cluster in another process. */

import type { Duration } from '../base/duration.js';
import type { NodeStateMessage } from '../protocol/protocol.js';
import { ShownNode } from '../protocol/shown.js';
import type { RefuseOptions } from '../protocol/types/client-faults.js';
import type { ConnectionFilter } from '../protocol/types/clients.js';
import type { Delay, HitOptions } from '../protocol/types/faults.js';
import type { BufferReply, CommandArgument, CommandReply, RestartOptions } from '../protocol/types/nodes.js';
import type { RedisVersion } from '../releases/releases.js';
import { asBuffer } from '../resp/byte-string.js';
import type { PushMessage } from '../testkit/clients/pushes.js';
import type { Message } from '../testkit/faults/message.js';
import { RemoteCounters } from './remote-counters.js';
import type { RemoteCallFilter, RemoteClientFaultSpec } from './remote-filters.js';
import type {
  Call,
  RemoteClientFault,
  RemoteFault,
  RemoteHold,
  RemotePartition,
  RemoteRefusal,
} from './remote-handles.js';

/** What a node needs of its cluster. */
export interface RemoteNodeOwner {
  readonly call: Call;
  readonly nodes: readonly RemoteNode[];
  nodeOfKey(key: string): RemoteNode;
}

/**
 * A node as TestNode: what it is (address, role, slots...) is as of the last answer from its process; what it does has to be
 * awaited.
 */
export class RemoteNode extends ShownNode {
  readonly #owner: RemoteNodeOwner;
  #state: NodeStateMessage;
  /** What clients did to this node, counted. */
  readonly counters: RemoteCounters;

  constructor(owner: RemoteNodeOwner, state: NodeStateMessage) {
    super(() => this.#state);
    this.#owner = owner;
    this.#state = state;
    this.counters = new RemoteCounters(owner.call, this);
  }

  /** For the parts of the test kit. */
  get key(): string {
    return this.#state.key;
  }

  /** For the parts of the test kit. */
  get configEpoch(): number {
    return this.#state.configEpoch;
  }

  /** For the parts of the test kit. */
  get assigned(): RemoteNode['slots'] {
    return this.#state.assigned;
  }

  /** The release it behaves as. See TestNode.version. */
  get version(): RedisVersion {
    return this.#state.version;
  }

  /** Its availability zone (Valkey), or null. */
  get zone(): string | null {
    return this.#state.zone ?? null;
  }

  /** Port of the cluster bus. See TestNode.busPort. */
  get busPort(): number {
    return this.#state.busPort;
  }

  /** The node id. See TestNode.id. */
  get id(): string {
    return this.#state.id;
  }

  /** `host:port` */
  get name(): string {
    return this.#state.name;
  }

  /** `redis://host:port`, with TLS `rediss://host:port`. See TestNode.uri. */
  get uri(): string {
    return this.#state.uri;
  }

  /** What ioredis and valkey-glide take as the address of a node. See TestNode.address. */
  get address(): { readonly host: string; readonly port: number } {
    return { host: this.host, port: this.port };
  }

  /** `running`, `paused` (open sockets, no answers) or `stopped`. See TestNode.state. */
  get state(): 'running' | 'paused' | 'stopped' {
    return this.#state.state;
  }

  /** False once it was killed; a paused one runs. */
  get isRunning(): boolean {
    return this.state !== 'stopped';
  }

  /** As the node itself sees it. See TestNode.role. */
  get role(): 'master' | 'replica' {
    return this.#state.role;
  }

  /** The hash slots it serves as a master. See TestNode.slots. */
  get slots(): readonly (readonly [first: number, last: number])[] {
    return this.#state.slots;
  }

  /** Its master. See TestNode.master. */
  get master(): RemoteNode | null {
    const { master } = this.#state;
    return master === null ? null : this.#owner.nodeOfKey(master);
  }

  /** Its replicas, as it sees them, running or not. See TestNode.replicas. */
  get replicas(): RemoteNode[] {
    return this.#owner.nodes.filter((node) => node !== this && node.master === this);
  }

  /** Real client sockets that were open. */
  get connectionCount(): number {
    return this.#state.connectionCount;
  }

  /**
   * Runs a command on this node without a socket, on one connection that keeps its state (READONLY, MULTI, ASKING...) and
   * needs no password. See TestNode.command().
   */
  command(...args: readonly CommandArgument[]): Promise<CommandReply> {
    return this.#call('command', { args });
  }

  /** As command(), with the bytes of the reply as they are. See TestNode.commandBuffer(). */
  async commandBuffer(...args: readonly CommandArgument[]): Promise<BufferReply> {
    return asBuffers(await this.#call<BytesReply>('commandBuffer', { args }));
  }

  /** Ends the node's process at once, as SIGKILL would. See TestNode.kill(). */
  kill(): Promise<void> {
    return this.#call('kill');
  }

  /**
   * Starts the process again, on the same ports and with its nodes.conf, as a crashed redis-server would be. See
   * TestNode.restart().
   */
  restart(options: RestartOptions = {}): Promise<void> {
    return this.#call('restart', options);
  }

  /** As SIGSTOP. See TestNode.pause(). */
  pause(): Promise<void> {
    return this.#call('pause');
  }

  /** As SIGCONT. See TestNode.resume(). */
  resume(): Promise<void> {
    return this.#call('resume');
  }

  /** Sets the clock of the node's machine, forward or back, while the others go on. See TestNode.jumpClock(). */
  jumpClock(by: Duration): Promise<void> {
    return this.#call('jumpClock', { by });
  }

  /** The node vanishes from the network. See TestNode.blackhole(). */
  blackhole(): Promise<RemotePartition> {
    return this.#call('blackhole');
  }

  /** What its master sends arrives so much later, by virtual time. See TestNode.lag(). */
  lag(by: Delay): Promise<RemoteFault<Message>> {
    return this.#call('lag', { by });
  }

  /** What its master sends does not arrive until the hold is released. See TestNode.pauseReplication(). */
  pauseReplication(): Promise<RemoteHold> {
    return this.#call('pauseReplication');
  }

  /** Injects a fault into what clients do with this node. See TestNode.inject(). */
  inject(
    fault: RemoteClientFaultSpec,
    filter: RemoteCallFilter & HitOptions = {},
  ): Promise<RemoteClientFault> {
    return this.#call('inject', { fault, ...filter });
  }

  /** Pushes a message to clients of this node. See TestNode.push(). */
  push(message: PushMessage<RemoteNode>, filter: ConnectionFilter = {}): Promise<number> {
    return this.#call('push', { message, ...filter });
  }

  /** Resets connections of clients to this node, idle ones too. See TestNode.resetConnections(). */
  resetConnections(filter: ConnectionFilter = {}): Promise<number> {
    return this.#call('resetConnections', filter);
  }

  /** Lets no client in until the fault ends. See TestNode.refuseConnections(). */
  refuseConnections(options: RefuseOptions = {}): Promise<RemoteRefusal> {
    return this.#call('refuseConnections', options);
  }

  /** For the parts of the test kit: what its process tells of it. */
  update(state: NodeStateMessage): void {
    this.#state = state;
  }

  #call<T>(method: string, params: object = {}): Promise<T> {
    return this.#owner.call<T>(`node.${method}`, { node: this, ...params });
  }
}

type BytesReply = Uint8Array | number | null | BytesReply[];

/** Bytes as command clients of Node.js give them. */
function asBuffers(reply: BytesReply): BufferReply {
  if (Array.isArray(reply)) return reply.map(asBuffers);
  return typeof reply === 'object' && reply !== null ? asBuffer(reply) : reply;
}
