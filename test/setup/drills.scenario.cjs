// @ts-nocheck: it runs in a project that has the installed package.
/** Drills under the setup entry with a kept client, and with a hook of their own. Their virtual time exceeds the timeouts. */
const assert = require('node:assert/strict');
const { Cluster, Redis } = require('ioredis');
const { currentDeployment, drills } = require('redis-test-cluster');
const { useCluster } = require('redis-test-cluster/hooks');

const hooks = 'it' in globalThis ? globalThis : require('node:test');
const { describe, it } = hooks;
const after = hooks.afterAll ?? hooks.after;
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

describe('a client that is created on import', () => {
  const redis = new Redis({
    maxRetriesPerRequest: null,
    socketTimeout: 15_000,
    reconnectOnError: ({ message }) => message.includes('READONLY') && 2,
  }).on('error', () => undefined);
  const drill = (name) => currentDeployment('server').drill(name, () => redis.incr('visits'));
  after(() => redis.disconnect());

  for (const name of drills.server)
    it(`recovers from ${name}`, async () => assert.equal((await drill(name)).failed, 0));

  it('recovers from an outage that sleeps longer than the timeout of the test', async () => {
    assert.equal((await drill(() => sleep(100_000))).outageMs, 100_000);
  });
});

describe('a cluster from useCluster()', () => {
  const cluster = useCluster(3, 1, { virtualTime: { timeouts: 'both' } }, hooks);

  it("fails the drill 'freeze' with NOT_RECOVERED if ioredis has its default options", async () => {
    const redis = new Cluster(cluster.seeds).on('error', () => undefined);
    const drilling = cluster.drill('freeze', () => redis.incr('visits')).finally(() => redis.disconnect());
    await assert.rejects(drilling, { code: 'NOT_RECOVERED' });
  });
});
