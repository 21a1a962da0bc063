/** Writes and short reads in a time series of a million samples, against one of a thousand. */
import { startServer } from '../../../src/index.js';
import { type Cost, costOf, medianCost } from '../measure.js';
import { msWithCpu, type Row } from '../report.js';

const SIZES = { small: 1000, large: 1_000_000 } as const;
const KEYS = ['small', 'large'] as const;
const BATCH = 1000;
const REPEATS = 500;
const ROUNDS = 11;

/** Each is given the time of the newest sample that was filled in, and a number that grows. */
const COMMANDS: Record<string, (endMs: number, count: number) => [string, ...(string | number)[]]> = {
  appends: (endMs, count) => ['TS.ADD', endMs + count, 1],
  'late samples': (endMs, count) => ['TS.ADD', endMs / 2 + (count % 100), 1, 'ON_DUPLICATE', 'LAST'],
  'reads of 100 samples': (endMs) => ['TS.REVRANGE', endMs / 4, endMs / 4 + 999, 'AGGREGATION', 'avg', 100],
};

export async function benchTimeSeries(): Promise<Row[]> {
  const server = await startServer({ modules: ['timeseries'], clock: 'manual' });
  const node = server.primary;
  for (const key of KEYS) {
    await node.command('TS.CREATE', key);
    for (let first = 0; first < SIZES[key]; first += BATCH)
      await node.command(
        'TS.MADD',
        ...Array.from({ length: BATCH }, (_, index) => [key, (first + index) * 10, index]).flat(),
      );
  }
  const rows: Row[] = [];
  let count = 0;
  for (const [what, commandOf] of Object.entries(COMMANDS)) {
    const costs: Record<(typeof KEYS)[number], Cost[]> = { small: [], large: [] };
    const run = async (key: (typeof KEYS)[number]): Promise<void> => {
      for (let left = REPEATS; left > 0; left--) {
        const [name, ...args] = commandOf(SIZES[key] * 10, count++);
        await node.command(name, key, ...args);
      }
    };
    for (let round = 0; round < ROUNDS; round++)
      for (const key of KEYS) costs[key].push(await costOf(() => run(key)));
    const [small, large] = [medianCost(costs.small), medianCost(costs.large)];
    rows.push({
      what: `${REPEATS} ${what} in a series of a million`,
      ours: msWithCpu(large),
      ratio: `${(large.cpuMs / small.cpuMs).toFixed(2)} of the CPU time in one of a thousand`,
    });
  }
  await server.stop();
  return rows;
}
