/** The state of one end of a connection, and what it means for a clock. */
import type { Socket } from 'node:net';
import type { OutsidePeers } from '../../api/types/time.js';
import { readerOf, type WireState } from '../../runtime/internals/sockets.js';
import type { Cause, SocketKind } from './cause.js';

export interface SocketEnd {
  /** `local port>remote port`. That of a Unix socket is unique, and has no counterpart. */
  readonly key: string;
  readonly written: number;
  readonly read: number;
  readonly isReading: boolean;
  /** It will notice the end of the stream at once. */
  readonly awaitsEnd: boolean;
  readonly hasEnded: boolean;
  readonly isClosed: boolean;
  /** It keeps its process alive. */
  readonly hasRef: boolean;
  /** It has connected, and has written since its last read. */
  readonly isOwed: boolean;
  /** What is known of the other end: it shares the clock, or is a Redis server with its own clock, or a database. */
  readonly peer: 'inside' | 'redis' | 'database' | 'unknown';
  /** Such as "127.0.0.1:8025", or "a client of port 3000". */
  readonly name: string;
}

/** A service outside may go on working after its reply, as a mail catcher or a search index does. It gets this much real time. */
const AFTER_CONTACT_MS = 5000;

export const IN_FLIGHT: Cause<'in-flight'> = { kind: 'in-flight', what: 'bytes on a socket' };

export function openEnd(
  socket: Socket,
  { bytesRead, bytesWritten, isReading, hasRef }: WireState,
  { key, name, peer, isOwed }: Pick<SocketEnd, 'key' | 'name' | 'peer' | 'isOwed'>,
): SocketEnd {
  const reader = readerOf(socket);
  // Every round looks at every socket, and a spread takes several times as long.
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

export function closedEnd(end: SocketEnd): SocketEnd {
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

/** For two ends that share the clock. A reader that has paused may be waiting for a timer. */
export function hasUnread(reader: SocketEnd, writer: SocketEnd): boolean {
  return (reader.isReading && reader.read < writer.written) || (writer.hasEnded && reader.awaitsEnd);
}

/** For an end whose peer is outside. An unref()ed socket that is owed nothing is idle in a pool, as those of fetch() are. */
export function causeOutside(
  { peer, name: what, hasRef, isOwed }: SocketEnd,
  rule: OutsidePeers,
): Cause<'peer' | 'reply' | 'redis'> | null {
  if (peer === 'redis') return { kind: 'redis', what };
  if (hasRef && rule !== 'replies-only') return { kind: 'peer', what };
  return isOwed ? { kind: 'reply', what } : null;
}

/** It outlasts its connection. */
export interface Contact extends Cause<SocketKind> {
  /** In real time. */
  readonly untilMs: number;
}

/** @param atMs the real time at which an end whose peer is outside was opened, or last carried bytes. */
export function contactOf({ peer, name: what }: SocketEnd, rule: OutsidePeers, atMs: number): Contact {
  if (peer === 'redis') return { kind: 'redis', what, untilMs: Number.POSITIVE_INFINITY };
  return { kind: 'recent-contact', what, untilMs: rule === 'replies-only' ? 0 : atMs + AFTER_CONTACT_MS };
}
