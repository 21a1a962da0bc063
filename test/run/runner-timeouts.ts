/** For each runner, a test that skips more time than its timeout on purpose, and one that also sleeps beyond it. */
const tests = (declare: string): string => `
  const { connectServer } = require('redis-test-cluster');
  const assert = require('node:assert');
  const within = (timeout, name, run) => ${declare};
  async function skip() {
    const server = await connectServer();
    const startMs = Date.now();
    let fired = 0;
    setTimeout(() => fired++, 60_000);
    await server.advance('31m');
    await server.advance('2d');
    await server.waitFor(() => new Promise((done) => setTimeout(done, 90_000, true)));
    await server.close();
    assert.ok(fired === 1 && Date.now() - startMs > 2 * 86_400_000);
  }
  within(60_000, 'skips', skip);
  within(60_000, 'sleeps', () => skip().then(() => new Promise((done) => setTimeout(done, 61_000))));`;

export const SKIPPING_TESTS = [
  {
    name: 'vitest',
    args: ['vitest/vitest.mjs', 'run', '--globals'],
    code: tests('it(name, run, timeout)'),
    output: /1 failed \| 1 passed.*sleeps\s+Error: Test timed out/s,
  },
  {
    name: 'Jest',
    args: ['jest/bin/jest.js', '-i', '--no-watchman', '--transform={}'],
    code: tests('it(name, run, timeout)'),
    output: /sleeps\s+thrown: "Exceeded timeout.*1 failed, 1 passed/s,
  },
  {
    name: 'Mocha',
    args: ['mocha/bin/mocha.js', 'a.test.js'],
    code: tests('it(name, run).timeout(timeout)'),
    output: /1 passing.*sleeps:\s+Error: Timeout of 60000ms/s,
  },
  {
    name: 'node:test',
    args: ['--test', '--test-reporter=tap', 'a.test.js'],
    code: tests("require('node:test').it(name, { timeout }, run)"),
    output: /^ok 1 - skips.*timed out after 60000ms/ms,
  },
];
