/**
 * A bus link of one process. As in Redis, messages are sent after the node has handled the current event, so
 * that a failover vote is on disk before it is sent.
 */

import type { BusLink } from '../cluster/bus/bus-link.js';
import type { BusMessage } from '../cluster/bus/message.js';
import type { IgnoredPacket } from '../cluster/bus/receive.js';
import type { ClusterNode } from '../cluster/membership/cluster-node.js';
import type { ClusterStateMachine } from '../cluster/state-machine.js';
import type { ConnectionHandlers } from './connection.js';

/** Carries the messages of a link: an in-memory connection or a socket. */
export interface BusTransport {
  readonly peerIp: string;
  readonly peerPort: number;
  readonly localIp: string;
  /** The sent bytes that have not left yet. */
  readonly pendingBytes: number;
  /** Sends a message. `bytes` is its approximate encoded size. */
  send(message: BusMessage, bytes: number): void;
  /** Closes without a call of onClosed. */
  close(): void;
  /** Takes an in-memory connection off the network without telling either end. */
  forget?(): void;
}

/** The events of a transport. None is reported after close(). */
export interface BusTransportHandlers {
  onConnected(): void;
  onMessage(message: BusMessage): void;
  /** Called for a packet that the decoder has dropped. */
  onDropped(packet: IgnoredPacket): void;
  onClosed(reason: string): void;
  /** Bytes that stay with the sender, because the process is paused and its socket is full. */
  readonly excessBytes: number;
  /** Discards `excessBytes`, because the sender has closed the connection. */
  dropExcess(): void;
}

/** The length of the packet header, for estimating the memory of queued messages. */
const HEADER_BYTES = 2256;
const GOSSIP_ENTRY_BYTES = 104;

export interface LinkOwner {
  /** The process has not exited, and its inbox is empty. */
  readonly isCaughtUp: boolean;
  /** When the process started, by its own clock. */
  readonly startedAtMs: number;
  /** The node's cluster state machine; null without cluster mode, or after the process has exited. */
  readonly machine: ClusterStateMachine | null;
  /** Passes a received message through the bus filter; null if that drops it. */
  hear(message: BusMessage): BusMessage | null;
  /** Called when the link has messages to send after the node has handled the current event. */
  onQueued(link: ProcessBusLink): void;
  /**
   * Handles an event of the link now, or when the process resumes. Only an event with a `message` takes room
   * in the socket buffer.
   */
  deliver(input: () => void, link: ProcessBusLink, message: BusMessage | null): void;
  /** The link's incoming bytes that do not fit in the socket buffer of the paused process. */
  excessOf(link: ProcessBusLink): number;
  dropExcess(link: ProcessBusLink): void;
}

export class ProcessBusLink implements BusLink, BusTransportHandlers, ConnectionHandlers {
  node: ClusterNode | null = null;
  readonly inbound: boolean;
  /** When the link was created, relative to the start of the process, so that it follows a shift of the clock. */
  readonly #createdAfterMs: number;
  readonly #owner: LinkOwner;
  #transport: BusTransport | null = null;
  #queue: BusMessage[] | null = null;
  #closed = false;

  constructor(owner: LinkOwner, inbound: boolean, createdAtMs: number) {
    this.#owner = owner;
    this.inbound = inbound;
    this.#createdAfterMs = createdAtMs - owner.startedAtMs;
  }

  get createdAtMs(): number {
    return this.#owner.startedAtMs + this.#createdAfterMs;
  }

  attach(transport: BusTransport): void {
    this.#transport = transport;
  }

  get closed(): boolean {
    return this.#closed;
  }

  get peerIp(): string {
    return this.#transport?.peerIp ?? '';
  }

  get peerPort(): number {
    return this.#transport?.peerPort ?? 0;
  }

  get localIp(): string {
    return this.#transport?.localIp ?? '';
  }

  get sendBufferBytes(): number {
    let bytes = this.#transport?.pendingBytes ?? 0;
    for (const message of this.#queue ?? []) bytes += messageBytes(message);
    return bytes;
  }

  send(message: BusMessage): void {
    if (this.#closed) return;
    if (this.#queue === null) {
      this.#queue = [message];
      this.#owner.onQueued(this);
    } else {
      this.#queue.push(message);
    }
  }

  flush(): void {
    const messages = this.#queue;
    if (this.#closed || messages === null) return;
    this.#queue = null;
    for (const message of messages) this.#transport?.send(message, messageBytes(message));
  }

  close(): void {
    if (this.#closed) return;
    this.#end();
    this.#transport?.close();
  }

  /** Whether the link is open, and no message waits at this end. */
  get isIdle(): boolean {
    return !this.#closed && this.#queue === null && this.#owner.isCaughtUp;
  }

  /** Frees this idle link, which is created again when it is needed (lazy-links.ts). */
  release(): void {
    this.node?.releaseLazyLink(this);
    this.#transport?.forget?.();
  }

  // Transport events

  onConnected(): void {
    this.#input((machine) => machine.onLinkConnected(this));
  }

  /** Receives a message from an in-memory connection. */
  onData(payload: unknown): void {
    this.onMessage(payload as BusMessage);
  }

  onMessage(message: BusMessage): void {
    const owner = this.#owner;
    if (owner.machine === null) return;
    const input = (): void => {
      if (this.#closed || owner.machine === null) return;
      const heard = owner.hear(message);
      if (heard !== null) owner.machine.onMessage(this, heard);
    };
    owner.deliver(input, this, message);
  }

  onDropped(packet: IgnoredPacket): void {
    this.#input((machine) => machine.onDroppedPacket(this, packet));
  }

  onClosed(): void {
    this.#input((machine) => {
      this.#end();
      machine.onLinkClosed(this);
    });
  }

  get excessBytes(): number {
    return this.#owner.excessOf(this);
  }

  dropExcess(): void {
    this.#owner.dropExcess(this);
  }

  #input(run: (machine: ClusterStateMachine) => void): void {
    const owner = this.#owner;
    if (owner.machine === null) return;
    const input = (): void => {
      if (!this.#closed && owner.machine !== null) run(owner.machine);
    };
    owner.deliver(input, this, null);
  }

  #end(): void {
    this.#closed = true;
    this.#queue = null;
  }
}

/** The approximate size of an encoded bus message. */
export function messageBytes(message: BusMessage): number {
  if ('gossip' in message) return HEADER_BYTES + GOSSIP_ENTRY_BYTES * message.gossip.length;
  if ('payload' in message) return HEADER_BYTES + message.payload.length;
  return HEADER_BYTES;
}
