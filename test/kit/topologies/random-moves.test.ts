/** Each move can begin as soon as the one before it has resolved: `npm run moves` tries hundreds of seeds. */
import { it } from 'vitest';
import { runMovesBesideWriters } from '../../../scripts/long-runs/moves/moves-beside-writers.js';
import { runRandomMoves } from '../../../scripts/long-runs/moves/random-moves.js';

it.each([1, 3, 6, 8])(
  'topology changes, restarts and faults follow each other without a wait: seed %i',
  async (seed) => {
    await runRandomMoves(seed, 12);
  },
);

it.each([11, 13, 14, 17])(
  'topology changes beside writers lose no key and no slot: seed %i',
  async (seed) => {
    await runMovesBesideWriters(seed, 3);
  },
);
