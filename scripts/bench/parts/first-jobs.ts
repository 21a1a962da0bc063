/**
 * Measures how long the first BullMQ jobs of a suite take under `redis-test-cluster run`, and when its command
 * starts. The time of those jobs decides the suite's own races.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { builtPackage, installInto } from '../built-package.js';
import { median } from '../measure.js';
import { RealServers } from '../real-redis.js';
import { ms, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

const LAUNCHER = [
  'node_modules/redis-test-cluster/dist/src/cli.js',
  'run',
  '--real-time',
  '--quiet',
  '--',
  process.execPath,
];

const PROGRAM = `
  import { once } from 'node:events';
  import { Queue, Worker } from 'bullmq';
  // npm and a test runner take at least this long to start.
  await new Promise((wake) => setTimeout(wake, 1000));
  const connection = { host: '127.0.0.1', port: Number(process.argv[2]) };
  const [queue, worker] = [new Queue('mail', { connection }), new Worker('mail', async () => 'sent', { connection })];
  await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);
  const begin = performance.now();
  for (let job = 0; job < 50; job++) await Promise.all([once(worker, 'completed'), queue.add('welcome', { to: 'ada' })]);
  console.log(JSON.stringify({ jobsMs: performance.now() - begin, startMs: performance.timeOrigin - process.argv[3] }));
  await Promise.all([queue.close(), worker.close()]);`;

interface Times {
  readonly jobsMs: number;
  readonly startMs: number;
}

export async function benchFirstJobs({ quick, hasRedis }: Settings): Promise<Row[]> {
  if (builtPackage() === null) return [{ what: 'first jobs: skipped, needs `npm run build`', ours: '' }];
  const cwd = mkdtempSync(join(tmpdir(), 'redis-test-cluster-bench-'));
  const measure = (launcher: readonly string[], port = 6379): Times =>
    JSON.parse(
      execFileSync(process.execPath, [...launcher, 'jobs.mjs', `${port}`, `${Date.now()}`], {
        cwd,
        encoding: 'utf8',
      }),
    );
  const [ours, real]: [Times[], number[]] = [[], []];
  try {
    installInto(cwd, ['ioredis', 'bullmq']);
    writeFileSync(join(cwd, 'jobs.mjs'), PROGRAM);
    // This run writes the code cache.
    measure(LAUNCHER);
    while (ours.length < (quick ? 2 : 7)) {
      ours.push(measure(LAUNCHER));
      if (!hasRedis) continue;
      const server = await RealServers.start(1, ['--cluster-enabled', 'no']);
      try {
        real.push(measure([], server.nodes[0]?.port ?? 0).jobsMs);
      } finally {
        await server.stop();
      }
    }
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
  const [jobsMs, startMs] = [median(ours.map((one) => one.jobsMs)), median(ours.map((one) => one.startMs))];
  const comparison = hasRedis && { real: ms(median(real)), ratio: `${times(jobsMs / median(real))} as long` };
  return [
    { what: 'run: the first 50 BullMQ jobs', ours: ms(jobsMs), value: jobsMs, ...comparison },
    { what: 'run: the time until the command starts', ours: ms(startMs), value: startMs },
  ];
}
