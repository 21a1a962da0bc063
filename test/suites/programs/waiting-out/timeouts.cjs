// @ts-nocheck: it runs in a project that has the installed package.
// Each test and hook has a timeout of 2 s, which is less than what the first tests skip together.
const assert = require('node:assert/strict');
const { execFileSync } = require('node:child_process');
const { setTimeout: sleep } = require('node:timers/promises');

const isNodeTest = globalThis.it === undefined;
const hooks = isNodeTest ? require('node:test') : globalThis;
const { describe, it, before = hooks.beforeAll } = hooks;
const timed = (run) => (isNodeTest ? [{ timeout: 2000 }, run] : [run]);
const skipThreeSeconds = () => {
  for (const number of [1, 2, 3]) it(`sleeps ${number}`, ...timed(() => sleep(1000)));
};

describe('before another program', skipThreeSeconds);
describe('a hook', () => {
  before(
    async () => {
      const startS = Math.floor(Date.now() / 1000);
      assert.ok(Number(execFileSync('date', ['+%s'])) >= startS);
      await new Promise(setImmediate);
    },
    ...(isNodeTest ? [{ timeout: 2000 }] : []),
  );
  skipThreeSeconds();
  it(
    'asks a service',
    ...timed(async () => {
      const startMs = Date.now();
      const dateMs = await (await fetch(process.env.SERVICE_URL)).json();
      assert.ok(dateMs > startMs - 50 && dateMs < Date.now() + 50, `${dateMs - startMs}`);
    }),
  );
  it('hangs', ...timed(() => sleep(4000)));
});
