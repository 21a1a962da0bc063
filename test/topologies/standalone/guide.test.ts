/** The examples of docs/standalone.md. */
import { Redis } from 'ioredis';
import { expect, it } from 'vitest';
import { startServer } from '../../../src/index.js';

it('expires a session', async () => {
  await using server = await startServer();
  const redis = new Redis(server.url);

  await redis.set('session', 'open', 'EX', 1800);
  await server.advance('31m');

  expect(await redis.get('session')).toBeNull();
  redis.disconnect();
});

it('reconnects after a failover', async () => {
  await using server = await startServer({ replicas: 1 });
  // 2 means: reconnect and resend. Without this, ioredis stays on the old primary.
  const redis = new Redis(server.url, {
    reconnectOnError: (error) => error.message.startsWith('READONLY') && 2,
  });
  await redis.incr('visits');

  await server.failover();

  expect(await redis.incr('visits')).toBe(2);
  redis.disconnect();
});

it('finds keys that need a hash tag', async () => {
  await using server = await startServer({ hazards: true });
  const redis = new Redis(server.url);

  await redis.mset('user:1:name', 'Ada', 'user:1:cart', '[]');

  const [hazard] = server.clusterHazards();
  expect(hazard).toMatchObject({ kind: 'cross-slot', command: 'MSET', count: 1 });
  expect(hazard?.remedy).toContain('{user:1}:name and {user:1}:cart');
  redis.disconnect();
});
