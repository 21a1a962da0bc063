/** A client's connection to a node without a socket: a Duplex stream that behaves like one of node:net, with no bytes that leave the process. */

import { Duplex } from 'node:stream';
import { nextLoopTurn, type RealTimer, startClientTimer } from '../../../runtime/natives.js';
import type { RealTimePump } from '../../../server/io/real-time-pump.js';
import type { ByteString } from '../../../server/resp/byte-string.js';
import { shakeHands } from '../../../server/virtual-network/client-handshake.js';
import { type ClientInput, ClientLink } from '../../../server/virtual-network/client-link.js';
import type { Instance } from '../../backends/backend.js';

/** Where the connections of this process seem to come from. */
const CLIENT_IP = '127.0.0.1';

export class MemorySocket extends Duplex {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress = CLIENT_IP;
  readonly localPort: number;
  readonly remoteFamily = 'IPv4';
  connecting = true;
  readonly #pump: RealTimePump;
  readonly #instance: Instance;
  #link: ClientInput | null = null;
  #advertisedEnd = false;
  #giveUpHandshake = (): void => undefined;
  #connectTimer: RealTimer | null = null;

  /**
   * It is connected in a later turn, as a socket: 'connect', or 'error' with ECONNREFUSED.
   * @param isToMadeUpAddress it gets no answer if the node is rescheduled before it has connected.
   */
  constructor(pump: RealTimePump, instance: Instance, isToMadeUpAddress = false) {
    super({ allowHalfOpen: false });
    this.#pump = pump;
    this.#instance = instance;
    this.remoteAddress = instance.ports.host;
    this.remotePort = instance.ports.port;
    this.localPort = instance.network.nextEphemeralPort();
    const machine = instance.builtIn?.machine;
    const hasMoved = (): boolean => isToMadeUpAddress && instance.builtIn?.machine !== machine;
    // In a later turn, as with a socket, so that the caller can add listeners.
    void nextLoopTurn().then(() => this.#shakeHands(hasMoved));
  }

  /** Applies only to connecting, which is what ioredis uses it for. */
  setTimeout(timeoutMs: number, onTimeout?: () => void): this {
    this.#connectTimer?.cancel();
    if (!this.connecting || timeoutMs === 0) return this;
    if (onTimeout !== undefined) this.once('timeout', onTimeout);
    this.#connectTimer = startClientTimer(timeoutMs, () => this.connecting && this.emit('timeout'));
    return this;
  }

  // What clients call on a socket; there is nothing to set on this one.

  setNoDelay(): this {
    return this;
  }

  setKeepAlive(): this {
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  override _read(): void {
    // What the node sends is pushed when it comes.
  }

  override _write(chunk: Buffer, _encoding: string, done: (error?: Error) => void): void {
    if (this.connecting) {
      this.once('connect', () => this._write(chunk, _encoding, done));
      return;
    }
    this.#instance.warmUp?.(chunk);
    // A flowing stream would emit the reply inside write(), before the client has queued its command.
    const wasFlowing = this.readableFlowing === true;
    if (wasFlowing) this.pause();
    this.#pump.input(() => this.#link?.receive(chunk));
    if (wasFlowing) this.resume();
    done();
  }

  override _final(done: (error?: Error) => void): void {
    this.#tellEnd();
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.connecting = false;
    this.#connectTimer?.cancel();
    this.#giveUpHandshake();
    this.#tellEnd();
    done(error);
  }

  #shakeHands(hasMoved: () => boolean): void {
    const { network, name } = this.#instance;
    if (this.destroyed) return;
    if (!network.hasRules && !hasMoved()) {
      this.#connect();
      return;
    }
    const done = (outcome: 'reached' | 'timeout'): void => {
      this.#pump.traffic++;
      if (outcome === 'timeout') this.destroy(systemError('ETIMEDOUT', `connect ETIMEDOUT ${name}`));
      // The client's listeners must not run inside an input of the nodes.
      else void Promise.resolve().then(() => this.#connect());
    };
    this.#pump.input(() => {
      this.#giveUpHandshake = shakeHands(network, name, done, hasMoved);
    });
  }

  #connect(): void {
    if (this.destroyed) return;
    if (!this.#instance.isRunning || !this.#instance.ports.admitsClients) {
      this.#instance.ports.onRefused();
      this.destroy(systemError('ECONNREFUSED', `connect ECONNREFUSED ${this.#instance.name}`));
      return;
    }
    this.connecting = false;
    this.#connectTimer?.cancel();
    this.#pump.input(() => {
      this.#link = ClientLink.accept(this.#instance, {
        remoteAddress: `${this.localAddress}:${this.localPort}`,
        localAddress: this.#instance.name,
        tls: this.#instance.ports.isSecure,
        pendingBytes: 0,
        write: (bytes) => this.#receive(bytes),
        end: () => this.#closedByNode(),
        destroy: () => this.#closedByNode(),
        reset: () => this.destroy(systemError('ECONNRESET', 'read ECONNRESET')),
      });
    });
    if (this.destroyed) return;
    this.emit('connect');
    this.emit('ready');
  }

  #receive(bytes: ByteString | Uint8Array): void {
    this.#pump.traffic++;
    if (!this.destroyed) this.push(typeof bytes === 'string' ? Buffer.from(bytes, 'latin1') : bytes);
  }

  /** What was sent before can still be read. */
  #closedByNode(): void {
    this.#pump.traffic++;
    this.#advertisedEnd = true;
    if (this.destroyed) return;
    this.push(null);
    this.end();
  }

  #tellEnd(): void {
    if (this.#advertisedEnd) return;
    this.#advertisedEnd = true;
    this.#pump.input(() => this.#link?.onClosed());
  }
}

function systemError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}
