// Recipes: passwords, users and certificates, on all nodes and on one of them.
import { describe, expect, it } from 'vitest';
import { keyForSlot, type TestNode } from '../../../src/index.js';
import { ioredis, nodeRedis, rejectionMessage, start } from './cookbook.js';

const key = keyForSlot(0);
const secured = { config: { requirepass: 'secret', masterauth: 'secret' } };

describe('21. AUTH, ACL and TLS', () => {
  it('with requirepass, clients must send the password to every node', async () => {
    const cluster = await start(secured);
    const redis = ioredis(cluster, { redisOptions: { password: 'secret' } });
    const client = await nodeRedis(cluster, { defaults: { password: 'secret' } });
    expect(await redis.set(key, 1)).toBe('OK');
    expect(await client.incr(keyForSlot(16_383))).toBe(1);
    const stranger = ioredis(cluster, { clusterRetryStrategy: () => null });
    expect(await rejectionMessage(stranger.get(key))).toMatch(
      /None of startup nodes|Failed to refresh slots cache/,
    );
    expect(await rejectionMessage(nodeRedis(cluster))).toContain('All the root nodes are unavailable');
    expect(cluster.counters.commands('AUTH')).toBeGreaterThan(0);
  });

  it('after a password change on one node, open connections work and new ones are refused', async () => {
    const cluster = await start(secured);
    const client = await nodeRedis(cluster, { defaults: { password: 'secret', disableOfflineQueue: true } });
    await client.set(key, 1);
    const node = cluster.nodeForSlot(0);
    await node.command('CONFIG', 'SET', 'requirepass', 'changed');
    expect(await client.incr(key)).toBe(2);
    const refused = cluster.whenCommand('HELLO', { node });
    await node.command('CLIENT', 'KILL', 'TYPE', 'normal', 'SKIPME', 'yes');
    await refused;
    expect(await rejectionMessage(client.incr(key))).toMatch(/offline|closed|WRONGPASS/i);
    expect(await client.set(keyForSlot(16_383), 1)).toBe('OK');
  });

  it('a restricted ACL user gets NOPERM from the node that owns the key', async () => {
    const cluster = await start({
      config: { user: 'app on >secret ~app:* &* +@all -@dangerous +cluster +info' },
    });
    const [mine, foreign] = [keyForSlot(0, { prefix: 'app:' }), keyForSlot(0)];
    const redis = ioredis(cluster, { redisOptions: { username: 'app', password: 'secret' } });
    expect(await redis.set(mine, 1)).toBe('OK');
    expect(await rejectionMessage(redis.set(foreign, 1))).toMatch(/^NOPERM .*permissions to access .*key/i);
    expect(await rejectionMessage(redis.flushall())).toContain(
      "has no permissions to run the 'flushall' command",
    );
    // ACL rules are not replicated, and not gossiped: each node has its own.
    await cluster.nodeForSlot(16_383).command('ACL', 'SETUSER', 'app', '-@write');
    expect(await redis.incr(mine)).toBe(2);
    expect(await rejectionMessage(redis.incr(keyForSlot(16_383, { prefix: 'app:' })))).toContain('NOPERM');
  });

  it('TLS clients verify the certificate against its CA', async () => {
    const cluster = await start({ tls: true });
    const { ca } = cluster.tls as { ca: string };
    const redis = ioredis(cluster, { redisOptions: { tls: { ca } } });
    const client = await nodeRedis(cluster, { defaults: { socket: { tls: true, ca } } });
    expect(await redis.set(key, 1)).toBe('OK');
    expect(await client.incr(key)).toBe(2);
    expect(
      await rejectionMessage(
        nodeRedis(cluster, { defaults: { socket: { tls: true, reconnectStrategy: false } } }),
      ),
    ).toBe('All the root nodes are unavailable');
    const { promoted } = await cluster.failover(cluster.nodeForSlot(0));
    expect(await redis.incr(key)).toBe(3);
    expect(promoted.counters.commands('INCR')).toBe(1);
  });

  it('a TLS client connects only with a servername that the certificate has', async () => {
    const cluster = await start({ tls: true, replicas: 0 });
    const { ca } = cluster.tls as { ca: string };
    await cluster.announce(cluster.nodes, { hostname: 'wrong.test', preferredEndpointType: 'ip' });
    const strict = ioredis(cluster, {
      redisOptions: { tls: { ca, servername: 'wrong.test' } },
      clusterRetryStrategy: () => null,
    });
    expect(await rejectionMessage(strict.get(key))).toMatch(
      /None of startup nodes|Failed to refresh slots cache/,
    );
    const named = ioredis(cluster, { redisOptions: { tls: { ca, servername: 'localhost' } } });
    expect(await named.set(key, 1)).toBe('OK');
  });

  it('an injected NOAUTH error reaches the application', async () => {
    const cluster = await start();
    const redis = ioredis(cluster);
    const node = cluster.nodeForSlot(0) as TestNode;
    node.inject({ error: 'NOAUTH' }, { command: 'GET', times: 1 });
    expect(await rejectionMessage(redis.get(key))).toBe('NOAUTH Authentication required.');
    expect(await redis.get(key)).toBeNull();
  });
});
