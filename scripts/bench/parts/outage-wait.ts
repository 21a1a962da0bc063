/**
 * waitFor('ok') should cost at most 2.5 times an advance() through the same failover. Both run the same
 * heartbeats, so the difference is the cost of checking the condition.
 */
import { builtPackage } from '../built-package.js';
import { runChild } from '../child-process.js';
import type { OutageCosts } from '../children/outage-wait.js';
import { median } from '../measure.js';
import { ms, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

const NODES = 80;

export async function benchOutageWait({ quick }: Settings): Promise<Row[]> {
  const built = builtPackage();
  if (built === null) return [{ what: 'outage-wait: skipped, needs `npm run build`', ours: '' }];
  const runs: OutageCosts[] = [];
  while (runs.length < (quick ? 1 : 5)) runs.push(await runChild<OutageCosts>('outage-wait', [built, NODES]));
  const value = median(runs.map(({ waitMs }) => waitMs));
  return [
    {
      what: `waitFor('ok') on ${NODES} nodes, after isolate() and after pause()`,
      ours: `cpu ${ms(value)}`,
      real: `advance(): ${ms(median(runs.map(({ advanceMs }) => advanceMs)))}`,
      ratio: times(median(runs.map(({ waitMs, advanceMs }) => waitMs / advanceMs))),
      value,
    },
  ];
}
