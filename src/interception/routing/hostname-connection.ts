/**
 * Imitates how Node.js resolves a hostname and tries its addresses. The test's hostnames need this if the
 * application has its own `lookup`, the socket asks for IPv6, or the name has several addresses.
 */
import type { LookupAddress, LookupOptions } from 'node:dns';
import { getDefaultAutoSelectFamilyAttemptTimeout, isIP, type LookupFunction, type Socket } from 'node:net';
import { type Address, canonicalHost, isMalformedHost } from '../../kit/routing-rules/hosts.js';
import {
  acceptsClients,
  firstRuleResult,
  type RoutedNode,
  type RoutingOutcome,
  type RoutingRule,
  recordRefusedConnection,
} from '../../kit/routing-rules/rule.js';
import { forgetEarlyKeepAlive } from '../../runtime/internals/early-keep-alive.js';
import { socketIoStateOf } from '../../runtime/internals/sockets.js';
import { realSetImmediate } from '../../runtime/natives.js';
import { aggregateConnectError, bindError, connectError } from '../../runtime/net/system-errors.js';
import { deferConnect } from '../../runtime/net/waiting-socket.js';
import { CONNECT_TIMEOUT_MS } from '../../server/virtual-network/client-handshake.js';
import { deliverLookupResult, userPatchedLookup } from './lookups.js';
import type { ConnectOptions } from './participant.js';
import {
  emitAttemptFailedOnDestroy,
  emitConnectionAttempt,
  emitFailedLookup,
  emitLastAttempt,
  emitLookup,
} from './socket-events.js';
import { ipFamilyOf, lookupOptionsOf, unassignedLocalAddress } from './socket-options.js';

/** A connection that begins with a lookup. */
export interface HostnameConnection extends Address {
  readonly rules: readonly RoutingRule[];
  /** The nodes that the test has assigned the hostname to. */
  readonly nodes: readonly RoutedNode[];
}

interface Steps {
  route(ip: string): RoutingOutcome | undefined;
  /** Whether the IP address is the real address of a node that is reached through an in-memory connection. */
  isCarried(ip: string): boolean;
  /** Makes the connection to one address. */
  follow(ip: string, outcome: RoutingOutcome | undefined): void;
  /**
   * Connects with a `lookup` that gives no valid address, so that the socket fails with Node.js's own error.
   */
  reject(lookup: LookupFunction): void;
}

/** The arguments of a lookup's callback, which may be anything. */
type Reply = readonly [error: Error | null, found?: unknown, family?: unknown];

/**
 * Describes a connection that needs a separate DNS lookup, or returns undefined if it can be routed at once.
 */
export function hostnameConnectionOf(
  rules: readonly RoutingRule[],
  address: Address,
  options: ConnectOptions,
): HostnameConnection | undefined {
  const nodes = firstRuleResult(rules, (rule) => rule.nodesNamed?.(address.host));
  if (nodes === undefined) return undefined;
  const needsSteps =
    nodes.length > 1 ||
    lookupOf(options) !== undefined ||
    ipFamilyOf(options) === 6 ||
    unassignedLocalAddress(options) !== undefined;
  return needsSteps ? { ...address, rules, nodes } : undefined;
}

export function lookUpAndConnect(
  socket: Socket,
  options: ConnectOptions,
  named: HostnameConnection,
  steps: Steps,
): void {
  const resume = deferConnect(socket);
  const asked = lookupOptionsOf(options);
  // The default timeout is read during connect(), as in Node.js, because a caller may change it right
  // afterwards.
  const attemptMs = Number(
    options['autoSelectFamilyAttemptTimeout'] ?? getDefaultAutoSelectFamilyAttemptTimeout(),
  );
  let isAnswered = false;
  lookUp(options, asked, named, (reply) => {
    const ips = addressesIn(reply, asked);
    // A custom lookup may call back twice, for example from a timeout that it has not cleared. Node.js then
    // connects the same handle again, which fails.
    if (isAnswered) {
      if (socket.connecting) socket.destroy(reply[0] ?? connectError('EALREADY', ips[0] ?? '', named.port));
      return;
    }
    isAnswered = true;
    if (reply[0]) emitFailedLookup(socket, String(options['host']), reply[0]);
    else emitLookup(socket, String(options['host']), ips);
    resume(() => {
      if (ips.length > 1) Object.assign(socket, { autoSelectFamilyAttemptedAddresses: [] });
      const unassigned = isRedirected(named.rules, named) ? undefined : unassignedLocalAddress(options);
      const usable = ips.filter((ip) => hasRightFamily(ip, reply));
      if (reply[0]) socket.destroy(reply[0]);
      // The reply is passed on in a later tick, so that the error that Node.js throws for an empty list is
      // uncaught, as it is for a real socket.
      else if (ips.length === 0) steps.reject((_name, _asked, done) => process.nextTick(done, ...reply));
      else if (unassigned !== undefined) socket.destroy(bindError(unassigned));
      else if (usable.length === 0) socket.destroy(connectError('EINVAL', ips[0] ?? '', named.port));
      else tryInTurn(socket, { port: Number(options['port']), attemptMs }, usable, steps, []);
    });
  });
}

