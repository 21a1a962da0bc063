/** The worker of an unsupported vitest lacks fields that the adapter reads. Its user has to get the warning all the same. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { findRunner } from '../../src/runners/runners.js';

test.each([
  ['0.14.2', {}],
  ['0.34.6', { sequence: { hooks: 'parallel' } }],
  ['0.34.6', { sequence: { hooks: 'parallel' }, isolate: false }],
])('the setup entry warns that vitest %s with %j is too old', (version, config) => {
  const root = mkdtempSync(join(tmpdir(), 'old-vitest-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'node_modules/vitest'), { recursive: true });
  writeFileSync(join(root, 'node_modules/vitest/package.json'), JSON.stringify({ version }));

  let runner: unknown;
  vi.stubGlobal('__vitest_worker__', {
    config: { root, ...config },
    ctx: {},
    filepath: join(root, 'a.test.js'),
  });
  try {
    runner = findRunner(undefined, { beforeAll: [], beforeEach: [], afterAll: [] }, () => false);
  } finally {
    vi.unstubAllGlobals();
  }
  expect(runner).toMatchObject({ warning: expect.stringContaining(`vitest ${version} is not supported`) });
});
