/**
 * Counts, for `npm run parity`, how often the parity tests compare each command with a real redis-server.
 * PARITY_COUNTS names the directory for the counts. Without it nothing is counted.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { threadId } from 'node:worker_threads';
import { afterAll, afterEach } from 'vitest';

export interface ComparisonCount {
  calls: number;
  /** How many of the compared calls the real server answered with an error. */
  errors: number;
}

/** What tests of one suite have compared. */
export interface SuiteComparisonCounts {
  /** Whether none of these tests has failed. */
  readonly isAlike: boolean;
  readonly commands: Readonly<Record<string, ComparisonCount>>;
}

const DIRECTORY = process.env['PARITY_COUNTS'];
/** The subcommands of these commands are counted separately. */
const CONTAINERS = new Set(
  'acl client cluster command commandlog config function hotkeys latency memory module object pubsub script slowlog xgroup xinfo'.split(
    ' ',
  ),
);
const ERROR = '-'.charCodeAt(0);

const counts = new Map<string, ComparisonCount>();

/** @param reply the real server's reply, or null if it is compared as part of something else. */
export function countComparison(argv: readonly (string | number | Uint8Array)[], reply: Buffer | null): void {
  if (DIRECTORY === undefined) return;
  const [word = '', subcommand] = argv;
  let name = String(word).toLowerCase();
  if (CONTAINERS.has(name) && subcommand !== undefined) name += `|${String(subcommand).toLowerCase()}`;
  const count = counts.get(name) ?? { calls: 0, errors: 0 };
  count.calls++;
  if (reply?.[0] === ERROR) count.errors++;
  counts.set(name, count);
}

/**
 * Call this in each suite that compares. It writes the counts after the suite, separately for the tests that found no
 * difference.
 */
export function saveComparisonCounts(): void {
  if (DIRECTORY === undefined) return;
  const alike = new Map<string, ComparisonCount>();
  const others = new Map<string, ComparisonCount>();
  afterEach(({ task }) => {
    const kept = task.result?.state === 'fail' ? others : alike;
    for (const [name, { calls, errors }] of counts) {
      const before = kept.get(name) ?? { calls: 0, errors: 0 };
      kept.set(name, { calls: before.calls + calls, errors: before.errors + errors });
    }
    counts.clear();
  });
  afterAll(() => {
    mkdirSync(DIRECTORY, { recursive: true });
    for (const kept of [alike, others]) {
      const name = `${process.pid}-${threadId}-${process.hrtime.bigint()}.json`;
      const content: SuiteComparisonCounts = { isAlike: kept === alike, commands: Object.fromEntries(kept) };
      writeFileSync(join(DIRECTORY, name), JSON.stringify(content));
      kept.clear();
    }
  });
}
