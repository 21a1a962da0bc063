import assert from 'node:assert/strict';
import { after, before, beforeEach, test } from 'node:test';
import { useCluster } from 'redis-test-cluster/hooks';
import { buildApp } from '../src/app.js';

const cluster = useCluster(3, 1, { before, after, beforeEach }, { virtualTime: true });
let app;

before(async () => {
  app = buildApp({ redisUrl: cluster.url });
  await app.ready();
});
after(() => app.close());

test('a cart keeps its item', async () => {
  await app.inject().put('/carts/ada/book');
  assert.deepEqual((await app.inject('/carts/ada')).json(), { item: 'book' });
});

test('a cart expires after 30 minutes', async () => {
  await app.inject().put('/carts/ada/book');
  await cluster.advance('29m');
  assert.deepEqual((await app.inject('/carts/ada')).json(), { item: 'book' });
  await cluster.advance('2m');
  assert.deepEqual((await app.inject('/carts/ada')).json(), { item: null });
});

test('a cart is unavailable during a failover, and unchanged after it', async () => {
  await app.inject().put('/carts/ada/book');
  await cluster.waitFor('in-sync');
  await cluster.nodeForKey('cart:ada').kill();
  const crashedAt = cluster.now();
  assert.equal((await app.inject('/carts/ada')).statusCode, 503);
  assert.ok(cluster.now() - crashedAt < 5000, 'the user has waited too long');
  assert.equal((await app.inject().put('/carts/ada/pen')).statusCode, 503);
  await cluster.waitFor('ok'); // skips the rest of the outage
  assert.deepEqual((await app.inject('/carts/ada')).json(), { item: 'book' });
});

test('an outage is answered with 503', async () => {
  for (const node of cluster.nodes) await node.kill();
  assert.equal((await app.inject('/carts/ada')).statusCode, 503);
});
