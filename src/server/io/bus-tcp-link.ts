/** A link of the cluster bus over TCP ("The cluster bus" of the Redis Cluster specification): messages in and out of one socket. */

import { connect, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { openNodeSocket } from '../../runtime/natives.js';
import type { BusLink } from '../cluster/bus/bus-link.js';
import { supportsLightHeader } from '../cluster/bus/light-messages.js';
import type { BusMessage } from '../cluster/bus/message.js';
import type { ClusterNode } from '../cluster/membership/cluster-node.js';
import { SlotSet } from '../cluster/slots/slot-bitmap.js';
import { type DroppedPacket, decodeMessage } from '../cluster/wire/decode-message.js';
import { encodeMessage } from '../cluster/wire/encode-message.js';
import { PacketReader } from '../cluster/wire/packet-reader.js';
import { DEFAULT_VERSION, REDIS_VERSIONS, type RedisVersion } from '../releases/releases.js';
import type { TlsSettings } from './tls-settings.js';

/** Why a link ended without having been closed on this side. */
export interface LinkClosure {
  /** 'bad-packet' means that the input was not bus traffic. `text` is then the warning that Redis logs. */
  readonly kind: 'connect-failed' | 'ended' | 'io-error' | 'bad-packet';
  readonly text: string;
}

/** The events of a link. None is reported after the node itself has closed the link. */
export interface BusTcpHandlers {
  /** The connection is up: an outgoing one was established, an incoming one accepted. */
  onConnected(link: BusTcpLink): void;
  onMessage(link: BusTcpLink, message: BusMessage): void;
  /** Called for a packet that must be ignored. */
  onDropped(link: BusTcpLink, packet: DroppedPacket): void;
  /** Called once when the link is lost. Its queued output is discarded. */
  onClosed(link: BusTcpLink, closure: LinkClosure): void;
}

export interface BusTcpOptions {
  readonly handlers: BusTcpHandlers;
  /** The node's clock in Unix milliseconds, for the links' creation times. */
  readonly nowMs: () => number;
  /** The release whose message format is sent. */
  readonly version?: RedisVersion;
  /** The TLS settings. Without them the bus is unencrypted. */
  readonly tls?: TlsSettings;
}

export class BusTcpLink implements BusLink {
  node: ClusterNode | null = null;
  readonly inbound: boolean;
  readonly createdAtMs: number;
  #peerIp: string;
  #localIp: string;
  readonly #socket: Socket;
  readonly #options: BusTcpOptions;
  readonly #reader: PacketReader;
  #connected = false;
  #closed = false;
  #error: Error | null = null;
  /** The slot bitmap of the last message, kept because most messages repeat it. */
  #lastSlots = SlotSet.EMPTY;

  /** @param socket an accepted socket, or one that is connecting to `peerIp`. */
  constructor(socket: Socket, options: BusTcpOptions, peerIp: string | null, localIp: string) {
    this.#socket = socket;
    this.#options = options;
    this.#reader = new PacketReader(supportsLightHeader(options.version ?? DEFAULT_VERSION));
    this.inbound = peerIp === null;
    this.createdAtMs = options.nowMs();
    this.#peerIp = peerIp ?? '';
    this.#localIp = localIp;
    socket.unref();
    socket.on('error', (error) => {
      this.#error = error;
    });
    socket.on('data', (chunk) => this.#onData(chunk));
    socket.on('end', () => this.#fail('ended', 'connection closed'));
    socket.on('close', () => this.#onSocketClosed());
    if (this.inbound) this.#onConnected();
    else socket.on(options.tls === undefined ? 'connect' : 'secureConnect', () => this.#onConnected());
  }

  get peerIp(): string {
    return this.#peerIp;
  }

  get peerPort(): number {
    return this.#socket.remotePort ?? 0;
  }

  get localIp(): string {
    return this.#localIp;
  }

  get sendBufferBytes(): number {
    return this.#closed ? 0 : this.#socket.writableLength;
  }

  send(message: BusMessage): void {
    if (!this.#closed) this.#socket.write(encoded(message, this.#options.version ?? DEFAULT_VERSION));
  }

  close(): void {
    this.#closed = true;
    this.#socket.destroy();
  }

  /** Runs `run` when the socket has closed, from either side. */
  whenGone(run: () => void): void {
    this.#socket.once('close', run);
  }

  #onConnected(): void {
    if (this.#closed) return;
    this.#connected = true;
    this.#peerIp = plainIp(this.#socket.remoteAddress) ?? this.#peerIp;
    this.#localIp = plainIp(this.#socket.localAddress) ?? this.#localIp;
    this.#options.handlers.onConnected(this);
  }

  #onData(chunk: Buffer): void {
    this.#reader.push(chunk);
    // A handler may close the link; the remaining input is then lost, as in Redis.
    while (!this.#closed) {
      const packet = this.#reader.next();
      if (packet === null) break;
      this.#onPacket(packet);
    }
    if (!this.#reader.broken) return;
    const from = `${this.#peerIp}:${this.#socket.remotePort}`;
    this.#fail('bad-packet', `Bad message length or signature received on the Cluster bus from ${from}`);
  }

  #onPacket(packet: Uint8Array): void {
    const message = decodeMessage(packet, this.#lastSlots);
    if ('dropped' in message) {
      this.#options.handlers.onDropped(this, message);
      return;
    }
    // A light message (one with the short bus header) has no slots.
    if (!('light' in message)) this.#lastSlots = message.slots;
    this.#options.handlers.onMessage(this, message);
  }

  #onSocketClosed(): void {
    const text = this.#error?.message ?? 'connection closed';
    if (!this.#connected) this.#fail('connect-failed', text);
    else this.#fail(this.#error === null ? 'ended' : 'io-error', text);
  }

  #fail(kind: LinkClosure['kind'], text: string): void {
    if (this.#closed) return;
    this.close();
    this.#options.handlers.onClosed(this, { kind, text });
  }
}

/**
 * Starts connecting to another node's bus port.
 * @param localIp the source address, which peers record as ours; '' lets the system choose.
 * @returns null if the address is unusable.
 */
export function connectBusLink(
  ip: string,
  busPort: number,
  localIp: string,
  options: BusTcpOptions,
): BusTcpLink | null {
  // Node.js would treat an empty host as localhost.
  if (ip === '') return null;
  const bound = canReach(localIp, ip) ? { localAddress: localIp } : {};
  try {
    const target = { host: ip, port: busPort, noDelay: true, ...bound };
    const socket = openNodeSocket(() =>
      options.tls === undefined ? connect(target) : connectTls({ ...target, ...options.tls.client }),
    );
    return new BusTcpLink(socket, options, ip, localIp);
  } catch {
    // connect() throws synchronously for bad options, such as a port out of range.
    return null;
  }
}

/**
 * Whether a socket that connects to `ip` can be bound to `localIp`. Wildcard addresses and addresses of the
 * other IP family do not work.
 */
function canReach(localIp: string, ip: string): boolean {
  const family = isIP(localIp);
  if (family === 0 || localIp === '0.0.0.0' || localIp === '::') return false;
  return isIP(ip) === 0 || isIP(ip) === family;
}

/** Removes the IPv4-mapped prefix that a dual-stack listener reports. */
function plainIp(address: string | undefined): string | undefined {
  return address?.startsWith('::ffff:') ? address.slice('::ffff:'.length) : address;
}

const broadcasts = new Map(REDIS_VERSIONS.map((each) => [each, new WeakMap<BusMessage, Uint8Array>()]));

/** The bytes of a message. One that goes to many nodes, such as a large PUBLISH, is encoded and kept in memory once. */
function encoded(message: BusMessage, version: RedisVersion): Uint8Array {
  const { type } = message;
  if (type === 'ping' || type === 'pong' || type === 'meet') return encodeMessage(message, version);
  const known = broadcasts.get(version);
  let bytes = known?.get(message);
  if (bytes === undefined) {
    bytes = encodeMessage(message, version);
    known?.set(message, bytes);
  }
  return bytes;
}
