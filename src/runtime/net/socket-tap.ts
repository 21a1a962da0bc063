/**
 * Shows the plain text that passes a socket, in any async context and also between two scopes. This uses undocumented parts of
 * Node.js. If one of them changes, bytes are missed and a reply stays owed, so the clock runs at real speed.
 */
import type { Socket } from 'node:net';
import { bytesOfWrite, SOCKET_WRITE } from '../internals/sockets.js';
import { symbolOf } from '../internals/symbols.js';
import type { Patches } from '../patches.js';

type Listener = (direction: 'requests' | 'replies', bytes: Buffer) => void;
type Method = (...args: unknown[]) => unknown;

const listeners = new WeakMap<Socket, Listener>();

/** Replaces an earlier listener of this socket. */
export function tapSocket(socket: Socket, listener: Listener): void {
  const isTapped = listeners.has(socket);
  listeners.set(socket, listener);
  if (isTapped) return;
  const report: Listener = (direction, bytes) => listeners.get(socket)?.(direction, bytes);
  before(socket, SOCKET_WRITE, (...args) => {
    // Node.js repeats the call when the socket has connected.
    if (socket.connecting) return;
    for (const bytes of bytesOfWrite(args)) report('requests', bytes);
  });
  before(socket, 'push', (chunk) => {
    if (Buffer.isBuffer(chunk)) report('replies', chunk);
  });
  // With the option `onread`, which postgres.js uses, bytes do not pass push().
  const onRead = symbolOf(socket, 'kBufferCb');
  if (onRead !== undefined && Reflect.get(socket, onRead))
    before(socket, onRead, (count, into) => {
      const { buffer, byteOffset } = into as Uint8Array;
      report('replies', Buffer.from(buffer, byteOffset, count as number));
    });
}

/** A TLS socket carries on the conversation of the socket that it wraps. */
export function patchTlsUpgrades(patches: Patches): void {
  patches.intercept('tls.TLSSocket.prototype._init', (real, self, args) => {
    const listener = listeners.get(args[0] as Socket);
    if (listener !== undefined) tapSocket(self as Socket, listener);
    return real.apply(self, args);
  });
}

/** Lets `split` emit each chunk of data in pieces, which must add up to the chunk. Replaces an earlier one. */
export function splitData(
  socket: Socket,
  split: (chunk: Buffer, emit: (piece: Buffer) => void) => void,
): void {
  const emit: Method = (...args) =>
    (Reflect.get(Object.getPrototypeOf(socket), 'emit') as Method).apply(socket, args);
  const value: Method = (...args) => {
    const [event, chunk] = args;
    if (event !== 'data' || !Buffer.isBuffer(chunk)) return emit(...args);
    split(chunk, (piece) => emit(event, piece));
    return socket.listenerCount(event) > 0;
  };
  Object.defineProperty(socket, 'emit', { value, configurable: true, writable: true });
}

function before(socket: Socket, key: string | symbol, observe: Method): void {
  const own = Object.getOwnPropertyDescriptor(socket, key)?.value as Method | undefined;
  const value: Method = (...args) => {
    observe(...args);
    // The method of the prototype changes as scopes begin and end.
    return (own ?? (Reflect.get(Object.getPrototypeOf(socket), key) as Method)).apply(socket, args);
  };
  Object.defineProperty(socket, key, { value, configurable: true, writable: true });
}
