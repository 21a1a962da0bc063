/** Seeds three masters with a replica each from a dump, and uses the data, in a fresh process. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Cluster, ClusterSnapshot } from '../../../src/index.js';
import { importLibrary } from '../built-package.js';
import { costOf, memoryInUse } from '../measure.js';
import { type Usage, usageAfterStart } from '../mixed-dump.js';
import { createHook, type HooksEntry } from './rollback.js';

const OPTIONS = { seed: 1, clock: 'manual' } as const;
const TESTS = 3;

export interface DumpCosts {
  /** The CPU time of each step. */
  readonly ms: Readonly<
    Record<'read' | 'restore' | 'restoreAgain' | 'snapshot' | 'crash' | 'nextTest', number>
  >;
  /** The memory that the snapshot and the nodes keep. */
  readonly bytes: number;
  /** The mean of the real servers that have loaded the dump. */
  readonly real: Usage;
}

/** @param args [entry of the built package, folder with dump.rdb] */
export async function useDump([entry = '', folder = '']: readonly string[]): Promise<DumpCosts> {
  const { readSnapshot, startCluster } = await importLibrary(entry);
  const loads: Usage[] = [];
  // A real server loads the dump before each step, so that both are measured under the same machine load.
  const cpuMsOf = async (step: () => Promise<unknown>): Promise<number> => {
    loads.push(await usageAfterStart(folder));
    return (await costOf(step)).cpuMs;
  };

  const cluster = await startCluster(3, 1, OPTIONS);
  // An empty dump loads the code first.
  let saved = await readSnapshot(Buffer.from('REDIS0001\xff', 'latin1'));
  await cluster.restore(saved);
  const bytesBefore = await retainedBytes();
  const read = await cpuMsOf(async () => {
    saved = await readSnapshot(join(folder, 'dump.rdb'));
  });
  const restore = await cpuMsOf(() => cluster.restore(saved));
  const bytes = (await retainedBytes()) - bytesBefore;
  const restoreAgain = await cpuMsOf(() => cluster.restore(saved));
  await assertFilled(cluster, saved);
  // The next two steps use the values, so they show work that a restore has only put off.
  const snapshot = await cpuMsOf(() => cluster.snapshot());
  const crash = await cpuMsOf(async () => {
    const master = cluster.nodeForKey('board');
    await master.kill();
    await cluster.waitFor('ok');
    await master.restart();
    await cluster.waitFor('ok');
  });
  await assertFilled(cluster, saved);
  await cluster.stop();

  const { useCluster } = (await import(new URL('hooks.js', pathToFileURL(entry)).href)) as HooksEntry;
  const [start, before, after, end] = [createHook(), createHook(), createHook(), createHook()];
  const hooks = { beforeAll: start.add, beforeEach: before.add, afterEach: after.add, afterAll: end.add };
  const shared = useCluster(3, 1, hooks, { ...OPTIONS, betweenTests: saved });
  const runTests = async (count: number): Promise<void> => {
    for (let test = 0; test < count; test++) {
      await before.run();
      await assertFilled(shared, saved);
      await shared.nodeForKey('written').command('SET', 'written', 1);
      await after.run();
    }
  };
  await start.run();
  await runTests(1);
  const nextTest = (await cpuMsOf(() => runTests(TESTS))) / TESTS;
  await end.run();

  const mean = (what: keyof Usage): number => loads.reduce((sum, load) => sum + load[what], 0) / loads.length;
  return {
    ms: { read, restore, restoreAgain, snapshot, crash, nextTest },
    bytes,
    real: { cpuMs: mean('cpuMs'), bytes: mean('bytes') },
  };
}

async function retainedBytes(): Promise<number> {
  const { heapUsed, external } = await memoryInUse();
  return heapUsed + external;
}

async function assertFilled({ nodes }: Pick<Cluster, 'nodes'>, { keys }: ClusterSnapshot): Promise<void> {
  let copies = 0;
  for (const node of nodes) copies += Number(await node.command('DBSIZE'));
  assert.equal(copies, 2 * keys.length, 'masters and replicas have all keys');
}
