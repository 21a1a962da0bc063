import { describe, expect, it } from 'vitest';
import { explore } from '../../src/index.js';
import { PROGRAMS } from './programs/index.js';
import { failureOf } from './support.js';

/** All of them take too long for CI. */
const isAllWanted = process.env['EXPLORE_PROGRAMS'] === 'all';
const LATEST = { standalone: true, virtualTime: true, faults: 'latest', timeout: '10m' } as const;

describe.each(PROGRAMS.filter((_, index) => isAllWanted || index % 4 === 0))(
  "with faults: 'latest', $name",
  ({ cause, remedy, run }) => {
    it('gives one finding with its cause and remedy, also in a replay', async () => {
      const { findings, message, unconfirmed } = await failureOf(
        explore(LATEST, (context) => run(context, false)),
      );
      const expected = [{ cause, remedy: expect.stringMatching(remedy) }];
      expect([...findings, ...unconfirmed], message).toMatchObject(expected);
      const again = await failureOf(
        explore({ ...LATEST, replay: findings[0]?.replay }, (context) => run(context, false)),
      );
      expect(again.findings, again.message).toMatchObject(expected);
    });

    it('passes when corrected', async () => {
      const result = await explore({ ...LATEST, requireComplete: true }, (context) => run(context, true));
      expect(result.unconfirmed).toEqual([]);
    });
  },
);
