// @ts-nocheck: it runs in a project that has the installed package.
// biome-ignore-all lint/correctness/useImportExtensions: these files run unbuilt, as CommonJS.
/** Each test that is named "times out" must fail, and the one after it must not notice. */
const assert = require('node:assert/strict');
const { useCluster, useServer, useSharedServer } = require('redis-test-cluster/hooks');
const { after, ask, before, describe, hooks, it, itWithin } = require('./runner.cjs');

const TIMEOUT_MS = 40;
const START_MS = Date.UTC(2030, 0, 1);
const LONG = { timeout: '1000d' };
const never = () => false;

/** @param waits by name: functions that never end. @param check what the next test expects. */
function timeOutInEach(waits, check) {
  for (const [name, wait] of Object.entries(waits)) {
    let ended;
    let onNextTest;
    // Virtual time begins after some turns of the event loop, and the explanation must show it.
    itWithin(name === 'inVirtualTime()' ? 10 * TIMEOUT_MS : TIMEOUT_MS, `times out in ${name}`, () => {
      ended = wait(
        new Promise((resolve) => {
          onNextTest = resolve;
        }),
      );
      return ended;
    });
    it(`finds nothing left of ${name}`, async () => {
      onNextTest();
      await assert.rejects(ended, { code: 'CANCELLED' });
      await check();
    });
  }
}

describe('a cluster', () => {
  const cluster = useCluster({ masters: 3, replicas: 1, clock: 'manual', startTime: START_MS }, hooks);
  const master = () => cluster.nodeForKey('cart');
  let keepAlive;

  before(async () => {
    // node:test gives up when nothing holds the process.
    keepAlive = setInterval(never, 1000);
    await cluster.inVirtualTime(never);
  });
  after(() => clearInterval(keepAlive));

  timeOutInEach(
    {
      'advance()': () => cluster.advance('1000d', { skipIdle: false }),
      'advanceTo()': () => cluster.advanceTo(START_MS + 1e11, { skipIdle: false }),
      'next()': async () => {
        for (;;) await cluster.next();
      },
      'waitFor()': () => cluster.waitFor(never, LONG),
      'runUntil()': () => cluster.runUntil(() => new Promise(() => undefined)),
      'when()': () => cluster.when(never, LONG),
      'whenCommand()': () => cluster.whenCommand('INCR', LONG),
      'whenBlocked()': () => cluster.whenBlocked('jobs', LONG),
      'whenHit()': () => cluster.inject({ error: 'ERR injected' }, { command: 'INCR' }).whenHit(1, LONG),
      'command()': () => master().command('BLPOP', '{cart}:jobs', 0),
      'failover()': () => cluster.failover(master(), { mode: 'crash', after: { commands: 2 } }),
      'rollingReplace()': () => cluster.rollingReplace({ onStep: () => new Promise(() => undefined) }),
      'inVirtualTime()': () => cluster.inVirtualTime(() => cluster.waitFor(never, LONG), LONG),
      'its own code, which then goes on': async (nextTest) => {
        await nextTest;
        await master().kill();
      },
    },
    async () => {
      for (const count of [1, 2, 3]) assert.equal(await ask(master(), 'INCR cart'), `:${count}\r\n`);
      assert.equal(await master().command('GET', 'cart'), '3');
      assert.deepEqual(
        cluster.nodes.map(({ state }) => state).join(),
        'running,running,running,running,running,running',
      );
      assert.equal(cluster.now(), START_MS);
      await cluster.advance('1s');
      assert.equal(cluster.now(), START_MS + 1000);
    },
  );
});

describe('a shared server', () => {
  const server = useSharedServer(hooks);

  timeOutInEach(
    {
      'a shared waitFor()': () => server.waitFor(never, LONG),
      'a shared whenCommand()': () => server.whenCommand('INCR', LONG),
      'a shared command()': () => server.primary.command('BLPOP', 'jobs', 0),
    },
    async () => {
      assert.equal(await server.primary.command('INCR', 'cart'), 1);
      assert.ok(Math.abs((await server.now()) - Date.now()) < 10_000);
    },
  );
});

describe('a server that is not reset', () => {
  const server = useServer({ betweenTests: 'nothing' }, hooks);
  let ofSuite;
  let ofTest;

  before(() => {
    ofSuite = server.whenCommand('INCR', LONG);
    // Nobody awaits these, not even through the async function.
    void server.when(never, LONG);
    void (async () => await server.when(never, LONG))();
  });

  it('leaves a wait behind', () => {
    ofTest = server.whenCommand('INCR', LONG);
    void (async () => await server.when(never, LONG))();
  });

  it("keeps the suite's pending wait, and not that of the previous test", async () => {
    await ask(server, 'INCR cart');
    assert.equal((await ofSuite).length, 1);
    await assert.rejects(ofTest, {
      message: 'whenCommand(): cancelled, because the test that started it has ended',
    });
  });
});
