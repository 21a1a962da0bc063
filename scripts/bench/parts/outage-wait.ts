/**
 * waitFor('ok') should cost at most 2.5 times an advance() through the same failover. Both run the same
 * heartbeats, so the difference is the cost of checking the condition.
 */
import { builtPackage } from '../built-package.js';
import { runChild } from '../child-process.js';
import type { Outage, OutageCosts } from '../children/outage-wait.js';
import { median } from '../measure.js';
import { ms, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

type Shape = readonly [masters: number, replicas: number, ...outages: Outage[]];

/**
 * With two replicas, the wait also lasts until every node knows that the replica which was not promoted has a new
 * master.
 */
const SHAPES: readonly Shape[] = [
  [40, 1, 'isolate', 'pause'],
  [30, 2, 'isolate', 'pause'],
  [3, 2, 'kill'],
  [30, 2, 'kill'],
];
const LARGE_SHAPE: Shape = [100, 2, 'kill'];
const TIMEOUT_MS = 600_000;

export async function benchOutageWait({ quick, large }: Settings): Promise<Row[]> {
  const built = builtPackage();
  if (built === null) return [{ what: 'outage-wait: skipped, needs `npm run build`', ours: '' }];
  const rows: Row[] = [];
  for (const shape of large ? [...SHAPES, LARGE_SHAPE] : SHAPES) {
    const runs: OutageCosts[] = [];
    while (runs.length < (quick ? 1 : 5))
      runs.push(await runChild<OutageCosts>('outage-wait', [built, ...shape], { timeoutMs: TIMEOUT_MS }));
    rows.push(rowOf(shape, runs));
  }
  return rows;
}

function rowOf([masters, replicas, ...outages]: Shape, runs: readonly OutageCosts[]): Row {
  const value = median(runs.map(({ waitMs }) => waitMs));
  const after = outages.map((outage) => `after ${outage}()`).join(' and ');
  return {
    what: `waitFor('ok') on ${masters * (1 + replicas)} nodes${replicas === 1 ? '' : ` with ${replicas} replicas per master`}, ${after}`,
    ours: `cpu ${ms(value)} for ${ms(median(runs.map(({ virtualMs }) => virtualMs)))}`,
    real: `advance(): ${ms(median(runs.map(({ advanceMs }) => advanceMs)))}`,
    ratio: times(median(runs.map(({ waitMs, advanceMs }) => waitMs / advanceMs))),
    value,
  };
}
