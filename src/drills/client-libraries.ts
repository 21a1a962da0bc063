/** The client libraries for which there is advice, and how to tell which one has sent a command. */

import type { Use } from './use.js';

/** Stands for an unknown library of Node.js. */
export const NODE_CLIENT = 'Node.js';

export const NODE_PAGE = 'clients.md#options-that-recover';
const REPLACE_CLIENT = 'no option does that, so replace the client';

export interface Library {
  /** Matches the LIB-NAME of CLIENT SETINFO, or a guess. */
  readonly name: RegExp;
  /** How to end a silent connection. */
  readonly timeout?: string;
  readonly afterReadonly?: string;
  /** What to do about a use that has not come back, whatever the outage was. */
  readonly afterStop?: string;
  /** Whether it opens a new connection while the others are busy. */
  readonly hasPool?: true;
  /** Where the manual has options for it. */
  readonly page?: string;
}

const LIBRARIES: readonly Library[] = [
  {
    name: /^(?:ioredis|iovalkey)/,
    timeout: 'add socketTimeout: 12_000, for a cluster inside redisOptions',
    afterReadonly: 'let reconnectOnError return 2 for it',
    page: NODE_PAGE,
  },
  { name: /^node-redis/, timeout: REPLACE_CLIENT, afterReadonly: REPLACE_CLIENT, page: NODE_PAGE },
  { name: /^Node\.js/, page: NODE_PAGE },
  {
    name: /^(?:redis|valkey)-py/,
    timeout:
      'set socket_timeout=5, or above the timeout of a blocking command, such as the BLPOP of an RQ worker',
    afterReadonly: 'add retry_on_error=[ReadOnlyError]',
    hasPool: true,
    page: 'other-clients.md#redis-py',
  },
  {
    name: /^Celery/,
    timeout: 'set socket_timeout in broker_transport_options',
    afterStop:
      'a worker can stop taking tasks after it has lost a connection. Let it exit instead, with broker_connection_retry = False and a regular ping, and have it started again',
    hasPool: true,
    page: 'other-clients.md#celery',
  },
  {
    name: /^redis-(?:rb|client)/,
    timeout: 'keep its timeout above 0, and give blocking commands one',
    afterReadonly: 'call close when a command raises that error',
    page: 'other-clients.md#redis-rb',
  },
  {
    name: /^Sidekiq/,
    timeout: 'keep its network_timeout, which is a few seconds by default',
    afterReadonly: 'send your own commands inside Sidekiq.redis, which reconnects',
    hasPool: true,
    page: 'other-clients.md#sidekiq',
  },
  { name: /^go-redis/, timeout: 'set ReadTimeout, and give blocking commands a timeout', hasPool: true },
  { name: /^jedis/i, timeout: 'set socketTimeoutMillis and blockingSocketTimeoutMillis', hasPool: true },
  { name: /^lettuce/i, timeout: 'set tcpUserTimeout and keepAlive in SocketOptions' },
];

/** These make their own clients, so the options of the library beneath do not apply. */
const JOB_QUEUES = [
  {
    name: 'Celery',
    /** Matches the name of a use that only this queue has. */
    mark: /^\w+ (?:celery$|unacked_index$|_kombu\.)/,
    /** Matches those of all its uses. */
    uses: /^BRPOP |^\w+ (?:celery|unacked|_kombu\.|\/)/,
  },
  {
    name: 'Sidekiq',
    mark: /^INCRBY stat:processed$/,
    uses: /^BRPOP |^\w+ (?:queue:|stat:|(?:queues|processes|schedule|retry)$)/,
  },
];

/**
 * The known libraries behind some of the uses, by name.
 * @param guesses stand in for a client that has not told its name. Old clients do not, and none can before Redis 7.2.
 */
export function clientsOf(
  some: readonly Use[],
  all: readonly Use[],
  guesses: readonly string[],
): Map<string, Library> {
  const queues = JOB_QUEUES.filter(
    ({ name, mark }) => guesses.includes(name) || all.some((use) => mark.test(use.name)),
  );
  const plainGuesses = guesses.filter((guess) => !queues.some(({ name }) => name === guess));
  const names = some.flatMap(({ name, traits: { libraries } }) => {
    const told = libraries.length > 0 ? libraries : plainGuesses;
    const isOfNode = libraries.some((one) => libraryOf(one)?.page === NODE_PAGE);
    return (!isOfNode && queues.find(({ uses }) => uses.test(name))?.name) || told;
  });
  return new Map(
    names.flatMap((name) => {
      const library = libraryOf(name);
      return library === undefined ? [] : [[library.name.exec(name)?.[0] as string, library] as const];
    }),
  );
}

function libraryOf(libName: string): Library | undefined {
  return LIBRARIES.find(({ name }) => name.test(libName));
}
