// @ts-nocheck: it runs in a project that has the installed package.
// biome-ignore-all lint/correctness/useImportExtensions: these files run unbuilt, as CommonJS.
/** The tests of a plan. Each checks what it finds, and then leaves the next one something to cope with. */
const assert = require('node:assert/strict');
const { once } = require('node:events');
const { startApp } = require('./app.cjs');

const GIVE_UP_MS = 15_000;

const isCluster = (nodes) => 'nodeForKey' in nodes;
const ownerOf = (nodes, key) => (isCluster(nodes) ? nodes.nodeForKey(key) : nodes.primary);
const failover = (nodes, owner, options) => nodes.failover(...(isCluster(nodes) ? [owner] : []), options);

async function killAll(nodes) {
  for (const node of nodes.nodes) await node.kill();
}

const DISTURBANCES = {
  nothing: () => undefined,
  'an hour': (nodes) => nodes.advance('1h'),
  'a graceful failover': (nodes, owner) => failover(nodes, owner, {}),
  'a crash and its failover': (nodes, owner) => failover(nodes, owner, { mode: 'crash' }),
  'a dead master': (_nodes, owner) => owner.kill(),
  'a frozen master': (_nodes, owner) => owner.pause(),
  'a blackhole': (_nodes, owner) => owner.blackhole(),
  'an outage': killAll,
  'a long outage': async (nodes) => {
    await killAll(nodes);
    // The subscriber of an ioredis Cluster retries without a pause, so each second costs one of CPU time.
    await nodes.advance(isCluster(nodes) ? 500 : '30s');
  },
  'a moved slot': (nodes, owner, key) =>
    nodes.migrateSlot({ key, to: nodes.masters.find((node) => node !== owner) }),
};

/** Fails if the promise takes too long. Unlike the runner's timeout, the error says what was missing. */
function orFail(promise, problem) {
  let timer;
  const limit = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new Error(problem)), GIVE_UP_MS);
  });
  return Promise.race([promise, limit]).finally(() => clearTimeout(timer));
}

/** The checks go through the handle where they can, so that they neither connect a client nor wait for its reconnect. */
class FileUnderTest {
  #nodes;
  #plan;
  #app;
  #entries = 0;
  /** What the latest test has left: `{ key, write, endedAtMs }`. */
  #previous = {};

  async start(nodes, plan) {
    this.#nodes = nodes;
    this.#plan = plan;
    if (plan.options.betweenTests === 'rollback')
      await this.#command('SET', 'settings', 'of the start', 'EX', 1800);
    this.#app = await startApp(nodes, plan);
  }

