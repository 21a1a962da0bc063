/** The value of the variable that a failed test prints, and that repeats its file. */
import { describeValue, throwInvalidArgument } from './arguments.js';

export const SEED_VARIABLE = 'REDIS_TEST_CLUSTER_SEED';

/** The dates of a test in virtual time. */
export interface TestDates {
  /** The real date that the clock took last before the test, at its start or at a rewind. */
  readonly anchorMs: number;
  /** A hash that tells the test from the others of its file. */
  readonly test: number;
  /** How long after `anchorMs` the test began. */
  readonly leadMs: number;
  /** How long after `anchorMs` the imports ended. Only if the date caught up with the real date then. */
  readonly importsMs?: number | undefined;
}

export interface SeedAndDates {
  readonly seed: number;
  readonly dates: TestDates | null;
}

const FORM = /^(\d{1,15})(?:-([1-9]\d{8,14})-([\da-f]{8})-(\d{1,15})(?:-(\d{1,15}))?)?$/;

/** @returns null if the variable is unset or empty. @throws RedisTestClusterError INVALID_ARGUMENT */
export function readSeedVariable(): SeedAndDates | null {
  const text = process.env[SEED_VARIABLE]?.trim() ?? '';
  if (text === '') return null;
  const [, seed, anchor, test = '', lead, imports] =
    FORM.exec(text) ??
    throwInvalidArgument(
      SEED_VARIABLE,
      `must be a whole number of up to 15 digits, or the complete value that a failed test has printed, got ${describeValue(text)}`,
    );
  const dates = {
    anchorMs: Number(anchor),
    test: Number.parseInt(test, 16),
    leadMs: Number(lead),
    importsMs: imports === undefined ? undefined : Number(imports),
  };
  return { seed: Number(seed), dates: anchor === undefined ? null : dates };
}

/** One shell word, which sets the variable. */
export function seedVariableAssignment({ seed, dates }: SeedAndDates): string {
  const rest = dates === null ? [] : [dates.anchorMs, dates.test.toString(16).padStart(8, '0'), dates.leadMs];
  if (dates?.importsMs !== undefined) rest.push(dates.importsMs);
  return `${SEED_VARIABLE}=${[seed, ...rest].join('-')}`;
}

/** FNV-1a. */
export function seedOfText(text: string): number {
  let hash = 0x811c9dc5;
  for (const byte of Buffer.from(text)) hash = Math.imul(hash ^ byte, 0x01000193);
  return hash >>> 0;
}
