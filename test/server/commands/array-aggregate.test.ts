import { expect, it, onTestFinished } from 'vitest';
import { startServer } from '../../../src/index.js';
import { Random } from '../../../src/server/time/random.js';
import { SEED } from '../../support/seed.js';

const VALUES = [
  '0',
  '7',
  '-12',
  '4294967297',
  '9007199254740991',
  '-9007199254740990',
  '9007199254740993',
  '0.1',
  'text',
];

it('AROP gives the same result whether the first element is written as an integer or with a fraction', async () => {
  const server = await startServer({ version: '8.8', clock: 'manual' });
  onTestFinished(() => server.stop());
  const { primary } = server;
  const random = new Random(SEED);
  for (let round = 0; round < 60; round++) {
    const first = random.below(200) - 100;
    const others = Array.from({ length: 5 }, () => VALUES[random.below(VALUES.length)]!);
    await primary.command('ARSET', 'integer', 0, first, ...others);
    await primary.command('ARSET', 'fraction', 0, `${first}.0`, ...others);
    for (const operation of ['SUM', 'MIN', 'MAX', 'AND', 'OR', 'XOR']) {
      expect(
        await primary.command('AROP', 'integer', 0, 5, operation),
        `${operation} ${first} ${others}`,
      ).toEqual(await primary.command('AROP', 'fraction', 5, 0, operation));
    }
  }
});
