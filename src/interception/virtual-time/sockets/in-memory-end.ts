/** Implements the reads, writes and closes of a net.Socket in memory. connections.ts pairs two such ends. */
import type { Socket } from 'node:net';
import { emulateOnread } from '../../../runtime/internals/onread.js';
import {
  attachSocketDriver,
  keepAliveDelayOf,
  keepAliveProbesOf,
  notePartialWrite,
  readingSocketOf,
  restartIdleTimeout,
  type SocketDriver,
} from '../../../runtime/internals/sockets.js';
import { keepProcessAliveUntil } from '../../../runtime/natives.js';
import {
  cancelledWriteError,
  systemError,
  writeBeforeConnectError,
} from '../../../runtime/net/system-errors.js';
import { SavedAsyncContext } from '../../../runtime/saved-context.js';
import type { ClientSocket, ClientTcp, FindSocket } from '../../../server/virtual-network/client-tcp.js';
import { BUFFER_BYTES } from '../../../server/virtual-network/socket-buffers.js';
import type { TcpEnd } from '../../../server/virtual-network/tcp-end.js';
import { type KeepAlive, KeepAliveSetting } from '../../../server/virtual-network/tcp-timeouts.js';
import { ClientSocketBuffers, type NetworkPathState } from './client-buffers.js';

/** What Node.js reads from a socket at once. */
const READ_BYTES = 64 * 1024;

/** How an InMemoryEnd schedules its callbacks, and reports to the set of all connections. */
export interface ConnectionScheduler {
  /** Runs a callback in a later turn of the event loop, in the application's async context. */
  later(context: SavedAsyncContext, run: () => void): void;
  /**
   * Like later(), but the callback also waits for the setImmediate() callbacks that timers and reply handlers
   * have scheduled in this turn of the event loop.
   */
  last(context: SavedAsyncContext, run: () => void): void;
  /** Called when one end of a connection has something to receive. */
  onReady(end: InMemoryEnd): void;
  onWrite(): void;
  onClientRead(): void;
  /** Called when a client begins or ceases to keep the process alive. */
  onHold(socket: Socket, holds: boolean): void;
}

/** One end of an in-memory connection, with the bytes that are in flight to it. */
export class InMemoryEnd implements SocketDriver, ClientSocket {
  readonly socket: Socket;
  readonly id: number;
  bytesRead = 0;
  bytesWritten = 0;
  closure: ClientSocket['closure'] = null;
  readAtMs = Number.NEGATIVE_INFINITY;
  /**
   * A callback that runs before the next delivery. It completes the connection, or ends it after a timeout.
   */
  beforeData: (() => void) | null = null;
  readonly #scheduler: ConnectionScheduler;
  readonly #context = new SavedAsyncContext();
  #peer: InMemoryEnd | null = null;
  /** A write() or end() that waits for the connection to be established. */
  #early: (() => void) | null = null;
  #chunks: Buffer[] = [];
  #queuedBytes = 0;
  /** The data that deliver() has dequeued, which the socket receives in the next turn of the event loop. */
  readonly #arriving: Buffer[] = [];
  #ending: 'end' | 'reset' | null = null;
  #hasEnded = false;
  /** The connection has failed after the socket had read the peer's close, so only its next write can notice. */
  #writeError: 'EPIPE' | 'ETIMEDOUT' | null = null;
  #isReading = true;
  #isClosed = false;
  /** Completes a write of the peer that did not fit into the buffer. */
  #onDrained: (() => void) | null = null;
  #releaseProcess: (() => void) | null = null;
  /** The network path to the node. Like #buffers, it is null on the node's end. */
  #path: NetworkPathState | null = null;
  #buffers: ClientSocketBuffers | null = null;
  readonly #keepAlive = new KeepAliveSetting();
  /** The client's simulated TCP state; null until the first fault affects the connection. */
  #tcp: ClientTcp | null = null;
  #wake = (): void => undefined;

