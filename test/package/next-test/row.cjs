// @ts-nocheck: it runs in a project that has the installed package.
// biome-ignore-all lint/correctness/useImportExtensions: these files run unbuilt, as CommonJS.
/** One row of the table: each test checks the application, and then leaves the next test something to cope with. */
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { startApp } = require('./app.cjs');

const isCluster = (nodes) => 'nodeForKey' in nodes;
const ownerOf = (nodes) => (isCluster(nodes) ? nodes.nodeForKey('visits') : nodes.primary);
const failover = (nodes, options) => nodes.failover(...(isCluster(nodes) ? [ownerOf(nodes)] : []), options);
let entries = 0;

async function addEntry(app) {
  const name = `entry${entries++}`;
  await Promise.all([once(app, `read ${name}`), app.send('XADD', 'events', '*', 'name', name)]);
}

const DISTURBANCES = {
  'a plain test': () => undefined,
  'an hour has passed': async (nodes, app) => {
    await nodes.advance('1h');
    await addEntry(app);
  },
  'a graceful failover': (nodes) => failover(nodes, {}),
  'a crash and its failover': (nodes) => failover(nodes, { mode: 'crash' }),
  'a write has waited for a dead node': async (nodes, app) => {
    await ownerOf(nodes).kill();
    app.send('INCR', 'visits').catch(() => undefined);
    await nodes.advance(50);
  },
  'all nodes were down': async (nodes) => {
    for (const node of nodes.nodes) await node.kill();
    // The subscriber of an ioredis Cluster retries without a pause, so each second costs one of CPU time.
    await nodes.advance(isCluster(nodes) ? 500 : '30s');
  },
};

/** @param define declares a test, whose function takes the nodes and the application. */
function defineRow(define, { keepsKeys = false } = {}) {
  const causes = ['the start', ...Object.keys(DISTURBANCES)];
  let endedAtMs = 0;
  for (const [index, cause] of causes.entries())
    define(`works after ${cause}`, async (nodes, app) => {
      assert.ok(Date.now() >= endedAtMs, 'the clock has gone back');
      // Through the handle, so that it cannot wait behind the reconnect of a client.
      const heard = once(app, `heard ${cause}`);
      await ownerOf(nodes).command('PUBLISH', 'news', cause);
      if (keepsKeys) assert.equal(await ownerOf(nodes).command('DEL', 'visits'), Math.min(index, 1));
      assert.equal(await app.send('INCR', 'visits'), 1);
      await Promise.all([heard, addEntry(app)]);
      assert.equal(await app.send('GET', 'visits'), '1');
      await nodes.waitFor('in-sync');
      await DISTURBANCES[causes[index + 1]]?.(nodes, app);
      endedAtMs = Date.now();
    });
}

/** The same with the global hooks of vitest or Jest. */
function describeRow(title, useNodes, topology, library, options) {
  const { afterAll, beforeAll, describe, it } = globalThis;
  describe(`${title}, ${topology}, ${library}`, () => {
    const nodes = useNodes();
    let app;
    beforeAll(async () => {
      app = await startApp(nodes, topology, library);
    });
    afterAll(() => app.stop());
    defineRow((name, test) => it(name, () => test(nodes, app)), options);
  });
}

module.exports = { defineRow, describeRow, startApp };
