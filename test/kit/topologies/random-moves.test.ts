/** Each topology change can begin as soon as the previous one has resolved. `npm run moves` tries hundreds of seeds. */
import { expect, it } from 'vitest';
import { runCrashInMove } from '../../../scripts/long-runs/moves/crash-in-move.js';
import { runMovesBesideWriters } from '../../../scripts/long-runs/moves/moves-beside-writers.js';
import { runRandomMoves } from '../../../scripts/long-runs/moves/random-moves.js';
import { SLOW } from '../../support/slow.js';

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

it.each([1, 4, 5, 8])(
  'a cluster without clients recovers from a crash during an unwatched move: seed %i',
  SLOW,
  async (seed) => {
    expect(await runCrashInMove(seed)).toMatchObject({ hasRecovered: true });
  },
);

it.each([2, 3, 6, 7])(
  'a move beside an idle client opens no slot after a crash: seed %i',
  SLOW,
  async (seed) => {
    await runCrashInMove(seed);
  },
);