  async runTest({ key, usesClient, disturbance, writes, skipsAnHour }) {
    const [nodes, app, previous] = [this.#nodes, this.#app, this.#previous];
    this.#previous = { key };
    await this.#checkDate(previous);
    if (this.#plan.subscribes) await this.#checkSubscriber();
    await orFail(previous.write, 'the write of the previous test never ends');
    await this.#checkKeys(previous);
    if (this.#plan.reads) await this.#checkReader();
    assert.equal(
      await orFail(
        usesClient ? app.send('INCR', key) : this.#command('INCR', key),
        'the client gets no reply',
      ),
      1,
    );
    await nodes.waitFor('in-sync');

    await DISTURBANCES[disturbance](nodes, ownerOf(nodes, key), key);
    // The reader then asks for the entries after an id from the future.
    if (disturbance === 'an hour' && this.#plan.reads) await this.#checkReader();
    if (writes) {
      this.#previous.write = app.send('INCR', key).catch(() => undefined);
      // Like a request handler, the test gives up on a reply that takes long.
      await Promise.race([this.#previous.write, new Promise((resolve) => setTimeout(resolve, 50))]);
    }
    if (skipsAnHour) await nodes.advance('1h');
    if (app.hasConnected) this.#previous.endedAtMs = Date.now();
  }

  async shutDown() {
    try {
      const down = this.#nodes.nodes.filter(({ state }) => state !== 'running');
      await orFail(this.#app.quit(), 'the shutdown does not end');
      assert.equal(down.length, 0, 'nodes are down at the shutdown');
    } finally {
      await this.#app?.destroy();
    }
  }

  #command(name, key, ...args) {
    return ownerOf(this.#nodes, key).command(name, key, ...args);
  }

  async #checkDate({ endedAtMs = 0 }) {
    const { startTime, virtualTime } = this.#plan.options;
    const dateMs = Date.now();
    const nodesMs = await this.#nodes.now();
    if (startTime) assert.ok(Math.abs(nodesMs - startTime) < 10_000, 'the date is not startTime');
    else if (virtualTime) assert.ok(dateMs >= endedAtMs, 'the date has gone back');
    // The setup entry calls reset() without `rewind`.
    else if (this.#plan.way !== 'entry')
      assert.ok(nodesMs - Date.now() < 10_000, 'the date of the nodes was not rewound');
  }

  async #checkSubscriber() {
    const text = `message${this.#entries++}`;
    const heard = once(this.#app, `heard ${text}`);
    await this.#command('PUBLISH', 'news', text);
    await orFail(heard, 'the subscriber misses a message');
  }

  async #checkReader() {
    const name = `entry${this.#entries++}`;
    const read = once(this.#app, `read ${name}`);
    await this.#command('XADD', 'events', '*', 'name', name);
    await orFail(read, 'the reader misses an entry');
    assert.doesNotMatch(
      this.#app.readErrors.splice(0).join(),
      /NOGROUP|no longer exists/,
      'the reader has lost its group',
    );
  }

  async #checkKeys(previous) {
    const { options, reads } = this.#plan;
    if (options.betweenTests === 'repair') {
      if (previous.key)
        assert.equal(await this.#command('DEL', previous.key), 1, 'the repair has lost a key');
      return;
    }
    const expected = [];
    if (reads === 'XREADGROUP') {
      expected.push('events');
      assert.equal(await this.#command('XLEN', 'events'), 0, 'the stream has entries of an earlier test');
    }
    if (options.betweenTests === 'rollback') {
      expected.push('settings');
      const ttl = await this.#command('TTL', 'settings');
      assert.ok(ttl > 1700 && ttl <= 1800, `the key of the start has the TTL ${ttl}`);
    }
    const masters = isCluster(this.#nodes) ? this.#nodes.masters : [this.#nodes.primary];
    const keys = (await Promise.all(masters.map((node) => node.command('KEYS', '*')))).flat().sort();
    assert.deepEqual(keys, expected, `the keys are [${keys}] instead of [${expected}]`);
  }
}

const titleOf = ({ disturbance, writes }, index) =>
  `test ${index + 1}, with ${disturbance}${writes ? ' and a write' : ''}`;

/** Uses the global functions of vitest or Jest. */
exports.withHooks = (nodes, plan) => {
  const { afterAll, beforeAll, it } = globalThis;
  const file = new FileUnderTest();
  beforeAll(() => file.start(nodes, plan));
  afterAll(() => file.shutDown());
  for (const [index, step] of plan.tests.entries()) it(titleOf(step, index), () => file.runTest(step));
};

/** The application reaches the nodes only through another fixture. vitest reads the names of fixtures from the parameters. */
exports.withFixtures = (base, plan) => {
  const nodesOf = {
    cluster: ({ cluster }, use) => use({ nodes: cluster }),
    server: ({ server }, use) => use({ nodes: server }),
  };
  const application = async ({ settings }, use) => {
    const file = new FileUnderTest();
    await file.start(settings.nodes, plan);
    await use(file);
    await file.shutDown();
  };
  const test = base.extend({
    file: [application, { scope: 'file' }],
    settings: [nodesOf[plan.topology], { scope: 'file' }],
  });
  for (const [index, step] of plan.tests.entries())
    test(titleOf(step, index), ({ file }) => file.runTest(step));
};
