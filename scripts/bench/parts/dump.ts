/** What a dump of mixed data costs on six nodes, in units of one real server that loads it. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { builtPackage } from '../built-package.js';
import { runChild } from '../child-process.js';
import type { DumpCosts } from '../children/dump.js';
import { median } from '../measure.js';
import { type Usage, usageAfterStart, writeMixedDump } from '../mixed-dump.js';
import { ms, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

const CHILD = { nodeFlags: ['--expose-gc'], timeoutMs: 600_000 };

export async function benchDump({ quick }: Settings): Promise<Row[]> {
  const built = builtPackage();
  if (built === null) return [{ what: 'dump: skipped, needs `npm run build`', ours: '' }];
  const folder = mkdtempSync(join(tmpdir(), 'bench-dump-'));
  try {
    const empty = await usageAfterStart(folder);
    await writeMixedDump(folder);
    const runs: DumpCosts[] = [];
    while (runs.length < (quick ? 1 : 3))
      runs.push(await runChild<DumpCosts>('dump', [built, folder], CHILD));
    return rowsOf(runs, empty);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** @param empty the usage of a real server without data, which is subtracted. */
function rowsOf(runs: readonly DumpCosts[], empty: Usage): Row[] {
  const row = (what: string, costOf: (run: DumpCosts) => number, unit: keyof Usage = 'cpuMs'): Row => {
    const text = unit === 'cpuMs' ? ms : (bytes: number): string => `${Math.round(bytes / 2 ** 20)} MB`;
    const realOf = ({ real }: DumpCosts): number => real[unit] - empty[unit];
    const value = median(runs.map(costOf));
    const ratio = times(median(runs.map((run) => costOf(run) / realOf(run))));
    return { what, ours: text(value), real: text(median(runs.map(realOf))), ratio, value };
  };
  return [
    row('a dump of 73,000 keys: readSnapshot(), cpu', (run) => run.ms.read),
    row('  the first restore() (at most 11x)', (run) => run.ms.restore),
    row('  both together (at most 21x)', (run) => run.ms.read + run.ms.restore),
    row('  a further restore() (at most 6x)', (run) => run.ms.restoreAgain),
    row('  snapshot()', (run) => run.ms.snapshot),
    row('  a crash and a full sync', (run) => run.ms.crash),
    row('  a further test under betweenTests', (run) => run.ms.nextTest),
    row('  memory of the snapshot and six nodes (at most 3x)', (run) => run.bytes, 'bytes'),
  ];
}
