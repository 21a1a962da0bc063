/**
 * The two kernels of a client's connection in memory. While packets are lost, either may give up without the other learning of it.
 * The connection is then half-open, until the one that is left sends data or a probe and gets a reset.
 */
import { BUFFER_BYTES, receiveWindowBytes, sendBufferBytes } from './socket-buffers.js';
import { type Path, type Probes, type TcpError, TcpTimeouts } from './tcp-timeouts.js';

/** The defaults of Linux: two hours, and then nine probes, 75 s apart. */
const SYSTEM_KEEP_ALIVE = { idleMs: 7_200_000, count: 9, intervalMs: 75_000 } as const;
const LONGEST_KEEP_ALIVE_MS = 32_767_000;

export interface ClientPath extends Path {
  /** The node's process does not read. watch() also reports the end of that. */
  isFrozen(): boolean;
}

/** The node's end of the connection. */
export interface NodeEnd {
  /** The client's program has closed its socket, and reads no more. */
  onClientGone(): void;
  /** The client's kernel has discarded the connection. @returns true if the node has not heard of that. */
  onAbandoned(): boolean;
  /** The node's kernel has ended the connection. @returns true if the client has not heard of that. */
  onBroken(): boolean;
}

export class ClientTcp {
  readonly client: TcpTimeouts;
  readonly #path: ClientPath;
  #node: { readonly end: NodeEnd; readonly timeouts: TcpTimeouts } | null = null;
  #keepAliveMs = 0;
  #isClientClosed = false;
  /** Of those that the node has read at once. */
  #largestWrite = 0;
  /** Since the node has stopped taking the client's data. */
  #stall: { bytes: number; onOver: (() => void) | null; readonly unwatch: () => void } | null = null;
  #largestRead = 0;
  /** Since the client has begun to read a backlog while the node cannot send. */
  #backlog: { bytesLeft: number; readonly unwatch: () => void } | null = null;

  /** @param fail ends the client's socket. */
  constructor(path: ClientPath, fail: (error: TcpError) => void) {
    this.#path = path;
    this.client = new TcpTimeouts(
      path,
      (error) => {
        this.#abandon();
        if (!this.#isClientClosed) fail(error);
      },
      () => this.#abandon(),
    );
  }

  get isClientClosed(): boolean {
    return this.#isClientClosed;
  }

  /** The node has accepted the connection. @param keepAliveS its `tcp-keepalive`. @returns the timeouts of its end. */
  attach(end: NodeEnd, keepAliveS: number): TcpTimeouts {
    const timeouts: TcpTimeouts = new TcpTimeouts(this.#path, () => {
      if (end.onBroken()) this.client.onForgotten(timeouts.lingersUntilMs);
    });
    // Three probes, a third of the delay apart (anetKeepAlive of anet.c).
    const intervalMs = Math.max(1, Math.floor(keepAliveS / 3)) * 1000;
    const onAccepted = (): void => {
      if (keepAliveS > 0) timeouts.setKeepAlive({ idleMs: keepAliveS * 1000, count: 3, intervalMs });
    };
    // The process switches keep-alive on, so a connection in the queue of a frozen one has none.
    if (this.#path.isFrozen()) {
      const unwatch = this.#path.watch(() => {
        if (this.#path.isFrozen()) return;
        unwatch();
        onAccepted();
      });
    } else onAccepted();
    this.#node = { end, timeouts };
    return timeouts;
  }

  /** @param delayMs null: no keep-alive. Linux rejects 0 and too long a delay, and keeps the delay that the socket had. */
  setKeepAlive(delayMs: number | null, probes: Probes): void {
    if (delayMs && delayMs <= LONGEST_KEEP_ALIVE_MS) this.#keepAliveMs = delayMs;
    const idleMs = this.#keepAliveMs;
    const keepAlive = idleMs === 0 ? SYSTEM_KEEP_ALIVE : { idleMs, ...probes };
    this.client.setKeepAlive(delayMs === null ? null : keepAlive);
  }

  /**
   * The client writes. @param onRoom is called when the rest fits, if there is one.
   * @returns how many of the bytes the buffers take now.
   */
  send(bytes: number, onRoom: () => void): number {
    if (bytes === 0) return 0;
    this.client.onSent();
    if (!this.#isStalled) {
      this.#largestWrite = Math.max(this.#largestWrite, bytes);
      return bytes;
    }
    this.#stall ??= {
      bytes: 0,
      onOver: null,
      unwatch: this.#path.watch(() => (this.#isStalled ? this.#onStallChanged() : this.#endStall())),
    };
    const capacity = this.#path.losesPackets() ? sendBufferBytes(this.#largestWrite) : BUFFER_BYTES;
    const taken = Math.min(bytes, Math.max(0, capacity - this.#stall.bytes));
    this.#stall.bytes += taken;
    if (taken < bytes) this.#stall.onOver = onRoom;
    this.#checkWindow();
    return taken;
  }

  /**
   * The client reads again, and bytes have waited for that. From a frozen or dark node it gets only what the kernels had taken.
   * @param onMore is called when the rest can follow.
   */
  onBacklog(onMore: () => void): void {
    if (this.#backlog !== null || this.#isClientClosed || !this.#isStalled) return;
    const unwatch = this.#path.watch(() => {
      if (this.#isStalled) return;
      unwatch();
      this.#backlog = null;
      onMore();
    });
    const bytesLeft = this.#path.losesPackets() ? receiveWindowBytes(this.#largestRead) : BUFFER_BYTES;
    this.#backlog = { bytesLeft, unwatch };
  }

  /** The client reads. @returns how many of the bytes it gets now. */
  receive(bytes: number): number {
    const taken = Math.min(bytes, this.#backlog?.bytesLeft ?? bytes);
    if (this.#backlog !== null) this.#backlog.bytesLeft -= taken;
    this.#largestRead = Math.max(this.#largestRead, taken);
    return taken;
  }

  /** The client has closed its socket. A reset is sent only once, and discards what was still to be retransmitted. */
  close(isReset: boolean): void {
    this.#isClientClosed = true;
    this.#backlog?.unwatch();
    this.#endStall();
    if (isReset) {
      this.client.stop();
      this.#abandon();
    } else this.client.onOrphaned();
    this.#node?.end.onClientGone();
  }

  get #isStalled(): boolean {
    return this.#path.losesPackets() || this.#path.isFrozen();
  }

  /** Once packets pass again, the kernel of a frozen node takes more of a write that waits. */
  #onStallChanged(): void {
    this.#checkWindow();
    if (this.#stall === null || this.#path.losesPackets()) return;
    const { onOver } = this.#stall;
    this.#stall.onOver = null;
    onOver?.();
  }

  #checkWindow(): void {
    if ((this.#stall?.bytes ?? 0) >= receiveWindowBytes(this.#largestWrite)) this.client.onWindowFull();
  }

  #endStall(): void {
    const stall = this.#stall;
    this.#stall = null;
    stall?.unwatch();
    this.client.onWindowOpen();
    stall?.onOver?.();
  }

  #abandon(): void {
    if (this.#node?.end.onAbandoned() === true) this.#node.timeouts.onForgotten(this.client.lingersUntilMs);
  }
}
