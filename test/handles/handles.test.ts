import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { assertAllowed } from '../../src/backends/attached/permissions.js';
import { assertPossible } from '../../src/backends/process/refusals.js';
import { cellOf, PAGE, rowsOf } from './table.js';
import { allTrials } from './trials.js';

const STALE = `${PAGE} is stale: node build/run.js test/handles/main.ts`;

it('the table of verbs has all of them, with the refusals of today', () => {
  const rows = rowsOf(readFileSync(PAGE, 'utf8'));
  expect(rows.map(({ name }) => name).sort(), STALE).toEqual(
    allTrials()
      .map(({ name }) => name)
      .sort(),
  );
  for (const { name, cells } of rows) {
    // Nodes name their calls as clusters do, but for what both have.
    const call = name === 'node.pause()' ? name : name.replace('node.', '');
    const [, , engine, attached] = cells;
    for (const [cell, refuse] of [
      [engine, () => assertPossible(call, true)],
      [attached, () => assertAllowed(call, new Set())],
    ] as const) {
      const refusal = refusalOf(refuse);
      if (refusal !== null) expect(cell, `${name}; ${STALE}`).toBe(refusal);
    }
  }
});

function refusalOf(refuse: () => void): string | null {
  try {
    refuse();
    return null;
  } catch (error) {
    return cellOf(error);
  }
}
