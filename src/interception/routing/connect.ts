/**
 * Routes each new connection by the rules, and opens it: in memory in virtual time, and otherwise through the
 * operating system.
 */
import { AsyncResource } from 'node:async_hooks';
import { errorMonitor } from 'node:events';
import { isIP, isIPv6, Socket } from 'node:net';
import {
  type Address,
  canonicalHost,
  formatAddress,
  isMalformedHost,
  needsLookup,
  unixSocketAddress,
} from '../../kit/routing-rules/hosts.js';
import {
  acceptsClients,
  firstRuleResult,
  type RedirectedTlsMode,
  type RoutedNode,
  type RoutingOutcome,
  type RoutingRule,
  recordRefusedConnection,
} from '../../kit/routing-rules/rule.js';
import { requireBuiltin } from '../../runtime/catalogue.js';
import { debugTrace } from '../../runtime/debug.js';
import { recordTlsWrapper, watchEarlyKeepAlive } from '../../runtime/internals/early-keep-alive.js';
import { emulateOnread } from '../../runtime/internals/onread.js';
import {
  connectArguments,
  endIfAborted,
  forwardErrorsToTls,
  handOverToTls,
  isIntercepted,
  keepAliveOfTls,
  markConnected,
  restartIdleTimeout,
  type SocketAddressInfo,
  socketIoStateOf,
} from '../../runtime/internals/sockets.js';
import { realSetImmediate } from '../../runtime/natives.js';
import { connectError, lookupError, rewriteError } from '../../runtime/net/system-errors.js';
import { deferConnect } from '../../runtime/net/waiting-socket.js';
import type { Patches } from '../../runtime/patches.js';
import { CONNECT_TIMEOUT_MS } from '../../server/virtual-network/client-handshake.js';
import { LOOKUP_TIMEOUT_MS } from '../../server/virtual-network/resolver.js';
import { type HostnameConnection, hostnameConnectionOf, lookUpAndConnect } from './hostname-connection.js';
import { unroutedLookup } from './lookups.js';
import {
  type ConnectOptions,
  type InMemoryConnector,
  type RouterParticipant,
  routingRulesOf,
} from './participant.js';
import {
  emitFailedLookup,
  emitLastAttempt,
  emitLookupAndAttempt,
  forwardConnectEvents,
} from './socket-events.js';
import {
  checkConnectOptions,
  DIALED_ADDRESS_KEY,
  ROUTING_DECISION_KEY,
  withResolvedLookup,
} from './socket-options.js';

type Callable = (...args: unknown[]) => unknown;

type Decision = RoutingOutcome | HostnameConnection | undefined;

/** The TLS options that can make createSecureContext() throw. Without them, that slow check is skipped. */
const CHECKED_BY_TLS =
  'ca cert key pfx crl ciphers sigalgs ecdhCurve minVersion maxVersion secureProtocol secureOptions'.split(
    ' ',
  );

/** The node that each socket is routed to. Until its hostname is resolved, this is the name's first node. */
const nodesOfSockets = new WeakMap<Socket, RoutedNode>();
/** The hostname that a routed socket was given. TLS around that socket checks the certificate against it. */
const namesOfSockets = new WeakMap<Socket, string>();
/** The remote address of each socket whose latest connect() was routed to a node. */
const peersOfSockets = new WeakMap<Socket, SocketAddressInfo>();
/** The sockets that the router has connected itself, so that Node.js would not notice a second connect(). */
const takenOver = new WeakSet<Socket>();

