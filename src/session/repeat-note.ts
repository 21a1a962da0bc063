/** Gives a failed test one hint on how to repeat it, however many deployments it has used. */
import type { Deployment } from '../index.js';
import type { Kit } from '../kit/testkit/kit.js';
import { rootOf } from '../kit/testkit/repeat/default-seed.js';
import { hintFor, hintForRuns, runOf, type SeededRun } from '../kit/testkit/repeat/repeat-hint.js';
import type { RunningTest, WithCalls } from '../runners/running-test.js';

/**
 * The environment variable that tells the test files how the global setup has seeded the shared nodes. Unlike
 * REDIS_TEST_CLUSTER_SEED, it fixes none of their own seeds.
 */
const SHARED_SEED = 'REDIS_TEST_CLUSTER_SHARED_SEED';

const runsByTest = new WeakMap<RunningTest, SeededRun[]>();

/**
 * Includes a deployment's seed and dates in the hint on how to repeat the test. Call it before the test uses
 * the nodes.
 */
export function noteRun(test: RunningTest, run: SeededRun): void {
  const runs = runsByTest.get(test) ?? [];
  runsByTest.set(test, runs);
  if (run.time !== undefined) run.time.hasStoppedHalfway = false;
  if (runs.push(run) === 1) test.noteOnFailure(() => hintForRuns(runs));
}

export function noteRunOf(test: RunningTest, { parts }: WithCalls): void {
  if ('pump' in parts) noteRun(test, runOf(parts as Kit));
  else test.noteOnFailure(hintForSharedNodes);
}

/** Passes the seed of shared nodes on to the test files. Call it in a global setup. */
export function publishSeedOf({ parts }: Deployment): void {
  const { seed, strict, isSeedGiven } = parts.foundation;
  if (strict && isSeedGiven !== true) process.env[SHARED_SEED] = String(rootOf(seed));
}

function hintForSharedNodes(): string {
  const seed = process.env[SHARED_SEED];
  return seed === undefined ? '' : hintFor({ seed: Number(seed), dates: null });
}
