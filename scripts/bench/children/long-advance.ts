/** Measures advance() with `suspend: true` beside an idle BullMQ worker on a cluster. advanceLong() needs --expose-gc. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Queue, Worker } from 'bullmq';
import { Cluster } from 'ioredis';
import { importLibrary } from '../built-package.js';
import { costOf, memoryInUse } from '../measure.js';

const DAY_MS = 86_400_000;
const SUSPEND = { suspend: true };

export interface LongAdvances {
  /** The CPU times of advancing a month with `suspend`, and ten minutes without it. */
  readonly pairs: { readonly monthMs: number; readonly plainMs: number }[];
  /** The growth of the heap during each kind of advance. */
  readonly monthBytes: number;
  readonly decadeBytes: number;
}

/** @param args [entry of the built package, number of pairs] */
export async function advanceLong([entry = '', count]: readonly string[]): Promise<LongAdvances> {
  const { startCluster } = await importLibrary(entry);
  const cluster = await startCluster(3, 1, { seed: 1, strict: 'latest' });
  const growthIn = async (days: number): Promise<number> => {
    const before = await memoryInUse();
    await cluster.advance(days * DAY_MS, SUSPEND);
    return (await memoryInUse()).heapUsed - before.heapUsed;
  };
  const result = await cluster.inVirtualTime(async () => {
    const options = { connection: new Cluster(cluster.seeds), prefix: '{bull}' };
    let jobs = 0;
    const [queue, worker] = [new Queue('mail', options), new Worker('mail', async () => jobs++, options)];
    await cluster.advance('2m');
    const pairs: LongAdvances['pairs'] = [];
    while (pairs.length < Number(count)) {
      const plain = await costOf(() => cluster.advance('10m'));
      await queue.add('remind', {}, { delay: 29 * DAY_MS });
      const month = await costOf(() => cluster.advance('30d', SUSPEND));
      pairs.push({ monthMs: month.cpuMs, plainMs: plain.cpuMs });
      assert.equal(jobs, pairs.length, 'each delayed job has run once');
    }
    // The first garbage collections also free the code that only the start has used.
    await growthIn(30);
    const growth = { monthBytes: await growthIn(30), decadeBytes: await growthIn(3650) };
    await worker.close();
    options.connection.disconnect();
    return { pairs, ...growth };
  });
  await cluster.stop();
  return result;
}

/** The CPU times of one round without virtual time. */
export interface RealTimeRound {
  readonly plainHourMs: number;
  readonly monthMs: number;
  readonly tenMonthsMs: number;
}

/** @param args [entry of the built package, number of rounds] */
export async function advanceLongInRealTime([entry = '', count]: readonly string[]): Promise<
  RealTimeRound[]
> {
  const { startCluster } = await importLibrary(entry);
  const cluster = await startCluster(3, 1, { seed: 1 });
  const options = { connection: new Cluster(cluster.seeds), prefix: '{bull}' };
  const [queue, worker] = [new Queue('mail', options), new Worker('mail', async () => undefined, options)];
  const cpuMsOf = async (durationMs: number, suspend: boolean): Promise<number> => {
    await cluster.whenBlocked();
    const { cpuMs } = await costOf(() => cluster.advance(durationMs, { suspend }));
    // The worker must still take a job.
    await Promise.all([once(worker, 'completed'), queue.add('welcome', {})]);
    return cpuMs;
  };
  const rounds: RealTimeRound[] = [];
  while (rounds.length < Number(count))
    rounds.push({
      plainHourMs: await cpuMsOf(DAY_MS / 24, false),
      monthMs: await cpuMsOf(30 * DAY_MS, true),
      tenMonthsMs: await cpuMsOf(300 * DAY_MS, true),
    });
  await worker.close();
  options.connection.disconnect();
  await cluster.stop();
  return rounds;
}