export function patchConnections(patches: Patches, participants: readonly RouterParticipant[]): void {
  patches.intercept('net.Socket.prototype.connect', (real, self, args) => {
    const socket = self as Socket;
    const [options, onConnect] = connectArguments(args);
    peersOfSockets.delete(socket);
    if (Reflect.get(options, ROUTING_DECISION_KEY) === 'unrouted') return real.apply(socket, args);
    if (takenOver.has(socket) && !socket.destroyed) return connectAgain(socket, options, onConnect);
    takenOver.delete(socket);
    const route = (): Decision =>
      decide(participants, routingRulesOf(participants, [options, onConnect]), options, false);
    const outcome = ROUTING_DECISION_KEY in options ? (options[ROUTING_DECISION_KEY] as Decision) : route();
    for (const one of participants) one.onAttempt?.(socket, options, outcome !== undefined);
    if (outcome === undefined && connectorFor(participants, options) === null) {
      for (const one of participants) one.onRealConnection?.(socket, options, false);
      return real.apply(socket, args);
    }
    endIfAborted(socket);
    takenOver.add(socket);
    if (onConnect !== null) socket.once('connect', onConnect);
    if (outcome !== undefined) for (const one of participants) one.onRouted?.(socket, options);
    const host = String(options['host']);
    const needsLookup = isIP(host) === 0;
    watchEarlyKeepAlive(socket, needsLookup ? realSetImmediate : process.nextTick);
    if (!needsLookup && !options['path'] && (typeof outcome !== 'object' || 'route' in outcome))
      process.nextTick(emitLastAttempt, socket, host, Number(options['port']));
    follow(participants, socket, options, outcome, route, (given, isRouted, name) => {
      const connectReally = (): void => {
        for (const one of participants) one.onRealConnection?.(socket, given, isRouted);
        real.call(socket, name === undefined ? given : withResolvedLookup(given, name));
      };
      const connector = connectorFor(participants, given);
      if (connector === null) connectReally();
      else connector(socket, connectReally);
    });
    return socket;
  });

  patches.intercept('tls.connect', (real, self, args) => {
    const [first, onSecure] = connectArguments(args);
    const options: ConnectOptions = {
      ...first,
      ...(args.slice(1, 3).find((one) => typeof one === 'object') as ConnectOptions),
    };
    const { socket } = options;
    if (socket === undefined) return connectSecurely(participants, real.bind(self), args, options, onSecure);
    const shortcut = shortcutAround(routingRulesOf(participants, args), socket as Socket);
    if (shortcut === 'plain') {
      checkTlsOptions(options);
      recordTlsWrapper(socket as Socket, socket as Socket);
      return asIfSecure(socket as Socket, onSecure);
    }
    const name = namesOfSockets.get(socket as Socket);
    const named = name === undefined || options['host'] ? options : { ...options, host: name };
    const wrap = (): unknown =>
      shortcut === undefined && named === options
        ? real.apply(self, args)
        : real.call(self, { ...named, ...(shortcut === undefined ? {} : trustIn(shortcut)) }, onSecure);
    const secure =
      socket instanceof Socket ? handOverToTls(socket, wrap as () => Socket) : (wrap() as Socket);
    if (socket instanceof Socket) recordTlsWrapper(socket, secure);
    for (const one of participants) one.onTlsAround?.(socket as Socket, secure);
    return secure;
  });
}

/**
 * Imitates a second connect() on the same socket. Linux refuses it while the first is pending, and afterwards
 * reports success and keeps the first connection.
 */
function connectAgain(socket: Socket, options: ConnectOptions, onConnect: (() => void) | null): Socket {
  const { host, port } = addressInOptions(options);
  if (onConnect !== null) socket.once('connect', onConnect);
  if (socket.connecting) process.nextTick(() => socket.destroy(connectError('EALREADY', host, port)));
  else
    realSetImmediate(() => {
      for (const event of ['connect', 'ready']) if (!socket.destroyed) socket.emit(event);
    });
  return socket;
}

export function addressInOptions({ host, port, path }: ConnectOptions): Address {
  return path
    ? unixSocketAddress(String(path))
    : { host: canonicalHost(String(host ?? '')), port: Number(port) };
}

/** Decides where a connection goes. It throws the same errors as Node.js for invalid options. */
function decide(
  participants: readonly RouterParticipant[],
  rules: readonly RoutingRule[],
  options: ConnectOptions,
  isTls: boolean,
): Decision {
  if (rules.length === 0) return undefined;
  const decision =
    hostnameConnectionOf(rules, addressInOptions(options), options) ??
    outcomeOf(participants, rules, options, isTls);
  // The options are validated here, because Node.js sees only the rewritten options of a routed connection.
  if (decision !== undefined && !options['path']) checkConnectOptions(options);
  return decision;
}