function lookupOf({ lookup }: ConnectOptions): LookupFunction | undefined {
  return typeof lookup === 'function' ? (lookup as LookupFunction) : userPatchedLookup();
}

function isRedirected(rules: readonly RoutingRule[], { host, port }: Address): boolean {
  return rules.some((rule) => rule.redirects?.(host, port) === true);
}

/** The addresses that Node.js would try: each valid one once, in alternating families. */
function addressesIn([error, found, family]: Reply, { all }: LookupOptions): string[] {
  const listed: unknown[] = all === true ? [found].flat() : [{ address: found, family }];
  if (error || (all === true && !Array.isArray(found))) return [];
  const valid = listed
    .map((one): LookupAddress => Object(one))
    .filter(
      (one) => typeof one.address === 'string' && isIP(one.address) !== 0 && [4, 6].includes(one.family),
    );
  const [first = [], second = []] = [true, false].map((isFirst) => [
    ...new Set(
      valid.filter((one) => (one.family === valid[0]?.family) === isFirst).map(({ address }) => address),
    ),
  ]);
  return [
    ...first.flatMap((ip, index) => [ip, ...second.slice(index, index + 1)]),
    ...second.slice(first.length),
  ];
}

/** Whether the lookup has reported the correct family for an IP address. Node.js parses it as that family. */
function hasRightFamily(ip: string, [, found, family]: Reply): boolean {
  if (!Array.isArray(found)) return family === isIP(ip);
  return found.some((one) => one?.address === ip && one.family === isIP(ip));
}

function lookUp(
  options: ConnectOptions,
  asked: LookupOptions,
  named: HostnameConnection,
  done: (reply: Reply) => void,
): void {
  const { host, port, rules } = named;
  const name = String(options['host']);
  const askRules = (family: number, earlier?: Reply): void => {
    const known = isMalformedHost(name)
      ? undefined
      : firstRuleResult(rules, (rule) => rule.lookUp?.(host, false));
    const answer = known ?? { error: 'ENOTFOUND' };
    // The test has made DNS hang, and the socket's own `lookup` function has already timed out. Return that
    // error instead of waiting for the timeout a second time.
    if (answer === 'hangs' && earlier?.[0]) {
      done(earlier);
      return;
    }
    deliverLookupResult(answer, [name, { ...asked, family }], (error, found) =>
      done(
        found === undefined || Array.isArray(found) ? [error, found] : [error, found.address, found.family],
      ),
    );
  };
  const lookup = lookupOf(options);
  if (lookup === undefined) {
    askRules(isRedirected(rules, named) ? 0 : ipFamilyOf(options));
    return;
  }
  const check = (reply: Reply): void => {
    // Check the DNS tables of all deployments, because a DNS cache may return an address from a time when the
    // hostname belonged to another deployment.
    const tables = rules.filter((one) => one.nodesNamed !== undefined);
    const ips = addressesIn(reply, asked);
    const isOfNodes = (ip: string): boolean =>
      tables.some((table) => table.route(canonicalHost(ip), port, false) !== undefined);
    // In two cases, the result of a custom lookup is used only if it points to the nodes. One is an address
    // that is redirected to the nodes. The other is a node's hostname that a stub of dns.lookup() has
    // resolved. Neither may lead to the real network.
    const isGuarded = isRedirected(rules, named) || (lookup !== options['lookup'] && ips.length > 0);
    if ((ips.length > 0 && ips.every(isOfNodes)) || !isGuarded) done(reply);
    else askRules(0, reply);
  };
  // The reply is deferred, because a DNS cache answers before the caller of connect() has added its
  // listeners.
  lookup(name, asked, (...reply) => realSetImmediate(() => check(reply)));
}

