/** Records the addresses of the servers that listen in this thread, so that they are not redirected and count as no other clock. */

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { errorMonitor } from 'node:events';
import type { Server, Socket } from 'node:net';
import {
  type Address,
  canonicalHost,
  formatAddress,
  isSameAddress,
  unixSocketAddress,
} from '../../kit/routing-rules/hosts.js';
import { activeHandles } from '../../runtime/internals/active-sockets.js';
import { isPortInUse } from '../../runtime/internals/sockets.js';
import type { Patches } from '../../runtime/patches.js';
import { perThread } from '../../runtime/thread.js';
import type { AddressBook } from './address-book.js';
import { releaseHeldPort } from './own-servers.js';

/** The events with which a listen() ends. */
const OUTCOMES = ['listening', errorMonitor, 'close'] as string[];

/** The addresses of the servers that were seen to listen. Node.js does not list one that is unref()ed. */
const listening = perThread('listening servers', (realm) => new realm.Set<string>());

/** The addresses at which servers of this thread listen, each as `localhost:PORT` or as a Unix socket. */
export function listeningAddresses(): Set<string> {
  const servers = activeHandles().filter((handle) => Reflect.get(handle, 'listening') === true);
  return new Set([...listening, ...servers.map((server) => localNameOf(server as Server))]);
}

function localNameOf(server: Server): string {
  const address = addressOf(server, false) ?? { host: 'localhost', port: 0 };
  return formatAddress(address.port === 0 ? address : { ...address, host: 'localhost' });
}

/** @param bookOf gives the guard's address book, which is told of the servers too. */
export function trackListeningServers(patches: Patches, bookOf?: () => AddressBook | undefined): void {
  const served = new WeakSet<object>();
  const onServed = (message: unknown): void => {
    served.add(Object(Reflect.get((message as { socket: Socket }).socket, 'server')));
  };
  subscribe('net.server.socket', onServed);
  patches.onUndo(() => unsubscribe('net.server.socket', onServed));
  patches.intercept('net.Server.prototype.listen', (real, self, args) => {
    const book = bookOf?.();
    const listener = self as Server;
    listener.prependOnceListener('listening', () => {
      const name = localNameOf(listener);
      if (!listening.has(name)) listener.once('close', () => listening.delete(name));
      listening.add(name);
    });
    if (book === undefined) return real.apply(self, args);
    const port = Number(Object(args[0]).port ?? args[0]);
    const isChosen = port > 0;
    if (isChosen) releaseHeldPort(port);
    const note = (): void => {
      const address = addressOf(listener, isChosen);
      if (address === undefined) return;
      // If a variable such as REDIS_URL names this address, record its redirect to the nodes first. The
      // listener may only be checking that the port is free, and the redirect must apply again once it has
      // closed.
      if (isChosen) book.remember(book.named.filter((named) => isSameAddress(named, address)));
      const wasServer = book.own.stateOf(address) === 'server';
      book.own.listening(address);
      listener.once('close', () => book.own.closed(address, wasServer || served.has(listener)));
    };
    const wanted = isChosen ? { host: 'localhost', port } : unixSocketIn(args[0]);
    const endAnnouncement = wanted && book.own.announce(wanted);
    const settle = (): void => {
      for (const event of OUTCOMES) listener.off(event, settle);
      endAnnouncement?.();
    };
    const result = real.apply(self, args);
    // If listen() needed no DNS lookup, the address is bound already, and a client may connect before
    // 'listening' is emitted.
    if (listener.listening) {
      note();
      settle();
    } else {
      if (wanted) for (const event of OUTCOMES) listener.prependListener(event, settle);
      listener.prependOnceListener('listening', note);
    }
    return result;
  });
}

/** @param first the first argument of listen(). */
function unixSocketIn(first: unknown): Address | undefined {
  const path = Object(first).path ?? first;
  return typeof path === 'string' && Number.isNaN(Number(path)) ? unixSocketAddress(path) : undefined;
}

/**
 * Returns the address at which a server listens, or undefined if it is not listening. The result is also
 * undefined for a chosen port on ::1 that is taken on 127.0.0.1, where clients could reach the wrong server.
 * @param isChosen whether the caller of listen() asked for a specific port.
 */
function addressOf(listener: Server, isChosen: boolean): Address | undefined {
  const bound = listener.address();
  if (bound === null) return undefined;
  if (typeof bound === 'string') return unixSocketAddress(bound);
  const { address, port } = bound;
  if (isChosen && address === '::1' && isPortInUse('127.0.0.1', port)) return undefined;
  return { host: canonicalHost(address), port };
}
