/** Options that earlier releases tolerated are still accepted. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { checkFields } from '../../src/api/check-value.js';
import { unacceptedHazardFilter } from '../../src/api/hazard-report.js';
import { startOptions } from '../../src/api/start-options.js';
import { connectCluster, shareCluster, startCluster } from '../../src/index.js';
import { engineOf } from '../../src/kit/backends/process/engine.js';
import { planSimulations } from '../../src/kit/simulation/simulation-options.js';

it('simulate() accepts a range of seeds with additional fields', () => {
  const seeds = { from: 7, count: 2, label: 'nightly' };
  expect(planSimulations({ seeds })).toEqual(planSimulations({ seeds: [7, 8] }));
});

it.each([
  [null, null],
  [{ image: 'redis', command: undefined, env: null }, { image: 'redis' }],
  [
    { command: ['server'], image: 'redis', env: { PORT: 1 } },
    { command: ['server'], env: { PORT: 1 } },
  ],
])('the option engine accepts %j', (engine, resolved) => {
  vi.stubEnv('REDIS_TEST_CLUSTER_ENGINE', '');
  onTestFinished(() => void vi.unstubAllEnvs());
  checkFields('startCluster()', startOptions(), { engine });
  expect(engineOf(engine as never)).toEqual(resolved);
});

it('the option accept takes an entry of clusterHazards(), or a rule without a command', () => {
  const hazard = { kind: 'database', command: 'SELECT', count: 1, keys: [], remedy: '' } as const;
  for (const rule of [hazard, { kind: 'database', command: null as never } as const, { command: 'select' }])
    expect(unacceptedHazardFilter('call()', [rule])(hazard)).toBe(false);
});

it('connectCluster() accepts a number as the option name', async () => {
  await using cluster = await startCluster(1, 0);
  const { address } = await shareCluster(cluster);
  await using remote = await connectCluster(address, { name: 3 as never });
  expect(remote.seeds).toEqual(cluster.seeds);
});
