/** Synchronous connections between nodes, for commands that block the node, such as MIGRATE. */
import type { BlockingConnection } from '../commands/generic/migration-link.js';
import { type ByteString, bytesToByteString } from '../resp/byte-string.js';
import type { ConnectionEnd, ConnectionHandlers, Listener } from './connection.js';
import { FrameQueue } from './frame-queue.js';
import type { CombinedVerdict, FrameInfo, HostId } from './frames.js';
import type { Network } from './network.js';
import { BUFFER_BYTES, sendBufferBytes } from './socket-buffers.js';
import { ORPHAN_LIMIT_MS } from './tcp-timeouts.js';

export interface BlockingRoute {
  readonly from: HostId;
  readonly fromIp: string;
  readonly ip: string;
  readonly port: number;
  readonly network: Network;
  /** Whether the other node has left the dialed address, which now drops all packets. */
  readonly isLost?: () => boolean;
  /** Runs a callback as an event of the other node. By default, the callback is called directly. */
  readonly enter?: (run: () => void) => void;
  /** Advances the waiting node's time. */
  readonly spend: (durationMs: number) => void;
}

/**
 * Opens an in-process connection. It times out if an injected fault holds or drops the traffic. If the other
 * node is paused, a later read or write times out instead.
 */
export function connectBlocking(
  route: BlockingRoute,
  timeoutMs: number,
): BlockingConnection | 'refused' | 'timeout' {
  const { network, ip, port, from } = route;
  const listener = network.listenerAt(ip, port);
  const to = listener?.host ?? network.hostAt(ip, port);
  if (!mayTravel(route, { from, to, step: 'connect', payload: undefined }, timeoutMs)) return 'timeout';
  if (listener === undefined) return 'refused';
  const end = new WaitingEnd(route, listener);
  return end.open() ? end : 'refused';
}

type Travelling = Pick<FrameInfo, 'from' | 'to' | 'step' | 'payload'>;

/**
 * Lets the node wait while a packet travels.
 * @returns false if the delay exceeds the timeout, or the packet never arrives.
 */
function mayTravel({ network, spend, isLost }: BlockingRoute, frame: Travelling, timeoutMs: number): boolean {
  const verdict: CombinedVerdict = network.hasRules
    ? network.judge({ ...frame, traffic: 'migration', bytes: 0 })
    : 'pass';
  let delayMs = network.latencyMs;
  if (verdict === 'hold' || verdict === 'drop' || isLost?.() === true) delayMs = Number.POSITIVE_INFINITY;
  else if (verdict !== 'pass') for (const delay of verdict) delayMs += delay.delayMs;
  if (delayMs > 0) spend(Math.min(delayMs, timeoutMs));
  return delayMs <= timeoutMs;
}

class WaitingEnd implements BlockingConnection {
  readonly #route: BlockingRoute;
  readonly #listener: Listener;
  readonly #localPort: number;
  #handlers: ConnectionHandlers | null = null;
  #received: ByteString = '';
  /** The other side closed. */
  #closed = false;
  /** The other side closed while a fault dropped its packets, so this side has not noticed. */
  #closedUnseen = false;
  /** This side closed. */
  #left = false;
  /**
   * Bytes that did not arrive within the timeout. While they fit in the kernel's buffer, the write succeeds
   * and the next read fails.
   */
  #stuck: ByteString = '';
  /**
   * The bytes that a node has sent to its own port. The node reads them after its blocking command has
   * failed.
   */
  #toItself: ByteString = '';
  /** The bytes delivered to the peer since the last readLine(), and the largest such count. */
  #burst = 0;
  #largestBurst = 0;

  constructor(route: BlockingRoute, listener: Listener) {
    this.#route = route;
    this.#listener = listener;
    this.#localPort = route.network.nextEphemeralPort();
  }

