// @ts-nocheck: it runs in a project that has the installed package.
/** What differs between vitest (with globals), Jest, Mocha, node:test and Bun. The scenario files use only this. */
// biome-ignore-all lint/correctness/noUndeclaredVariables: the runners define `jest`, `vi` and `it`.
const { Socket } = require('node:net');

const isBun = 'bun' in process.versions;
const isJest = isBun || typeof jest !== 'undefined';
const isVitest = typeof vi !== 'undefined';
const isNodeTest = !isBun && typeof it === 'undefined';
const isMocha = !(isJest || isVitest || isNodeTest);
const hooks = isNodeTest || isBun ? require(isBun ? 'bun:test' : 'node:test') : globalThis;

function resetModules() {
  if (isJest) return jest.resetModules();
  if (isVitest) vi.resetModules();
  for (const path of Object.keys(require.cache))
    if (path.includes('redis-test-cluster')) delete require.cache[path];
}

/** Declares a suite whose tests overlap. Mocha has no such mode and runs them in order. */
function concurrently(name, declare) {
  const all = () => declare(hooks.it.concurrent ?? hooks.it);
  if (isNodeTest) hooks.describe(name, { concurrency: true }, all);
  else hooks.describe(name, all);
}

/** Declares a test with a timeout of its own. */
function itWithin(timeoutMs, name, test) {
  if (isNodeTest) hooks.it(name, { timeout: timeoutMs }, test);
  else if (isMocha) hooks.it(name, test).timeout(timeoutMs);
  else hooks.it(name, test, timeoutMs);
}

/** Sends a command through a socket and returns the raw reply. */
function ask({ host, port }, line) {
  return new Promise((resolve, reject) => {
    const socket = new Socket().once('error', reject).connect(port, host);
    socket.once('data', (data) => resolve(String(data), socket.destroy())).write(`${line}\r\n`);
  });
}

module.exports = {
  hooks,
  // Mocha replaces its globals for each file.
  describe: (...args) => hooks.describe(...args),
  it: (...args) => hooks.it(...args),
  before: (run) => (hooks.beforeAll ?? hooks.before)(run),
  after: (run) => (hooks.afterAll ?? hooks.after)(run),
  isNodeTest,
  isMocha,
  itWithin,
  resetModules,
  concurrently,
  ask,
};
