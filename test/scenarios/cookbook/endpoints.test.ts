// Recipes: nodes whose addresses are missing, unknown, names, or those of another network.
import type { LookupFunction } from 'node:net';
import { describe, expect, it } from 'vitest';
import { keyForSlot, type TestNode } from '../../../src/index.js';
import { inVirtualTimeIfBuiltIn, ioredis, nodeRedis, rejectionMessage, start } from './cookbook.js';

const key = keyForSlot(0);
/** Resolves every hostname to this machine. Your own test can return a different address for each name. */
const lookup = ((_name, options, done) => {
  if (options.all === true) done(null, [{ address: '127.0.0.1', family: 4 }]);
  else done(null, '127.0.0.1', 4);
}) as LookupFunction;

/** The endpoint of the first slot's master in CLUSTER SLOTS. */
async function firstEndpoint(node: TestNode): Promise<unknown> {
  const [[, , [endpoint]]] = (await node.command('CLUSTER', 'SLOTS')) as [[number, number, [unknown]]];
  return endpoint;
}

describe('17. unusual endpoints in CLUSTER SLOTS', () => {
  it('with null endpoints, node-redis uses the host it connected to and ioredis finds no nodes', async () => {
    const cluster = await start();
    await cluster.announce(cluster.nodes, { preferredEndpointType: 'unknown-endpoint' });
    const [node, other] = cluster.masters as [TestNode, TestNode];
    expect(await firstEndpoint(node)).toBeNull();
    expect(await rejectionMessage(other.command('GET', key))).toBe(`MOVED 0 :${node.port}`);
    const client = await nodeRedis(cluster);
    expect(await client.set(key, 1)).toBe('OK');
    const redis = ioredis(cluster, { clusterRetryStrategy: () => null });
    expect(await rejectionMessage(redis.set(key, 1))).toContain('None of startup nodes is available');
  });

  it('a single node reports an empty endpoint before any CLUSTER MEET', async () => {
    const cluster = await start({ masters: 1, replicas: 0, formed: false });
    const [node] = cluster.nodes as [TestNode];
    await node.command('CLUSTER', 'ADDSLOTSRANGE', 0, 16_383);
    await cluster.waitFor('ok');
    expect(await firstEndpoint(node)).toBe('');
    const client = await nodeRedis(cluster);
    expect(await client.set(key, 1)).toBe('OK');
  });

  it('a node without a hostname is listed as "?", and only its slots fail', async () => {
    const cluster = await start({ replicas: 0 });
    await inVirtualTimeIfBuiltIn(cluster, async () => {
      const [nameless, ...named] = cluster.masters as [TestNode, ...TestNode[]];
      await cluster.announce(named, { hostname: 'localhost' });
      await cluster.announce(cluster.nodes, { preferredEndpointType: 'hostname' });
      expect(await firstEndpoint(nameless)).toBe('?');
      // Each attempt is a DNS query, which takes real time.
      const redis = ioredis(cluster, { maxRedirections: 2 });
      expect(await redis.set(keyForSlot(16_383), 1)).toBe('OK');
      expect(await rejectionMessage(redis.set(key, 1))).toMatch(/redirections|closed/);
    });
  });

  it('clients follow MOVED when all nodes share a hostname', async () => {
    const cluster = await start();
    await cluster.announce(cluster.nodes, { hostname: 'localhost', preferredEndpointType: 'hostname' });
    const redis = ioredis(cluster);
    const client = await nodeRedis(cluster);
    const other = keyForSlot(16_383);
    expect(await Promise.all([redis.set(key, 1), client.set(other, 2)])).toEqual(['OK', 'OK']);
    await cluster.migrateSlot({ slot: 0, to: cluster.nodeForSlot(16_383) });
    expect(await redis.incr(key)).toBe(2);
    expect(await client.incr(key)).toBe(3);
  });

  it('clients translate the addresses behind a NAT with natMap and nodeAddressMap', async () => {
    const cluster = await start({ replicas: 0 });
    const inside = cluster.nodes.map((node, index) => [`127.0.0.1:${index + 1}`, node.address] as const);
    for (const [index, node] of cluster.nodes.entries()) await cluster.announce(node, { port: index + 1 });
    const map = Object.fromEntries(inside);
    const redis = ioredis(cluster, { natMap: map });
    const client = await nodeRedis(cluster, { nodeAddressMap: map });
    expect(await redis.set(key, 1)).toBe('OK');
    expect(await client.incr(key)).toBe(2);
  });
});

describe('8. hostnames and changing addresses', () => {
  it('clients resolve announced hostnames with a custom lookup or natMap', async () => {
    const cluster = await start({ replicas: 0 });
    for (const [index, node] of cluster.nodes.entries())
      await cluster.announce(node, { hostname: `redis-${index}.test`, preferredEndpointType: 'hostname' });
    // With maintenance notifications, node-redis also resolves names without `lookup`.
    const client = await nodeRedis(cluster, {
      defaults: { maintNotifications: 'disabled', socket: { lookup } },
    });
    expect(await client.set(key, 1)).toBe('OK');
    const [host, port] = ['redis-0.test', cluster.nodeForSlot(0).port];
    const natMap = Object.fromEntries(
      cluster.nodes.map((node, index) => [`redis-${index}.test:${node.port}`, node.address]),
    );
    const redis = ioredis(cluster, { natMap });
    expect(await redis.incr(key)).toBe(2);
    expect(await rejectionMessage(cluster.masters[1]!.command('GET', key))).toBe(`MOVED 0 ${host}:${port}`);
  });

  it('all addresses change at once: a client with the new ones finds the data', async () => {
    const cluster = await start();
    const [first] = cluster.nodes as [TestNode];
    const before = first.address;
    const redis = ioredis(cluster);
    await redis.set(key, 1);
    // As in Kubernetes: every pod comes back elsewhere.
    for (const node of cluster.nodes) await cluster.changeAddress(node);
    expect(cluster.seeds).not.toContainEqual(before);
    redis.disconnect();
    const again = ioredis(cluster);
    expect(await again.get(key)).toBe('1');
  });
});
