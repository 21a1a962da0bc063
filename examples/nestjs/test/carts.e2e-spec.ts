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

test('a cart survives a failover', async () => {
  await api().put('/carts/ada/book').expect(200);
  await cluster.waitFor('in-sync');
  await cluster.nodeForKey('cart:ada').kill();
  await cluster.waitFor('ok');
  await api().get('/carts/ada').expect(200, { item: 'book' });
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
