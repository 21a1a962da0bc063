// Recipes: nodes that accept and do not answer, or answer late.
import { describe, expect, it } from 'vitest';
import { keyForSlot, keysForSlot } from '../../../src/index.js';
import { inVirtualTimeIfBuiltIn, ioredis, nodeRedis, rejectionMessage, start } from './cookbook.js';

const key = keyForSlot(0);

describe('3. half-open connections and frozen nodes', () => {
  it('a command to a paused node times out in ioredis, and still runs when the node resumes', async () => {
    const cluster = await start();
    await inVirtualTimeIfBuiltIn(cluster, async () => {
      const redis = ioredis(cluster, { redisOptions: { commandTimeout: 500 } });
      await redis.set(key, 1);
      const master = cluster.nodeForSlot(0);
      master.pause();
      expect(await rejectionMessage(redis.incr(key))).toContain('Command timed out');
      master.resume();
      // The node executed what it found in its sockets: the client could not know.
      expect(await redis.get(key)).toBe('2');
    });
  });

  it('a black hole drops all traffic: the command times out, and the node fails over', async () => {
    const cluster = await start();
    await inVirtualTimeIfBuiltIn(cluster, async () => {
      const redis = ioredis(cluster, { redisOptions: { commandTimeout: 500 } });
      await redis.set(key, 1);
      await cluster.waitFor('in-sync');
      const master = cluster.nodeForSlot(0);
      using _hole = master.blackhole();
      expect(await rejectionMessage(redis.incr(key))).toContain('Command timed out');
      await cluster.waitFor(() => cluster.nodeForSlot(0) !== master);
      expect(await cluster.nodeForSlot(0).command('GET', key)).toBe('1');
    });
  });

  it('socketTimeout makes node-redis give up on a stalled connection', async () => {
    const cluster = await start();
    await inVirtualTimeIfBuiltIn(cluster, async () => {
      const client = await nodeRedis(cluster, { defaults: { socket: { socketTimeout: 500 } } });
      await client.set(key, 1);
      const stalled = cluster.inject({ stall: 'command' }, { command: 'GET', times: 1 });
      expect(await rejectionMessage(client.get(key))).toMatch(/timeout|closed|disconnect/i);
      expect(stalled.hits).toBe(1);
    });
  });
});

describe('4. late replies', () => {
  it("a reply after the client's timeout is not taken for that of the next command", async () => {
    const cluster = await start();
    await inVirtualTimeIfBuiltIn(cluster, async () => {
      const redis = ioredis(cluster, { redisOptions: { commandTimeout: 500 } });
      const [first, second] = keysForSlot(0, 2);
      await redis.mset(first!, 'one', second!, 'two');
      const late = cluster.inject({ hold: 'reply' }, { key: first!, command: 'GET' });
      expect(await rejectionMessage(redis.get(first!))).toContain('Command timed out');
      late.release();
      expect(await redis.get(second!)).toBe('two');
    });
  });

  it('one slow shard does not slow down the others', async () => {
    const cluster = await start();
    const redis = ioredis(cluster);
    const slow = cluster.nodeForSlot(0);
    await redis.set(key, 1);
    const other = keyForSlot(16_383);
    await redis.set(other, 2);
    slow.inject({ delay: '6s' }); // The delay is in virtual time.
    const waiting = redis.get(key);
    expect(await redis.get(other)).toBe('2');
    await cluster.advance('6s');
    expect(await waiting).toBe('1');
  });
});
