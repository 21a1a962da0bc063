/** The seeds of the deployments that lack the option `seed`. They all derive from one number, which a failure prints. */
import { readSeedVariable, seedOfText } from '../../../base/seed-variable.js';
import { callingFile, packageRelativePath } from '../../../runners/calling-file.js';
import { vitestWorker } from '../../../runners/vitest-worker.js';
import { realNowMs } from '../../../runtime/natives.js';

interface Origin {
  readonly file: string;
  /** How many default seeds the test file had drawn before this one. */
  readonly index: number;
}

let randomRoot: number | undefined;
/** The number of seeds drawn so far, by root seed and test file. */
const counts = new Map<string, number>();
const origins = new Map<number, Origin>();

/**
 * The seed from which all default seeds derive: the one in REDIS_TEST_CLUSTER_SEED, or else a random one.
 * @throws RedisTestClusterError INVALID_ARGUMENT
 */
export function rootSeed(): number {
  randomRoot ??= seedOfText(`${realNowMs()} ${process.pid}`);
  return readSeedVariable()?.seed ?? randomRoot;
}

/**
 * Draws the next default seed of a test file. Each file has its own count, so it gets the same seeds when it
 * runs alone.
 */
export function defaultSeed(file = callingFile()): number {
  const root = rootSeed();
  const key = `${root} ${file}`;
  const origin = { file, index: counts.get(key) ?? 0 };
  const seed = (root + offsetOf(origin)) >>> 0;
  counts.set(key, origin.index + 1);
  origins.set(seed, origin);
  return seed;
}

/** Makes the next default seeds those of a new process. */
export function restartDefaultSeeds(): void {
  counts.clear();
}

/**
 * Returns the value of REDIS_TEST_CLUSTER_SEED with which the running test file would get `seed`. It differs
 * from rootSeed() if an earlier test file has started the nodes.
 */
export function rootSeedOf(seed: number): number {
  const origin = origins.get(seed);
  if (origin === undefined) return rootSeed();
  const file = vitestWorker()?.filepath ?? origin.file;
  return (seed - offsetOf({ ...origin, file })) >>> 0;
}

function offsetOf({ file, index }: Origin): number {
  return seedOfText(`${index} ${packageRelativePath(file)}`);
}
