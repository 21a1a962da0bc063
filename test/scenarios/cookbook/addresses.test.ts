// Recipes: nodes whose addresses change or are unreachable.
import { describe, expect, it } from 'vitest';
import { keyForSlot } from '../../../src/index.js';
import { inVirtualTimeIfBuiltIn, ioredis, nodeRedis, rejectionMessage, start } from './cookbook.js';

const key = keyForSlot(0);

describe('8. addresses change', () => {
  it('ioredis needs natMap for a node that announces an unreachable address', async () => {
    const cluster = await start({ replicas: 0 });
    await inVirtualTimeIfBuiltIn(cluster, async () => {
      const master = cluster.nodeForSlot(0);
      await cluster.announce(master, { port: 1 });
      const lost = ioredis(cluster);
      await expect(lost.set(key, 1)).rejects.toThrow();
      const redis = ioredis(cluster, { natMap: { '127.0.0.1:1': master.address } });
      expect(await redis.set(key, 1)).toBe('OK');
    });
  });

  it('a master restarts on a new address: ioredis finds it, node-redis keeps the old one', async () => {
    const cluster = await start();
    const redis = ioredis(cluster);
    const client = await nodeRedis(cluster, { defaults: { disableOfflineQueue: true } });
    await client.get(key);
    await redis.set(key, 1);
    await cluster.waitFor('in-sync');
    const master = cluster.nodeForSlot(0);
    const before = master.port;
    await cluster.changeAddress(master);
    expect(master.port).not.toBe(before);
    expect(await redis.incr(key)).toBe(2);
    // With its offline queue, which it has by default, the command would wait for ever.
    expect(await rejectionMessage(client.incr(key))).toMatch(/offline|closed/);
    const fresh = await nodeRedis(cluster);
    expect(await fresh.incr(key)).toBe(3);
  });

  it('every node is replaced: ioredis keeps working without any of its startup nodes', async () => {
    const cluster = await start();
    const redis = ioredis(cluster);
    await redis.set(key, 0);
    const steps = await cluster.rollingReplace({ onStep: async () => void (await redis.incr(key)) });
    expect(await redis.get(key)).toBe(String(steps.length));
  });
});
