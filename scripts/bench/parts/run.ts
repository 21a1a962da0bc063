/** `redis-test-cluster run`: what the launcher, a process and a jump cost, and the suite of test/setup/apps/shop under it. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { builtPackage, installInto } from '../built-package.js';
import { median } from '../measure.js';
import { RealServers } from '../real-redis.js';
import { ms, msWithCpu, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';
import { wallMsOf } from './setup.js';

const ROOT = join(import.meta.dirname, '../../..');
const PROCESSES = 10;
const JUMPS = 3000;
const LAUNCHER = ['node_modules/redis-test-cluster/dist/src/cli.js', 'run', '--', process.execPath];

const PROGRAMS = {
  // Each process that loads it prints its CPU time at its end.
  'cpu.cjs': `process.on('exit', () => {
    const { user, system } = process.cpuUsage();
    require('node:fs').writeSync(1, 'cpu ' + (user + system) / 1000 + '\\n');
  });`,
  'starts.cjs': `for (let count = Number(process.argv[2]); count > 0; count--)
    require('node:child_process').execFileSync(process.execPath, ['-r', './cpu.cjs', '-e', ''], { stdio: 'inherit' });`,
  // With its three children, this program makes four processes that share the clock.
  'jumps.cjs': `if (process.send) process.on('message', () => {}).send('ready');
  else (async () => {
    const children = [1, 2, 3].map(() => require('node:child_process').fork(__filename));
    await Promise.all(children.map((child) => require('node:events').once(child, 'message')));
    for (let count = Number(process.argv[2]); count > 0; count--) await new Promise((wake) => setTimeout(wake, 100));
    for (const child of children) child.disconnect();
  })();`,
};

interface Cost {
  readonly wallMs: number;
  readonly cpuMs: number;
}

export async function benchRun({ quick, hasRedis }: Settings): Promise<Row[]> {
  if (builtPackage() === null) return [{ what: 'run: skipped, needs `npm run build`', ours: '' }];
  const folder = mkdtempSync(join(tmpdir(), 'redis-test-cluster-bench-'));
  const runs = quick ? 2 : 5;
  try {
    cpSync(join(ROOT, 'test/setup/apps/shop'), folder, { recursive: true });
    installInto(folder, ['vitest', 'ioredis', 'bullmq']);
    for (const [name, text] of Object.entries(PROGRAMS)) writeFileSync(join(folder, name), text);
    const cost = (launches: boolean, ...args: string[]): Cost => medianCost(folder, runs, launches, args);
    const first = medianCost(folder, 1, true, ['starts.cjs', '0']);
    const launcher = per(1, cost(true, 'starts.cjs', '0'), cost(false, 'starts.cjs', '0'));
    const starts = per(
      1,
      cost(true, 'starts.cjs', `${PROCESSES}`),
      cost(false, 'starts.cjs', `${PROCESSES}`),
    );
    const jump = per(JUMPS, cost(true, 'jumps.cjs', `${JUMPS}`), cost(true, 'jumps.cjs', '0'));
    const row = (what: string, one: Cost): Row => ({ what, ours: msWithCpu(one), value: one.cpuMs });
    const value = median(Array.from({ length: runs }, () => wallMsOf(folder, [], 6379, LAUNCHER)));
    return [
      row('run: what the launcher adds to a command', launcher),
      row('run: the same, while it writes the code cache', per(1, first, cost(false, 'starts.cjs', '0'))),
      row('run: what it adds to each further process', per(PROCESSES, starts, launcher)),
      row('run: a jump with four members', jump),
      {
        what: "run: an application's suite, with the start of vitest",
        ours: ms(value),
        value,
        ...(hasRedis && (await onRealServer(folder, value))),
      },
    ];
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function onRealServer(folder: string, oursMs: number): Promise<Pick<Row, 'real' | 'ratio'>> {
  const real = await RealServers.start(1, ['--cluster-enabled', 'no']);
  try {
    const realMs = wallMsOf(folder, [], real.nodes[0]?.port ?? 0);
    return { real: ms(realMs), ratio: `${times(realMs / oursMs)} faster` };
  } finally {
    await real.stop();
  }
}

function per(count: number, total: Cost, base: Cost): Cost {
  return { wallMs: (total.wallMs - base.wallMs) / count, cpuMs: (total.cpuMs - base.cpuMs) / count };
}

/** The CPU time is that of all processes, except for the launcher's watchdog. */
function medianCost(folder: string, runs: number, launches: boolean, args: readonly string[]): Cost {
  const counted = ['-r', './cpu.cjs'];
  const costs = Array.from({ length: runs }, () => {
    const began = performance.now();
    const all = [...(launches ? [...counted, ...LAUNCHER] : []), ...counted, ...args];
    const { status, stdout, stderr } = spawnSync(process.execPath, all, { cwd: folder, encoding: 'utf8' });
    if (status !== 0) throw new Error(`${args.join(' ')} failed:\n${stderr}`);
    const cpuMs = [...stdout.matchAll(/^cpu (.*)$/gm)].reduce((sum, [, text]) => sum + Number(text), 0);
    return { wallMs: performance.now() - began, cpuMs };
  });
  return {
    wallMs: median(costs.map(({ wallMs }) => wallMs)),
    cpuMs: median(costs.map(({ cpuMs }) => cpuMs)),
  };
}