function outcomeOf(
  participants: readonly RouterParticipant[],
  rules: readonly RoutingRule[],
  options: ConnectOptions,
  isTls: boolean,
): RoutingOutcome | undefined {
  const address = addressInOptions(options);
  let outcome = firstRuleResult(rules, (rule) => rule.route(address.host, address.port, isTls));
  if (outcome !== undefined && !options['path'] && isMalformedHost(options['host']))
    outcome = { error: 'ENOTFOUND' };
  if (typeof outcome === 'object' && 'route' in outcome && typeof outcome.route === 'object') {
    const node = outcome.route;
    // If a node is both partitioned and not accepting clients, its port would give ECONNREFUSED at once. Make
    // the connection hang instead, as a partition does. In-memory connections and those to nodes in other
    // processes are left alone, because they have their own code to wait until the partition heals.
    if (
      node.isDark === true &&
      node.isRemote !== true &&
      !acceptsClients(node) &&
      connectorFor(participants, optionsFor(options, node)) === null
    )
      outcome = { ...outcome, route: 'swallowed' };
  }
  if (debugTrace.enabled) debugTrace('a connection to %j %s', formatAddress(address), describe(outcome));
  return outcome;
}

function describe(outcome: RoutingOutcome | undefined): string {
  if (outcome === 'hangs') return 'waits, because the test lets the lookup of this name hang';
  if (outcome === undefined || 'realHost' in outcome)
    return 'is left alone, because no rule has this address';
  if ('error' in outcome) return `fails, because the lookup of this name gives ${outcome.error}`;
  if ('wait' in outcome) return 'waits, because the nodes are starting';
  const { route, why } = outcome;
  if (typeof route === 'string')
    return `${route === 'refused' ? 'is refused' : 'gets no answer'}, because ${why}`;
  const state = nodeOf(outcome) === undefined ? ', which refuses it' : '';
  return `goes to the node at ${formatAddress(route.address)}${state}, because ${why}`;
}

function connectorFor(
  participants: readonly RouterParticipant[],
  options: ConnectOptions,
): InMemoryConnector | null {
  for (const participant of participants) {
    const connector = participant.connectorFor?.(options) ?? null;
    if (connector !== null) return connector;
  }
  return null;
}

/** The node that accepts the connection, or that may accept it when its partition heals. */
function nodeOf(outcome: Decision): RoutedNode | undefined {
  const route = typeof outcome === 'object' && 'route' in outcome ? outcome.route : undefined;
  if (typeof route !== 'object') return undefined;
  return acceptsClients(route) || route.isDark === true ? route : undefined;
}

function optionsFor(options: ConnectOptions, { address }: RoutedNode): ConnectOptions {
  return { ...options, ...address, family: undefined, path: undefined };
}

/**
 * Carries out a routing decision: the socket connects, waits or fails.
 * @param route computes a new decision, for example after the nodes have started.
 * @param open makes the actual connection. If it gets a `name`, it does a DNS lookup first.
 */
