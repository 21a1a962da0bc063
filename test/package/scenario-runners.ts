/** Runs the files of scenarios/ in every runner, in each of its modes. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterTestsProjects } from './after-tests-runners.js';
import { failedAssertionProjects } from './failed-assertion-runners.js';
import { JEST, type RunnerProject, VITEST } from './runners.js';
import { testLinesProject } from './test-lines-runner.js';

const FOLDER = join(import.meta.dirname, 'scenarios');
export const SCENARIO_FILES = Object.fromEntries(
  readdirSync(FOLDER).map((name) => [name, readFileSync(join(FOLDER, name), 'utf8')]),
);
const SCENARIOS = Object.keys(SCENARIO_FILES).filter((name) => name.endsWith('.scenario.cjs'));
const TESTS = 23;
const WARNING = 'RedisTestClusterWarning: useServer\\(\\): concurrent tests';

function scenarios(name: string, needs: string[], command: string[], success: string): RunnerProject {
  const files = {
    ...SCENARIO_FILES,
    'vitest.config.mjs': `export default { test: { globals: true, include: ['*.scenario.cjs'], testTimeout: 30000 } };`,
    'all.cjs': SCENARIOS.map((file) => `require('./${file}');`).join('\n'),
  };
  return {
    name: `the scenarios in ${name}`,
    needs,
    files,
    command: ['with-shared-server.cjs', ...command],
    // Mocha has no concurrent tests to warn of.
    success: new RegExp(needs.includes('mocha') ? success : `^(?=[^]*${success})[^]*${WARNING}`),
  };
}

const vitest = (mode: string, ...flags: string[]): RunnerProject =>
  scenarios(`vitest, ${mode}`, ['vitest'], [...VITEST, ...flags], `Tests +${TESTS} passed`);

const jest = (mode: string, ...flags: string[]): RunnerProject =>
  scenarios(
    `Jest, ${mode}`,
    ['jest'],
    [...JEST, '--testMatch', '**/*.scenario.cjs', '--testTimeout=30000', '--transform={}', ...flags],
    `Tests: +${TESTS} passed`,
  );

const mocha = (mode: string, ...words: string[]): RunnerProject =>
  scenarios(
    `Mocha, ${mode}`,
    ['mocha'],
    ['node_modules/mocha/bin/mocha.js', '--timeout', '30000', ...words],
    `${TESTS} passing`,
  );

/** node:test also counts the subtest. */
const nodeTest = (mode: string, ...files: string[]): RunnerProject =>
  scenarios(`node:test, ${mode}`, [], ['--test', '--test-reporter=tap', ...files], `# pass ${TESTS + 1}\\b`);

/** For each runner, the mode in which tests share the most. */
export const leastIsolatedProjects: readonly RunnerProject[] = [
  vitest(
    'shuffled and without isolation',
    '--no-isolate',
    '--maxWorkers=1',
    '--sequence.shuffle',
    '--sequence.seed=1',
  ),
  jest('shuffled and with resetModules', '--runInBand', '--randomize', '--seed=1', '--resetModules'),
  mocha('in one process', ...SCENARIOS),
  nodeTest('in one process', 'all.cjs'),
];

export const otherModeProjects: readonly RunnerProject[] = [
  vitest('in order', '--maxWorkers=2'),
  vitest('shuffled', '--maxWorkers=2', '--sequence.shuffle', '--sequence.seed=2'),
  vitest('in threads without isolation', '--pool=threads', '--no-isolate', '--maxWorkers=2'),
  vitest('in vmThreads', '--pool=vmThreads', '--maxWorkers=2'),
  jest('in order', '--runInBand'),
  jest('shuffled, in workers', '--maxWorkers=2', '--no-cache', '--randomize', '--seed=2'),
  mocha('in reverse order', ...SCENARIOS.toReversed()),
  mocha('in parallel', '--parallel', '--jobs', '2', ...SCENARIOS),
  nodeTest('with a process per file', ...SCENARIOS),
];

const versionSetup = (version: string): string => `
  import { sharedServer } from 'redis-test-cluster/vitest/global-setup';
  export const { setup, teardown } = sharedServer({ version: '${version}' });`;

const stopsWithItsFile = `
  import { afterAll, beforeAll } from 'vitest';
  import * as hooks from 'vitest';
  import { useSharedServer } from 'redis-test-cluster/hooks';
  import { expect, startServer, test } from 'redis-test-cluster/vitest';
  const shared = useSharedServer(hooks);
  const earlier = (globalThis.servers ??= []);
  let own;
  beforeAll(async () => { own = await startServer(); });
  afterAll(async () => {
    expect(await own.primary.command('PING')).toBe('PONG');
    earlier.push(own);
  });
  test('has the release of its project, and no server of an earlier file', () => {
    expect(shared.primary.version).toBe(process.env.WANTED);
    expect(earlier.filter(({ primary }) => primary.isRunning)).toEqual([]);
  });
  for (const index of [1, 2, 3])
    test.concurrent('has its own servers ' + index, async ({ server }) => {
      const started = await startServer();
      for (let count = 1; count <= 20 * index; count++)
        for (const { primary } of [server, started]) expect(await primary.command('INCR', 'key')).toBe(count);
    });`;

