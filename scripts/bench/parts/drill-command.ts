/** The `drill` command on examples/orders: against real time, and with each way to give it traffic and processes. */
import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { drills } from '../../../src/index.js';
import { builtPackage, installInto } from '../built-package.js';
import { commandCost, inTurns } from '../command-cost.js';
import { type Cost, costOf, medianCost } from '../measure.js';
import { ms, msWithCpu, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

const EXAMPLE = join(import.meta.dirname, '../../../examples/orders');
const DRILL = ['node_modules/redis-test-cluster/dist/src/cli.js', 'drill', '--compose', 'compose.yml'];
const REQUEST = ['--url', 'POST http://localhost:{port}/orders {"item":"book"}'];
const START = ['--', 'npm', 'start'];
/** The same traffic as that request. */
const SCRIPT = "export { default, setup } from './drill.js';\n";

export function benchDrillCommand({ quick }: Settings): Promise<Row[]> {
  return inExample(async (folder, cost) => {
    const ours = medianCost(Array.from({ length: quick ? 1 : 3 }, () => cost(...REQUEST, ...START)));
    // In real time the outages mostly wait, so they run side by side, and their times are added.
    const inRealTime = await Promise.all(
      [...drills.server, 'late-start'].map((outage) => {
        const args = [...DRILL, ...REQUEST, '--real-time', '--jobs', '2', '--outage', outage, ...START];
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
  });
}

export function benchDrillInputs({ quick }: Settings): Promise<Row[]> {
  return inExample((folder, cost) => {
    writeFileSync(join(folder, 'calls.js'), SCRIPT);
    const withProcesses = (count: number) => {
      const workers = Array.from({ length: count - 1 }, (_, index) => `worker${index}: node src/worker.js`);
      writeFileSync(join(folder, `Procfile.${count}`), ['web: node src/web.js', ...workers].join('\n'));
      return () => cost('--outage', 'crash', ...REQUEST, '--procfile', `Procfile.${count}`);
    };
    const { url, script, two, twenty } = inTurns(quick ? 1 : 3, {
      url: () => cost('--outage', 'crash', ...REQUEST, ...START),
      script: () => cost('--outage', 'crash', '--script', 'calls.js', ...START),
      two: withProcesses(2),
      twenty: withProcesses(20),
    });
    const row = (what: string, ours: Cost, label: string, other: Cost): Row => ({
      what,
      ours: msWithCpu(ours),
      real: `${label}: ${msWithCpu(other)}`,
      ratio: times(ours.wallMs / other.wallMs),
      value: ours.wallMs,
    });
    return [
      row('one outage with --script', script, '--url', url),
      row('one outage with a Procfile of 20 processes', twenty, '2 processes', two),
    ];
  });
}

async function inExample(
  measure: (folder: string, cost: (...args: string[]) => Cost) => Row[] | Promise<Row[]>,
): Promise<Row[]> {
  if (builtPackage() === null)
    return [{ what: 'the drill command: skipped, needs `npm run build`', ours: '' }];
  const folder = mkdtempSync(join(tmpdir(), 'redis-test-cluster-bench-'));
  try {
    installInto(folder, ['bullmq', 'ioredis']);
    cpSync(EXAMPLE, folder, { recursive: true, filter: (path) => !path.endsWith('node_modules') });
    const cost = (...args: string[]) => commandCost(folder, [process.execPath, ...DRILL, ...args]);
    // Fills the code cache.
    cost(...REQUEST, '--outage', 'crash', ...START);
    return await measure(folder, cost);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
