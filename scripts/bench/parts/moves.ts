/** Removing a master with ordinary keys, which are scattered over its slots, against as many filled slots side by side. */
import assert from 'node:assert/strict';
import { builtPackage, importLibrary } from '../built-package.js';
import { costOf, median } from '../measure.js';
import { ms, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

/** The first of three masters has the slots up to this one. */
const LAST_SLOT = 5460;

export async function benchMoves({ quick }: Settings): Promise<Row[]> {
  const built = builtPackage();
  if (built === null) return [{ what: 'moves: skipped, needs `npm run build`', ours: '' }];
  const { keyForSlot, slotForKey } = await importLibrary(built);
  const rows: Row[] = [];
  for (const count of [1000, 10_000]) {
    const keys = Array.from({ length: count }, (_, index) => `key:${index}`);
    const slots = [...new Set(keys.map((key) => slotForKey(key)))].filter((slot) => slot <= LAST_SLOT);
    const adjacentKeys = keys.map((key) => {
      const place = slots.indexOf(slotForKey(key));
      return place < 0 ? key : `{${keyForSlot(place)}}${key}`;
    });
    const rounds: { scattered: number; adjacent: number }[] = [];
    while (rounds.length < (quick ? 3 : 9))
      rounds.push({ scattered: await cpuMsOf(built, keys), adjacent: await cpuMsOf(built, adjacentKeys) });
    const value = median(rounds.map(({ scattered }) => scattered));
    rows.push({
      what: `removeNode() of a master, with ${count} keys on six nodes`,
      ours: `cpu ${ms(value)}`,
      real: `adjacent slots: ${ms(median(rounds.map(({ adjacent }) => adjacent)))}`,
      ratio: times(median(rounds.map(({ scattered, adjacent }) => scattered / adjacent))),
      value,
    });
  }
  return rows;
}

async function cpuMsOf(built: string, keys: readonly string[]): Promise<number> {
  const { startCluster } = await importLibrary(built);
  const cluster = await startCluster(3, 1, { seed: 1, clock: 'manual' });
  await cluster.setData(Object.fromEntries(keys.map((key) => [key, 'value'])));
  await cluster.waitFor('ok');
  const { cpuMs } = await costOf(() => cluster.removeNode(cluster.nodeForSlot(0)));
  assert.equal((await cluster.keys()).length, keys.length, 'no key is lost');
  await cluster.stop();
  return cpuMs;
}
