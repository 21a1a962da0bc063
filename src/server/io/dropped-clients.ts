/**
 * Remembers that a node has closed the real socket of a client. That client may now be waiting to reconnect.
 */
import type { Socket } from 'node:net';
import { wireStateOf } from '../../runtime/internals/sockets.js';
import { realMonotonicMs } from '../../runtime/natives.js';
import type { RealTimePump } from './real-time-pump.js';

/** How long a dropped client is expected to reconnect, in real time. No usual retry strategy waits longer. */
const RETRY_MS = 60_000;

const droppedAtMs = new WeakMap<RealTimePump, number>();

/** @param socket the node's end of a connection. */
export function watchForDrop(pump: RealTimePump, socket: Socket): void {
  if (wireStateOf(socket) === null) return;
  let hasClientLeft = false;
  socket.prependOnceListener('end', () => {
    hasClientLeft = !socket.writableEnded;
  });
  socket.once('close', () => {
    if (!hasClientLeft) droppedAtMs.set(pump, realMonotonicMs());
  });
}

export function hasDroppedClient(pump: RealTimePump): boolean {
  return realMonotonicMs() - (droppedAtMs.get(pump) ?? Number.NEGATIVE_INFINITY) < RETRY_MS;
}
