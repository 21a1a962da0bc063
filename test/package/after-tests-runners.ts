/** Projects that check what a test, a suite or a file leaves for the next one, where that needs a separate process. */
import { JEST, type RunnerProject, VITEST } from './runners.js';

const failedAfterAll: RunnerProject = {
  name: 'vitest, with afterAll hooks that throw',
  needs: ['vitest'],
  files: Object.fromEntries(
    ['a.test.mjs', 'b.test.mjs'].map((name) => [
      name,
      `import { serverTest, useServer } from 'redis-test-cluster/vitest';
      import { afterAll, beforeAll, describe, expect, test } from 'vitest';
      const nodes = (globalThis.nodes ??= []);
      const startMs = Date.now();
      const fail = () => { throw new Error('Connection is closed.'); };
      afterAll(fail);
      describe('with a hook', () => {
        const server = useServer({ virtualTime: true });
        afterAll(fail);
        test('skips a day', () => nodes.push(server.primary) && server.advance('1d'));
      });
      describe('whose start has failed too', () => {
        const server = useServer({ virtualTime: true });
        beforeAll(() => nodes.push(server.primary) && fail());
        afterAll(fail);
        test('is skipped', fail);
      });
      test('finds no earlier server, and the real date', () => {
        expect(nodes.filter(({ isRunning }) => isRunning).length).toBe(0);
        expect(Date.now() - startMs).toBeLessThan(3_600_000);
      });
      const withApp = serverTest().extend({ app: [({ server }, use) => use(server.primary), { scope: 'file' }] });
      withApp('uses a fixture', ({ app }) => void nodes.push(app));`,
    ]),
  ),
  command: [...VITEST, '--no-isolate', '--maxWorkers=1', '--testTimeout=30000', '--hookTimeout=30000'],
  success: /Tests +6 passed \| 2 skipped/,
  status: 1,
};

const START_MS = Date.UTC(2040, 0, 1, 12);

const rewinding = (betweenTests: string, rewind: boolean): RunnerProject => ({
  name: `the setup entry with ${betweenTests} and rewind: ${rewind}`,
  needs: [],
  files: {
    'package.json': JSON.stringify({
      redisTestCluster: { servers: [{ startTime: START_MS }, { startTime: START_MS }], betweenTests, rewind },
    }),
    'a.test.mjs': `
      import assert from 'node:assert/strict';
      import { test } from 'node:test';
      import { setTimeout as sleep } from 'node:timers/promises';
      import { currentDeployment } from 'redis-test-cluster';
      const servers = [0, 1].map((index) => currentDeployment('server', index));
      for (const earlier of [0, 1, 2])
        test('skips a day', async () => {
          await sleep(1000);
          const days = [Date, ...servers].map((clock) => Math.round((clock.now() - ${START_MS}) / 86_400_000));
          assert.deepEqual(days, Array(3).fill(${rewind} ? 0 : earlier));
          await servers[0].advance('1d');
        });`,
  },
  command: ['--import', 'redis-test-cluster/setup', '--test', '--test-reporter=tap', 'a.test.mjs'],
  success: /# pass 3\b/,
});

const LEAVES_A_CLIENT = `
  const net = require('node:net');
  const { once } = require('node:events');
  const { currentDeployment } = require('redis-test-cluster');
  test('leaves a client open', async () => {
    const nodes = currentDeployment();
    const socket = net.connect(nodes.kit.nodes.nodeForKey('jobs').port, '127.0.0.1').unref();
    await once(socket, 'connect');
    left.push({ nodes, socket });
  });`;

const finishedFiles = (topology: string): RunnerProject => ({
  name: `Jest, whose finished file has a ${topology} that answers without heartbeats`,
  needs: ['jest'],
  files: {
    'package.json': JSON.stringify({ redisTestCluster: { [topology]: {} } }),
    'jest.config.js': `module.exports = require('redis-test-cluster/config')
      .withRedisTestCluster({ globalSetup: './setup.cjs', globalTeardown: './teardown.cjs' });`,
    'setup.cjs': `module.exports = () => { require('node:os').constants.left = []; };`,
    ...Object.fromEntries(
      ['a.test.js', 'b.test.js'].map((name) => [
        name,
        `const { left } = require('node:os').constants; ${LEAVES_A_CLIENT}`,
      ]),
    ),
    'teardown.cjs': `
      module.exports = async () => {
        const [{ nodes, socket }] = require('node:os').constants.left;
        socket.ref().write('BLPOP jobs 0.01\\r\\n');
        const [reply] = await require('node:events').once(socket, 'data');
        let messages = 0;
        nodes.kit.network.addFrameListener(() => Boolean(++messages));
        await nodes.advance('20s');
        console.log('reply', String(reply).trim(), 'and', messages, 'messages');
      };`,
  },
  command: [...JEST, '--runInBand', '--transform={}', '--testTimeout=30000', '--forceExit'],
  success: /reply \*-1 and 0 messages/,
});

export const afterTestsProjects: readonly RunnerProject[] = [
  failedAfterAll,
  rewinding('reset', true),
  rewinding('rollback', true),
  rewinding('rollback', false),
  finishedFiles('cluster'),
  finishedFiles('sentinel'),
];
