/** snapshot() and restore() of 100,000 short strings, on three masters with a replica each. */
import { startCluster } from '../../../src/index.js';
import { type Cost, costOf, medianCost } from '../measure.js';
import { msWithCpu, type Row } from '../report.js';

export async function benchSnapshots(): Promise<Row[]> {
  const source = await startCluster(1, 0, { config: { 'enable-debug-command': 'yes' } });
  await source.nodeForSlot(0).command('DEBUG', 'POPULATE', 100_000);
  const saved = await source.snapshot();
  await source.stop();
  const cluster = await startCluster(3, 1);
  const first = await costOf(() => cluster.restore(saved));
  const later: Cost[] = [];
  for (let round = 0; round < 7; round++) later.push(await costOf(() => cluster.restore(saved)));
  const snapshot = await costOf(() => cluster.snapshot());
  await cluster.stop();
  return [
    { what: 'restore() of 100,000 keys, first time', ours: msWithCpu(first) },
    { what: 'restore() of the same snapshot again', ours: msWithCpu(medianCost(later)) },
    { what: 'snapshot() of 100,000 keys', ours: msWithCpu(snapshot) },
  ];
}
