/** A client's connection to a node without a socket: a Duplex stream that behaves like one of node:net, with no bytes that leave the process. */

import { Duplex } from 'node:stream';
import { nextLoopTurn, type RealTimer, startClientTimer } from '../../../runtime/natives.js';
import { cancelledWriteError } from '../../../runtime/net/system-errors.js';
import type { ClockController } from '../../../server/io/clock-controller.js';
import { sharedSocketOrder } from '../../../server/io/socket-order.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { simulateTcpHandshake } from '../../../server/virtual-network/client-handshake.js';
import { type ClientInput, ClientLink } from '../../../server/virtual-network/client-link.js';
import type { ClientSocket, ClientTcp } from '../../../server/virtual-network/client-tcp.js';
import { BUFFER_BYTES } from '../../../server/virtual-network/socket-buffers.js';
import type { TcpEnd, TcpError } from '../../../server/virtual-network/tcp-end.js';
import { type KeepAlive, KeepAliveSetting } from '../../../server/virtual-network/tcp-timeouts.js';
import type { BackendNode } from '../../backends/backend.js';

/** The source address that nodes see for in-memory connections. */
const CLIENT_IP = '127.0.0.1';

export class MemorySocket extends Duplex implements ClientSocket {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress = CLIENT_IP;
  readonly localPort: number;
  readonly remoteFamily = 'IPv4';
  connecting = true;
  readonly #clockController: ClockController;
  readonly #backendNode: BackendNode;
  #link: ClientInput | null = null;
  /** The simulated TCP state of the connection; null until a network fault first affects it. */
  #tcp: ClientTcp | null = null;
  readonly #keepAlive = new KeepAliveSetting();
  /** The callback of a write that waits for room in the send buffer. */
  #onRoom: ((error?: Error) => void) | null = null;
  #advertisedEnd = false;
  #giveUpHandshake = (): void => undefined;
  #connectTimer: RealTimer | null = null;

