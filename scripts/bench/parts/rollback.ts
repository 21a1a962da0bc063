/** A test with 10,000 seeded hashes should cost at most five times as much as one with 100. */
import { builtPackage } from '../built-package.js';
import { runChild } from '../child-process.js';
import type { RollbackCosts } from '../children/rollback.js';
import { median } from '../measure.js';
import { ms, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

export async function benchRollback({ quick }: Settings): Promise<Row[]> {
  const built = builtPackage();
  if (built === null) return [{ what: 'rollback: skipped, needs `npm run build`', ours: '' }];
  const rows: Row[] = [];
  for (const mode of ['rollback', 'snapshot']) {
    const runs: RollbackCosts[] = [];
    while (runs.length < (quick ? 1 : 5)) runs.push(await runChild<RollbackCosts>('rollback', [built, mode]));
    const value = median(runs.map(({ largeMs }) => largeMs));
    rows.push({
      what: `a test that changes three keys, with a ${mode} of 10,000 hashes`,
      ours: `cpu ${ms(value)}`,
      real: `of 100: ${ms(median(runs.map(({ smallMs }) => smallMs)))}`,
      ratio: times(median(runs.map(({ largeMs, smallMs }) => largeMs / smallMs))),
      value,
    });
  }
  return rows;
}
