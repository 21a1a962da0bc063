/** A field that an option does not have is refused, so that a typing mistake does not pass. */
import { expect, it } from 'vitest';
import { checkFields } from '../../src/api/check-value.js';
import { unacceptedHazardFilter } from '../../src/api/hazard-report.js';
import { startOptions } from '../../src/api/start-options.js';
import { connectCluster } from '../../src/index.js';
import { planSimulations } from '../../src/kit/simulation/simulation-options.js';

it('simulate() refuses a range of seeds with a further field', () => {
  expect(planSimulations({ seeds: { from: 7, count: 2 } })).toEqual(planSimulations({ seeds: [7, 8] }));
  expect(() => planSimulations({ seeds: { from: 7, count: 2, step: 2 } as never })).toThrow('seeds');
});

it.each([
  { image: 'redis', env: { TZ: 'UTC' } },
  { image: 'redis', command: ['server'] },
  { command: ['server'], env: null },
  { image: '' },
])('the option engine refuses %j', (engine) => {
  expect(() => checkFields('startCluster()', startOptions(), { engine })).toThrow('engine');
});

it('the option accept takes an entry of clusterHazards(), or a rule without a command', () => {
  const hazard = { kind: 'database', command: 'SELECT', count: 1, keys: [], remedy: '' } as const;
  for (const rule of [hazard, { kind: 'database', command: null as never } as const, { command: 'select' }])
    expect(unacceptedHazardFilter('call()', [rule])(hazard)).toBe(false);
});

it('connectCluster() refuses a number as the option name', async () => {
  await expect(connectCluster('', { name: 3 as never })).rejects.toThrow('name must be a string');
});
