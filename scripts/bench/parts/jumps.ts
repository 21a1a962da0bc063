/**
 * What ten skipped minutes cost in virtual time and under `run`, against a floor: the application's own work on a
 * real server, without its waits. It reads the CPU times from /proc, so it needs Linux.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { builtPackage } from '../built-package.js';
import { MAIN } from '../child-process.js';
import type { Clock, JumpCost, Workload } from '../children/jumps.js';
import type { Steps } from '../life.js';
import { median } from '../measure.js';
import { RealServers } from '../real-redis.js';
import { ms, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

const WORKLOADS: Readonly<Record<Workload, string>> = {
  interval: 'a 100 ms interval',
  worker: 'an idle BullMQ worker',
  requests: 'a request each second',
};
const CLOCKS: readonly Clock[] = ['virtual time', 'one process', 'three processes'];
const CELLS = (Object.keys(WORKLOADS) as Workload[]).flatMap((workload) =>
  CLOCKS.map((clock) => ({
    workload,
    clock,
    name: `${WORKLOADS[workload]}, ${clock === 'virtual time' ? clock : `run with ${clock}`}`,
  })),
);

export async function benchJumps({ quick }: Settings): Promise<Row[]> {
  const built = builtPackage();
  if (built === null) return [{ what: 'jumps: skipped, needs `npm run build`', ours: '' }];
  const real = await RealServers.start(1, ['--cluster-enabled', 'no', '--hz', '500']);
  const url = `redis://127.0.0.1:${real.nodes[0]?.port}`;
  try {
    const rounds = Array.from({ length: quick ? 3 : 7 }, () =>
      CELLS.map(({ workload, clock }) => {
        const ours = costOfCell(built, workload, clock);
        const floor =
          clock === 'virtual time' ? costOfChild([], 'jumps-floor', workload, url, `${ours.count}`) : null;
        return { workload, oursMs: ours.cpuMs, floorMs: floor?.cpuMs };
      }),
    );
    return CELLS.map(({ workload, name }, index) => {
      const value = median(rounds.map((round) => round[index]?.oursMs as number));
      const floorMs = median(
        rounds.flat().flatMap((one) => (one.workload === workload && one.floorMs) || []),
      );
      return {
        what: `ten minutes of ${name}`,
        ours: ms(value),
        real: ms(floorMs),
        ratio: times(value / floorMs),
        value,
      };
    });
  } finally {
    await real.stop();
  }
}

/** The CPU time of each row with the build whose entry is `built`. */
export function jumpCosts(built: string): Steps {
  return Object.fromEntries(
    CELLS.map(({ workload, clock, name }) => [name, costOfCell(built, workload, clock).cpuMs]),
  );
}

function costOfCell(built: string, workload: Workload, clock: Clock): JumpCost {
  const launcher =
    clock === 'virtual time' ? [] : [join(built, '../cli.js'), 'run', '--quiet', '--', process.execPath];
  return costOfChild(launcher, 'jumps', built, workload, clock);
}

function costOfChild(launcher: readonly string[], ...args: string[]): JumpCost {
  return JSON.parse(
    execFileSync(process.execPath, [...launcher, MAIN, 'child', ...args], { encoding: 'utf8' }),
  );
}
