/**
 * The table of the warnings about a test that passes without its failure. Each row makes a mistake, checks the
 * warning, and follows each remedy. Every case is a file of its own, because a file gets each warning only once.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { Project } from '../run/project.js';
import { SEED_ENV } from '../support/seed.js';

const project = new Project();

interface Row {
  readonly name: string;
  readonly warning?: RegExp;
  /** The error with which the mistake fails its file. */
  readonly error?: RegExp;
  readonly mistake: string;
  /** The same file after each remedy that the warning offers. Its test asserts that the remedy has worked. */
  readonly remedies: Readonly<Record<string, string>>;
  /** Similar files that are correct. */
  readonly nearMisses: Readonly<Record<string, string>>;
}

const HEADER = `import { Cluster } from 'ioredis';
  import { useCluster, useSentinel } from 'redis-test-cluster/vitest';
  import { beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
  function get(cluster, key) {
    const redis = new Cluster(cluster.seeds);
    onTestFinished(() => redis.disconnect());
    return redis.get(key);
  }
  const otherMaster = (cluster, key) => cluster.masters.find((node) => node !== cluster.nodeForKey(key));
`;

const inTest = (body: string) => `const cluster = useCluster(3, 1); test('runs', async () => { ${body} });`;
const fail = (filter: string, on = 'cluster') =>
  `const fault = ${on}.inject({ error: 'ERR no' }, ${filter});`;
const GET = "await get(cluster, 'user:7');";
const FAILING_GET = "await expect(get(cluster, 'user:7')).rejects.toThrow('ERR no');";

const inHook = (hook: string, change: string, check = '', use = 'useCluster(3, 1)') =>
  `const cluster = ${use}; ${hook}(async () => { ${change} }); test.each([1, 2])('runs', async () => { ${check} });`;
const MOVE = 'await cluster.migrateSlot({ slot: 7, to: cluster.masters[1] });';
const PAUSED_MOVE = "await cluster.migrateSlot({ slot: 7, to: cluster.masters[1], pauseAt: 'migrating' });";
const PAUSED_ATOMIC =
  "await cluster.migrateSlot({ slot: 7, to: cluster.masters[1], how: 'atomic', pauseAt: 'handoff' });";
const REDIS_8 = "useCluster(3, 1, { version: '8.6' })";
const ADD = 'await cluster.addNode();';
const REMOVE = 'await cluster.removeNode(cluster.replicas[0]);';
const countNodes = (count: number) => `expect(cluster.nodes).toHaveLength(${count});`;
const undone = (layout: string, lines: string) =>
  new RegExp(
    `Set it up in beforeEach, which runs after the reset\\.${layout}\\nundone in .*\\n {2}${lines}\\n(?! )`,
  );
const withLayout = (layout: string, check: string) =>
  inHook('beforeAll', '', check, `useCluster({ layout: ${layout} })`);
const SLOT_7_MOVED =
  '[{ slots: [[0, 6], [8, 5460]] }, { slots: [[7, 7], [5461, 10922]] }, { slots: [[10923, 16383]] }]';
const LAYOUT = ' .* use the option layout\\.';

