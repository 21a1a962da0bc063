import { expect, it } from 'vitest';
import { SLOW } from '../support/slow.js';
import { checkLaws, describeFailure } from './check.js';

it('the invariants of the nodes hold in a few random fault scenarios', {
  ...SLOW,
  timeout: 120_000,
}, async () => {
  expect(describeFailure(await checkLaws({ numRuns: 12 }))).toBe('');
});
