/** A failed assertion on one of our objects shows a diff, and no failure keeps the next test from its reset. */
import { JEST, type RunnerProject, VITEST } from './runners.js';

/** Each assertion, with a line of its diff that shows the received value. */
const ASSERTIONS = [
  ["expect(cluster.masters[0]).toMatchObject({ role: 'replica' })", '"role": "master"'],
  ['expect(cluster.masters[0]).toMatchObject({ slots: [[0, 1]] })', '5460'],
  ["expect(cluster.replicas[0]).toMatchObject({ master: { state: 'paused' } })", '"state": "running"'],
  ['expect(cluster.masters[0]).toEqual(cluster.masters[1])', '"slots": "0-5460"'],
  ["expect({ node: cluster.masters[0] }).toEqual({ node: { role: 'replica' } })", '"role": "master"'],
  ["expect(cluster).toMatchObject({ masters: [{ role: 'replica' }] })", '"role": "master"'],
  ["expect(cluster.inject({ error: 'TRYAGAIN' })).toMatchObject({ hits: 3 })", '"hits": 0'],
  ['expect(cluster.isolate(cluster.masters[0])).toMatchObject({ isActive: false })', '"isActive": true'],
  [
    "expect(await cluster.migrateSlot({ slot: 0, to: cluster.masters[1], pauseAt: 'migrating' })).toMatchObject({ state: 'done' })",
    '"state": "migrating"',
  ],
  ['expect(cluster.counters).toMatchObject({ redirects: { moved: 2 } })', '"moved": 0'],
  ["expect(await started(startCluster)).toMatchObject({ url: 'none' })", '"url": "redis://'],
  ["expect(new Proxy(cluster.masters[0], {})).toMatchObject({ role: 'replica' })", '"role": "master"'],
  ["expect(await started(startServer)).toMatchObject({ url: 'none' })", '"url": "redis://'],
  ["expect(await started(startSentinel)).toMatchObject({ name: 'none' })", '"name": "mymaster"'],
  ["expect(await shared()).toMatchObject({ url: 'none' })", '"url": "redis://'],
  ['expect((await shared()).masters[0]).toMatchObject({ isRunning: false })', '"isRunning": true'],
  ['expect((await shared()).counters).toMatchObject({ topologyRequests: 1 })', '"topologyRequests": Promise'],
  [
    "expect(await (await shared()).inject({ error: 'TRYAGAIN' })).toMatchObject({ hits: 3 })",
    '"hits": Promise',
  ],
] as const;

const TESTS = `
  const cluster = useCluster(3, 1);
  let remote;
  const shared = async () => (remote ??= await connectCluster((await shareCluster(cluster)).address));
  const own = [];
  const started = async (start) => (own.push(await start()), own.at(-1));
  afterAll(() => Promise.all([remote.close(), ...own.map((handle) => handle.stop())]));
  const visit = () => cluster.nodeForKey('visits').command('INCR', 'visits');
  ${ASSERTIONS.map(
    ([assertion], index) => `test('assertion ${index}', async () => { await visit(); ${assertion}; });`,
  ).join('\n')}
  test('begins with empty nodes', async () => expect(await visit()).toBe(1));`;

/** Matches the failures in order, each with a received line before the next failure begins. */
function diffsAfter(heading: string, lines: readonly string[]): string {
  const within = `(?:(?!${heading})[^])*`;
  return lines
    .map((line, index) => `${heading}assertion ${index}\\n${within}\\n *\\+ .*${line}`)
    .join('[^]*?');
}

const LINES = ASSERTIONS.map(([, line]) => line);
const TOTALS = `Tests:? +${ASSERTIONS.length} failed(,| \\|) 1 passed`;

const diffsInVitest: RunnerProject = {
  name: 'vitest, with failed assertions on a cluster, nodes, faults, a migration and counters',
  needs: ['vitest'],
  files: {
    'a.test.mjs': `
      import { connectCluster, shareCluster, startCluster, startSentinel, startServer, useCluster } from 'redis-test-cluster/vitest';
      import { afterAll, expect, test } from 'vitest';
      ${TESTS}`,
  },
  command: [...VITEST, '--testTimeout=30000', '--hookTimeout=30000'],
  success: new RegExp(
    `^(?![^]*(TypeError|_original))(?=[^]*${TOTALS})[^]*${diffsAfter('FAIL +a.test.mjs > ', LINES)}`,
  ),
  status: 1,
};

