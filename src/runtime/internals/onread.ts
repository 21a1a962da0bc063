/** The option `onread` for a socket without a handle: lib/net.js and lib/internal/stream_base_commons.js, 20 to 26. */
import type { Socket } from 'node:net';
import { symbolOf } from './symbols.js';

/** Until the socket closes, gives its data to the callback of that option, which only a handle would call. */
export function serveOnread(socket: Socket): void {
  const [callback, nextBuffer, onlyBuffer] = ['kBufferCb', 'kBufferGen', 'kBuffer'].map((name) => {
    const key = symbolOf(socket, name);
    return key && Reflect.get(socket, key);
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
  socket.on('data', onData).prependOnceListener('close', () => socket.off('data', onData));
}
