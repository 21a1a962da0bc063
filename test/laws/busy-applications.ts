/** Applications with real clients that are busy while a test waits, and generated ways to wait. */
import { Queue, Worker } from 'bullmq';
import fc from 'fast-check';
import { Cluster as Client } from 'ioredis';
import { createCluster } from 'redis';
import { type Cluster, startCluster } from '../../src/index.js';
import { sleep } from '../interception/virtual-time/helpers.js';

const START_MS = 1.9e12;

type Start = (
  cluster: Cluster,
  step: (name: unknown) => void,
) => Promise<{ work(): Promise<unknown>; close(): unknown }>;

/**
 * No application has a timer that fires while it works, because advance() may complete the commands that follow a
 * timer.
 */
export const APPLICATIONS: Record<string, Start> = {
  async 'a long import with ioredis'(cluster, step) {
    const redis = new Client(cluster.seeds);
    await redis.ping();
    const work = async () => {
      for (let row = 0; row < 1200; row++) step(await redis.incr(`row:${row % 7}`));
    };
    return { work, close: () => redis.disconnect() };
  },
  async 'a race with node-redis'(cluster, step) {
    const redis = await createCluster({ rootNodes: cluster.rootNodes }).connect();
    const count = async (key: string) => {
      for (let round = 0; round < 60; round++) step(key + (await redis.incr(key)));
    };
    return { work: () => Promise.all(['a', 'b', 'c'].map(count)), close: () => redis.destroy() };
  },
  async 'a consumer group'(cluster, step) {
    const [reader, writer] = [new Client(cluster.seeds), new Client(cluster.seeds)];
    await writer.xgroup('CREATE', 'jobs', 'group', '$', 'MKSTREAM');
    const produce = async () => {
      for (let job = 0; job < 40; job++) await writer.xadd('jobs', '*', 'job', job);
    };
    // The last reads find nothing, and time out.
    const consume = async () => {
      for (let read = 0; read < 45; read++)
        step(
          await reader.xreadgroup('GROUP', 'group', 'one', 'COUNT', 1, 'BLOCK', 700, 'STREAMS', 'jobs', '>'),
        );
    };
    const close = () => {
      reader.disconnect();
      writer.disconnect();
    };
    return { work: () => Promise.all([produce(), consume()]), close };
  },
  async 'a BullMQ worker'(cluster, step) {
    const options = { connection: new Client(cluster.seeds), prefix: '{bull}' };
    const queue = new Queue('mail', options);
    const worker = new Worker('mail', async ({ id }) => step(id), options);
    await worker.waitUntilReady();
    const work = () => queue.addBulk(Array.from({ length: 40 }, () => ({ name: 'send', data: {} })));
    return { work, close: () => worker.close().then(() => options.connection.disconnect()) };
  },
};

type Wait = (cluster: Cluster, size: number, steps: readonly string[]) => Promise<unknown>;

const WAITS = {
  sleep: (_, ms) => sleep(ms),
  advance: (cluster, ms) => cluster.advance(ms),
  'long advance': (cluster, size) => cluster.advance(31 * size),
  'advance with heartbeats': (cluster, ms) => cluster.advance(ms, { skipIdle: false }),
  advanceTo: (cluster, ms) => cluster.advanceTo(cluster.now() + ms),
  waitFor: (cluster, count, steps) => cluster.waitFor(() => steps.length >= count),
  'async waitFor': (cluster, count, steps) => cluster.waitFor(async () => steps.length >= count),
  'named condition': (cluster, timeout) => cluster.runUntil('ok', { timeout }),
  runUntil: (cluster, size) => cluster.runUntil(() => false, { timeout: size * size }),
  when: (cluster, count, steps) => cluster.when(() => steps.length >= count),
  next: (cluster) => cluster.next(),
} satisfies Record<string, Wait>;

type Way = readonly [keyof typeof WAITS, number];

export const waitStrategies = fc.noBias(
  fc.array(fc.tuple(fc.constantFrom(...(Object.keys(WAITS) as Way[0][])), fc.integer({ min: 1, max: 40 })), {
    minLength: 1,
    maxLength: 8,
  }),
);

/** @returns each step of the application with its time. */
export async function stepsOf(start: Start, seed: number, roundTrip: number, ways: readonly Way[]) {
  await using cluster = await startCluster({ seed, strict: 'latest', clock: 'manual', startTime: START_MS });
  const steps: string[] = [];
  const wait = async () => {
    for (const [name, size] of ways) await WAITS[name](cluster, size, steps);
  };
  const scenario = async () => {
    const { work, close } = await start(cluster, (name) => steps.push(`${name} at ${Date.now() - START_MS}`));
    await sleep(3000);
    await Promise.all([work(), wait()]);
    await sleep(1000);
    await close();
  };
  await cluster.inVirtualTime(scenario, { roundTrip, maxHold: '1m' });
  return steps;
}
