import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { explore, type Finding } from '../../../src/index.js';
import { PROGRAMS } from './programs/index.js';
import { captureSummaries } from './support.js';

/** What release 0.2.0 printed for each program with `faults: 'all'`. Never record it again. */
const stored: Record<string, Pick<Finding, 'replay' | 'accept'>[]> = JSON.parse(
  readFileSync(new URL('programs/stored-by-0.2.json', import.meta.url), 'utf8'),
);

const printed = captureSummaries();

it.each(PROGRAMS.filter(({ name }) => stored[name]?.length))(
  'replay strings and accept entries from release 0.2 still work for $name',
  async ({ name, run }) => {
    for (const { replay, accept } of stored[name] ?? []) {
      const { coverage } = await explore({ standalone: true, virtualTime: true, replay, accept }, (context) =>
        run(context, false),
      );
      expect(coverage.complete, replay).toBe(true);
      expect(printed.pop(), replay).toContain('Accepted 1 finding');
    }
  },
);
