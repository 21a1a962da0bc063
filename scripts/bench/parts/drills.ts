/** The wall time of the listed drills of a cluster in a fresh process: in virtual time, and on real servers. */
import { drills } from '../../../src/index.js';
import { builtPackage } from '../built-package.js';
import { runChild } from '../child-process.js';
import { type Cost, medianCost } from '../measure.js';
import { ms, msWithCpu, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

const TIMEOUT_MS = 3_600_000;

export async function benchDrills({ quick, hasRedis }: Settings): Promise<Row[]> {
  const built = builtPackage();
  if (built === null) return [{ what: 'drills: skipped, needs `npm run build`', ours: '' }];
  const measure = (engine: string) => runChild<Cost[]>('drills', [built, engine], { timeoutMs: TIMEOUT_MS });
  const runs: Cost[][] = [];
  while (runs.length < (quick ? 3 : 7)) runs.push(await measure('built-in'));
  const realRun = hasRedis ? await measure('redis-server') : [];

  return [...drills.cluster.map((name) => `drill ${name}`), 'all drills'].map((what, index) => {
    const ours = medianCost(runs.flatMap((run) => run[index] ?? []));
    const real = realRun[index];
    return {
      what,
      ours: msWithCpu(ours),
      value: ours.wallMs,
      ...(real && { real: ms(real.wallMs), ratio: `${times(real.wallMs / ours.wallMs)} faster` }),
    };
  });
}
