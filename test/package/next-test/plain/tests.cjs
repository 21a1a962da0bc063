// @ts-nocheck: it runs in a project that has the installed package.
/** Each test compares the kept clients with new ones, then changes the topology, and may fail on purpose. */
const assert = require('node:assert/strict');
const { appendFileSync } = require('node:fs');
const { keyForSlot } = require('redis-test-cluster');
// biome-ignore lint/correctness/useImportExtensions: the generated files share this CommonJS module.
const { clientOf } = require('./clients.cjs');
const plan = require('./plan.json');

const libraries = plan.libraries.map((name) => require(plan.paths[name] ?? name));
/** For each shard: the first slot, which the changes move, and a slot that stays. */
const SLOTS = [0, 5461, 10923].map((first) => [first, first + 1000]);
const KEYS = SLOTS.map((slots) => slots.map((slot) => keyForSlot(slot)));

/** A change calls `use` where clients can follow it without waiting for a timeout. */
const CHANGES = {
  nothing: ({ use }) => use(),
  kill: ({ master }) => master.kill(),
  crash: ({ cluster, master, use }) =>
    cluster.failover(master, { mode: 'crash', oldMaster: 'replica' }).then(use),
  failover: ({ cluster, master, use }) => cluster.failover(master).then(use),
  async 'failover and back'({ cluster, master, use }) {
    const { promoted } = await cluster.failover(master);
    await use();
    await cluster.failover(promoted);
  },
  reshard: ({ cluster, master, other, use }) =>
    cluster.reshard({ from: master, to: other, slots: 3 }).then(use),
  async 'migrate and back'({ cluster, master, other, slot, use }) {
    await cluster.migrateSlot({ slot, to: other });
    await use();
    await cluster.migrateSlot({ slot, to: master });
  },
  async 'add a master'({ cluster, slot, use }) {
    await cluster.migrateSlot({ slot, to: await cluster.addNode() });
    await use();
  },
  async 'add and remove a master'(given) {
    await CHANGES['add a master'](given);
    await given.cluster.removeNode(given.cluster.nodeForSlot(given.slot));
  },
  async 'promote a new replica'({ cluster, master, use }) {
    await cluster.failover(await cluster.addNode({ replicaOf: master }));
    await use();
  },
  'remove a replica': ({ cluster, master, use }) => cluster.removeNode(master.replicas[0]).then(use),
};

class Cart {
  #total = 1;
  get total() {
    return this.#total;
  }
}

/** Each function returns the arguments of an assertion that fails. vitest throws while it formats the last one. */
const FAILURES = {
  'an error': () => assert.fail('This test fails on purpose.'),
  'a cluster': (cluster) => [cluster, { url: 'none' }],
  'a node': (cluster) => [cluster.masters[0], { role: 'replica' }],
  'a fault': (cluster) => [cluster.inject({ error: 'TRYAGAIN' }), { isActive: false }],
  async 'a migration'(cluster) {
    await Promise.all(cluster.nodes.map((node) => node.isRunning || node.restart()));
    await cluster.waitFor('ok');
    const [, slot] = SLOTS[0];
    const source = cluster.nodeForSlot(slot);
    const to = cluster.masters.find((node) => node !== source);
    return [await cluster.migrateSlot({ slot, to, pauseAt: 'migrating' }), { state: 'done' }];
  },
  counters: (cluster) => [cluster.counters, { redirects: { moved: -1 } }],
  'a private getter': () => [new Cart(), { total: 2 }],
};

let kept;
let lastChange = 'the start';

/** The scan comes first, because a redirect of the pipeline can correct the slot map. */
async function observe(client, cluster) {
  const messageOf = ({ message }) => message;
  const movedBefore = cluster.counters.redirects.moved;
  const scan = {};
  for (const { port, keys } of client.masters())
    scan[port] = await keys().then((all) => all.sort(), messageOf);
  const pipelines = await Promise.all(KEYS.map((keys) => client.pipeline(keys).catch(messageOf)));
  return { scan, pipelines, moved: cluster.counters.redirects.moved - movedBefore };
}

async function problemsOf(cluster, index) {
  const found = await observe(kept[index], cluster);
  const oracle = await clientOf(libraries[index], cluster);
  const expected = await observe(oracle, cluster).finally(oracle.close);
  const [foundText, expectedText] = [found, expected].map((one) => JSON.stringify(one));
  const isOracleRight = String(expected.pipelines) === String(KEYS);
  if (isOracleRight && foundText === expectedText) return [];
  return [
    `after "${lastChange}", the kept ${plan.libraries[index]} has ${foundText}, and a new one ${expectedText}`,
  ];
}

exports.connect = async (cluster) => {
  kept ??= await Promise.all(libraries.map((library) => clientOf(library, cluster)));
};

exports.close = () => Promise.all((kept ?? []).map((client) => client.close()));

/** @param expect that of vitest or Jest. */
exports.run = async (cluster, number, expect) => {
  await exports.connect(cluster);
  const [key] = KEYS[0];
  const isReset = (await cluster.nodeForKey(key).command('GET', key)) === null;
  const problems = isReset ? [] : [`after "${lastChange}", the nodes have the last test's data`];
  await Promise.all(KEYS.flat().map((key) => cluster.nodeForKey(key).command('SET', key, key)));
  for (const index of kept.keys()) problems.push(...(await problemsOf(cluster, index)));
  appendFileSync('trace.jsonl', `${JSON.stringify(problems)}\n`);

  const { change, shard, usesClients, failure } = plan.tests[number];
  const [slot] = SLOTS[shard];
  const master = cluster.nodeForSlot(slot);
  const other = cluster.masters.find((node) => node !== master);
  const use = () => Promise.all(usesClients ? kept.map((client) => client.get(KEYS[shard][0])) : []);
  lastChange = failure === null ? change : `${change}, and a failure with ${failure}`;
  await CHANGES[change]({ cluster, master, other, slot, use });
  if (failure === null) return;
  const [actual, expected] = await FAILURES[failure](cluster);
  if (expect === undefined) assert.deepEqual(actual, expected);
  else expect(actual).toMatchObject(expected);
};
