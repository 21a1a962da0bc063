// @ts-nocheck: it runs in a project that has the installed package.
// biome-ignore-all lint/correctness/useImportExtensions: these files run unbuilt, as CommonJS.
const assert = require('node:assert/strict');
const { useCluster } = require('redis-test-cluster/hooks');
const { ask, describe, hooks, isNodeTest, it } = require('./runner.cjs');

describe('a cluster for a suite', () => {
  const cluster = useCluster(3, 1, hooks);

  for (const round of [1, 2])
    it(`has no data, faults or time of another test in round ${round}`, async () => {
      const node = cluster.nodeForKey('key');
      assert.equal(cluster.masters.length, 3);
      assert.equal(await ask(node, `SET key value NX PXAT ${Date.now() + 600_000}`), '+OK\r\n');
      assert.equal(await ask(node, 'PERSIST key'), ':1\r\n');
      await cluster.advance('30m');
      cluster.inject({ error: 'LOADING' });
      await cluster.nodeForSlot(0).kill();
    });

  it("returns data that is made of the test's own classes", async () => {
    const data = { hash: { a: '1' }, list: [Buffer.of(255)], set: new Set(['a']), zset: new Map([['a', 1]]) };
    await cluster.setData(data);
    assert.deepEqual(await cluster.getData(), data);
    assert.deepEqual(await cluster.keys(), Object.keys(data));
  });

  it('keeps the data of a test across its subtests', async function () {
    const increment = () => cluster.nodeForKey('key').command('INCR', 'key');
    await increment();
    // biome-ignore lint/complexity/noArguments: only node:test has subtests, and other runners give a parameter other meanings.
    await (isNodeTest ? arguments[0].test('subtest', increment) : increment());
    assert.equal(await increment(), 3);
  });
});