  /**
   * Connects in a later turn of the event loop, like a socket, and emits 'connect', or 'error' with
   * ECONNREFUSED.
   * @param isToMadeUpAddress whether the target is a simulated IP address, which stops answering if the node
   * is rescheduled during the handshake.
   */
  constructor(clockController: ClockController, backendNode: BackendNode, isToMadeUpAddress = false) {
    super({ allowHalfOpen: false });
    this.#clockController = clockController;
    this.#backendNode = backendNode;
    this.remoteAddress = backendNode.ports.host;
    this.remotePort = backendNode.ports.port;
    this.localPort = backendNode.network.nextEphemeralPort();
    const machine = backendNode.builtIn?.machine;
    const hasMoved = (): boolean => isToMadeUpAddress && backendNode.builtIn?.machine !== machine;
    // The handshake starts in a later turn, as with a socket, so that the caller can add listeners.
    void nextLoopTurn().then(() => this.#shakeHands(hasMoved));
  }

  /** Sets a timeout for connecting, which is what ioredis uses this method for. There is no idle timeout. */
  setTimeout(timeoutMs: number, onTimeout?: () => void): this {
    this.#connectTimer?.cancel();
    if (!this.connecting || timeoutMs === 0) return this;
    if (onTimeout !== undefined) this.once('timeout', onTimeout);
    this.#connectTimer = startClientTimer(timeoutMs, () => this.connecting && this.emit('timeout'));
    return this;
  }

  /** Configures simulated TCP keepalive. Like Node.js, it rounds the delay down to whole seconds. */
  setKeepAlive(isOn = false, delayMs = 0): this {
    this.#keepAlive.set(isOn ? 1000 * Math.floor(Math.max(0, delayMs) / 1000) : null);
    if (this.#tcp?.isDisturbed === true) this.#clockController.input(this.#tcp.update);
    return this;
  }

  get keepAlive(): KeepAlive | null {
    return this.#keepAlive.value;
  }

  /** Whether the send buffer is full, because a fault keeps a write from completing. */
  get isFull(): boolean {
    return this.#onRoom !== null;
  }

  get closure(): ClientSocket['closure'] {
    return this.destroyed ? 'close' : null;
  }

  timeOut(): void {
    this.#fail('ETIMEDOUT');
  }

  onProgress(client: TcpEnd): void {
    const onRoom = this.#onRoom;
    if (onRoom === null || (client.state !== 'closed' && client.unacknowledgedBytes > BUFFER_BYTES)) return;
    this.#onRoom = null;
    this.#clockController.traffic++;
    onRoom(client.state === 'closed' ? systemError('ECONNRESET', 'write ECONNRESET') : undefined);
  }

  // Does nothing. Clients expect this method on a socket.

  setNoDelay(): this {
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  override _read(): void {
    // There is nothing to request: #receive() pushes the node's bytes as they arrive.
  }

  override _write(chunk: Buffer, _encoding: string, done: (error?: Error) => void): void {
    if (this.connecting) {
      this.once('connect', () => this._write(chunk, _encoding, done));
      return;
    }
    this.#backendNode.warmUp?.(chunk);
    // A flowing stream would emit the reply inside write(), before the client has queued its command.
    const wasFlowing = this.readableFlowing === true;
    if (wasFlowing) this.pause();
    const order = sharedSocketOrder(this.#clockController);
    const receive = (): void => this.#link?.receive(chunk);
    if (order.isSuspended) order.onData(this, receive);
    else this.#clockController.input(receive);
    if (wasFlowing) this.resume();
    if (this.#tcp?.isDisturbed === true && this.#tcp.client.unacknowledgedBytes > BUFFER_BYTES)
      this.#onRoom = done;
    else done();
  }

  override _final(done: (error?: Error) => void): void {
    let isAnsweredLater = false;
    if (!this.#advertisedEnd && (this.#tcp?.isDisturbed === true || this.#backendNode.isSuspended === true))
      this.#clockController.input(() => {
        isAnsweredLater = this.#link?.onHalfClose() === true;
      });
    if (!isAnsweredLater) this.#tellEnd();
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.connecting = false;
    this.#connectTimer?.cancel();
    this.#giveUpHandshake();
    this.#onRoom?.(error ?? cancelledWriteError());
    this.#onRoom = null;
    this.#tellEnd();
    done(error);
  }

  #shakeHands(hasMoved: () => boolean): void {
    const { network, name } = this.#backendNode;
    if (this.destroyed) return;
    if (!network.hasRules && !hasMoved()) {
      this.#connect();
      return;
    }
    const done = (outcome: 'reached' | 'timeout'): void => {
      this.#clockController.traffic++;
      if (outcome === 'timeout') this.destroy(systemError('ETIMEDOUT', `connect ETIMEDOUT ${name}`));
      // The client's listeners must not run while the nodes process an event, so the connect is deferred.
      else void Promise.resolve().then(() => this.#connect());
    };
    this.#clockController.input(() => {
      this.#giveUpHandshake = simulateTcpHandshake(network, name, done, hasMoved);
    });
  }

  #connect(): void {
    if (this.destroyed) return;
    if (!this.#backendNode.isRunning || !this.#backendNode.ports.admitsClients) {
      this.#backendNode.ports.onRefused();
      this.destroy(systemError('ECONNREFUSED', `connect ECONNREFUSED ${this.#backendNode.name}`));
      return;
    }
    this.connecting = false;
    this.#connectTimer?.cancel();
    this.#clockController.input(() => {
      this.#link = ClientLink.accept(this.#backendNode, {
        remoteAddress: `${this.localAddress}:${this.localPort}`,
        localAddress: this.#backendNode.name,
        tls: this.#backendNode.ports.isSecure,
        pendingBytes: 0,
        findSocket: (tcp) => {
          this.#tcp = tcp;
          return this;
        },
        write: (bytes) => this.#receive(bytes),
        end: () => this.#closedByNode(),
        destroy: () => this.#closedByNode(),
        reset: () => this.#fail('ECONNRESET'),
      });
    });
    if (this.destroyed) return;
    this.emit('connect');
    this.emit('ready');
  }

  #receive(bytes: ByteString | Uint8Array): void {
    this.#clockController.traffic++;
    // Complete a pending write first, so that its callback runs before the client sees the reply.
    if (this.#tcp !== null) this.onProgress(this.#tcp.client);
    if (!this.destroyed) this.push(typeof bytes === 'string' ? Buffer.from(bytes, 'latin1') : bytes);
  }

  /** Ends the stream after the node has closed the connection. Buffered replies can still be read. */
  #closedByNode(): void {
    this.#clockController.traffic++;
    if (this.#tcp?.isDisturbed === true) this.#tellEnd();
    this.#advertisedEnd = true;
    if (this.destroyed) return;
    this.push(null);
    this.end();
  }

  #fail(code: TcpError): void {
    this.#clockController.traffic++;
    this.destroy(systemError(code, `read ${code}`));
  }

  #tellEnd(): void {
    if (this.#advertisedEnd) return;
    this.#advertisedEnd = true;
    sharedSocketOrder(this.#clockController).onEnd(this, () => this.#link?.onClosed());
  }
}

function systemError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}
