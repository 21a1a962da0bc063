/** The seed of the generated tests. It is fixed, so that a commit has one verdict. TEST_SEED chooses another. */
const text = process.env['TEST_SEED'] || '1';
if (!/^[1-9]\d{0,8}$/.test(text))
  throw new Error(`TEST_SEED must be a whole number from 1 to 999999999, got '${text}'.`);

export const SEED = Number(text);

/** Fixes the seeds of deployments that have none. Add it where a child does not inherit the environment. */
export const SEED_ENV = { REDIS_TEST_CLUSTER_SEED: text };

/** Consecutive seeds, so that TEST_SEED with any of them runs that one first. */
export function seeds(count: number): number[] {
  return Array.from({ length: count }, (_, index) => SEED + index);
}
