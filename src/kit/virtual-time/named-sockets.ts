/**
 * Sends connections where the name tables say, by replacing their host and port with those of the node. The layer below makes
 * the connection: in memory inside virtual time, otherwise over loopback.
 */
import { syncBuiltinESMExports } from 'node:module';
import { isIPv6, Socket } from 'node:net';
import { constants } from 'node:os';
import { nextTurn } from '../../server/io/natives.js';
import { CONNECT_TIMEOUT_MS } from '../../server/virtual-network/client-handshake.js';
import { LOOKUP_TIMEOUT_MS } from '../../server/virtual-network/resolver.js';
import { canonicalHost, type Elsewhere, type NameTable, type Outcome } from '../testkit/names/name-table.js';
import type { TestNode } from '../testkit/nodes/test-node.js';
import { current, lingering } from './context.js';
import { lookupError, patchLookups, realLookup } from './named-lookups.js';
import { connectArguments, markConnected, markConnecting, wireStateOf } from './node-internals.js';
import { Patches } from './patches.js';

type Options = Record<string, unknown>;

/** The tables that also serve code outside virtual time. */
const everywhere = new Set<NameTable>();

/** Those of the calling code. The first that knows a host decides. */
function tables(): NameTable[] {
  return [...(current()?.nameTables ?? []), ...(lingering()?.nameTables ?? []), ...everywhere];
}

/** Applies a table to all code of this thread, inside virtual time or not. @returns what undoes that. */
export function applyEverywhere(table: NameTable): () => void {
  const patches = new Patches();
  everywhere.add(table);
  patches.onUndo(syncBuiltinESMExports);
  patches.onUndo(() => everywhere.delete(table));
  patchNames(patches);
  syncBuiltinESMExports();
  return () => patches.undo();
}

function outcomeOf({ host, port, path }: Options): Outcome | undefined {
  if (path) return undefined;
  for (const table of tables()) {
    const outcome = table.resolve(String(host ?? ''), Number(port));
    if (outcome !== undefined) return outcome;
  }
  return undefined;
}

/** Call it after patchSockets(), so that it sees a connection first. Applying it twice changes nothing. */
export function patchNames(patches: Patches): void {
  patchLookups(patches, tables);

  patches.wrap(Socket.prototype, 'connect', (real, self, args) => {
    const socket = self as Socket;
    const [options, onConnect] = connectArguments(args);
    const outcome = outcomeOf(options);
    if (outcome === undefined) return real.apply(socket, args);
    if (onConnect !== null) socket.once('connect', onConnect);
    connect(socket, options, outcome, (changes) => real.call(socket, { ...options, ...changes }));
    return socket;
  });

  patches.wrap(process.getBuiltinModule('node:tls'), 'connect', (real, self, args) => {
    const [first, onSecure] = connectArguments(args);
    const options: Options = {
      ...first,
      ...(args.slice(1, 3).find((one) => typeof one === 'object') as Options),
    };
    if (options['socket'] !== undefined || options['path']) return real.apply(self, args);
    const outcome = outcomeOf(options);
    if (outcome !== undefined && isReal(outcome)) return real.apply(self, args);
    const node = nodeOf(outcome);
    const { host, port } = node?.address ?? options;
    const shortcut = tables()
      .map(({ redirects }) => redirects?.tlsAt(canonicalHost(String(host ?? '')), Number(port)))
      .find((one) => one !== undefined);
    // Without a node there is no handshake either.
    if (shortcut === 'plain' || (outcome !== undefined && node === undefined))
      return withoutTls(options, onSecure);
    if (node === undefined && shortcut === undefined) return real.apply(self, args);
    const { checkServerIdentity } = process.getBuiltinModule('node:tls');
    const check = (options['checkServerIdentity'] ?? checkServerIdentity) as typeof checkServerIdentity;
    const name = String(options['servername'] || options['host'] || 'localhost');
    const verify: typeof checkServerIdentity = (_host, certificate) =>
      shortcut === undefined ? check(name, certificate) : undefined;
    return real.call(
      self,
      { ...options, ...node?.address, ...shortcut, checkServerIdentity: verify },
      onSecure,
    );
  });
}

function isReal(outcome: Outcome): outcome is Extract<Outcome, { realHost: string }> {
  return outcome !== 'hangs' && 'realHost' in outcome;
}

/** The node that accepts the connection, if one does. */
function nodeOf(outcome: Outcome | undefined): TestNode | Elsewhere | undefined {
  const route = typeof outcome === 'object' && 'route' in outcome ? outcome.route : undefined;
  if (typeof route !== 'object') return undefined;
  return route.ports === undefined || (route.isRunning && route.ports.admitsClients) ? route : undefined;
}

function connect(
  socket: Socket,
  options: Options,
  outcome: Outcome,
  proceed: (changes: Options) => void,
): void {
  if (isReal(outcome)) {
    proceed({ host: outcome.realHost, lookup: options['lookup'] ?? realLookup });
    return;
  }
  const port = Number(options['port']);
  const node = nodeOf(outcome);
  if (node === undefined) markConnecting(socket);
  const fail = (error: Error): void => nextTurn(() => socket.destroy(error));
  const failAfter = (delayMs: number, error: Error): void => {
    const timer = setTimeout(() => socket.destroy(error), delayMs);
    socket.once('close', () => clearTimeout(timer));
  };
  if (outcome === 'hangs') failAfter(LOOKUP_TIMEOUT_MS, lookupError(String(options['host']), 'EAI_AGAIN'));
  else if ('error' in outcome) fail(lookupError(String(options['host']), outcome.error));
  else if (node !== undefined) {
    showPeer(socket, outcome.address, port);
    proceed({ ...node.address, family: undefined });
  } else if (outcome.route === 'swallowed')
    failAfter(CONNECT_TIMEOUT_MS, connectError('ETIMEDOUT', outcome.address, port));
  else fail(connectError('ECONNREFUSED', outcome.address, port));
}

/** A socket in memory has the peer that the client asked for. */
function showPeer(socket: Socket, address: string, port: number): void {
  socket.prependOnceListener('connect', () => {
    const local = socket.address();
    if (wireStateOf(socket) === null && 'port' in local)
      markConnected(socket, local, { address, port, family: isIPv6(address) ? 'IPv6' : 'IPv4' });
  });
}

function connectError(code: 'ECONNREFUSED' | 'ETIMEDOUT', address: string, port: number): Error {
  const fields = { errno: -constants.errno[code], code, syscall: 'connect', address, port };
  return Object.assign(new Error(`connect ${code} ${address}:${port}`), fields);
}

/** A plain socket with what clients read of a TLS socket. */
function withoutTls(options: Options, onSecure: (() => void) | null): Socket {
  const socket = new Socket({ allowHalfOpen: options['allowHalfOpen'] === true });
  if (onSecure !== null) socket.once('secureConnect', onSecure);
  if (typeof options['timeout'] === 'number') socket.setTimeout(options['timeout']);
  socket.connect(options as never).once('ready', () => socket.emit('secureConnect'));
  return Object.assign(socket, {
    encrypted: true,
    authorized: true,
    getPeerCertificate: () => ({}),
    getProtocol: () => 'TLSv1.3',
  });
}
