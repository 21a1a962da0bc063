import { basename, dirname } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { needs, program } from './needs.js';
import { expectedFailures, skippedLine } from './skipped-reporter.js';

const absent = program('no-such-program');

afterEach(() => vi.unstubAllEnvs());

it('runs a test whose program is on the PATH', () => {
  vi.stubEnv('PATH', dirname(process.execPath));
  const node = program('no-such-program', basename(process.execPath, '.exe'));
  expect(node.path).toBe(process.execPath);
  expect(needs(node)).not.toHaveProperty('skip');
});

it.each(['', 'chromium', 'all,-no-such-program'])(
  'needs() skips a test whose program is missing, even in CI, if REDIS_TEST_CLUSTER_REQUIRE is %j',
  (required) => {
    vi.stubEnv('CI', 'true');
    vi.stubEnv('REDIS_TEST_CLUSTER_REQUIRE', required);
    expect(needs(absent)).toMatchObject({ skip: true, meta: { missing: [absent] } });
  },
);

it.each(['all', 'chromium,no-such-program'])(
  'needs() throws for a missing program if REDIS_TEST_CLUSTER_REQUIRE is %j',
  (required) => {
    vi.stubEnv('REDIS_TEST_CLUSTER_REQUIRE', required);
    expect(() => needs(absent)).toThrow('no-such-program is missing');
  },
);

it('the reporter prints the number of all skipped tests in one line', () => {
  expect(skippedLine({ missing: [[absent], [absent]], slow: 3, other: 1 }, ['test:slow'])).toBe(
    'Skipped 6: 3 slow; 2 without no-such-program (install what is missing); 1 filtered out or not applicable here. "npm run test:all" also runs test:slow.',
  );
});

it('the reporter explains the expected failures, if there are any', () => {
  expect([0, 1, 40].map(expectedFailures)).toEqual([
    '',
    ' The expected failure provokes an error on purpose, to check what a failing test gets.',
    ' The 40 expected failures provoke errors on purpose, to check what a failing test gets.',
  ]);
});