/** Each of two files starts its own nodes, and its tests find only the data of that file's set-up. */
function rollbackInFiles(name: string, needs: string, command: string[], head: string): RunnerProject {
  const file = `
    import assert from 'node:assert/strict';
    import { currentDeployment } from 'redis-test-cluster';
    const start = async ({ primary }) => assert.equal(await primary.command('INCR', 'starts'), 1);
    const check = async ({ primary }) => {
      assert.equal(await primary.command('INCR', 'starts'), 2);
      assert.equal(await primary.command('INCR', 'visits'), 1);
      await primary.kill();
    };
    ${head}`;
  const files = {
    'package.json': JSON.stringify({ redisTestCluster: { betweenTests: 'rollback' } }),
    'vitest.config.mjs': `export default { test: { setupFiles: ['redis-test-cluster/setup'], testTimeout: 30000 } };`,
    'setup.mjs': `export { mochaHooks } from 'redis-test-cluster/setup';`,
    'fixture.mjs': `
      import { serverTest } from 'redis-test-cluster/vitest';
      export const base = serverTest({ scope: 'worker', betweenTests: 'rollback' });`,
    'a.test.mjs': file,
    'b.test.mjs': file,
  };
  return { name: `a rollback for each file of ${name}`, needs: [needs], files, command, success: /\b4 pass/ };
}

const IN_ONE_WORKER = [...VITEST, '--no-isolate', '--maxWorkers=1'];

/** What only one runner can do. */
export const runnerSpecificProjects: readonly RunnerProject[] = [
  ...afterTestsProjects,
  ...failedAssertionProjects,
  testLinesProject,
  rollbackInFiles(
    'Mocha with the setup entry',
    'mocha',
    ['node_modules/mocha/bin/mocha.js', '--timeout=30000', '--require=./setup.mjs', '*.test.mjs'],
    `describe('a file', () => {
      before(() => start(currentDeployment()));
      after(() => currentDeployment().primary.command('DEL', 'starts'));
      for (const name of ['one', 'two']) it(name, () => check(currentDeployment()));
    });`,
  ),
  rollbackInFiles(
    'vitest with the setup entry',
    'vitest',
    IN_ONE_WORKER,
    `import { test as base } from 'vitest';
    const test = base.extend({ app: [async ({}, use) => use(await start(currentDeployment())), { scope: 'file' }] });
    for (const name of ['one', 'two']) test(name, ({ app }) => check(currentDeployment()));`,
  ),
  rollbackInFiles(
    'vitest with a worker-scoped fixture',
    'vitest',
    IN_ONE_WORKER,
    `import { base } from './fixture.mjs';
    const test = base.extend({ app: [async ({ server }, use) => use(await start(server)), { scope: 'file' }] });
    for (const name of ['one', 'two']) test(name, ({ app, server }) => check(server));`,
  ),
  {
    name: 'vitest, two projects without isolation',
    needs: ['vitest'],
    files: {
      '7.0.mjs': versionSetup('7.0'),
      '8.6.mjs': versionSetup('8.6'),
      'vitest.config.mjs': `
        const project = (name) => ({
          test: { name, globalSetup: './' + name + '.mjs', env: { WANTED: name }, isolate: false, testTimeout: 30000 },
        });
        export default { test: { projects: [project('7.0'), project('8.6')] } };`,
      'a.test.mjs': stopsWithItsFile,
      'b.test.mjs': stopsWithItsFile,
    },
    command: IN_ONE_WORKER,
    success: /Tests +16 passed/,
  },
  {
    name: 'Jest, with mocked modules and a server that outlives its environment',
    needs: ['jest'],
    files: {
      'late.test.cjs': `
        jest.mock('node:fs');
        jest.mock('node:net');
        test('leaves a server running', async () => {
          let isolated;
          jest.isolateModules(() => { isolated = require('redis-test-cluster'); });
          expect(require('redis-test-cluster').Server).toBe(isolated.Server);
          const server = await isolated.startServer();
          expect(await server.primary.command('MGET', 'key')).toStrictEqual([null]);
          jest.requireActual('node:fs').writeFileSync('port.txt', String(server.port));
        }, 30000);`,
      'teardown.cjs': `
        module.exports = () => new Promise((resolve) => {
          const socket = require('node:net').connect(Number(require('node:fs').readFileSync('port.txt', 'utf8')), '127.0.0.1');
          socket.once('data', (reply) => resolve(console.log('late reply ' + reply), socket.destroy()));
          socket.write('EVAL "return redis.call(ARGV[1], KEYS[1], 1)" 1 key PFADD\\r\\n');
        });`,
    },
    command: [
      ...JEST,
      '--testMatch',
      '**/*.test.cjs',
      '--runInBand',
      '--transform={}',
      '--globalTeardown',
      './teardown.cjs',
    ],
    success: /late reply :1/,
  },
];
