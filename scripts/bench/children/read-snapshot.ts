/** Reads a dump and restores it on three masters with a replica each, in a fresh process. */
import { importLibrary } from '../built-package.js';
import { costOf } from '../measure.js';

export interface SeedingCosts {
  /** The CPU time of readSnapshot(). */
  readonly readMs: number;
  /** The CPU time of readSnapshot() and restore(). */
  readonly totalMs: number;
  readonly peakMb: number;
}

/** @param args [entry of the built package, path of the RDB file] */
export async function seedFromDump([entry = '', path = '']: readonly string[]): Promise<SeedingCosts> {
  const { readSnapshot, startCluster } = await importLibrary(entry);
  const cluster = await startCluster(3, 1);
  // An empty dump loads the code first, since that fixed cost would lower the ratio.
  let saved = await readSnapshot(Buffer.from('REDIS0001\xff', 'latin1'));
  await cluster.restore(saved);
  const read = await costOf(async () => {
    saved = await readSnapshot(path);
  });
  const restore = await costOf(() => cluster.restore(saved));
  await cluster.stop();
  return {
    readMs: read.cpuMs,
    totalMs: read.cpuMs + restore.cpuMs,
    peakMb: process.resourceUsage().maxRSS / 1024,
  };
}
