/** Notices when code gets in contact with a clock that does not jump: that of another program, or of SQLite. */
import { createRequire } from 'node:module';
import type { Socket } from 'node:net';
import { type Address, formatAddress, needsLookup } from '../../kit/routing-rules/hosts.js';
import { SQLITE_CALLS } from '../../runtime/catalogue.js';
import { isIntercepted, isMocked } from '../../runtime/internals/sockets.js';
import { realSetImmediate } from '../../runtime/natives.js';
import type { Patches } from '../../runtime/patches.js';
import { isAddressFree } from '../addresses/own-servers.js';
import { wasRefused } from '../waiting/socket-end.js';

/** A clock that skips time. The names complete "the clock of". */
export interface ContactListener {
  /** Whether time was skipped that nobody had asked for, and that has not been waited out. */
  readonly isAhead: boolean;
  /** Waits out that time, because another clock is about to be read. */
  waitOut(name: string): void;
  /**
   * Waits it out too, and ties the date to real time.
   * @param socket the connection; undefined for a database inside the process.
   */
  onContact(name: string, socket?: Socket): void;
}

/** Matches the Unix sockets of tools: Jest's Watchman, the daemon of Nx, and the debugger of VS Code. */
const TOOL_SOCKETS = /watchman|[\\/]d\.sock$|node-cdp/;
/** Matches the addons that hold a database, or that connect to one without a socket of Node.js. */
const DATABASE_ADDONS = /(sqlite|libsql|duckdb|libpq|oracledb|query_engine)/i;

/**
 * Reports a socket that leads to another program. Call it before the socket connects, which is when the wait
 * takes place: a server gives a new client only a few seconds.
 * @param isOwn whether the server at a local address is on the listener's clock.
 */
export function watchConnection(
  socket: Socket,
  address: Address,
  isOwn: (address: Address) => boolean,
  listener: ContactListener,
): void {
  const name = formatAddress(address);
  const isLocal = address.port === 0 || address.host === 'localhost';
  const onThisMachine = isLocal ? address : { ...address, host: 'localhost' };
  if (address.port === 0 && TOOL_SOCKETS.test(name)) return;
  const wasOwn = isOwn(onThisMachine);
  if (listener.isAhead && !wasOwn && !isIntercepted(socket)) {
    if (needsLookup(address.host)) socket.once('lookup', (error) => error || listener.waitOut(name));
    else if (!isLocal || !isAddressFree(address)) listener.waitOut(name);
  }
  socket.prependOnceListener('connect', () => {
    const isInside = (isLocal || staysOnMachine(socket)) && (wasOwn || isOwn(onThisMachine));
    if (isInside || isMocked(socket)) return;
    listener.waitOut(name);
    // The guard refuses an unlisted Redis server only at the first write, which follows in this turn.
    realSetImmediate(() => wasRefused(socket) || listener.onContact(name, socket));
  });
}

export function staysOnMachine({ localAddress, remoteAddress = '' }: Socket): boolean {
  return localAddress === remoteAddress || remoteAddress.startsWith('127.');
}

/** Reports each use of node:sqlite, and the load of an addon with a database. */
export function watchEmbeddedDatabases(
  patches: Patches,
  listenerOf: () => ContactListener | undefined,
): void {
  for (const target of SQLITE_CALLS)
    patches.intercept(target, (real, self, args) => {
      listenerOf()?.onContact('SQLite');
      return real.apply(self, args);
    });
  patches.intercept('process.dlopen', (real, self, args) => {
    const name = databaseInAddon(String(args[1]));
    if (name !== null) listenerOf()?.onContact(name);
    return real.apply(self, args);
  });
}

/** The name of a database whose addon this thread has loaded; null if there is none. */
export function loadedDatabaseAddon(): string | null {
  const addons = Object.keys(createRequire('/').cache ?? {}).filter((path) => path.endsWith('.node'));
  return addons.map(databaseInAddon).find((name) => name !== null) ?? null;
}

function databaseInAddon(path: string): string | null {
  // The folders above the package are the user's, and may have any name.
  const word = DATABASE_ADDONS.exec(path.replace(/.*node_modules[\\/]|.*[\\/]/, ''))?.[1];
  if (word === undefined) return null;
  return /sqlite|libsql/i.test(word) ? 'SQLite' : `the database behind the addon ${word}`;
}
