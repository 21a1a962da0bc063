/** Gives a failed test one hint on how to repeat it, however many deployments it has used. */
import type { Deployment } from '../index.js';
import type { Kit } from '../kit/components/kit.js';
import { rootSeedOf } from '../kit/components/repeat/default-seed.js';
import {
  repeatHintFor,
  repeatHintForRuns,
  type SeededRun,
  seededRunOf,
} from '../kit/components/repeat/repeat-hint.js';
import type { HandleWithKit, RunningTest } from '../runners/running-test.js';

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
export function addRunToRepeatHint(test: RunningTest, run: SeededRun): void {
  const runs = runsByTest.get(test) ?? [];
  runsByTest.set(test, runs);
  if (run.time !== undefined) run.time.hasStoppedHalfway = false;
  if (runs.push(run) === 1) test.noteOnFailure(() => repeatHintForRuns(runs));
}

export function addHandleToRepeatHint(test: RunningTest, { kit }: HandleWithKit): void {
  if ('clockController' in kit) addRunToRepeatHint(test, seededRunOf(kit as Kit));
  else test.noteOnFailure(hintForSharedNodes);
}

/** Passes the seed of shared nodes on to the test files. Call it in a global setup. */
export function publishSeedOf({ kit }: Deployment): void {
  const { seed, strict, isSeedGiven } = kit.startContext;
  if (strict && isSeedGiven !== true) process.env[SHARED_SEED] = String(rootSeedOf(seed));
}

function hintForSharedNodes(): string {
  const seed = process.env[SHARED_SEED];
  return seed === undefined ? '' : repeatHintFor({ seed: Number(seed), dates: null });
}
