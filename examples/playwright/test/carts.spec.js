import { expect, test } from '@playwright/test';
import { connectCluster } from 'redis-test-cluster';

let cluster;
test.beforeAll(async () => {
  cluster = await connectCluster();
});
test.afterEach(() => cluster.reset());
test.afterAll(() => cluster.close());

test.beforeEach(async ({ page }) => {
  await page.goto('/carts/ada');
  await page.getByRole('button', { name: 'Add a book' }).click();
  await expect(page.getByRole('status')).toHaveText('Your cart has a book.');
});

test('a cart keeps its item', async ({ page }) => {
  await page.reload();
  await expect(page.getByRole('status')).toHaveText('Your cart has a book.');
});

test('a cart expires after 30 minutes', async ({ page }) => {
  await cluster.advance('31m', { suspend: true });
  await page.reload();
  await expect(page.getByRole('status')).toHaveText('Your cart is empty.');
});

test('a cart is unavailable during a failover, and unchanged after it', async ({ page }) => {
  await cluster.waitFor('in-sync');
  await cluster.nodeForKey('cart:ada').kill();
  await page.getByRole('button', { name: 'Add a book' }).click();
  await expect(page.getByRole('alert')).toHaveText('Try again later.');
  await page.goto('/carts/ada');
  await expect(page.getByRole('alert')).toHaveText('Try again later.');
  await cluster.advance('30s'); // a failover takes about 20 s
  await page.reload();
  await expect(page.getByRole('status')).toHaveText('Your cart has a book.');
});

test('an outage shows an error page', async ({ page }) => {
  for (const node of cluster.nodes) await node.kill();
  await page.reload();
  await expect(page.getByRole('alert')).toHaveText('Try again later.');
});
