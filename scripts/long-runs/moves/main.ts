/** `npm run moves -- [--writers] [--seeds 500] [--from 1] [--steps 12]`: random moves back to back; exits with 1 when one of them fails. */
import { parseArgs } from 'node:util';
import { runMovesBesideWriters } from './moves-beside-writers.js';
import { runRandomMoves } from './random-moves.js';

const number = { type: 'string' } as const;
const { values } = parseArgs({
  options: { seeds: number, from: number, steps: number, writers: { type: 'boolean' } },
});
const first = Number(values.from ?? 1);
const count = Number(values.seeds ?? 500);
const run = values.writers ? runMovesBesideWriters : runRandomMoves;
let failed = 0;
for (let seed = first; seed < first + count; seed++) {
  try {
    await run(seed, Number(values.steps ?? 12));
  } catch (error) {
    failed++;
    process.stdout.write(`${(error as Error).message.split('\n')[0]}\n`);
  }
}
process.stdout.write(`${count - failed} of ${count} seeds went through\n`);
process.exitCode = failed === 0 ? 0 : 1;
