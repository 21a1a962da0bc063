/** Answers dns.lookup() from the rules. Clients call it themselves: ioredis for the seeds of a cluster, node-redis after connecting. */
import type { LookupAddress, LookupOptions } from 'node:dns';
import { isIP, type LookupFunction } from 'node:net';
import { promisify } from 'node:util';
import { canonicalHost, isMalformedHost } from '../../kit/routing-rules/hosts.js';
import { firstRuleResult, type LookupResult } from '../../kit/routing-rules/rule.js';
import { captureCallSites } from '../../runtime/call-sites.js';
import { isNodeJsInternal, requireBuiltin } from '../../runtime/catalogue.js';
import { debugTrace } from '../../runtime/debug.js';
import { udpHandleOf } from '../../runtime/internals/handles.js';
import type { LookupRequest } from '../../runtime/internals/sockets.js';
import { realSetImmediate } from '../../runtime/natives.js';
import { lookupError } from '../../runtime/net/system-errors.js';
import { Patches } from '../../runtime/patches.js';
import { unpatchedOf } from '../../runtime/thread.js';
import { LOOKUP_TIMEOUT_MS } from '../../server/virtual-network/resolver.js';
import { type RouterParticipant, routingRulesOf } from './participant.js';

type Done = (error: NodeJS.ErrnoException | null, found?: LookupAddress | LookupAddress[]) => void;

/** The number of stack frames to capture: enough to see past our wrappers and dns.lookup(). */
const FRAMES = 12;

/** A host for which dns.lookup() validates its options without querying a resolver. */
const NO_NAME = '127.0.0.1';

let isBypassed = false;
/** dns.lookup() from before any test could stub it. */
let systemLookup: unknown;

export function patchLookups(patches: Patches, participants: readonly RouterParticipant[]): void {
  systemLookup ??= requireBuiltin('node:dns').lookup;
  const answerFor = (name: unknown, caller: unknown, args: unknown[] = []): LookupResult | undefined => {
    if (typeof name !== 'string' || isBypassed) return undefined;
    // ioredis calls lookup() as a method of its cluster options, which is the only sign that an unknown
    // hostname is a cluster's seed node.
    const isOfRedis = typeof caller === 'object' && caller !== null && 'clusterRetryStrategy' in caller;
    const rules = routingRulesOf(participants, args);
    const answer = firstRuleResult(rules, (rule) => {
      const found = rule.lookUp?.(canonicalHost(name), isOfRedis);
      if (found !== undefined && isMalformedHost(name)) return { error: 'ENOTFOUND' } as const;
      return found !== undefined && rule.redirects !== undefined && isForOtherService() ? undefined : found;
    });
    if (answer !== undefined) debugTrace('the lookup of %j is answered without DNS: %j', name, answer);
    return answer;
  };

  const realHostFor = (args: unknown[]): string | undefined =>
    isBypassed || isIP(String(args[0])) === 0
      ? undefined
      : firstRuleResult(routingRulesOf(participants, args), (rule) => rule.realHostOf?.(String(args[0])));
  patchUdpLookups(patches, realHostFor);

  patches.intercept('dns.lookup', (real, self, args) => {
    const callback = args.at(-1);
    // A redirected hostname resolves to a synthetic IP address, which only works for TCP clients. If a UDP
    // socket or server.listen() passes such an address to lookup(), look up the original hostname instead.
    const realHost = realHostFor(args);
    if (realHost !== undefined && isForOtherService()) return real.call(self, realHost, ...args.slice(1));
    // If a DNS cache replaced dns.lookup() before this patch, let it answer for the test's hostnames. Its
    // cache misses reach the patch of getaddrinfo() below.
    const isInTable = (): boolean =>
      routingRulesOf(participants, args).some((rule) => rule.nodesNamed?.(canonicalHost(String(args[0]))));
    const isOurs = typeof callback === 'function' && (isNodeJsInternal(real) || !isInTable());
    const answer = isOurs ? answerFor(args[0], self, args) : undefined;
    if (answer === undefined) return real.apply(self, args);
    if (args.length > 2) real.call(self, NO_NAME, args[1], () => undefined);
    const reply = callback as (error: Error | null, ...found: unknown[]) => void;
    deliverLookupResult(answer, args, (error, found) => {
      if (found === undefined) reply(error);
      else if (Array.isArray(found)) reply(null, found);
      else reply(null, found.address, found.family);
    });
    return {};
  });

  // This patch catches references to dns.lookup() that were saved earlier, as ioredis does on import.
  patches.intercept('cares_wrap.getaddrinfo', (real, self, args) => {
    const [request, name, family, hints] = args;
    const answer = answerFor(name, undefined);
    if (answer === undefined) return real.apply(self, args);
    deliverLookupResult(answer, [name, { family, hints }], (error, found) =>
      (request as LookupRequest).oncomplete(
        error?.errno ?? 0,
        [found ?? []].flat().map(({ address }) => address),
      ),
    );
    return 0;
  });

  patches.intercept('dns.promises.lookup', (real, self, args) => {
    const answer = answerFor(args[0], self, args);
    if (answer === undefined) return real.apply(self, args);
    if (args.length > 1) real.call(self, NO_NAME, args[1]);
    return promisify(deliverLookupResult)(answer, args);
  });
}