const ROWS: readonly Row[] = [
  {
    name: 'a filter that no command matches',
    error:
      /on key user:\*", injected at .*\.test\.mjs:10:\d+\n.*\n +GET 'user:7' to .*\n(?: .*\n)*Correct the filter .* assert that the fault's hits is 0/,
    mistake: inTest(`${fail("{ key: 'user:*' }")} ${GET}`),
    remedies: {
      'the corrected filter': inTest(`${fail('{ key: /^user:/ }')} ${FAILING_GET}`),
      'an assertion on hits': inTest(`${fail("{ key: 'user:*' }")} ${GET} expect(fault.hits).toBe(0);`),
    },
    nearMisses: {
      'a fault of beforeEach that only the second test meets': `const cluster = useCluster(3, 1);
        beforeEach(() => { ${fail("{ key: 'user:7' }")} });
        test('first', () => get(cluster, 'cart'));
        test('second', async () => { ${FAILING_GET} });`,
    },
  },
  {
    name: 'a fault on a node that gets no such command',
    error:
      /GET at (\S+)", injected .*\n.*\n +GET 'user:7' to (?!\1).*\n(?: .*\n)*Correct the filter or the node/,
    mistake: inTest(`${fail("{ command: 'GET' }", "otherMaster(cluster, 'user:7')")} ${GET}`),
    remedies: {
      'the right node': inTest(
        `${fail("{ command: 'GET' }", "cluster.nodeForKey('user:7')")} ${FAILING_GET}`,
      ),
    },
    nearMisses: {
      'a loop over the masters': inTest(
        `for (const node of cluster.masters) { ${fail("{ command: 'GET' }", 'node')} } ${FAILING_GET}`,
      ),
    },
  },
  {
    name: 'a fault of beforeAll',
    error: /no command has matched this fault/,
    warning: undone('', 'the fault "replies ERR no: GET"'),
    mistake: inHook('beforeAll', fail("{ command: 'GET' }"), GET),
    remedies: { beforeEach: inHook('beforeEach', fail("{ command: 'GET' }"), FAILING_GET) },
    nearMisses: {},
  },
  {
    name: 'a migration that beforeAll has paused',
    warning: undone('', 'slot 7 was being migrated'),
    mistake: inHook('beforeAll', PAUSED_MOVE),
    remedies: {
      beforeEach: inHook(
        'beforeEach',
        PAUSED_MOVE,
        "expect(await cluster.masters[0].command('CLUSTER', 'NODES')).toContain('[7->-');",
      ),
    },
    nearMisses: {
      'a migration that an earlier test has left open': `${inTest(PAUSED_MOVE)}
        describe('later', () => { beforeAll(() => {}); test('runs', () => {}); });`,
    },
  },
  {
    name: 'a migration that beforeAll has paused, after a test that has left the same one open',
    warning: undone('', 'slot 7 was being migrated'),
    mistake: `${inTest(PAUSED_MOVE)}
      describe('later', () => { beforeAll(async () => { ${PAUSED_MOVE} }); test('runs', () => {}); });`,
    remedies: {},
    nearMisses: {},
  },
  {
    name: 'an atomic migration that beforeAll has paused',
    warning: undone('', '(?:\\s*\\S+ was in an atomic slot migration){2}'),
    mistake: inHook('beforeAll', PAUSED_ATOMIC, '', REDIS_8),
    remedies: {
      beforeEach: inHook(
        'beforeEach',
        PAUSED_ATOMIC,
        "expect(await cluster.masters[0].command('CLUSTER', 'INFO')).toContain('migration_active_tasks:1');",
        REDIS_8,
      ),
    },
    nearMisses: {
      'one that an earlier test has left paused': `const cluster = ${REDIS_8};
        test('runs', async () => { ${PAUSED_ATOMIC} });
        describe('later', () => { beforeAll(() => cluster.advance('5s')); test('runs', () => {}); });`,
      'one that the hook has finished and reversed': inHook(
        'beforeAll',
        "for (const to of cluster.masters.slice(0, 2).reverse()) await cluster.migrateSlot({ slot: 7, to, how: 'atomic' });",
        '',
        REDIS_8,
      ),
    },
  },
  {
    name: 'a slot that beforeAll has moved',
    warning: undone(LAYOUT, 'slot 7 was moved to \\S+'),
    mistake: inHook('beforeAll', MOVE),
    remedies: {
      beforeEach: inHook('beforeEach', MOVE, 'expect(cluster.nodeForSlot(7)).toBe(cluster.masters[1]);'),
      layout: withLayout(SLOT_7_MOVED, 'expect(cluster.nodeForSlot(7)).toBe(cluster.masters[1]);'),
    },
    nearMisses: {
      'a slot that the hook moves back': inHook(
        'beforeAll',
        `const [to] = cluster.masters; ${MOVE} await cluster.migrateSlot({ slot: 7, to });`,
      ),
      'a failover': inHook('beforeAll', 'await cluster.failover(cluster.masters[0]);'),
      'a failover in an uneven layout': inHook(
        'beforeAll',
        'await cluster.failover(cluster.masters[1]);',
        '',
        `useCluster({ layout: ${SLOT_7_MOVED} })`,
      ),
      'a failover after an earlier test has moved a slot': `${inTest(MOVE)}
        describe('later', () => {
          beforeAll(async () => { await cluster.failover(cluster.nodeForSlot(7)); });
          test('runs', () => {});
        });`,
    },
  },
  {
    name: 'a node that beforeAll has added',
    warning: undone(LAYOUT, '1 node was added\\n {2}slots \\d.* were moved to an added node'),
    mistake: inHook('beforeAll', 'await cluster.reshard({ to: await cluster.addNode(), slots: 6 });'),
    remedies: {
      beforeEach: inHook('beforeEach', ADD, countNodes(7)),
      layout: withLayout('[{}, {}, {}, { replicas: 0 }]', countNodes(7)),
    },
    nearMisses: {
      'a node that the hook removes again': inHook(
        'beforeAll',
        'await cluster.removeNode(await cluster.addNode());',
      ),
    },
  },
  {
    name: 'a node that beforeAll has removed',
    warning: undone(LAYOUT, '\\S+ was removed'),
    mistake: inHook('beforeAll', REMOVE),
    remedies: {
      beforeEach: inHook('beforeEach', REMOVE, countNodes(5)),
      layout: withLayout('[{ replicas: 0 }, {}, {}]', countNodes(5)),
    },
    nearMisses: {},
  },
  {
    name: 'a node that beforeAll has added to a Sentinel group, which has no layout',
    warning: undone('', '1 node was added'),
    mistake: inHook('beforeAll', ADD, '', 'useSentinel({ replicas: 1 })'),
    remedies: { beforeEach: inHook('beforeEach', ADD, countNodes(3), 'useSentinel({ replicas: 1 })') },
    nearMisses: {},
  },
];

