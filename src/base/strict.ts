/** The option `strict`, which turns off the defaults that are kinder than production. */
import { describeValue, throwInvalidArgument } from './arguments.js';
import { parseBooleanText, readEnvVariable } from './environment.js';

/** `true` keeps the effects that it was released with. New ones go to `'latest'`. */
export type Strict = boolean | 'latest';

export const STRICT_VARIABLE = 'REDIS_TEST_CLUSTER_STRICT';

/**
 * Commands in a row can share a millisecond, as on a local server. It also stands for the client's own work, which takes no virtual
 * time: with 0.1, BullMQ's suite finds that a delay and a few commands take no longer than the delay.
 */
export const STRICT_ROUND_TRIP_MS = 0.5;

/** Everything that `strict` changes, in Markdown. The table in the manual is generated from this one. */
export const STRICT_EFFECTS: readonly {
  subject: string;
  byDefault: string;
  withStrict: string;
  needsLatest?: true;
}[] = [
  {
    subject: 'Order of `KEYS`, and of sets and hashes in a hash table',
    byDefault: 'Insertion order',
    withStrict: 'Scrambled by the seed',
  },
  {
    subject: 'Short durations in virtual time',
    byDefault: 'A round trip takes 0 or 1 ms, and a measured duration can be 0',
    withStrict: `A round trip takes ${STRICT_ROUND_TRIP_MS} ms, and each call of \`hrtime()\` or \`performance.now()\` takes 1 µs`,
  },
  {
    subject: 'A real Redis at an unlisted address, under the setup entry',
    byDefault: 'A warning',
    withStrict: 'The connection is refused, as under `run`',
  },
  {
    subject: "A client's data after `heal()`",
    byDefault: 'Arrives at once',
    withStrict: "Waits for TCP's next retransmission",
  },
  {
    subject: 'Replies and messages on different connections, in virtual time',
    byDefault: 'Arrive in the order in which they were sent',
    withStrict: 'Overtake each other, because a round trip takes up to twice as long',
    needsLatest: true,
  },
  {
    subject: 'Commands under way when `waitFor()`, `runUntil()` or `advance()` ends, in virtual time',
    byDefault: 'Up to 100 round trips complete at once',
    withStrict: '[Take their time](time.md#cause-a-fault-in-the-middle-of-a-job)',
    needsLatest: true,
  },
  {
    subject: 'An expired key that nobody reads, among more than 20 keys with a TTL',
    byDefault: 'Is removed on time',
    withStrict: 'Is removed, with its `expired` event, out of order and up to 5 s late per 1,000 such keys',
    needsLatest: true,
  },
  {
    subject: 'A page of `SCAN`, `HSCAN`, `SSCAN` or `ZSCAN`',
    byDefault: 'Has at most `COUNT` items, except for a compact encoding',
    withStrict: 'Can have more',
    needsLatest: true,
  },
  {
    subject: 'The order of those scans',
    byDefault: 'Is the same on every node',
    withStrict: 'Differs by node and after a restart, so a cursor from another node can miss items',
    needsLatest: true,
  },
  {
    subject: "Imports and a fixture's set-up, before a test in virtual time",
    byDefault: 'Run in real time',
    withStrict: 'Take no time while they compute',
    needsLatest: true,
  },
  {
    subject:
      "What `beforeAll` and `afterAll` write after a file's first test, with `betweenTests: 'rollback'`",
    byDefault: 'Is undone before the next test',
    withStrict: 'Is kept',
    needsLatest: true,
  },
];

/** `strict` among the options of the setup entry. It also applies to the nodes that the file's own code starts. */
export const suiteOptions: { strict: Strict | undefined } = { strict: undefined };

/**
 * @param given the option of one call. It overrides that of the setup entry, which overrides the variable.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function resolveStrict(given?: Strict): Strict {
  const text = readEnvVariable(STRICT_VARIABLE) ?? '0';
  return (
    given ??
    suiteOptions.strict ??
    (text.toLowerCase() === 'latest' ? 'latest' : parseBooleanText(text)) ??
    throwInvalidArgument(STRICT_VARIABLE, `must be 1 or 0, or latest, got ${describeValue(text)}`)
  );
}

export function isStrict(): boolean {
  return resolveStrict() !== false;
}
