/** Tests that change three keys of a seeded cluster, with a rollback or a snapshot between them. */
import assert from 'node:assert/strict';
import { pathToFileURL } from 'node:url';
import { Cluster } from 'ioredis';
import type { ClusterSnapshot } from '../../../src/index.js';
import { importLibrary } from '../built-package.js';
import { cpuMs } from '../measure.js';

export type HooksEntry = typeof import('../../../src/hooks/hooks.js');

const TESTS = 20;
/** The first tests save the data and warm the code. */
const UNMEASURED_TESTS = 3;

/** The CPU time of one test, with 10,000 seeded hashes and with 100. */
export interface RollbackCosts {
  readonly largeMs: number;
  readonly smallMs: number;
}

/** @param args [entry of the built package, 'rollback' or 'snapshot'] */
export async function rollBack([entry = '', mode]: readonly string[]): Promise<RollbackCosts> {
  const costWith = async (count: number): Promise<number> =>
    await costPerTest(entry, count, mode === 'snapshot' ? await snapshotOf(entry, count) : 'rollback');
  await costWith(100);
  return { largeMs: await costWith(10_000), smallMs: await costWith(100) };
}

function user(id: number): Record<string, string> {
  return { name: `user ${id}`, mail: `u${id}@example.com`, plan: 'free', visits: '0', since: '2024-01-01' };
}

async function seed(redis: Cluster, count: number): Promise<void> {
  for (let from = 0; from < count; from += 100)
    await Promise.all(
      Array.from({ length: 100 }, (_, index) => redis.hset(`user:${from + index}`, user(from + index))),
    );
  await redis.quit();
}

async function snapshotOf(entry: string, count: number): Promise<ClusterSnapshot> {
  const { startCluster } = await importLibrary(entry);
  const source = await startCluster(3, 0);
  await seed(new Cluster(source.seeds), count);
  return await source.snapshot().finally(() => source.stop());
}

/** A hook of a test runner, which the benchmark runs itself. */
export function createHook(): { add(hook: () => unknown): void; run(): Promise<void> } {
  const hooks: (() => unknown)[] = [];
  return {
    add: (hook) => void hooks.push(hook),
    async run() {
      for (const hook of hooks) await hook();
    },
  };
}

async function costPerTest(
  entry: string,
  count: number,
  betweenTests: 'rollback' | ClusterSnapshot,
): Promise<number> {
  const { useCluster } = (await import(new URL('hooks.js', pathToFileURL(entry)).href)) as HooksEntry;
  const [beforeAll, beforeEach, afterEach, afterAll] = [
    createHook(),
    createHook(),
    createHook(),
    createHook(),
  ];
  const hooks = {
    beforeAll: beforeAll.add,
    beforeEach: beforeEach.add,
    afterEach: afterEach.add,
    afterAll: afterAll.add,
  };
  const cluster = useCluster(3, 1, hooks, { seed: 1, strict: 'latest', betweenTests });
  await beforeAll.run();
  if (betweenTests === 'rollback') await seed(new Cluster(cluster.seeds), count);
  const redis = new Cluster(cluster.seeds);
  await redis.ping();
  let startMs = 0;
  for (let test = -UNMEASURED_TESTS; test < TESTS; test++) {
    if (test === 0) startMs = cpuMs();
    await beforeEach.run();
    let copies = 0;
    for (const node of cluster.nodes) copies += Number(await node.command('DBSIZE'));
    assert.equal(copies, 2 * count, 'masters and replicas have all keys');
    assert.equal(await redis.hincrby('user:1', 'visits', 1), 1);
    assert.equal(await redis.del('user:2'), 1);
    assert.equal(await redis.hset('user:new', user(0)), 5);
    await afterEach.run();
  }
  const totalMs = cpuMs() - startMs;
  redis.disconnect();
  await afterAll.run();
  return totalMs / TESTS;
}
