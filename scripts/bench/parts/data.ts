/** setData(), getData() and keys() against snapshot(), and how their CPU time grows with the number of keys. */
import { startCluster } from '../../../src/index.js';
import { costOf, median } from '../measure.js';
import { ms, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

const METHODS = ['setData', 'getData', 'keys', 'snapshot'] as const;
type Method = (typeof METHODS)[number];

const [FEW, MANY] = [10_000, 100_000];
const VALUES = {
  strings: (index: number) => `value:${index}`,
  hashes: (index: number) => ({ name: `user ${index}`, email: `user${index}@example.test`, visits: index }),
};

export async function benchData({ quick }: Settings): Promise<Row[]> {
  const rows: Row[] = [];
  for (const [kind, valueAt] of Object.entries(VALUES)) {
    // The first run only warms up the compiler.
    await cpuTimes(FEW, valueAt, 1);
    const [few, many] = [await cpuTimes(FEW, valueAt, 7), await cpuTimes(MANY, valueAt, quick ? 1 : 5)];
    for (const method of METHODS)
      rows.push({
        what: `${method}() of 100,000 ${kind}, cpu, and against 10,000`,
        ours: ms(many[method]),
        ratio: times(many[method] / few[method]),
        value: many[method],
      });
    rows.push({
      what: `getData() against snapshot() of 100,000 ${kind}`,
      ours: ms(many.getData),
      ratio: times(many.getData / many.snapshot),
    });
  }
  return rows;
}

/** The median CPU time of each method, on three masters with a replica each. */
async function cpuTimes(
  count: number,
  valueAt: (typeof VALUES)[keyof typeof VALUES],
  rounds: number,
): Promise<Record<Method, number>> {
  await using cluster = await startCluster(3, 1, { clock: 'manual' });
  const data = Object.fromEntries(
    Array.from({ length: count }, (_, index) => [`key:${index}`, valueAt(index)]),
  );
  const costs = new Map<Method, number[]>(METHODS.map((method) => [method, []]));
  for (let round = 0; round < rounds; round++) {
    await cluster.reset();
    for (const [method, all] of costs) {
      // No method should pay for the garbage of the one before it.
      globalThis.gc?.();
      all.push(
        (await costOf(() => (method === 'setData' ? cluster.setData(data) : cluster[method]()))).cpuMs,
      );
    }
  }
  return Object.fromEntries([...costs].map(([method, all]) => [method, median(all)])) as Record<
    Method,
    number
  >;
}
