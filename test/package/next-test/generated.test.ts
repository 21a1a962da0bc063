/** Does a test find a working application and the promised keys and date, whatever the test before it did? */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import type { JsonTestResults } from 'vitest/reporters';
import { Project } from '../../run/project.js';
import { SEED, SEED_ENV } from '../../support/seed.js';
import { PROGRAM_TIMEOUT_MS } from '../runners.js';
import { drawPlan, SHARED_FILES } from './plans.js';

/** The last four have a client without a connection in an outage, which few seeds draw. */
const SEEDS_OF_CI = `${SEED}-${SEED + 11},49,72,138,173`;

const seeds = (process.env['NEXT_TEST_SEEDS'] ?? SEEDS_OF_CI).split(',').flatMap((range) => {
  if (!/^\d+(-\d+)?$/.test(range))
    throw new Error('NEXT_TEST_SEEDS takes seeds and ranges, such as 7,20-30.');
  const [first = 0, last = first] = range.split('-').map(Number);
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
});
const timeoutMs = PROGRAM_TIMEOUT_MS + 10_000 * seeds.length;
const fileOf = (seed: number): string => `${seed}.test.mjs`;

function filesOf(seed: number): Record<string, string> {
  const plan = drawPlan(seed);
  const { way, topology } = plan;
  const nodes = { replicas: 1, seed };
  const options = JSON.stringify({ ...plan.options, ...(way === 'entry' ? { [topology]: nodes } : nodes) });
  const tests = {
    hook: `withHooks(kit.${topology === 'cluster' ? 'useCluster' : 'useServer'}(${options}), plan);`,
    fixture: `withFixtures(kit.${topology}Test(${options}), plan);`,
    entry: 'withHooks(kit.currentDeployment(), plan);',
  };
  return {
    [fileOf(seed)]: `
      import * as kit from 'redis-test-cluster/vitest';
      import { withFixtures, withHooks } from './tests.cjs';
      const plan = ${JSON.stringify(plan)};
      ${tests[way]}`,
    ...(way === 'entry' && { [`${fileOf(seed)}.json`]: options }),
  };
}

const SETUP = `
  import { readFileSync } from 'node:fs';
  import { setUpTests } from 'redis-test-cluster/hooks';
  await setUpTests(JSON.parse(readFileSync(expect.getState().testPath + '.json', 'utf8')));`;

/** Loading the clients takes longer than most files, so those without the setup entry share processes. */
const projects = [false, true].map((isEntry) => ({
  test: {
    include: seeds.filter((seed) => (drawPlan(seed).way === 'entry') === isEntry).map(fileOf),
    setupFiles: isEntry ? ['./setup.mjs'] : [],
    isolate: isEntry,
    globals: true,
    // During a failover, a busy ioredis Cluster spends seconds of CPU time on rebuilding its slot map.
    testTimeout: 120_000,
    hookTimeout: 30_000,
  },
}));

const project = new Project();
let run: JsonTestResults & { readonly output: string };

beforeAll(async () => {
  const cwd = mkdtempSync(project.path('generated'));
  const files: Record<string, string> = Object.assign(
    { 'setup.mjs': SETUP, 'vitest.config.mjs': `export default ${JSON.stringify({ test: { projects } })};` },
    SHARED_FILES,
    ...seeds.map(filesOf),
  );
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^(REDIS|VITEST)/.test(name)),
  );
  const flags = ['--maxWorkers=2', '--reporter=dot', '--reporter=json', '--outputFile=results.json'];
  const vitest = spawn(process.execPath, [project.path('vitest/vitest.mjs'), 'run', ...flags], {
    cwd,
    env: { ...env, ...SEED_ENV, NO_COLOR: '1' },
    stdio: ['ignore', 'ignore', 'pipe'],
    timeout: timeoutMs,
  });
  const [chunks] = await Promise.all([vitest.stderr.setEncoding('utf8').toArray(), once(vitest, 'close')]);
  run = { ...JSON.parse(readFileSync(join(cwd, 'results.json'), 'utf8')), output: chunks.join('') };
}, timeoutMs);

it.each(seeds)('one application lives through the file of seed %i', (seed) => {
  const plan = drawPlan(seed);
  const file = run.testResults.find(({ name }) => basename(name) === fileOf(seed));
  const problems = [
    ...(file?.assertionResults ?? []).flatMap(({ title, failureMessages }) =>
      (failureMessages ?? []).map((message) => `${title}: ${message.split(/\n +at /)[0]}`),
    ),
    file?.message,
  ].filter(Boolean);
  if (problems.length > 0) expect.fail([...problems, JSON.stringify(plan)].join('\n'));
  expect(file?.assertionResults.map(({ status }) => status)).toEqual(plan.tests.map(() => 'passed'));
});

it('no generated file has an unhandled error', () => {
  expect(/Unhandled Errors.*/s.exec(run.output)?.[0]).toBeUndefined();
});
