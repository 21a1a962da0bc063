import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { cellOf, PAGE, rowsOf } from '../../scripts/handles/table.js';
import { allTrials } from '../../scripts/handles/trials.js';
import { type Abilities, CAPABILITIES } from '../../src/protocol/capabilities.js';
import { methodOf } from '../../src/protocol/methods/index.js';
import { assertAble } from '../../src/protocol/refusals.js';

const ENGINE: Abilities = { kind: 'process', capabilities: new Set(CAPABILITIES.process), permissions: null };
const ATTACHED: Abilities = { kind: 'attached', capabilities: new Set(), permissions: new Set() };
const STALE = `${PAGE} is stale: node scripts/build/run.js scripts/handles/main.ts`;

it('the table of verbs has all of them, with the refusals of today', () => {
  const rows = rowsOf(readFileSync(PAGE, 'utf8'));
  expect(rows.map(({ name }) => name).sort(), STALE).toEqual(
    allTrials()
      .map(({ name }) => name)
      .sort(),
  );
  for (const { name, cells } of rows) {
    const method = methodOf(name.replace('()', '')) ?? {};
    const [, , engine, attached] = cells;
    for (const [cell, refuse] of [
      [engine, () => assertAble(name, ENGINE, method)],
      [attached, () => assertAble(name, ATTACHED, method)],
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