/**
 * Tries the addresses in order, like `autoSelectFamily`: each but the last has a short timeout, and if all
 * fail, their errors are reported together.
 */
function tryInTurn(
  socket: Socket,
  options: { readonly port: number; readonly attemptMs: number },
  [ip = '', ...rest]: readonly string[],
  steps: Steps,
  errors: readonly Error[],
): void {
  const outcome = steps.route(ip);
  const { port, attemptMs } = options;
  const isOfNode = (other: string): boolean => steps.route(other) !== undefined || steps.isCarried(other);
  // If this IP address is not a node's but a later one in the list is, pretend that this one has refused the
  // connection. Really trying it could reach an unrelated server.
  const isForeign = outcome === undefined && !steps.isCarried(ip) && rest.some(isOfNode);
  const failure = isForeign ? 'ECONNREFUSED' : failureOf(outcome, rest.length === 0);
  socket.autoSelectFamilyAttemptedAddresses?.push(`${ip}:${port}`);
  if (failure === null || (rest.length === 0 && errors.length === 0)) {
    if (errors.length > 0) failWithAll(socket, ip, port, errors);
    steps.follow(ip, outcome);
    if (rest.length > 0 || errors.length > 0) emitAttemptFailedOnDestroy(socket, ip, port);
    emitLastAttempt(socket, ip, port);
    return;
  }
  const error = connectError(failure, ip, port);
  const all = [...errors, error];
  const resume = deferConnect(socket);
  const next = (): void => {
    if (socket.destroyed) return;
    forgetEarlyKeepAlive(socket);
    if (failure === 'ETIMEDOUT' && rest.length > 0)
      socket.emit('connectionAttemptTimeout', ip, port, isIP(ip));
    else socket.emit('connectionAttemptFailed', ip, port, isIP(ip), error);
    if (rest.length > 0) resume(() => tryInTurn(socket, options, rest, steps, all));
    else socket.destroy(aggregateConnectError(all));
  };
  emitAttemptFailedOnDestroy(socket, ip, port);
  emitConnectionAttempt(socket, ip, port);
  if (failure === 'ECONNREFUSED') {
    recordRefusedConnection(outcome);
    realSetImmediate(next);
    return;
  }
  const timer = setTimeout(next, rest.length > 0 ? attemptMs : CONNECT_TIMEOUT_MS);
  socket.once('close', () => clearTimeout(timer));
}

/** Makes the socket include the errors of the earlier attempts if its final connection attempt fails too. */
function failWithAll(socket: Socket, ip: string, port: number, errors: readonly Error[]): void {
  const { destroy } = socket;
  const restore = (): void => {
    socket.off('connect', restore).destroy = destroy;
  };
  socket.prependListener('connect', restore);
  socket.destroy = (error?: NodeJS.ErrnoException) => {
    restore();
    if (error?.syscall !== 'connect') return socket.destroy(error);
    if (socketIoStateOf(socket) === null) socket.emit('connectionAttemptFailed', ip, port, isIP(ip), error);
    return socket.destroy(aggregateConnectError([...errors, error]));
  };
}

/**
 * Returns the error code of a simulated connection attempt, or null if the attempt must really be made.
 * @param isLast whether this is the last attempt, which lasts long enough for a partition to heal.
 */
function failureOf(
  outcome: RoutingOutcome | undefined,
  isLast: boolean,
): 'ECONNREFUSED' | 'ETIMEDOUT' | null {
  if (typeof outcome !== 'object' || !('route' in outcome)) return null;
  const { route } = outcome;
  if (typeof route === 'string') return route === 'refused' ? 'ECONNREFUSED' : 'ETIMEDOUT';
  if (route.isDark === true) return isLast ? null : 'ETIMEDOUT';
  return acceptsClients(route) ? null : 'ECONNREFUSED';
}