function follow(
  participants: readonly RouterParticipant[],
  socket: Socket,
  options: ConnectOptions,
  outcome: Decision,
  route: () => Decision,
  open: (options: ConnectOptions, isRouted: boolean, name?: string) => void,
): void {
  const { host, port } = addressInOptions(options);
  const name = String(options['host'] ?? host);
  if (outcome !== undefined && !options['path'] && needsLookup(host)) namesOfSockets.set(socket, name);
  const fail = (error: Error, delayMs = 0): void => {
    deferConnect(socket);
    const end = (): void => {
      if ('hostname' in error) emitFailedLookup(socket, name, error);
      socket.destroy(error);
    };
    if (delayMs === 0) {
      realSetImmediate(end);
      return;
    }
    const timer = setTimeout(end, delayMs);
    socket.once('close', () => clearTimeout(timer));
  };
  const node = nodeOf(outcome);
  const [firstNamed] = typeof outcome === 'object' && 'rules' in outcome ? outcome.nodes : [];
  if (firstNamed !== undefined) nodesOfSockets.set(socket, firstNamed);
  // A real socket to a hostname goes through a DNS lookup, so Node.js itself emits `lookup` and
  // `connectionAttempt`. For other sockets, those events are imitated below.
  const looksUp =
    node !== undefined &&
    !options['path'] &&
    isIP(name) === 0 &&
    isIP(node.address.host) !== 0 &&
    connectorFor(participants, optionsFor(options, node)) === null;
  if (typeof outcome === 'object' && 'route' in outcome && !options['path'] && isIP(name) === 0 && !looksUp)
    emitLookupAndAttempt(socket, name || host, outcome.address, port);
  if (outcome === undefined) open(options, false);
  else if (outcome === 'hangs') fail(lookupError(name, 'EAI_AGAIN'), LOOKUP_TIMEOUT_MS);
  else if ('error' in outcome) fail(lookupError(name, outcome.error));
  else if ('rules' in outcome)
    lookUpAndConnect(socket, options, outcome, {
      route: (ip) => outcomeOf(participants, outcome.rules, { ...options, host: ip }, false),
      isCarried: (ip) => connectorFor(participants, { ...options, host: ip }) !== null,
      follow: (ip, found) => follow(participants, socket, { ...options, host: ip }, found, route, open),
      reject: (lookup) => socket.connect({ ...options, lookup, [ROUTING_DECISION_KEY]: 'unrouted' } as never),
    });
  else if ('realHost' in outcome)
    open({ ...options, host: outcome.realHost, lookup: unroutedLookup(options['lookup']) }, false);
  else if ('wait' in outcome) {
    const resume = deferConnect(socket);
    void outcome.wait().then(() => resume(() => follow(participants, socket, options, route(), route, open)));
  } else if (node !== undefined) {
    showPeer(socket, outcome.address, port);
    if (!options['path']) showRefusal(socket, outcome.address, port);
    nodesOfSockets.set(socket, node);
    open(
      { ...optionsFor(options, node), [DIALED_ADDRESS_KEY]: { host: outcome.address, port } },
      true,
      looksUp ? name : undefined,
    );
  } else if (outcome.route === 'swallowed')
    fail(connectError('ETIMEDOUT', outcome.address, port), CONNECT_TIMEOUT_MS);
  else {
    recordRefusedConnection(outcome);
    fail(connectError('ECONNREFUSED', outcome.address, port));
  }
}

function connectSecurely(
  participants: readonly RouterParticipant[],
  connectTls: Callable,
  args: unknown[],
  given: ConnectOptions,
  onSecure: (() => void) | null,
): unknown {
  const rules = routingRulesOf(participants, args);
  const outcome = decide(participants, rules, given, true);
  const options = { ...given, [ROUTING_DECISION_KEY]: outcome };
  const over = (changes: ConnectOptions): Socket => {
    const keepAlive = keepAliveOfTls(requireBuiltin('node:tls').TLSSocket, given);
    const socket = new Socket({ allowHalfOpen: true, ...keepAlive }).connect(options as never);
    const secure = handOverToTls(
      socket,
      () => connectTls({ ...given, ...changes, socket }, onSecure) as Socket,
    );
    if (given['onread']) emulateOnread(secure, new Socket({ onread: given['onread'] } as never));
    for (const step of ['lookup', 'connect']) socket.once(step, () => restartIdleTimeout(secure));
    forwardConnectEvents(socket, secure);
    forwardErrorsToTls(secure, socket);
    secure.allowHalfOpen = given['allowHalfOpen'] === true;
    return typeof given['timeout'] === 'number' ? secure.setTimeout(given['timeout']) : secure;
  };
  if (typeof outcome === 'object' && 'realHost' in outcome) return connectTls(options, onSecure);
  // The certificate cannot be verified, because the nodes are still starting and have not created it yet.
  if (typeof outcome === 'object' && 'wait' in outcome && outcome.isSecure)
    return over({ rejectUnauthorized: false });
  const named = typeof outcome === 'object' && 'rules' in outcome ? outcome : undefined;
  const node = named?.nodes[0] ?? nodeOf(outcome);
  // TLS is skipped if the route has no node to perform a handshake with.
  if (outcome !== undefined && (named ?? node) === undefined) return withoutTls(options, onSecure);
  const target = node === undefined ? given : optionsFor(given, node);
  const { host, port } = addressInOptions(target);
  const shortcut = firstRuleResult(rules, (rule) => rule.tlsAt?.(host, port));
  if (shortcut === 'plain') return withoutTls(options, onSecure);
  const changes = shortcut === undefined ? {} : trustIn(shortcut);
  return named === undefined && connectorFor(participants, target) === null
    ? connectTls({ ...options, ...changes }, onSecure)
    : over(changes);
}

