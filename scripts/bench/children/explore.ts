/** Explores ten commands of a default ioredis client under the default faults, in a fresh process. */
import assert from 'node:assert/strict';
import { Cluster } from 'ioredis';
import { explore } from '../../../src/index.js';
import { type Cost, costOf } from '../measure.js';

export interface Explored extends Cost {
  readonly runs: number;
}

async function sendTen(redis: Cluster): Promise<void> {
  for (const key of ['a', 'b', 'c', 'd', 'e']) {
    await redis.set(key, key);
    assert.equal(await redis.get(key), key);
  }
}

/** @param args [concurrency, number of explorations] */
export async function exploreTen([concurrency, count]: readonly string[]): Promise<Explored[]> {
  const results: Explored[] = [];
  while (results.length < Number(count)) {
    let runs = 0;
    const cost = await costOf(async () => {
      const result = await explore(
        { concurrency: Number(concurrency), progress: false, timeout: '10m' },
        async ({ cluster, withFaults, defer }) => {
          const redis = new Cluster(cluster.seeds).on('error', () => undefined);
          defer(() => redis.disconnect());
          await withFaults(() => sendTen(redis));
        },
      );
      assert.ok(result.coverage.complete, result.summary);
      runs = result.runs;
    });
    results.push({ ...cost, runs });
  }
  return results;
}

/**
 * The client's own share, with the nodes in another process. In an exploration it loads its slot map twice per run on
 * average: when it connects, and after the fault.
 * @param args [port of a node, number of runs]
 */
export function runClientAlone([port, runs]: readonly string[]): Promise<Cost> {
  return costOf(async () => {
    for (let run = 0; run < Number(runs); run++) {
      const redis = new Cluster([{ host: '127.0.0.1', port: Number(port) }]);
      await sendTen(redis);
      await new Promise((resolve) => redis.refreshSlotsCache(resolve));
      redis.disconnect();
    }
  });
}
