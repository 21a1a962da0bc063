/** Ordinary jobs on large values, at two sizes: the server's CPU time against redis-server's, and how it grows. Linux only. */
import { ServerChild } from '../child-process.js';
import type { StandaloneServer } from '../children/standalone-server.js';
import { CLIENT_JOBS } from '../jobs/clients.js';
import { COLLECTION_JOBS } from '../jobs/collections.js';
import type { Job } from '../jobs/job.js';
import { JobRefusedError, jobCost } from '../jobs/job-cost.js';
import { KEY_JOBS } from '../jobs/keys.js';
import { REDIS_8_JOBS } from '../jobs/redis-8.js';
import { STREAM_JOBS } from '../jobs/streams.js';
import { median } from '../measure.js';
import { RealServers } from '../real-redis.js';
import { ms, type Row, thousands, times } from '../report.js';
import type { Settings } from '../settings.js';

const SMALL = 5000;
const LARGE = 50_000;
/** A shorter time of the real server counts as this, because it is mostly noise. */
const SHORTEST_MS = 10;

const COMMON_JOBS = { ...KEY_JOBS, ...COLLECTION_JOBS, ...STREAM_JOBS, ...CLIENT_JOBS };
const REDIS_8 = ['8.8', 'json', 'bloom', 'timeseries', 'search'];

interface Costs {
  readonly smallMs: number;
  readonly largeMs: number;
}

export async function benchJobs({ jobs: pattern }: Settings): Promise<Row[]> {
  const rows: Row[] = [];
  const ratios: { readonly name: string; readonly ratio: number }[] = [];
  const servers = await RealServers.start(1, ['--cluster-enabled', 'no']);
  try {
    const realServer = servers.nodes[0]!;
    // Releases differ in their work: since 7.2, XADD runs the command of every blocked consumer again.
    const [, release = ''] = /redis_version:(\d+\.\d+)/.exec(await realServer.client.info('server')) ?? [];
    for (const [jobs, args] of [
      [COMMON_JOBS, [release]],
      [REDIS_8_JOBS, REDIS_8],
    ] as const) {
      const child = new ServerChild<StandaloneServer>('standalone-server', args);
      try {
        const server = await child.next();
        for (const [name, job] of Object.entries(jobs).filter(([name]) => pattern.test(name))) {
          const ours = await costsOf(server, job).catch((cause: unknown) => {
            throw new Error(`the job "${name}" failed`, { cause });
          });
          const row = { what: name, ours: formatted(ours), value: ours.largeMs };
          const real = await costsOf(realServer, job).catch((error: unknown) => {
            if (error instanceof JobRefusedError && jobs === REDIS_8_JOBS) return null;
            throw error;
          });
          if (real === null) {
            rows.push(row);
            continue;
          }
          const ratio = ours.largeMs / Math.max(real.largeMs, SHORTEST_MS);
          ratios.push({ name, ratio });
          rows.push({ ...row, real: formatted(real), ratio: times(ratio) });
        }
      } finally {
        await child.stop();
      }
    }
  } finally {
    await servers.stop();
  }
  const heading = { what: `CPU time at sizes of ${thousands(SMALL)} and ${thousands(LARGE)}`, ours: '' };
  const [worst] = ratios.sort((one, other) => other.ratio - one.ratio);
  if (worst === undefined) return [heading, ...rows];
  return [
    heading,
    ...rows,
    {
      what: `Median of ${ratios.length} jobs`,
      ours: '',
      ratio: times(median(ratios.map(({ ratio }) => ratio))),
    },
    { what: `Worst: ${worst.name}`, ours: '', ratio: times(worst.ratio) },
  ];
}

async function costsOf(server: StandaloneServer, job: Job): Promise<Costs> {
  return { smallMs: await jobCost(server, job, SMALL), largeMs: await jobCost(server, job, LARGE) };
}

function formatted({ smallMs, largeMs }: Costs): string {
  return `${ms(smallMs)}, ${ms(largeMs)}`;
}
