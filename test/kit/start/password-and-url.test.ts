import { Redis } from 'ioredis';
import { createCluster } from 'redis';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  connectCluster,
  shareCluster,
  startCluster,
  startSentinel,
  startServer,
} from '../../../src/index.js';

const password = 'open "sesame" \u00e9';

describe('the option password', () => {
  it.each([
    ['a cluster', () => startCluster({ masters: 1, password })],
    ['a server', () => startServer({ replicas: 1, password })],
    ['a Sentinel group', () => startSentinel({ password })],
  ])('is required by %s, whose replicas log in with it', async (_name, start) => {
    await using deployment = await start();
    await deployment.nodes[1]!.restart();
    await deployment.waitFor('ok');
    const redis = new Redis(deployment.nodes[0]!.url, { password });
    onTestFinished(() => redis.disconnect());
    expect(await redis.set('cart', 'book')).toBe('OK');
    await redis.reset();
    await expect(redis.get('cart')).rejects.toThrow('NOAUTH');
    expect(deployment.kit.events.repeatLine).not.toContain('sesame');
  });

  it('cannot be combined with requirepass', async () => {
    await expect(startServer({ password, config: { requirepass: 'other' } })).rejects.toThrow('given twice');
  });
});

it('the url of a cluster leads to a running node, also on a remote handle', async () => {
  await using cluster = await startCluster(3, 1);
  await cluster.nodes[0]!.kill();
  await cluster.waitFor('ok');
  await using shared = await connectCluster((await shareCluster(cluster)).address);
  const url = `redis://127.0.0.1:${cluster.nodes[1]!.port}`;
  expect([cluster.url, shared.url, shared.nodes[1]!.url]).toEqual([url, url, url]);
  const redis = await createCluster({ rootNodes: [{ url: cluster.url }] }).connect();
  expect(await redis.set('cart', 'book').finally(() => redis.destroy())).toBe('OK');
});