const sources = ROWS.flatMap(({ mistake, remedies, nearMisses }) => [
  mistake,
  ...Object.values({ ...remedies, ...nearMisses }),
]);
const fileOf = (source: string) => `case-${sources.indexOf(source)}.test.mjs`;
let warnings: string[] = [];
let results: { name: string; status: string; message: string }[] = [];
const reportsOf = (source: string) => [
  ...warnings.filter((text) => text.includes(fileOf(source))),
  ...results
    .filter(({ name, status }) => name.endsWith(fileOf(source)) && status !== 'passed')
    .map(({ message }) => message),
];

beforeAll(() => {
  const cwd = mkdtempSync(project.path('warnings-'));
  for (const source of sources) writeFileSync(join(cwd, fileOf(source)), HEADER + source);
  const inherited = Object.entries(process.env).filter(([name]) => !/^(REDIS|VITEST|GITHUB)/.test(name));
  const flags = [
    '--no-isolate',
    '--maxWorkers=1',
    '--testTimeout=60000',
    '--hookTimeout=60000',
    '--reporter=json',
    '--outputFile=results.json',
  ];
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [project.path('vitest/vitest.mjs'), 'run', ...flags],
    {
      cwd,
      env: { ...Object.fromEntries(inherited), ...SEED_ENV, NO_COLOR: '1' },
      encoding: 'utf8',
      timeout: 280_000,
    },
  );
  expect(status, stdout + stderr).toBe(1);
  results = JSON.parse(readFileSync(join(cwd, 'results.json'), 'utf8')).testResults;
  expect(results).toHaveLength(sources.length);
  warnings = stderr.split('RedisTestClusterWarning: ').slice(1);
}, 300_000);

describe.each(ROWS)('$name', ({ warning, error, mistake, remedies, nearMisses }) => {
  it('a test with this mistake gets its warning or error', () =>
    expect(reportsOf(mistake)).toEqual(
      [warning ?? [], error ?? []].flat().map((text) => expect.stringMatching(text)),
    ));
  for (const [name, source] of Object.entries(remedies))
    it(`gets no warning with ${name}`, () => expect(reportsOf(source)).toEqual([]));
  for (const [name, source] of Object.entries(nearMisses))
    it(`gets no warning for the similar, correct case: ${name}`, () => expect(reportsOf(source)).toEqual([]));
});
