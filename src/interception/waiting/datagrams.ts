/**
 * Notes when code inside virtual time waits for a UDP datagram. A socket that only sends, or only listens,
 * does not hold the clock.
 */
import type { Socket } from 'node:dgram';
import { realMonotonicMs } from '../../runtime/natives.js';
import type { Patches, ReplacementLookup } from '../../runtime/patches.js';
import type { RealWork } from './real-work.js';

/** Real time for which a reply is awaited. UDP does not tell whether one will come. */
const REPLY_MS = 1000;

export function patchDatagrams(
  patches: Patches,
  senderOf: ReplacementLookup<{ activity: number; readonly work: RealWork }>,
): void {
  const awaiting = new WeakSet<Socket>();
  /** The socket whose listeners are handling a datagram. What it sends meanwhile is an answer. */
  let answering: unknown;
  patches.intercept('dgram.Socket.prototype.send', (real, self, args) => {
    const [socket, application] = [self as Socket, senderOf()];
    const result = real.apply(self, args);
    if (application === undefined) return result;
    // A receiver in this thread reads the datagram in the next turn of the event loop.
    application.activity++;
    if (socket === answering) return result;
    const endMs = realMonotonicMs() + REPLY_MS;
    const isAwaited = (): boolean =>
      awaiting.has(socket) && socket.listenerCount('message') > 0 && realMonotonicMs() < endMs;
    awaiting.add(socket);
    application.work.holdWhile(socket, { kind: 'work', what: 'a reply on a UDP socket' }, isAwaited, true);
    return result;
  });
  patches.intercept('dgram.Socket.prototype.emit', (real, self, args) => {
    if (args[0] !== 'message' && args[0] !== 'close') return real.apply(self, args);
    // What a listener sends counts as an answer, unless this datagram is itself an awaited reply. In that
    // case the socket is a client, and may be sending its next request.
    answering = awaiting.delete(self as Socket) ? undefined : self;
    try {
      return real.apply(self, args);
    } finally {
      answering = undefined;
    }
  });
}
