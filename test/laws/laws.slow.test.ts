import { expect, it } from 'vitest';
import { seeds } from '../support/seed.js';
import { checkLaws, describeFailure } from './check.js';

// laws.test.ts has the first seed.
it.each(seeds(4).slice(1))(
  'the invariants of the nodes hold in the random fault scenarios of seed %i',
  async (seed) => {
    expect(describeFailure(await checkLaws({ seed, numRuns: 50 }))).toBe('');
  },
);
