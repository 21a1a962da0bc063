/** Describes one end of a connection, and decides whether it keeps the virtual clock from jumping. */
import type { Socket } from 'node:net';
import type { OutsidePeers } from '../../api/types/time.js';
import { readingSocketOf, type SocketIoState } from '../../runtime/internals/sockets.js';
import type { HoldCause, SocketHoldKind } from './cause.js';

export interface SocketEnd {
  /**
   * Identifies the end as `local port>remote port`. A Unix socket gets a unique key, which matches no other
   * end.
   */
  readonly key: string;
  readonly written: number;
  readonly read: number;
  readonly isReading: boolean;
  /** Whether the socket will notice the end of the stream at once. */
  readonly awaitsEnd: boolean;
  readonly hasEnded: boolean;
  readonly isClosed: boolean;
  /** Whether the socket keeps its process alive. */
  readonly hasRef: boolean;
  /** Whether a reply is expected: the socket is a client, and has written since its last read. */
  readonly isOwed: boolean;
  /** What is known of the other end: it shares the clock, or is a Redis server with its own clock, or a database. */
  readonly peer: 'inside' | 'redis' | 'database' | 'unknown';
  /** The peer's name for messages, such as "127.0.0.1:8025", or "a client of port 3000". */
  readonly name: string;
}

/**
 * An external service may go on working after its reply, as a mail catcher or a search index does. It gets
 * this much real time.
 */
const AFTER_CONTACT_MS = 5000;

export const IN_FLIGHT_CAUSE: HoldCause<'in-flight'> = { kind: 'in-flight', what: 'bytes on a socket' };

export function describeOpenEnd(
  socket: Socket,
  { bytesRead, bytesWritten, isReading, hasRef }: SocketIoState,
  { key, name, peer, isOwed }: Pick<SocketEnd, 'key' | 'name' | 'peer' | 'isOwed'>,
): SocketEnd {
  const reader = readingSocketOf(socket);
  // The fields are listed one by one: this runs for every socket before each move of the clock, and a spread
  // is several times slower.
  return {
    key,
    name,
    peer,
    isOwed,
    written: bytesWritten,
    read: bytesRead,
    isReading,
    hasRef,
    awaitsEnd: isReading && !reader.readableEnded && reader.readableLength === 0,
    hasEnded: socket.writableFinished,
    isClosed: false,
  };
}

export function describeClosedEnd(end: SocketEnd): SocketEnd {
  return {
    ...end,
    isReading: false,
    awaitsEnd: false,
    hasEnded: true,
    isClosed: true,
    hasRef: false,
    isOwed: false,
  };
}

/**
 * Whether bytes or a close are in flight between two ends that share the clock. A paused reader does not
 * count, because it may be waiting for a timer.
 */
export function hasUnreadData(reader: SocketEnd, writer: SocketEnd): boolean {
  return (reader.isReading && reader.read < writer.written) || (writer.hasEnded && reader.awaitsEnd);
}

/**
 * Returns why a connection to a peer outside virtual time prevents a clock jump; null if it does not. An
 * unref()ed socket that awaits no reply counts as idle, like those in the pool of fetch().
 */
export function externalPeerCause(
  { peer, name: what, hasRef, isOwed }: SocketEnd,
  rule: OutsidePeers,
): HoldCause<'peer' | 'reply' | 'redis'> | null {
  if (peer === 'redis') return { kind: 'redis', what };
  if (hasRef && rule !== 'replies-only') return { kind: 'peer', what };
  return isOwed ? { kind: 'reply', what } : null;
}

/** Recent traffic with an external service, which still counts after its connection has closed. */
export interface ExternalContact extends HoldCause<SocketHoldKind> {
  /** The real time until which the service may still be working. */
  readonly untilMs: number;
}

/**
 * Describes traffic with a peer outside virtual time.
 * @param atMs the real time at which the connection was opened, or last carried bytes.
 */
export function externalContactOf(
  { peer, name: what }: SocketEnd,
  rule: OutsidePeers,
  atMs: number,
): ExternalContact {
  if (peer === 'redis') return { kind: 'redis', what, untilMs: Number.POSITIVE_INFINITY };
  return { kind: 'recent-contact', what, untilMs: rule === 'replies-only' ? 0 : atMs + AFTER_CONTACT_MS };
}

/**
 * Whether the guard against real Redis addresses has refused the socket's first write, so that the peer got
 * nothing. The operating system never gives this error.
 */
export function wasRefused({ errored }: Socket): boolean {
  const { syscall, code } = Object(errored) as NodeJS.ErrnoException;
  return syscall === 'write' && code === 'ECONNREFUSED';
}
