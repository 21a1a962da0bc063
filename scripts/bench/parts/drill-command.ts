/** The `drill` command on examples/orders, with a new start for each outage: with skipped time, and in real time. */
import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { drills } from '../../../src/index.js';
import { builtPackage, installInto } from '../built-package.js';
import { commandCost } from '../command-cost.js';
import { costOf, medianCost } from '../measure.js';
import { ms, msWithCpu, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

const EXAMPLE = join(import.meta.dirname, '../../../examples/orders');

const argumentsWith = (...flags: string[]): string[] => [
  'node_modules/redis-test-cluster/dist/src/cli.js',
  'drill',
  ...['--compose', 'compose.yml', '--url', 'POST http://localhost:{port}/orders {"item":"book"}', ...flags],
  ...['--', 'npm', 'start'],
];

export async function benchDrillCommand({ quick }: Settings): Promise<Row[]> {
  if (builtPackage() === null) return [{ what: 'drill-command: skipped, needs `npm run build`', ours: '' }];
  const folder = mkdtempSync(join(tmpdir(), 'redis-test-cluster-bench-'));
  try {
    installInto(folder, ['bullmq', 'ioredis']);
    cpSync(EXAMPLE, folder, { recursive: true, filter: (path) => !path.endsWith('node_modules') });
    const cost = (...flags: string[]) => commandCost(folder, [process.execPath, ...argumentsWith(...flags)]);
    // Fills the code cache.
    cost('--outage', 'crash');
    const ours = medianCost(Array.from({ length: quick ? 1 : 3 }, () => cost()));
    // In real time the outages mostly wait, so they run side by side, and their times are added.
    const inRealTime = await Promise.all(
      [...drills.server, 'late-start'].map((outage) => {
        const args = argumentsWith('--real-time', '--jobs', '2', '--outage', outage);
        return costOf(() => promisify(execFile)(process.execPath, args, { cwd: folder }));
      }),
    );
    const realMs = inRealTime.reduce((sum, { wallMs }) => sum + wallMs, 0);
    return [
      {
        what: `the drill command, ${inRealTime.length} outages, against --real-time`,
        ours: msWithCpu(ours),
        real: ms(realMs),
        ratio: `${times(realMs / ours.wallMs)} faster`,
        value: ours.wallMs,
      },
    ];
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
