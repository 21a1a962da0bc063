/**
 * Runs one application through a file of tests, for the clients, topologies and runners that next-test/disturbances
 * does not generate.
 */
import { type Plan, SHARED_FILES } from './next-test/disturbances/plans.js';
import { JEST, type RunnerProject, VITEST } from './runners.js';

const TESTS: Plan['tests'] = (
  [
    'nothing',
    'an hour',
    'a graceful failover',
    'a crash and its failover',
    'a dead master',
    'a long outage',
    'nothing',
  ] as const
).map((disturbance) => ({
  disturbance,
  key: 'visits',
  usesClient: true,
  writes: disturbance === 'a dead master',
}));
const LIBRARIES = ['ioredis', 'node-redis'];
const TOPOLOGIES = ['server', 'cluster'];
const NAMES: Record<string, string> = { server: 'Server', cluster: 'Cluster', group: 'Sentinel' };

function row(useNodes: string, topology: string, library: string, options: Plan['options'] = {}): string {
  const plan = { topology, library, options, subscribes: true, reads: 'XREAD', tests: TESTS };
  return `describe('${topology}, ${library}, ${JSON.stringify(options)}', () => withHooks(kit.${useNodes}, ${JSON.stringify(plan)}));`;
}

function hookRow(topology: string, library: string, virtualTime = false): string {
  const options = { replicas: 1, strict: true, seed: 1, virtualTime };
  return row(`use${NAMES[topology]}(${JSON.stringify(options)})`, topology, library, options);
}

function inVitest(name: string, rows: string[], config = {}, files = {}): RunnerProject {
  const test = { globals: true, testTimeout: 30_000, hookTimeout: 30_000, ...config };
  return {
    name: `one application and ${name}`,
    needs: ['vitest', 'ioredis', 'redis', '@valkey/valkey-glide'],
    files: {
      ...SHARED_FILES,
      ...files,
      'vitest.config.mjs': `export default ${JSON.stringify({ test })};`,
      'table.test.mjs': `
        import * as kit from 'redis-test-cluster/vitest';
        import { withHooks } from './tests.cjs';
        ${rows.join('\n')}`,
    },
    command: VITEST,
    success: new RegExp(`Tests +${rows.length * TESTS.length} passed`),
  };
}

const underEntry = (betweenTests: string, topology: string, library: string) =>
  inVitest(
    `the setup entry with ${betweenTests}`,
    [row('currentDeployment()', topology, library, { betweenTests, virtualTime: true })],
    { setupFiles: ['./setup.mjs'] },
    {
      'setup.mjs': `
        import { setUpTests } from 'redis-test-cluster/hooks';
        await setUpTests({ betweenTests: '${betweenTests}', ${topology}: { replicas: 1, seed: 1 } });`,
    },
  );

const onSharedNodes = (topology: string) =>
  inVitest(
    `a shared ${topology}`,
    LIBRARIES.map((library) => row(`useShared${NAMES[topology]}()`, topology, library)),
    { globalSetup: './global.mjs' },
    {
      'global.mjs': `
        import { shared${NAMES[topology]} as shared } from 'redis-test-cluster/vitest/global-setup';
        export const { setup, teardown } = shared({ replicas: 1, seed: 1 });`,
    },
  );

export const nextTestProjects: readonly RunnerProject[] = [
  inVitest('Sentinel', [
    hookRow('group', 'ioredis'),
    hookRow('group', 'ioredis', true),
    hookRow('group', 'node-redis'),
  ]),
  inVitest(
    'valkey-glide',
    TOPOLOGIES.map((topology) => hookRow(topology, 'valkey-glide')),
  ),
  // A repair keeps the roles, so a client of a standalone server would stay with the former primary.
  underEntry('repair', 'cluster', 'node-redis'),
  underEntry('flush', 'cluster', 'ioredis'),
  ...TOPOLOGIES.map(onSharedNodes),
  {
    name: 'one application and Jest',
    needs: ['jest', 'ioredis', 'redis'],
    files: {
      ...SHARED_FILES,
      'table.test.cjs': `
        const kit = require('redis-test-cluster/hooks');
        const { withHooks } = require('./tests.cjs');
        ${hookRow('cluster', 'ioredis')}
        ${hookRow('server', 'node-redis', true)}`,
    },
    command: [...JEST, '--testMatch', '**/*.test.cjs', '--testTimeout=30000', '--transform={}'],
    success: new RegExp(`Tests: +${2 * TESTS.length} passed`),
  },
];
