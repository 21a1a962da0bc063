/** Seeding a cluster from a dump with ten times the keys should cost at most twelve times as much. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encodeListpack } from '../../../src/server/rdb/listpack.js';
import { OPCODE, RDB_VERSION_74, rdbSignatureOf } from '../../../src/server/rdb/rdb-file.js';
import { RdbWriter } from '../../../src/server/rdb/rdb-writer.js';
import { RDB_TYPE } from '../../../src/server/rdb/value-codec.js';
import { builtPackage } from '../built-package.js';
import { runChild } from '../child-process.js';
import type { SeedingCosts } from '../children/read-snapshot.js';
import { median } from '../measure.js';
import { ms, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

export async function benchReadSnapshot({ quick }: Settings): Promise<Row[]> {
  const built = builtPackage();
  if (built === null) return [{ what: 'read-snapshot: skipped, needs `npm run build`', ours: '' }];
  const rounds = quick ? 1 : 5;
  const small = await measure(built, 20_000, rounds);
  const large = await measure(built, 200_000, rounds);
  const row = (what: string, cost: keyof SeedingCosts): Row => {
    const value = median(large.map((run) => run[cost]));
    const base = median(small.map((run) => run[cost]));
    return {
      what,
      ours: ms(value),
      real: `of 20,000: ${ms(base)}`,
      ratio: times(value / base),
      value,
    };
  };
  const peakMb = median(large.map((run) => run.peakMb));
  return [
    row('readSnapshot() of 200,000 hashes, cpu', 'readMs'),
    row('the same with restore() on six nodes, cpu', 'totalMs'),
    { what: 'peak memory of that process', ours: `${Math.round(peakMb)} MB`, value: peakMb },
  ];
}

async function measure(built: string, keys: number, rounds: number): Promise<SeedingCosts[]> {
  const folder = mkdtempSync(join(tmpdir(), 'bench-dump-'));
  try {
    const path = join(folder, 'dump.rdb');
    writeFileSync(path, dumpOfHashes(keys));
    const runs: SeedingCosts[] = [];
    while (runs.length < rounds) runs.push(await runChild<SeedingCosts>('read-snapshot', [built, path]));
    return runs;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** A dump of Redis 7.4 with hashes of three fields, which the default release has to convert. */
function dumpOfHashes(count: number): Uint8Array {
  const writer = new RdbWriter();
  writer.rawString(rdbSignatureOf(RDB_VERSION_74));
  for (let id = 0; id < count; id++) {
    writer.byte(RDB_TYPE.hashListpack);
    writer.string(`user:${id}`);
    writer.blob(encodeListpack(['name', `n${id}`, 'mail', `${id}@example.org`, 'age', String(id % 90)]));
  }
  writer.byte(OPCODE.end);
  writer.checksum();
  return writer.finish();
}
