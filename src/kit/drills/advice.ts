/** What to change after a drill has failed, in the words of the client that the nodes have seen. */

import type { ConnectionCount } from './connection-counts.js';
import type { Use } from './use.js';
import type { BrokenUse } from './uses.js';

const OPTIONS_PAGE = 'See node_modules/redis-test-cluster/docs/clients.md#options-that-recover';
const REPLACE_CLIENT = 'no option does that, so replace the client';

interface Library {
  /** Matches the LIB-NAME of CLIENT SETINFO. */
  readonly name: RegExp;
  readonly timeout: string;
  readonly afterReadonly?: string;
  /** Whether it opens a new connection while the others are busy. */
  readonly hasPool?: true;
  /** Whether the manual has options for it. */
  readonly isInManual?: true;
}

const LIBRARIES: readonly Library[] = [
  {
    name: /^(?:ioredis|iovalkey)/,
    timeout: 'add socketTimeout: 12_000, for a cluster inside redisOptions',
    afterReadonly: 'let reconnectOnError return 2 for it',
    isInManual: true,
  },
  { name: /^node-redis/, timeout: REPLACE_CLIENT, afterReadonly: REPLACE_CLIENT, isInManual: true },
  {
    name: /^(?:redis|valkey)-py/,
    timeout: 'set socket_timeout, and health_check_interval for a subscriber',
    afterReadonly: 'call connection_pool.disconnect() after a ReadOnlyError',
    hasPool: true,
  },
  { name: /^go-redis/, timeout: 'set ReadTimeout, and give blocking commands a timeout', hasPool: true },
  { name: /^jedis/i, timeout: 'set socketTimeoutMillis and blockingSocketTimeoutMillis', hasPool: true },
  { name: /^lettuce/i, timeout: 'set tcpUserTimeout and keepAlive in SocketOptions' },
];

export interface Evidence {
  readonly broken: readonly BrokenUse[];
  /** All uses, whose clients stand in if no single one is broken. */
  readonly uses: readonly Use[];
  /** Whether the outage leaves connections open that only a timeout can end. */
  readonly isSilent: boolean;
  readonly hasPendingCalls: boolean;
  /** Whether one address leads to whichever node is the primary. */
  readonly hasEndpoint: boolean;
  readonly connectionsBefore: number;
  /** Since the nodes were ok again. */
  readonly connections: readonly ConnectionCount[];
}

export function adviceFor(evidence: Evidence): string[] {
  const { broken, uses, isSilent, hasPendingCalls, hasEndpoint } = evidence;
  const brokenUses = broken.flatMap(({ use }) => use ?? []);
  const names = new Set(
    (brokenUses.length > 0 ? brokenUses : uses).flatMap(({ traits }) => traits.libraries),
  );
  const withEach = (remedyOf: (library: Library) => string | undefined): string[] =>
    [...names].flatMap((name) => {
      const library = libraryOf(name);
      const remedy = library && remedyOf(library);
      return remedy === undefined ? [] : `With ${library?.name.exec(name)?.[0]}, ${remedy}.`;
    });
  const answers = (code: string): boolean => broken.some(({ error }) => error?.includes(code));
  const sentences: string[][] = [];
  const poolTimeouts = withEach(({ hasPool, timeout }) => hasPool && timeout);
  if (isSilent && hasPendingCalls && broken.length === 0 && poolTimeouts.length > 0)
    sentences.push(['The pool has new connections, but only a timeout ends a silent one.', ...poolTimeouts]);
  else if (isSilent)
    sentences.push(
      silenceAdvice(
        evidence,
        withEach(({ timeout }) => timeout),
      ),
    );
  if (hasEndpoint && answers('READONLY'))
    sentences.push([
      'A client is still connected to the former primary, and must reconnect after READONLY.',
      ...withEach(({ afterReadonly }) => afterReadonly),
    ]);
  if (answers('NOSCRIPT')) sentences.push(['Send a script again after NOSCRIPT.']);
  if (answers('NOGROUP')) sentences.push(['Create a consumer group again after NOGROUP.']);
  if (broken.some(({ use }) => use?.traits.kind === 'message'))
    sentences.push([
      'The client is subscribed, so check what sends the messages. Repeat a CONFIG SET notify-keyspace-events after each reconnect.',
    ]);
  // Before Redis 7.2, clients cannot tell their name.
  if (names.size === 0 || [...names].some((name) => libraryOf(name)?.isInManual))
    sentences.push([OPTIONS_PAGE]);
  return sentences.map((line) => [...new Set(line)].join(' ')).filter((line) => line !== '');
}

function libraryOf(libName: string): Library | undefined {
  return LIBRARIES.find(({ name }) => name.test(libName));
}

/** A client that has opened a new connection evidently has a timeout. */
function silenceAdvice(
  { broken, connections, connectionsBefore }: Evidence,
  timeouts: readonly string[],
): string[] {
  const [first, last] = [connections[0], connections.at(-1)];
  if (first === undefined || last === undefined) return [];
  const rises = connections.filter(({ total }, index) => total > (connections[index - 1] ?? first).total);
  const waits = rises.map(({ atMs }, index) => atMs - (rises[index - 1] ?? first).atMs);
  const sinceRiseMs = last.atMs - (rises.at(-1) ?? first).atMs;
  if (rises.length > 1 && sinceRiseMs <= Math.max(...waits))
    return [
      'The clients came back one after another, as each waited for its own timeout. Shorten those timeouts, or use fewer clients in a request.',
    ];
  if (last.total >= connectionsBefore) return [];
  const subscribes = broken.some(({ use }) => use?.traits.kind === 'subscription');
  const missing = `${connectionsBefore - last.total} of ${connectionsBefore} connections did not come back`;
  // A subscriber's timeout cannot fire while it sends nothing, so nobody can tell whether it has one.
  if (subscribes && broken.every(({ use }) => use?.traits.kind === 'subscription'))
    return [
      `${missing}. A timeout only runs while a reply is due, so a subscriber must send a command regularly.`,
    ];
  return [`${missing}, and only a timeout ends a silent one.`, ...timeouts];
}
