/** Does a test find a working application and empty nodes, whatever the test before it did? next-test/row.cjs has the columns. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { JEST, type Runner, VITEST } from './runners.js';

const TESTS_PER_ROW = 7;
const LIBRARIES = ['ioredis', 'node-redis'];
const TOPOLOGIES = ['server', 'cluster'];
const NAMES: Record<string, string> = { server: 'Server', cluster: 'Cluster', group: 'Sentinel' };
const SHARED_FILES = Object.fromEntries(
  ['app.cjs', 'row.cjs'].map((name) => [
    name,
    readFileSync(join(import.meta.dirname, 'next-test', name), 'utf8'),
  ]),
);

const optionsOf = (virtualTime: boolean) =>
  JSON.stringify({ replicas: 1, strict: true, seed: 1, virtualTime });

const hookRow = (topology: string, library: string, virtualTime = false) =>
  `describeRow('virtualTime: ${virtualTime}', () => kit.use${NAMES[topology]}(${optionsOf(virtualTime)}), '${topology}', '${library}');`;

/** The application reaches the nodes only through another fixture. */
const fixtureRow = (topology: string, library: string, virtualTime: boolean) => `{
  const test = kit.${topology}Test(${optionsOf(virtualTime)}).extend({
    app: [async ({ settings }, use) => {
      const app = await startApp(settings.nodes, '${topology}', '${library}');
      await use(app);
      await app.stop();
    }, { scope: 'file' }],
    settings: [({ ${topology} }, use) => use({ nodes: ${topology} }), { scope: 'file' }],
  });
  defineRow((name, run) => test('${topology}, ${library} ' + name, ({ ${topology}, app }) => run(${topology}, app)));
}`;

const crossed = (rowOf: typeof fixtureRow, virtualTime: boolean) =>
  TOPOLOGIES.flatMap((topology) => LIBRARIES.map((library) => rowOf(topology, library, virtualTime)));

function inVitest(name: string, rows: string[], config = {}, files = {}): Runner {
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
        import { defineRow, describeRow, startApp } from './row.cjs';
        ${rows.join('\n')}`,
    },
    command: VITEST,
    success: new RegExp(`Tests +${rows.length * TESTS_PER_ROW} passed`),
  };
}

const underEntry = (betweenTests: string, topology: string, library: string) =>
  inVitest(
    `the setup entry with ${betweenTests}`,
    [
      `describeRow('entry', kit.currentDeployment, '${topology}', '${library}', { keepsKeys: ${betweenTests === 'repair'} });`,
    ],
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
    LIBRARIES.map(
      (library) => `describeRow('shared', kit.useShared${NAMES[topology]}, '${topology}', '${library}');`,
    ),
    { globalSetup: './global.mjs' },
    {
      'global.mjs': `
        import { shared${NAMES[topology]} as shared } from 'redis-test-cluster/vitest/global-setup';
        export const { setup, teardown } = shared({ replicas: 1, seed: 1 });`,
    },
  );

export const nextTestTable: readonly Runner[] = [
  inVitest('hooks in real time', crossed(hookRow, false)),
  inVitest('hooks in virtual time', crossed(hookRow, true)),
  inVitest('fixtures in real time', crossed(fixtureRow, false)),
  inVitest('fixtures in virtual time', crossed(fixtureRow, true)),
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
  underEntry('reset', 'server', 'ioredis'),
  ...TOPOLOGIES.map(onSharedNodes),
  {
    name: 'one application and Jest',
    needs: ['jest', 'ioredis', 'redis'],
    files: {
      ...SHARED_FILES,
      'table.test.cjs': `
        const kit = require('redis-test-cluster/hooks');
        const { describeRow } = require('./row.cjs');
        ${hookRow('cluster', 'ioredis')}
        ${hookRow('server', 'node-redis', true)}`,
    },
    command: [...JEST, '--testMatch', '**/*.test.cjs', '--testTimeout=30000', '--transform={}'],
    success: new RegExp(`Tests: +${2 * TESTS_PER_ROW} passed`),
  },
];
