/**
 * Remembers that a node has closed the real socket of a client. That client may now be waiting to reconnect.
 */
import type { Socket } from 'node:net';
import { socketIoStateOf } from '../../runtime/internals/sockets.js';
import { realMonotonicMs } from '../../runtime/natives.js';
import type { ClockController } from './clock-controller.js';

/** How long a dropped client is expected to reconnect, in real time. No usual retry strategy waits longer. */
const RETRY_MS = 60_000;

const droppedAtMs = new WeakMap<ClockController, number>();

/** @param socket the node's end of a connection. */
export function watchForDrop(clockController: ClockController, socket: Socket): void {
  if (socketIoStateOf(socket) === null) return;
  let hasClientLeft = false;
  socket.prependOnceListener('end', () => {
    hasClientLeft = !socket.writableEnded;
  });
  socket.once('close', () => {
    if (!hasClientLeft) droppedAtMs.set(clockController, realMonotonicMs());
  });
}

export function hasDroppedClient(clockController: ClockController): boolean {
  return realMonotonicMs() - (droppedAtMs.get(clockController) ?? Number.NEGATIVE_INFINITY) < RETRY_MS;
}