  constructor(socket: Socket, id: number, scheduler: ConnectionScheduler) {
    this.socket = socket;
    this.id = id;
    this.#scheduler = scheduler;
    attachSocketDriver(socket, this);
    emulateOnread(socket);
  }

  /** The peer sends nothing more, although some of its bytes may be unread. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** Data, or a step of the handshake, is on its way to this end. */
  get expectsBytes(): boolean {
    return (
      !this.#isClosed && (this.#queuedBytes > 0 || this.#arriving.length > 0 || this.beforeData !== null)
    );
  }

  get isConnectedClient(): boolean {
    return this.#buffers !== null;
  }

  /**
   * Whether this is the client's end of the connection. An end without a peer must be a client's, because the
   * node's end has a peer from its start.
   */
  get #isClient(): boolean {
    return this.#buffers !== null || this.#peer === null;
  }

  /** Whether this is a client that has read the node's close, and has kept its own side open. */
  get #onlyWrites(): boolean {
    const { readableEnded, allowHalfOpen } = readingSocketOf(this.socket);
    return this.#buffers !== null && readableEnded && allowHalfOpen;
  }

  join(client: InMemoryEnd): void {
    this.#peer = client;
    client.#peer = this;
  }

  sendEarly(): void {
    this.#early?.();
  }

  becomeClient(destination: { path(): NetworkPathState; wake(): void }): FindSocket {
    this.#wake = () => destination.wake();
    this.#path = destination.path();
    this.#buffers = new ClientSocketBuffers(this.#path);
    this.onKeepAliveSet();
    return (tcp) => {
      this.#tcp = tcp;
      return this;
    };
  }

  get keepAlive(): KeepAlive | null {
    return this.#keepAlive.value;
  }

  get allowsHalfOpen(): boolean {
    return readingSocketOf(this.socket).allowHalfOpen;
  }

  get largestWrite(): number {
    return this.#buffers?.largestWrite ?? 0;
  }

  onKeepAliveSet(): void {
    if (this.#buffers === null) return;
    this.#keepAlive.set(keepAliveDelayOf(this.socket), keepAliveProbesOf(this.socket));
    this.#tcp?.update();
  }

  timeOut(): void {
    if (this.#onlyWrites) {
      this.#writeError = 'ETIMEDOUT';
      return;
    }
    this.#wake();
    this.beforeData = () => readingSocketOf(this.socket).destroy(systemError('read', 'ETIMEDOUT'));
    this.#scheduler.onReady(this);
  }

  onProgress(client: TcpEnd): void {
    this.#buffers?.setAwaitsRetransmission(client.awaitsRetransmission);
  }

  /**
   * Sets whether the socket keeps the process alive. Like a real one, it does so until it is closed, has
   * ended or is unref()ed.
   */
  holdProcess(holds: boolean): void {
    if (!holds) {
      if (this.#releaseProcess !== null) this.#scheduler.onHold(this.socket, false);
      this.#releaseProcess?.();
      this.#releaseProcess = null;
    } else if (this.#releaseProcess === null && !this.#isClosed && !this.#hasEnded) {
      this.#scheduler.onHold(this.socket, true);
      void keepProcessAliveUntil(
        new Promise<void>((release) => {
          this.#releaseProcess = release;
        }),
      );
    }
    this.#context.holdsProcess = this.#releaseProcess !== null;
  }

  read(): void {
    if (this.#isReading) return;
    this.#isReading = true;
    if (this.#queuedBytes > 0)
      this.#buffers?.onBacklog(() => {
        this.#wake();
        this.#scheduler.onReady(this);
      });
    if (this.#queuedBytes > 0 || this.#ending !== null) this.#scheduler.onReady(this);
  }

  write(bytes: Buffer, done: (error?: Error) => void): void {
    this.bytesWritten += bytes.length;
    if (this.#writeError !== null) done(systemError('write', this.#writeError));
    else this.#send(bytes, done);
  }

  #send(all: Buffer, done: (error?: Error) => void): void {
    const peer = this.#peer;
    if (peer === null) {
      // Fail this pending write if the socket closes before it connects. Skip that if this connection has
      // closed and the socket is already being reused for a new one. A late 'close' event from the socket's
      // previous connection does fail the write, as in Node.js.
      const fail = (): void =>
        void ((this.socket.destroyed || !this.#isClosed) && done(writeBeforeConnectError()));
      this.socket.once('close', fail);
      this.#early = () => {
        this.socket.off('close', fail);
        this.#send(all, done);
      };
      return;
    }
    const taken: number =
      this.#buffers?.write(all.length, () => this.#writeRest(all.subarray(taken), done)) ?? all.length;
    const bytes = taken < all.length ? all.subarray(0, taken) : all;
    this.#scheduler.onWrite();
    if (peer.#isClosed) {
      if (this.#onlyWrites) this.#writeError = 'EPIPE';
      else this.#onEnding('reset');
    } else {
      peer.#chunks.push(bytes);
      peer.#queuedBytes += bytes.length;
      if (peer.#isReading) this.#scheduler.onReady(peer);
    }
    if (bytes !== all) {
      if (taken > 0) notePartialWrite(this.socket);
      return;
    }
    if (peer.#queuedBytes > BUFFER_BYTES) peer.#onDrained = done;
    else done();
  }

  /**
   * Goes on with a write that a frozen or blackholed node has held up. If the socket was closed meanwhile,
   * the rest is lost.
   */
  #writeRest(rest: Buffer, done: (error?: Error) => void): void {
    this.#wake();
    this.#scheduler.later(this.#context, () => {
      // If the node has closed the connection, the send buffer never drains, so the remaining bytes cannot be
      // sent.
      const isRefused = this.#hasEnded;
      if (!this.#isClosed && isRefused)
        readingSocketOf(this.socket).destroy(systemError('read', 'ECONNRESET'));
      if (this.#isClosed || isRefused) process.nextTick(done, cancelledWriteError());
      else this.#send(rest, done);
    });
  }

  end(done: () => void): void {
    if (this.#peer === null) {
      this.#early = () => this.end(done);
      return;
    }
    const peer = this.#peer;
    // A client's shutdown takes effect in the next turn of the event loop, as in Node.js, so what it writes
    // to other sockets now arrives first.
    if (this.#buffers === null) peer.#onEnding('end');
    else this.#scheduler.later(this.#context, () => peer.#onEnding('end'));
    done();
  }

  /** As with TCP, closing with unread data resets the connection. */
  close(isReset: boolean, done: () => void): void {
    this.#isClosed = true;
    const resets = isReset || this.#queuedBytes > 0;
    this.closure = resets ? 'reset' : 'close';
    this.#buffers?.close();
    this.#tcp?.update();
    this.holdProcess(false);
    const peer = this.#peer;
    // The part of a client's write that did not fit into the buffers has never left Node.js.
    if (peer !== null && this.#isClient && peer.#queuedBytes > BUFFER_BYTES) {
      peer.#chunks = [Buffer.concat(peer.#chunks, BUFFER_BYTES)];
      peer.#queuedBytes = BUFFER_BYTES;
    }
    if (peer !== null) peer.#onEnding(resets ? 'reset' : 'end');
    this.#take();
    this.#scheduler[this.#isClient ? 'last' : 'later'](this.#context, done);
  }

  /** Takes the queued bytes, and returns a function that delivers them; null if there are none to read. */
  setAside(): (() => void) | null {
    if (!this.#isReading || this.#queuedBytes === 0) return null;
    const bytes = this.#take();
    return () => {
      if (!this.#isClosed) this.#context.runInAsyncScope(() => this.#push(bytes));
    };
  }

  /** Delivers what one read of a socket takes. @returns a function that delivers the rest; null if there is none. */
  deliver(): (() => void) | null {
    const { beforeData } = this;
    this.beforeData = null;
    if (beforeData !== null) this.#later(beforeData);
    const ending = this.#ending;
    if (ending !== null) this.holdProcess(false);
    if (!this.#isReading && ending !== 'reset') return null;
    const bytes = ending === null ? this.#takeReadable() : this.#take();
    this.#ending = null;
    if (bytes.length <= READ_BYTES) {
      this.#deliverParts(bytes, ending);
      return null;
    }
    this.#deliverParts(bytes.subarray(0, READ_BYTES), null);
    return () => this.#deliverParts(bytes.subarray(READ_BYTES), ending);
  }

  /** Delivers bytes in chunks of one read each, because a client's parser has to cope with a split reply. */
  #deliverParts(bytes: Buffer, ending: 'end' | 'reset' | null): void {
    const { socket } = this;
    for (let at = 0; at < bytes.length; at += READ_BYTES) {
      this.#arriving.push(bytes.length > READ_BYTES ? bytes.subarray(at, at + READ_BYTES) : bytes);
      this.#later(() => this.#receive());
    }
    const readEnd = (): void => this.#later(() => socket.push(null) || socket.read(0));
    // Node.js reads the end of a socket one turn after its last data.
    if (ending === 'end' && bytes.length > 0 && this.#isClient) this.#later(readEnd);
    else if (ending === 'end') readEnd();
    else if (ending === 'reset')
      this.#later(() => readingSocketOf(socket).destroy(systemError('read', 'ECONNRESET')));
  }

  #later(run: () => void): void {
    this.#scheduler.later(this.#context, () => {
      if (this.#isClosed) return;
      if (this.#isClient) this.#scheduler.onClientRead();
      run();
    });
  }

  receiveEarly(): void {
    while (this.#arriving.length > 0 && !this.#isClosed) this.#context.runInAsyncScope(() => this.#receive());
  }

  #receive(): void {
    const bytes = this.#arriving.shift();
    if (bytes !== undefined) this.#push(bytes);
  }

  #push(bytes: Buffer): void {
    this.bytesRead += bytes.length;
    if (this.#path !== null) this.readAtMs = this.#path.steadyMs();
    restartIdleTimeout(this.socket);
    this.#isReading = false;
    // A real socket keeps reading after a listener has thrown, as a failed assertion in a client's callback does.
    let wantsMore = true;
    try {
      wantsMore = this.socket.push(bytes);
    } finally {
      if (wantsMore) this.read();
    }
  }

  /**
   * Dequeues the bytes that the socket can read now. A paused client gets at most READ_BYTES. The rest stays
   * queued, so that a later fault can still block it.
   */
  #takeReadable(): Buffer {
    if (this.#buffers === null) return this.#take();
    const reader = readingSocketOf(this.socket);
    const isPaused = reader.isPaused() && reader.listenerCount('readable') === 0;
    const count = this.#buffers.read(isPaused ? Math.min(READ_BYTES, this.#queuedBytes) : this.#queuedBytes);
    if (count === this.#queuedBytes) return this.#take();
    if (count === 0) return Buffer.alloc(0);
    const all = this.#chunks.length === 1 ? (this.#chunks[0] as Buffer) : Buffer.concat(this.#chunks);
    this.#chunks = [all.subarray(count)];
    this.#queuedBytes -= count;
    return all.subarray(0, count);
  }

  #take(): Buffer {
    const chunks = this.#chunks;
    const onDrained = this.#onDrained;
    this.#chunks = [];
    this.#queuedBytes = 0;
    this.#onDrained = null;
    if (onDrained !== null && this.#peer !== null) this.#scheduler.later(this.#peer.#context, onDrained);
    return chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks);
  }

  #onEnding(ending: 'end' | 'reset'): void {
    if (this.#isClosed || (ending === 'end' && this.#hasEnded)) return;
    this.#hasEnded = true;
    // Keep the first ending. Writing to a peer that has just closed causes a reset, but the socket must see
    // the peer's normal close first.
    this.#ending ??= ending;
    this.#scheduler.onReady(this);
  }
}
