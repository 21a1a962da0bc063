/** Describes this thread's ends of its connections, so that the launcher can match them with the other ends. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { hasRunningRequestTimeout } from '../../runtime/internals/http.js';
import { isMocked, socketIoStateOf } from '../../runtime/internals/sockets.js';
import { loopbackProbeSockets } from '../../runtime/natives.js';
import type { DatabaseConnections } from './databases/databases.js';
import { describeClosedEnd, describeOpenEnd, type SocketEnd, wasRefused } from './socket-end.js';

interface Tracked {
  readonly socket: Socket;
  readonly isClient: boolean;
  /** The socket's local port; undefined for a Unix socket. */
  readonly localPort: number | undefined;
  end: SocketEnd;
  isReported: boolean;
}

/**
 * Closed connections are dropped beyond this many sockets, in case changes() is not called for a long time.
 */
const MAX_TRACKED = 10_000;
/**
 * The default `headersTimeout` of an HTTP server. Clients open spare connections without sending a request,
 * and those must not keep the clock from jumping for this long.
 */
const HEADERS_TIMEOUT_MS = 60_000;

export class SocketEnds {
  /** Why a database may send something, as of the last call of changes(). */
  activeDatabase: string | null = null;
  readonly #tracked = new Set<Tracked>();
  readonly #databases: DatabaseConnections | null;
  readonly #id: string;
  #count = 0;

  /**
   * Follows every socket that a server of this thread accepts.
   * @param id identifies this thread in the process tree.
   */
  constructor(id: string, databases: DatabaseConnections | null) {
    this.#id = id;
    this.#databases = databases;
    subscribe('net.server.socket', this.#onAccepted);
  }

  readonly #onAccepted = (message: unknown): void => {
    const { socket } = message as { socket: Socket };
    // Unix sockets are not tracked, because their bytes can be read as soon as they are written.
    if (socket.remotePort !== undefined)
      this.#add(socket, false, 'unknown', `a client of port ${socket.localPort}`);
  };

  close(): void {
    unsubscribe('net.server.socket', this.#onAccepted);
  }

  /** Tracks a client socket. Call it before the socket connects. */
  onConnect(socket: Socket, peer: SocketEnd['peer'], name: string): void {
    if (peer === 'unknown') this.#databases?.follow(socket);
    socket.prependOnceListener('connect', () => {
      // A mock that lets a request through opens a second socket for it.
      if (isMocked(socket)) return;
      if (peer !== 'inside' || socket.remotePort !== undefined) this.#add(socket, true, peer, name);
    });
  }

  /** Whether the thread waits for data on a connection, and so cannot be about to exit. */
  get keepThreadAlive(): boolean {
    for (const { socket } of this.#tracked) {
      const state = socketIoStateOf(socket);
      if (state?.hasRef && state.isReading && !socket.readableEnded) return true;
    }
    return false;
  }

  /** Whether an HTTP server is in the middle of a request, which it times on the real clock. */
  get isReceivingRequest(): boolean {
    const servers = new Set<object | undefined>();
    for (const { socket, isClient } of this.#tracked)
      if (!isClient) servers.add(Reflect.get(socket, 'server'));
    for (const server of servers)
      if (server && hasRunningRequestTimeout(server, HEADERS_TIMEOUT_MS)) return true;
    return false;
  }

  /**
   * Returns the socket ends that have changed since the last call.
   * @param isBlocked whether the thread is in a blocking call, and so cannot read from its sockets.
   */
  changes(isBlocked = false): SocketEnd[] {
    const changes: SocketEnd[] = [];
    this.activeDatabase = null;
    for (const tracked of this.#tracked) {
      const end = this.#inspect(tracked, isBlocked);
      if (end.isClosed) this.#tracked.delete(tracked);
      const isNews = tracked.isReported ? !isSame(end, tracked.end) : !wasRefused(tracked.socket);
      if (isNews) changes.push(end);
      tracked.end = end;
      tracked.isReported = true;
    }
    return changes;
  }

  #add(socket: Socket, isClient: boolean, peer: SocketEnd['peer'], name: string): void {
    if (loopbackProbeSockets.has(socket)) return;
    const { localPort, remotePort } = socket;
    const key = remotePort === undefined ? `${this.#id}.${this.#count++}` : `${localPort}>${remotePort}`;
    const flags = {
      isReading: false,
      awaitsEnd: false,
      hasEnded: false,
      isClosed: false,
      hasRef: false,
      isOwed: false,
    };
    if (this.#tracked.size >= MAX_TRACKED)
      for (const old of this.#tracked) if (old.socket.destroyed) this.#tracked.delete(old);
    this.#tracked.add({
      socket,
      isClient,
      localPort,
      isReported: false,
      end: { key, written: 0, read: 0, peer, name, ...flags },
    });
  }

  #inspect({ socket, isClient, localPort, end }: Tracked, isBlocked: boolean): SocketEnd {
    // A client may use its socket again for another connection.
    const isReused = socket.connecting || (isClient && !socket.destroyed && socket.localPort !== localPort);
    const state = isReused ? null : socketIoStateOf(socket);
    const why = isReused ? undefined : this.#databases?.whyActive(socket);
    // A database that owes nothing but may send at any time, as after LISTEN, counts like any other service.
    const isListening = Boolean(why) && this.#databases?.isIdle(socket);
    const peer = why === undefined ? end.peer : isListening ? 'unknown' : 'database';
    if (state === null) return describeClosedEnd({ ...end, peer });
    if (why !== undefined && !isListening)
      this.activeDatabase ??= why ?? (socket.writableEnded ? `a closing connection to ${end.name}` : null);
    const isOwed =
      isClient && state.bytesRead === end.read && (state.bytesWritten > end.written || end.isOwed);
    return describeOpenEnd(socket, isBlocked ? { ...state, isReading: false } : state, {
      key: end.key,
      name: end.name,
      peer,
      isOwed,
    });
  }
}

function isSame(one: SocketEnd, other: SocketEnd): boolean {
  return (
    one.written === other.written &&
    one.read === other.read &&
    one.isReading === other.isReading &&
    one.awaitsEnd === other.awaitsEnd &&
    one.hasEnded === other.hasEnded &&
    one.isClosed === other.isClosed &&
    one.hasRef === other.hasRef &&
    one.isOwed === other.isOwed &&
    one.peer === other.peer
  );
}
