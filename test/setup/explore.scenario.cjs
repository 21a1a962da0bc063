// @ts-nocheck: it runs in a project that has the installed package.
/** explore() under the setup entry, with a client that the application makes on import. TOPOLOGY says what the entry has started. */
const assert = require('node:assert/strict');
const { setTimeout: sleep } = require('node:timers/promises');
const { Cluster, Redis } = require('ioredis');
const { currentDeployment, explore } = require('redis-test-cluster');

const test = globalThis.it ?? require('node:test').it;
const afterAll = globalThis.afterAll ?? globalThis.after ?? require('node:test').after;
const patient = { socketTimeout: 15_000, maxRetriesPerRequest: null };
const redis = {
  server: () => new Redis('redis://cache.internal:6379', patient),
  cluster: () => new Cluster([{ host: 'cache.internal', port: 6379 }]),
  sentinel: () => new Redis({ name: 'shop', sentinels: [{ host: 'sentinel.internal', port: 26379 }] }),
}
  [process.env.TOPOLOGY ?? 'server']()
  .on('error', () => undefined);
const faults = process.env.TOPOLOGY ? ['lost-reply', 'crash'] : 'latest';
afterAll(() => redis.disconnect());

test('finds a bug of a module-level client, and gives the file its data and its clock back', async () => {
  await redis.set('kept', 'yes');
  const [own, startMs] = [currentDeployment(), Date.now()];
  const failure = await explore({ faults }, async ({ withFaults }) => {
    assert.notEqual(currentDeployment(), own);
    await withFaults(() => redis.incr('sold'));
    assert.equal(await redis.get('sold'), '1');
  }).catch((error) => error);
  assert.deepEqual(
    failure.findings?.map(({ title }) => title),
    ['INCR sold ran twice'],
    failure.stack,
  );
  assert.match(failure.message, /Proof: /);
  assert.ok(failure.coverage.complete, failure.message);
  assert.deepEqual(
    [await redis.get('kept'), await redis.get('sold'), currentDeployment()],
    ['yes', null, own],
  );
  assert.ok(Date.now() >= startMs && Math.abs(own.now() - Date.now()) < 1000);
  await sleep(60_000);
});

test('explore() finds no failure in an idempotent SADD', async () => {
  await explore({ faults, requireComplete: true }, async ({ withFaults }) => {
    await withFaults(() => redis.sadd('orders', 7));
    assert.equal(await redis.scard('orders'), 1);
  });
});

const testOnServer = process.env.TOPOLOGY ? () => undefined : test;

testOnServer('includes a client that is still connecting', async () => {
  const fresh = new Redis().on('error', () => undefined);
  const { commands } = await explore({ faults: ['lost-reply'] }, ({ withFaults }) =>
    withFaults(() => fresh.set('fresh', 1)),
  );
  assert.deepEqual([commands, await fresh.get('fresh').finally(() => fresh.disconnect())], [1, null]);
});

testOnServer('starts a cluster for a scenario that asks for one', async () => {
  await explore(
    { faults: ['lost-reply'], virtualTime: true, requireComplete: true },
    async ({ cluster, withFaults, defer }) => {
      const own = new Cluster(cluster.seeds).on('error', () => undefined);
      defer(() => own.disconnect());
      assert.equal(await withFaults(() => own.get('missing')), null);
    },
  );
});

testOnServer('says that a fault needs replicas, unless the scenario uses the cluster', async () => {
  const options = { faults: ['failover'], virtualTime: true };
  const lack = {
    name: 'ExplorationFailure',
    code: 'EXPLORATION_FAILED',
    message: /(sent no command|fails without faults)[\s\S]*'failover' needs replicas: 1 or more/,
  };
  await assert.rejects(
    explore({ faults: ['failover'] }, ({ withFaults }) => withFaults(() => redis.get('kept'))),
    lack,
  );
  await assert.rejects(
    explore(options, ({ server }) => server.url),
    lack,
  );
  await assert.rejects(
    explore(options, ({ cluster }) => cluster.seeds),
    /sent no command/,
  );
});

testOnServer('reports a client that a fault has closed permanently', async () => {
  const fragile = new Redis({ retryStrategy: (attempt) => (attempt > 3 ? null : 100) }).on(
    'error',
    () => undefined,
  );
  await fragile.ping();
  const failure = await explore({ faults: ['outage'] }, async ({ withFaults }) => {
    await withFaults(() => fragile.set('seen', 1).catch(() => undefined));
    await fragile.set('seen', 2);
  }).catch((error) => error);
  assert.deepEqual(
    failure.findings?.map(({ cause }) => cause),
    ['no-reconnect'],
    failure.stack,
  );
});
