/** A node's output buffer ends with its connection. Of 10 MB, Redis 7.2.4 behind nftables delivered between 0 and 2.8 MB. */
import { Redis } from 'ioredis';
import { expect, it, onTestFinished } from 'vitest';
import { startServer } from '../../src/index.js';

const VALUE = 'x'.repeat(400_000);

it('loses the replication data that the kernel of a killed primary had not taken', async () => {
  const server = await startServer({ replicas: 1 });
  onTestFinished(() => server.stop());
  const replica = server.nodes[1]!;
  await server.inVirtualTime(async () => {
    const redis = new Redis(server.url);
    replica.blackhole();
    for (let index = 0; index < 15; index++) await redis.set(`key:${index}`, VALUE);
    redis.disconnect();
    await server.primary.kill();
    server.heal();
    await server.advance('1s');
    await server.failover({ mode: 'crash' });
  });
  expect(await replica.command('DBSIZE')).toBe(10);
  expect(server.lostWrites()).toHaveLength(5);
});

it('loses the messages that the kernel had not taken when the node dropped a subscriber', async () => {
  const server = await startServer();
  onTestFinished(() => server.stop());
  let received = 0;
  await server.inVirtualTime(async () => {
    const redis = new Redis(server.url).on('error', () => {}).on('message', () => received++);
    await redis.subscribe('news');
    server.primary.blackhole();
    for (let index = 0; index < 15; index++) await server.primary.command('PUBLISH', 'news', VALUE);
    await server.primary.command('CLIENT', 'KILL', 'TYPE', 'pubsub');
    server.heal();
    await server.advance('1s');
    redis.disconnect();
  });
  expect(received).toBe(10);
});
