import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Redis } from 'ioredis';
import { expect, it } from 'vitest';
import { explore } from '../../src/index.js';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc');

it('explore() lets the closed sockets of a quickly reconnecting client be garbage-collected', async () => {
  const kept: number[] = [];
  await explore(
    { standalone: true, faults: ['false-recovery'], virtualTime: true },
    async ({ server, withFaults, defer }) => {
      const sockets: WeakRef<object>[] = [];
      const retryStrategy = () => (sockets.length < 200 ? 3 : 2000);
      const redis = new Redis(server.url, { maxRetriesPerRequest: null, retryStrategy }).on(
        'error',
        () => undefined,
      );
      redis.on('close', () => {
        if (sockets.push(new WeakRef(redis.stream)) !== 200) return;
        collect();
        kept.push(sockets.filter((socket) => socket.deref() !== undefined).length);
      });
      defer(() => redis.disconnect());
      await redis.ping();
      await withFaults(() => redis.set('cart', 'book'));
    },
  );
  expect(kept[0]).toBeLessThan(50);
});
