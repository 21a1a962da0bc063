/** When stop() resolves, real clients have already seen their connections close. */
import { Redis } from 'ioredis';
import { createClient } from 'redis';
import { expect, it, onTestFinished } from 'vitest';
import { startServer } from '../../src/index.js';

it.each([
  ['TCP', false],
  ['TLS', true],
])('ioredis and node-redis have seen their %s connection close when stop() resolves', async (_name, tls) => {
  const server = await startServer({ tls });
  const ca = server.tls?.ca;
  const ioredis = new Redis(server.url, tls ? { tls: { ca } } : {}).on('error', () => undefined);
  const nodeRedis = createClient({ url: server.url, ...(tls ? { socket: { tls: true, ca } } : {}) });
  onTestFinished(() => {
    ioredis.disconnect();
    nodeRedis.destroy();
  });
  await nodeRedis.on('error', () => undefined).connect();
  await ioredis.ping();
  await server.stop();
  expect([ioredis.status, nodeRedis.isReady]).toEqual(['reconnecting', false]);
});
