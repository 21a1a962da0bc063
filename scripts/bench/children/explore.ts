/** Explores ten commands of a default ioredis client under the default faults, in a fresh process. */
import assert from 'node:assert/strict';
import { Cluster } from 'ioredis';
import { type ExploreContext, explore } from '../../../src/index.js';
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

/** @param args [concurrency, number of explorations] */
export async function exploreTen([concurrency, count]: readonly string[]): Promise<Explored[]> {
  const results: Explored[] = [];
  while (results.length < Number(count)) {
    let runs = 0;
    const cost = await costOf(async () => {
      const result = await explore({ concurrency: Number(concurrency), progress: false }, scenario);
      assert.ok(result.coverage.complete, result.summary);
      runs = result.runs;
    });
    results.push({ ...cost, runs });
  }
  return results;
}