/**
 * Maps synthetic IP addresses back to real hosts for UDP sockets, which skip dns.lookup() for an IP address
 * in Node.js 26.
 */
function patchUdpLookups(patches: Patches, realHostFor: (args: unknown[]) => string | undefined): void {
  const { subscribe, unsubscribe } = requireBuiltin('node:diagnostics_channel');
  const onSocket = (message: unknown): void =>
    new Patches().intercept(
      'UDP.lookup',
      (real, self, args) => real.call(self, realHostFor(args) ?? args[0], ...args.slice(1)),
      udpHandleOf((message as { readonly socket: object }).socket),
    );
  subscribe('udp.socket', onSocket);
  patches.onUndo(() => unsubscribe('udp.socket', onSocket));
}

/**
 * Returns the application's replacement of dns.lookup(), such as a process-wide DNS cache, if there is one.
 */
export function userPatchedLookup(): LookupFunction | undefined {
  const present = unpatchedOf(requireBuiltin('node:dns').lookup);
  return typeof present !== 'function' || isNodeJsInternal(present) ? undefined : (present as LookupFunction);
}

/** Gives an answer in the form and with the delay of dns.lookup(). */
export function deliverLookupResult(answer: LookupResult, [name, given]: unknown[], done: Done): void {
  if (answer === 'hangs') {
    setTimeout(() => done(lookupError(String(name), 'EAI_AGAIN')), LOOKUP_TIMEOUT_MS);
    return;
  }
  const {
    all,
    family: wanted,
    hints = 0,
  }: LookupOptions = typeof given === 'number' ? { family: given } : Object(given);
  const mayMap = 'hasEveryFamily' in answer || (hints & requireBuiltin('node:dns').V4MAPPED) !== 0;
  const maps = mayMap && String(wanted).endsWith('6');
  realSetImmediate(() => {
    if ('error' in answer) return done(lookupError(String(name), answer.error));
    const found = [answer.address, ...(answer.others ?? [])]
      .map((address) => (maps && isIP(address) === 4 ? `::ffff:${address}` : address))
      .map((address) => ({ address, family: isIP(address) }))
      .filter(({ family }) => !wanted || String(wanted).endsWith(String(family)));
    if (found.length === 0) return done(lookupError(String(name), 'ENOTFOUND'));
    return done(null, all === true ? found : found[0]);
  });
}

/**
 * Whether the current DNS lookup comes from a UDP socket or from server.listen(), which are never redirected.
 */
function isForOtherService(): boolean {
  return captureCallSites(isForOtherService, FRAMES).some(
    (site) => site.getFileName() === 'node:internal/dgram' || site.getFunctionName() === 'lookupAndListen',
  );
}

/** Resolves localhost through the system, which takes as long as a real lookup but needs no DNS server. */
export function lookUpLocalhost(options: LookupOptions, done: () => void): void {
  (unroutedLookup(systemLookup) as LookupFunction)('localhost', options, done);
}

/**
 * Wraps a lookup function so that it bypasses the routing rules.
 * @param given the option `lookup` of a socket. Default: dns.lookup().
 */
export function unroutedLookup(given: unknown): unknown {
  const lookup = given ?? requireBuiltin('node:dns').lookup;
  // An invalid `lookup` is passed on, so that Node.js throws its own error for it.
  if (typeof lookup !== 'function') return lookup;
  return (...args: unknown[]): void => {
    isBypassed = true;
    try {
      lookup(...args);
    } finally {
      isBypassed = false;
    }
  };
}
