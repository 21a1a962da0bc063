/**
 * `npm run moves -- [--writers | --crash] [--seeds 500] [--from 1] [--steps 12]`: random moves back to back, or a crash during one; exits
 * with 1 when one of them fails.
 */
import { parseArgs } from 'node:util';
import { type Crash, runCrashInMove } from './crash-in-move.js';
import { runMovesBesideWriters } from './moves-beside-writers.js';
import { runRandomMoves } from './random-moves.js';

const number = { type: 'string' } as const;
const flag = { type: 'boolean' } as const;
const { values } = parseArgs({
  options: { seeds: number, from: number, steps: number, writers: flag, crash: flag },
});
const first = Number(values.from ?? 1);
const count = Number(values.seeds ?? 500);
const run = values.writers ? runMovesBesideWriters : runRandomMoves;
const crashes: Crash[] = [];
let failed = 0;
for (let seed = first; seed < first + count; seed++) {
  try {
    if (values.crash) crashes.push(await runCrashInMove(seed));
    else await run(seed, Number(values.steps ?? 12));
  } catch (error) {
    failed++;
    process.stdout.write(`${(error as Error).message.split('\n')[0]}\n`);
  }
}
for (const kind of new Set(crashes.map((crash) => crash.kind))) {
  const ofKind = crashes.filter((crash) => crash.kind === kind);
  const recovered = ofKind.filter(({ hasRecovered }) => hasRecovered);
  process.stdout.write(`${kind}: ${recovered.length} of ${ofKind.length} clusters recovered\n`);
}
process.stdout.write(`${count - failed} of ${count} seeds went through\n`);
process.exitCode = failed === 0 ? 0 : 1;
