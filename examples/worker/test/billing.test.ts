import { useCluster } from 'redis-test-cluster/vitest';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { type Billing, startBilling } from '../src/billing.js';

const cluster = useCluster(3, 1, {
  betweenTests: 'rollback',
  nodeTimeout: 1000,
  startTime: new Date('2030-01-01T12:00:00Z'),
  virtualTime: { timeouts: 'both' },
});
let billing: Billing;
let errors: unknown[] = [];

beforeAll(async () => {
  billing = await startBilling(cluster.url, (error) => errors.push(error));
});
afterAll(() => billing.stop());

beforeEach(() => {
  errors = [];
});

const get = (key: string) => cluster.nodeForKey(key).command('GET', key);
const revenue = async () => Number(await get('{ledger}:revenue'));
const revenueReaches = (cents: number) => cluster.waitFor(async () => (await revenue()) >= cents);
const order = (id: string, cents: number) =>
  cluster.nodeForKey('orders').command('XADD', 'orders', '*', 'order', JSON.stringify({ id, cents }));

test('an order is charged once', async () => {
  await order('book', 1200);
  await order('book', 1200);
  await cluster.advance('10s');
  expect(await revenue()).toBe(1200);
  expect(errors).toEqual([]);
});

test('the scheduled job reports the revenue', async () => {
  await order('book', 1200);
  await revenueReaches(1200);
  await cluster.advance('61s');
  expect(await get('report')).toBe('1200 cents');
});

test('a receipt expires after 30 days', async () => {
  await order('book', 1200);
  await cluster.advance('10s');
  const ttl = await cluster.nodeForKey('{ledger}').command('TTL', '{ledger}:receipt:book');
  expect(ttl).toBeGreaterThan(29 * 24 * 3600);
  await cluster.advance('30d', { suspend: true });
  expect(await get('{ledger}:receipt:book')).toBeNull();
});

test("orders wait while the queue's master is down, and are charged after the failover", async () => {
  for (let id = 0; id < 20; id++) await order(`pen-${id}`, 100);
  await revenueReaches(1000);
  expect(await revenue()).toBeLessThan(2000);
  await cluster.nodeForKey('{jobs}').kill();
  await order('book', 1200);
  await cluster.advance('500ms'); // less than the node timeout
  expect(await revenue()).toBeLessThan(2000);
  await cluster.waitFor('ok');
  await revenueReaches(3200);
  expect(await revenue()).toBe(3200);
  expect(errors).toEqual([]); // the retries have outlasted the failover
});

test('orders are charged while their keys move to a new master', async () => {
  const to = await cluster.addNode({ functions: true });
  for (const key of ['orders', '{jobs}', '{ledger}']) {
    await order(`before ${key}`, 100);
    await cluster.migrateSlot({ key, to });
    await order(`after ${key}`, 100);
  }
  await revenueReaches(600);
  expect(await to.command('GET', '{ledger}:revenue')).toBe('600');
});

test('an outage is reported, and the work goes on after it', async () => {
  for (const node of cluster.nodes) await node.kill();
  await cluster.waitFor(() => errors.length > 0);
  for (const node of cluster.nodes) await node.restart({ data: 'kept' });
  await cluster.waitFor('ok');
  await order('book', 1200);
  await revenueReaches(1200);
  expect(await revenue()).toBe(1200);
});
