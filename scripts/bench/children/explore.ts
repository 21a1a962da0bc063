/** Explores ten commands of a default ioredis client under the default faults, in a fresh process. */
import assert from 'node:assert/strict';
import { Cluster } from 'ioredis';
import { type ExploreContext, explore, startCluster } from '../../../src/index.js';
import { type Cost, costOf } from '../measure.js';

export interface Explored extends Cost {
  readonly runs: number;
}

async function scenario({ cluster, withFaults, defer }: ExploreContext): Promise<void> {
  const redis = new Cluster(cluster.seeds).on('error', () => undefined);
  defer(() => redis.disconnect());
  await withFaults(async () => {
    for (const key of ['a', 'b', 'c', 'd', 'e']) {
      await redis.set(key, key);
      assert.equal(await redis.get(key), key);
    }
  });
}

async function runDirectly(): Promise<void> {
  await using cluster = await startCluster(3, 1);
  const cleanups: (() => unknown)[] = [];
  await scenario({
    cluster,
    withFaults: (action) => Promise.resolve(action()),
    defer: (cleanup) => cleanups.push(cleanup),
  });
  for (const cleanup of cleanups) cleanup();
}

/** @param args [concurrency, number of explorations]. The last result is for as many runs without explore(). */
export async function exploreTen([concurrency, count]: readonly string[]): Promise<Explored[]> {
  const results: Explored[] = [];
  while (results.length < Number(count)) {
    let runs = 0;
    const cost = await costOf(async () => {
      const result = await explore(
        { concurrency: Number(concurrency), progress: false, timeout: '10m' },
        scenario,
      );
      assert.ok(result.coverage.complete, result.summary);
      runs = result.runs;
    });
    results.push({ ...cost, runs });
  }
  const runs = results[0]?.runs ?? 0;
  const cost = await costOf(async () => {
    for (let run = 0; run < runs; run++) await runDirectly();
  });
  return [...results, { ...cost, runs }];
}
