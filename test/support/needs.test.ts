import { basename, dirname } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { needs, program } from './needs.js';
import { skippedLine } from './skipped-reporter.js';

const absent = program('no-such-program');

afterEach(() => vi.unstubAllEnvs());

it('runs a test whose program is on the PATH', () => {
  vi.stubEnv('PATH', dirname(process.execPath));
  const node = program('no-such-program', basename(process.execPath, '.exe'));
  expect(node.path).toBe(process.execPath);
  expect(needs(node)).not.toHaveProperty('skip');
});

it.each(['', 'chromium', 'all,-no-such-program'])('skips, also in CI, when %j is required', (required) => {
  vi.stubEnv('CI', 'true');
  vi.stubEnv('REDIS_TEST_CLUSTER_REQUIRE', required);
  expect(needs(absent)).toMatchObject({ skip: true, meta: { missing: [absent] } });
});

it.each(['all', 'chromium,no-such-program'])('fails when %j is required', (required) => {
  vi.stubEnv('REDIS_TEST_CLUSTER_REQUIRE', required);
  expect(() => needs(absent)).toThrow('no-such-program is missing');
});

it('reports what was skipped in one line', () => {
  expect(skippedLine([[absent], [absent]], ['test:slow'])).toBe(
    'Skipped 2 tests that need no-such-program: install what is missing, then run again. "npm run test:all" also runs test:slow.',
  );
});
