import { currentDeployment, drills } from 'redis-test-cluster';
import { afterAll, expect, test } from 'vitest';
import { app } from '../src/app.js';
import { redis } from '../src/redis.js';

const cluster = currentDeployment('cluster');
const readCart = async () => (await app.request('/carts/ada')).json();
afterAll(() => redis.disconnect());

test('a cart keeps its item', async () => {
  await app.request('/carts/ada/book', { method: 'PUT' });
  expect(await readCart()).toEqual({ item: 'book' });
});

test('a cart expires after 30 minutes', async () => {
  await app.request('/carts/ada/book', { method: 'PUT' });
  await cluster.advance('29m', { suspend: true }); // leaves out the client's reloads of its slot map
  expect(await readCart()).toEqual({ item: 'book' });
  await cluster.advance('2m');
  expect(await readCart()).toEqual({ item: null });
});

test('a cart is unavailable during a failover, and unchanged after it', async () => {
  await app.request('/carts/ada/book', { method: 'PUT' });
  await cluster.waitFor('in-sync'); // the replica has the write
  await cluster.nodeForKey('cart:ada').kill();
  expect((await app.request('/carts/ada')).status).toBe(503);
  expect((await app.request('/carts/ada/pen', { method: 'PUT' })).status).toBe(503);
  await cluster.waitFor('ok'); // skips the rest of the outage
  expect(await readCart()).toEqual({ item: 'book' });
});

test('an outage is answered with 503', async () => {
  for (const node of cluster.nodes) await node.kill();
  expect((await app.request('/carts/ada')).status).toBe(503);
});

test.each(drills.cluster)('a cart can be read again after %s', { timeout: 30_000 }, async (name) => {
  await app.request('/carts/ada/book', { method: 'PUT' });
  await cluster.drill(name, async () => expect(await readCart()).toEqual({ item: 'book' }));
});
