/**
 * Connects to a hostname of the test in the steps of Node.js, where one answer of the rules is not enough: the socket has its own
 * `lookup`, it asks for IPv6, or the name has several addresses.
 */
import type { LookupAddress } from 'node:dns';
import {
  getDefaultAutoSelectFamily,
  getDefaultAutoSelectFamilyAttemptTimeout,
  type LookupFunction,
  type Socket,
} from 'node:net';
import { allFailedError, connectError } from '../../runtime/net/system-errors.js';
import { keepWaiting } from '../../runtime/net/waiting-socket.js';
import { nextTurn } from '../../server/io/natives.js';
import { CONNECT_TIMEOUT_MS } from '../../server/virtual-network/client-handshake.js';
import { type Address, canonicalHost } from './hosts.js';
import { deliver } from './lookups.js';
import type { ConnectOptions } from './participant.js';
import { acceptsClients, firstAnswer, type Outcome, type RoutedNode, type Rule } from './rule.js';

/** A connection that begins with a lookup. */
export interface NamedConnection extends Address {
  readonly rules: readonly Rule[];
  /** The nodes that the name is meant for. */
  readonly nodes: readonly RoutedNode[];
}

interface Steps {
  route(ip: string): Outcome | undefined;
  /** Makes the connection to one address. */
  follow(ip: string, outcome: Outcome | undefined): void;
}

/** @returns undefined if the rules can decide at once. */
export function namedConnection(
  rules: readonly Rule[],
  address: Address,
  options: ConnectOptions,
): NamedConnection | undefined {
  const nodes = firstAnswer(rules, (rule) => rule.nodesNamed?.(address.host));
  if (nodes === undefined) return undefined;
  const needsSteps = nodes.length > 1 || typeof options['lookup'] === 'function' || familyOf(options) === 6;
  return needsSteps ? { ...address, rules, nodes } : undefined;
}

export function connectInSteps(
  socket: Socket,
  options: ConnectOptions,
  named: NamedConnection,
  steps: Steps,
): void {
  const resume = keepWaiting(socket);
  findAddresses(options, named, (found) =>
    resume(() => {
      if (Array.isArray(found)) tryInTurn(socket, options, found, steps, []);
      else socket.destroy(found);
    }),
  );
}

function familyOf({ family }: ConnectOptions): number {
  return Number(String(family ?? 0).at(-1));
}

function findAddresses(
  options: ConnectOptions,
  { host, port, rules }: NamedConnection,
  done: (found: string[] | Error) => void,
): void {
  const name = String(options['host']);
  const family = familyOf(options);
  const all =
    family === 0 &&
    !options['localAddress'] &&
    (options['autoSelectFamily'] ?? getDefaultAutoSelectFamily()) === true;
  const then =
    (next: typeof done) =>
    (error: Error | null, found: string | LookupAddress | LookupAddress[] = []): void =>
      next(error ?? [found].flat().map((one) => (typeof one === 'string' ? one : one.address)));
  const askRules = (wanted: number, next: typeof done): void => {
    const answer = firstAnswer(rules, (rule) => rule.lookUp?.(host, false)) ?? { error: 'ENOTFOUND' };
    deliver(answer, [name, { all, family: wanted }], then(next));
  };
  const isRedirected = (): boolean => rules.some((rule) => rule.redirects?.(host, port) === true);
  if (typeof options['lookup'] !== 'function') {
    askRules(family === 6 && isRedirected() ? 0 : family, done);
    return;
  }
  const check = (found: string[] | Error): void => {
    const isOfNodes = (ip: string): boolean => {
      const rule = rules.find((one) => one.nodesNamed?.(host) !== undefined);
      return rule?.route(canonicalHost(ip), port, false) !== undefined;
    };
    if (Array.isArray(found) && found.length > 0 && found.every(isOfNodes)) done(found);
    // A redirected address never reaches the real network, whatever the socket's lookup says.
    else if (isRedirected() || (Array.isArray(found) && found.length === 0)) askRules(0, done);
    else done(found);
  };
  const asked = {
    family: options['family'] as number,
    hints: Number(options['hints'] ?? 0),
    ...(all && { all }),
  };
  // A cache answers at once, before the caller of connect() has added its listeners.
  (options['lookup'] as LookupFunction)(
    name,
    asked,
    then((found) => nextTurn(() => check(found))),
  );
}

/** Like `autoSelectFamily`, it gives each address but the last a short time, and finally reports the errors of all. */
function tryInTurn(
  socket: Socket,
  options: ConnectOptions,
  [ip = '', ...rest]: readonly string[],
  steps: Steps,
  errors: readonly Error[],
): void {
  const outcome = steps.route(ip);
  const failure = failureOf(outcome, rest.length === 0);
  if (failure === null || (rest.length === 0 && errors.length === 0)) {
    steps.follow(ip, outcome);
    return;
  }
  const all = [...errors, connectError(failure, ip, Number(options['port']))];
  const resume = keepWaiting(socket);
  const next = (): void =>
    resume(() => {
      if (rest.length > 0) tryInTurn(socket, options, rest, steps, all);
      else socket.destroy(allFailedError(all));
    });
  if (failure === 'ECONNREFUSED') {
    nextTurn(next);
    return;
  }
  const attemptMs = options['autoSelectFamilyAttemptTimeout'] ?? getDefaultAutoSelectFamilyAttemptTimeout();
  const timer = setTimeout(next, rest.length > 0 ? Number(attemptMs) : CONNECT_TIMEOUT_MS);
  socket.once('close', () => clearTimeout(timer));
}

/** @param isLast the attempt lasts long enough for a partition to heal. @returns null for an attempt that is really made. */
function failureOf(outcome: Outcome | undefined, isLast: boolean): 'ECONNREFUSED' | 'ETIMEDOUT' | null {
  if (typeof outcome !== 'object' || !('route' in outcome)) return null;
  const { route } = outcome;
  if (typeof route === 'string') return route === 'refused' ? 'ECONNREFUSED' : 'ETIMEDOUT';
  if (route.isDark === true) return isLast ? null : 'ETIMEDOUT';
  return acceptsClients(route) ? null : 'ECONNREFUSED';
}