/** Jest prints no inherited getter of any class, so its diffs need not have the lines of such getters. */
const diffsInJest: RunnerProject = {
  name: 'Jest, with failed assertions on a cluster, nodes, faults, a migration and counters',
  needs: ['jest'],
  files: {
    'a.test.js': `
      const { connectCluster, shareCluster, startCluster, startSentinel, startServer } = require('redis-test-cluster');
      const { useCluster } = require('redis-test-cluster/hooks');
      ${TESTS}`,
  },
  command: [...JEST, '--testTimeout=30000', '--transform={}'],
  success: new RegExp(
    `^(?![^]*TypeError)(?=[^]*${TOTALS})[^]*${diffsAfter(
      '● ',
      LINES.map(() => ''),
    )}`,
  ),
  status: 1,
};

const errorsThatVitestCannotFormat: RunnerProject = {
  name: 'vitest, which throws while it formats a failed assertion on a class with private fields',
  needs: ['vitest'],
  files: {
    'vitest.config.mjs': 'export default { test: { testTimeout: 30_000, hookTimeout: 30_000 } };',
    'a.test.mjs': `
      import { serverTest, startServer, useServer } from 'redis-test-cluster/vitest';
      import * as vitest from 'vitest';
      const { describe, expect, test } = vitest;
      // After such an error, vitest 3 skips the rest of the suite, and never tears down the test's fixtures.
      const isVitest3 = !('TestRunner' in vitest);
      const define = (tests) => (isVitest3 ? describe('alone', tests) : tests());
      class Cart {
        #total = 1;
        get total() { return this.#total; }
      }
      const fail = () => expect(new Cart()).toMatchObject({ total: 2 });
      const seen = [];
      const visit = async ({ primary }) => seen.push(await primary.command('INCR', 'visits'));
      describe('with a hook', () => {
        const server = useServer();
        define(() => test('fails', async () => (await visit(server), fail())));
        define(() => test('fails twice', { retry: 1 }, async () => (await visit(server), fail())));
        test('goes on', () => visit(server));
      });
      describe('with a fixture', () => {
        const withServer = serverTest();
        const servers = new Set();
        define(() => withServer('fails', async ({ server }) => (servers.add(server), await visit(server), fail())));
        withServer('goes on', async ({ server }) => (await visit(server), expect(servers.has(server)).toBe(!isVitest3)));
      });
      describe('with a start function', () => {
        let server;
        define(() => test('fails', async () => ((server = await startServer()), fail())));
        test('has stopped the server', () => expect(server.primary.isRunning).toBe(false));
      });
      test('has found empty nodes each time', () => expect(new Set(seen)).toEqual(new Set([1])));`,
  },
  command: VITEST,
  success: /^(?!.*RedisTestClusterWarning).* 4 passed \(8\)/s,
  status: 1,
};

/** Each failure, with a part of its own text. */
const JEST_FAILURES = [
  ['expect(1).toBe(2)', 'Expected: 2'],
  ["require('node:assert').strictEqual(1, 2)", 'Expected value to strictly be equal to'],
  ["require('node:assert').ok(false, 'the cart is empty')", 'the cart is empty'],
  ["throw new Error('no cart', { cause: new Error('no book') })", 'no cart'],
  ['throw SHARED', 'a shared error'],
  ['throw SHARED', 'a shared error'],
  ["throw 'a text'", 'thrown: "a text"'],
  ['expect.assertions(1)', 'Expected one assertion'],
  ["expect('book').toMatchInlineSnapshot('\"pen\"')", 'Snapshot name'],
  ['await new Promise(() => {})', 'Exceeded timeout of 1 ms'],
] as const;

const notesInJest: RunnerProject = {
  name: 'Jest, which lists each failure once, with its notes',
  needs: ['jest'],
  files: {
    'a.test.js': `
      const server = require('redis-test-cluster/hooks').useServer();
      const SHARED = new Error('a shared error');
      beforeEach(() => server.advance('1s'));
      test('passes', () => {});
      ${JEST_FAILURES.map(
        ([code, text], index) =>
          `test('failure ${index}', async () => { ${code}; }, ${text.includes('timeout') ? 1 : 30_000});`,
      ).join('\n')}`,
  },
  command: [...JEST, '--testTimeout=30000', '--transform={}'],
  success: new RegExp(
    `^[^●]*${JEST_FAILURES.map(([, text], index) => {
      const once = (part: string): string => `(?=[^●]*${part})(?![^●]*${part}[^●]*${part})`;
      return `● failure ${index}\\n(?=[^●]*${text})${once('virtualTime: true')}${once('_SEED=')}[^●]*`;
    }).join('')}$`,
  ),
  status: 1,
};

export const failedAssertionProjects: readonly RunnerProject[] = [
  diffsInVitest,
  diffsInJest,
  notesInJest,
  errorsThatVitestCannotFormat,
];
