/** Passes through the same failover once with waitFor('ok') and once with advance(). */
import assert from 'node:assert/strict';
import type { Cluster } from '../../../src/index.js';
import { importLibrary } from '../built-package.js';
import { costOf } from '../measure.js';

const FAULTS = ['isolate', 'pause'] as const;
const WARM_UP_NODES = 34;
const OPTIONS = { seed: 1, clock: 'manual', startTime: Date.UTC(2027, 0, 1) } as const;

/** CPU times, summed over the faults. */
export interface OutageCosts {
  waitMs: number;
  advanceMs: number;
}

/** @param args [entry of the built package, number of nodes] */
export async function waitThroughOutages([entry = '', count]: readonly string[]): Promise<OutageCosts> {
  const { startCluster } = await importLibrary(entry);
  const failOver = async (
    nodes: number,
    fault: (typeof FAULTS)[number],
    pass: (cluster: Cluster) => Promise<unknown>,
  ) => {
    const cluster = await startCluster(nodes / 2, 1, OPTIONS);
    const master = cluster.nodeForSlot(42);
    const [replica] = master.replicas;
    if (fault === 'isolate') cluster.isolate(master);
    else master.pause();
    const startMs = cluster.now();
    const { cpuMs } = await costOf(() => pass(cluster));
    const virtualMs = cluster.now() - startMs;
    assert.equal(replica?.role, 'master', 'the replica has taken over');
    await cluster.stop();
    return { cpuMs, virtualMs };
  };
  const waitForOk = (cluster: Cluster) => cluster.waitFor('ok');
  for (const fault of FAULTS) await failOver(WARM_UP_NODES, fault, waitForOk);
  const costs = { waitMs: 0, advanceMs: 0 };
  for (const fault of FAULTS) {
    const wait = await failOver(Number(count), fault, waitForOk);
    const advance = await failOver(Number(count), fault, (cluster) => cluster.advance(wait.virtualMs));
    costs.waitMs += wait.cpuMs;
    costs.advanceMs += advance.cpuMs;
  }
  return costs;
}