/** Returns how to handle TLS when the user's code passes an already routed socket to tls.connect(). */
function shortcutAround(rules: readonly RoutingRule[], socket: Socket): RedirectedTlsMode | undefined {
  const address = nodesOfSockets.get(socket)?.address;
  return address && firstRuleResult(rules, (rule) => rule.tlsAt?.(canonicalHost(address.host), address.port));
}

/** Returns TLS options that trust the nodes' CA. The hostname is verified only with `checksName`. */
function trustIn({ ca, checksName }: Exclude<RedirectedTlsMode, 'plain'>): ConnectOptions {
  return { ca, ...(checksName !== true && { checkServerIdentity: () => undefined }) };
}

/** Makes an in-memory socket report the address that the client asked for as its remote address. */
function showPeer(socket: Socket, address: string, port: number): void {
  peersOfSockets.set(socket, { address, family: isIPv6(address) ? 'IPv6' : 'IPv4', port });
  socket.prependOnceListener('connect', () => {
    const local = socket.address();
    const peer = peersOfSockets.get(socket);
    if (peer !== undefined && socketIoStateOf(socket) === null && 'port' in local)
      markConnected(socket, local, peer);
  });
}

/**
 * Rewrites the operating system's ECONNREFUSED to name the address that the client asked for. That error
 * occurs when a node in another process is down.
 */
function showRefusal(socket: Socket, address: string, port: number): void {
  const rename = (error: NodeJS.ErrnoException): void => {
    if (error.code !== 'ECONNREFUSED' || error.syscall !== 'connect') return;
    rewriteError(error, connectError(error.code, address, port));
  };
  const events: NodeJS.EventEmitter = socket;
  events.once(errorMonitor, rename).once('connect', () => events.off(errorMonitor, rename));
}

function withoutTls(options: ConnectOptions, onSecure: (() => void) | null): Socket {
  checkTlsOptions(options);
  const socket = new Socket({
    allowHalfOpen: options['allowHalfOpen'] === true,
    onread: options['onread'],
    signal: options['signal'],
    ...keepAliveOfTls(requireBuiltin('node:tls').TLSSocket, options),
  } as never);
  if (typeof options['timeout'] === 'number') socket.setTimeout(options['timeout']);
  return asIfSecure(socket.connect(options as never), onSecure);
}

/** Throws what tls.connect() would, for a connection that skips TLS. */
function checkTlsOptions(options: ConnectOptions): void {
  if (!options['secureContext'] && CHECKED_BY_TLS.some((name) => options[name] !== undefined))
    requireBuiltin('node:tls').createSecureContext(options);
}

/** Gives a plain socket the events and properties that clients expect of a TLS socket. */
function asIfSecure(socket: Socket, onSecure: (() => void) | null): Socket {
  const secure = (): void => {
    const node = nodesOfSockets.get(socket);
    const finish = AsyncResource.bind((): void => {
      socket.uncork();
      if (!socket.destroyed) socket.emit('secureConnect');
    });
    // Writes are held until the simulated handshake ends, as in TLS. A frozen node delays that handshake.
    socket.cork();
    if (node?.whenAwake === undefined) finish();
    else socket.once('close', node.whenAwake(finish));
  };
  if (onSecure !== null) socket.once('secureConnect', onSecure);
  // Under the mocking libraries nock and MSW, wait for 'connect' instead of 'ready'. Their sockets emit no
  // other event until the client has written something.
  if (socket.connecting) socket.once(isIntercepted(socket) ? 'connect' : 'ready', secure);
  else process.nextTick(secure);
  return Object.assign(socket, {
    encrypted: true,
    authorized: true,
    getPeerCertificate: () => ({}),
    getProtocol: () => 'TLSv1.3',
  });
}
