/**
 * If keep-alive is switched on after connect(), but before the operating system has the socket, libuv opens it with a delay of
 * 60 s: `uv__stream_open()` in deps/uv/src/unix/stream.c. Node.js sets the delay again on connecting (`afterConnect()` in lib/net.js,
 * 20 to 26), but Linux refuses a delay of 0, and a delay that only a TLS socket around the socket has is not set again.
 */
import type { Socket } from 'node:net';
import { keepAliveDelayOf, setKeepAliveDelay, socketIoStateOf } from './sockets.js';

const LIBUV_DELAY_S = 60;

const wrappers = new WeakMap<Socket, Socket>();
const withLibuvDelay = new WeakSet<Socket>();

/** @param atOpening runs its argument when a real socket would be opened. */
export function watchEarlyKeepAlive(socket: Socket, atOpening: (run: () => void) => void): void {
  if (keepAliveDelayOf(socket) !== null) return;
  atOpening(() => {
    const wrapper = wrappers.get(socket);
    const isOfWrapper = wrapper !== undefined && keepAliveDelayOf(wrapper) !== null;
    if (socketIoStateOf(socket) !== null || !(isOfWrapper || keepAliveDelayOf(socket) === 0)) return;
    setKeepAliveDelay(socket, LIBUV_DELAY_S);
    withLibuvDelay.add(socket);
  });
}

/** The application has put TLS around a socket of its own. */
export function recordTlsWrapper(socket: Socket, secure: Socket): void {
  if (keepAliveDelayOf(socket) === null) wrappers.set(socket, secure);
}

/** Node.js tries the next address of a name with a new handle, which lacks that delay. */
export function forgetEarlyKeepAlive(socket: Socket): void {
  if (withLibuvDelay.delete(socket) && keepAliveDelayOf(socket) === LIBUV_DELAY_S * 1000)
    setKeepAliveDelay(socket, 0);
}