  get peer(): { readonly host: string; readonly port: number } {
    return { host: this.#route.ip, port: this.#route.port };
  }

  /** @returns false when the listener refuses. */
  open(): boolean {
    this.#enter(() => {
      this.#handlers = this.#listener.accept(this.#farEnd());
    });
    return this.#handlers !== null;
  }

  write(bytes: ByteString, timeoutMs: number): 'written' | 'timeout' | 'closed' {
    if (this.#closed || (this.#isBroken && !this.#isSilent)) return 'closed';
    const { from } = this.#route;
    const frame = { from, to: this.#listener.host, step: 'data', payload: bytes } as const;
    if (this.#stuck !== '' || !mayTravel(this.#route, frame, timeoutMs)) {
      this.#stuck += bytes;
      const isCut = this.#route.network.isCut({ ...frame, traffic: 'migration', bytes: 0 });
      return this.#stuck.length > (isCut ? sendBufferBytes(this.#largestBurst) : BUFFER_BYTES)
        ? 'timeout'
        : 'written';
    }
    this.#burst += bytes.length;
    this.#largestBurst = Math.max(this.#largestBurst, this.#burst);
    // A node that connects to itself cannot answer, so it times out.
    if (this.#listener.host === from) this.#toItself += bytes;
    else if (!this.#isBroken) this.#enter(() => this.#handlers?.onData(bytes));
    if ((this.#handlers?.excessBytes ?? 0) === 0) return 'written';
    // The other node is paused, and its socket is full.
    this.#route.spend(timeoutMs);
    return 'timeout';
  }

  readLine(timeoutMs: number): { readonly line: ByteString } | 'timeout' | 'closed' {
    this.#burst = 0;
    if (this.#stuck !== '') return 'timeout';
    const end = this.#received.indexOf('\n');
    if (end < 0) {
      if (this.#isBroken && !this.#isSilent) return 'closed';
      this.#route.spend(timeoutMs);
      return 'timeout';
    }
    const { from } = this.#route;
    const line = this.#received.slice(0, this.#received[end - 1] === '\r' ? end - 1 : end);
    this.#received = this.#received.slice(end + 1);
    const frame = { from: this.#listener.host, to: from, step: 'data', payload: line } as const;
    return mayTravel(this.#route, frame, timeoutMs) ? { line } : 'timeout';
  }

  close(): void {
    if (this.#left) return;
    this.#left = true;
    this.#handlers?.dropExcess?.();
    const { from, network } = this.#route;
    const payload = this.#stuck.slice(0, sendBufferBytes(this.#largestBurst));
    const frame = {
      from,
      to: this.#listener.host,
      traffic: 'migration',
      step: 'data',
      payload,
      bytes: 0,
    } as const;
    if (payload !== '' && network.isCut(frame)) this.#retransmit(frame);
    else if (this.#toItself !== '') network.clock.scheduleAfter(0, () => this.#readOwnBytes());
    else this.#closeFarEnd();
  }

  #readOwnBytes(): void {
    if (!this.#isBroken) this.#enter(() => this.#handlers?.onData(this.#toItself.slice(0, BUFFER_BYTES)));
    this.#closeFarEnd();
  }

  /** Keeps retransmitting the unsent data of the closed socket, which arrives if the partition heals in time. */
  #retransmit(frame: FrameInfo & { readonly payload: ByteString }): void {
    const { network, isLost } = this.#route;
    const queue = new FrameQueue(network, () => {
      limit.cancel();
      if (!this.#isBroken && isLost?.() !== true) this.#enter(() => this.#handlers?.onData(frame.payload));
      this.#closeFarEnd();
    });
    // The last retransmission is due exactly at ORPHAN_LIMIT_MS, and must still happen.
    const limit = network.clock.scheduleAfter(ORPHAN_LIMIT_MS + 1, () => {
      queue.clear();
      this.#closeFarEnd();
    });
    queue.push(frame, network.clock.nowMs());
    queue.orphan(() => false);
  }

  #closeFarEnd(): void {
    if (!this.#isBroken) this.#enter(() => this.#handlers?.onClosed());
  }

  #enter(run: () => void): void {
    const { enter } = this.#route;
    if (enter === undefined) run();
    else enter(run);
  }

  /** Whether the other side's packets are lost, including its close. */
  get #isSilent(): boolean {
    const { network, from, isLost } = this.#route;
    const frame = { from: this.#listener.host, to: from, step: 'data', payload: '', bytes: 0 } as const;
    return isLost?.() === true || network.isCut({ ...frame, traffic: 'migration' });
  }

  /** The process that accepted the connection ended, or closed it. */
  get #isBroken(): boolean {
    const { network, ip, port } = this.#route;
    return this.#closed || this.#closedUnseen || network.listenerAt(ip, port) !== this.#listener;
  }

  /** Creates the end of the connection that the accepting node uses. */
  #farEnd(): ConnectionEnd {
    const { fromIp, ip, port, from } = this.#route;
    let undeliveredBytes = 0;
    return {
      localIp: ip,
      localPort: port,
      peerIp: fromIp,
      peerPort: this.#localPort,
      peerHost: from,
      pendingBytes: 0,
      get undeliveredBytes() {
        return undeliveredBytes;
      },
      send: (payload, bytes) => {
        if (this.#left) undeliveredBytes += bytes;
        else
          this.#received += typeof payload === 'string' ? payload : bytesToByteString(payload as Uint8Array);
      },
      close: () => {
        if (this.#isSilent) this.#closedUnseen = true;
        else this.#closed = true;
      },
    };
  }
}
