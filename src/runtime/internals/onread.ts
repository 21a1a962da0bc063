/** The option `onread` for a socket without a handle: lib/net.js and lib/internal/stream_base_commons.js, 20 to 26. */
import type { Socket } from 'node:net';
import { divertEvents } from '../net/divert-events.js';
import { symbolOf } from './symbols.js';

/**
 * Until the socket closes, gives its data to the callback of that option, which only a handle would call.
 * @param holder the socket that was created with the option. A TLS socket around another socket drops it.
 */
export function emulateOnread(socket: Socket, holder = socket): void {
  const [callback, nextBuffer, onlyBuffer] = ['kBufferCb', 'kBufferGen', 'kBuffer'].map((name) => {
    const key = symbolOf(holder, name);
    return key && Reflect.get(holder, key);
  });
  if (typeof callback !== 'function') return;
  const onData = (bytes: Buffer): void => {
    let at = 0;
    while (at < bytes.length && !socket.destroyed && !socket.isPaused()) {
      const buffer: Uint8Array = nextBuffer?.() ?? onlyBuffer;
      const count = bytes.copy(buffer, 0, at);
      at += count;
      if (count === 0 || callback.call(socket, count, buffer) === false) socket.pause();
    }
    if (at < bytes.length && !socket.destroyed) socket.unshift(bytes.subarray(at));
  };
  divertEvents(socket, (event, bytes) => {
    if (event === 'data') onData(bytes as Buffer);
    return event === 'data';
  });
  if (!socket.isPaused()) socket.resume();
}
