import type { INestApplication } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import { currentDeployment } from 'redis-test-cluster';
import request from 'supertest';
import { AppModule } from '../src/app.module';

const cluster = currentDeployment('cluster');
let app: INestApplication;
const api = () => request(app.getHttpServer());

beforeAll(async () => {
  const module = await Test.createTestingModule({ imports: [AppModule] }).compile();
  app = await module.createNestApplication().init();
});
afterAll(() => app.close());

test('a cart keeps its item', async () => {
  await api().put('/carts/ada/book').expect(200);
  await api().get('/carts/ada').expect(200, { item: 'book' });
});

test('a cart expires after 5 minutes', async () => {
  await api().put('/carts/ada/book').expect(200);
  await cluster.advance('301s');
  await api().get('/carts/ada').expect(200, { item: null });
});

test('a cart is unavailable during a failover, and keeps its item and its reminder', async () => {
  await api().put('/carts/ada/book').expect(200);
  await cluster.advance('55s'); // the reminder will be due during the outage
  await cluster.waitFor('in-sync');
  const master = cluster.nodeForKey('cart:ada'); // also of reminders:ada
  await master.kill();
  await api().get('/carts/ada').expect(503);
  await api().put('/carts/ada/pen').expect(503);
  await cluster.waitFor('ok'); // skips the rest of the outage
  await api().get('/carts/ada').expect(200, { item: 'book' });
  // This node is at REDIS_URL. BullMQ's worker reconnects only to its seeds, so it needs one of them back.
  await master.restart();
  await cluster.advance('30s'); // the backoff of the job
  await api().get('/carts/ada/reminders').expect(200, ['Your book is waiting.']);
});

test('an outage is answered with 503', async () => {
  for (const node of cluster.nodes) await node.kill();
  await api().get('/carts/ada').expect(503);
});

test('the worker sends a reminder after a minute', async () => {
  await api().put('/carts/ada/book').expect(200);
  await api().get('/carts/ada/reminders').expect(200, []);
  await cluster.advance('61s');
  await api().get('/carts/ada/reminders').expect(200, ['Your book is waiting.']);
});
