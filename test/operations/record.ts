/** Records the table from real servers: `node scripts/build/run.js test/operations/record.ts PATH/TO/redis-server [RUNS]`. */
import { writeFileSync } from 'node:fs';
import { keysForSlot, startCluster } from '../../src/index.js';
import { type Cell, CLIENTS, OPERATIONS, observe, SHAPE } from './observe.js';
import { RECORDING, type RecordedCell } from './recording.js';

const [engine = 'redis-server', runs = '4'] = process.argv.slice(2);

/** Whether the retries of ioredis outlast a moving slot depends on the speed of the machine. */
function dependsOnMachine({ operation, client }: Cell, name: string): boolean {
  return client === 'ioredis' && /migrate|scale/.test(operation) && name !== 'halfMovedSlot';
}

/** Keeps the observations that were the same in every run. */
async function record(cell: Cell): Promise<RecordedCell> {
  const outcomes: RecordedCell['seen'][] = [];
  while (outcomes.length < Number(runs)) {
    const cluster = await startCluster({ ...SHAPE, engine });
    outcomes.push(await observe(cluster, keysForSlot, cell).finally(() => cluster.stop()));
  }
  const stable = Object.entries(outcomes[0] ?? {}).filter(
    ([name, value]) => !dependsOnMachine(cell, name) && outcomes.every((seen) => seen[name] === value),
  );
  return { ...cell, seen: Object.fromEntries(stable) };
}

const cells: RecordedCell[] = [];
for (const operation of Object.keys(OPERATIONS)) {
  for (const client of Object.keys(CLIENTS)) {
    const cell = await record({ operation, client } as Cell);
    process.stdout.write(`${JSON.stringify(cell)}\n`);
    if (Object.keys(cell.seen).length > 0) cells.push(cell);
  }
}
writeFileSync(RECORDING, `${JSON.stringify(cells, null, 2)}\n`);
