/** resume() first reads what clients have sent over sockets during the pause. */
import { Cluster, Redis } from 'ioredis';
import { createClient } from 'redis';
import { describe, expect, it, onTestFinished } from 'vitest';
import { startCluster, startServer, type TestNode } from '../../src/index.js';

type Write = (value: string) => Promise<unknown>;

const CLIENTS: Record<string, (master: TestNode) => Write | Promise<Write>> = {
  ioredis: ({ address }) => {
    const redis = new Cluster([address]);
    onTestFinished(() => redis.disconnect());
    return (value) => redis.set('cart', value);
  },
  'node-redis': async ({ uri }) => {
    const redis = createClient({ url: uri }).on('error', () => undefined);
    await redis.connect();
    onTestFinished(() => redis.destroy());
    return (value) => redis.set('cart', value);
  },
};

describe('a master that was replaced while it was paused', () => {
  it.each(Object.keys(CLIENTS))(
    'acknowledges a write that %s sent during the pause, and then loses it',
    async (client) => {
      const cluster = await startCluster({ clock: 'manual' });
      onTestFinished(() => cluster.stop());
      const master = cluster.nodeForKey('cart');
      const replica = master.replicas[0]!;
      const write = await CLIENTS[client]!(master);
      await write('book');
      master.pause();
      await cluster.waitFor(() => replica.role === 'master');
      const late = write('late');
      master.resume();
      expect(master.state).toBe('running');
      await cluster.advance('5s');
      expect(await late).toBe('OK');
      expect(await replica.command('GET', 'cart')).toBe('book');
      expect(cluster.lostWrites()).toMatchObject([{ args: ['cart', 'late'], reason: 'stale-master' }]);
    },
  );

  it('acknowledges and loses a write on a standalone server too', async () => {
    await using server = await startServer({ replicas: 1, clock: 'manual' });
    const redis = new Redis(server.url);
    onTestFinished(() => redis.disconnect());
    await redis.ping();
    server.primary.pause();
    const { demoted } = await server.failover();
    const late = redis.set('cart', 'late');
    demoted.resume();
    expect(await late).toBe('OK');
    await server.waitFor('ok');
    expect(server.lostWrites()).toMatchObject([{ keys: ['cart'], reason: 'stale-master' }]);
  });
});

describe('a node with a client, right after resume()', () => {
  it.each(['pause', 'reset', 'restart'] as const)(
    'has run the commands sent during the pause before %s() takes effect',
    async (next) => {
      await using server = await startServer({ clock: 'manual' });
      const node = server.primary;
      const redis = new Redis(server.url).on('error', () => undefined);
      onTestFinished(() => redis.disconnect());
      await redis.ping();
      node.pause();
      const written = node.command('SET', 'cart', 'book').catch(() => undefined);
      await server.advance(1);
      node.resume();
      if (next === 'pause') node.pause();
      else await (next === 'reset' ? server.reset() : node.restart({ data: 'kept' }));
      await written;
      await server.advance(1);
      expect(node.state).toBe(next === 'pause' ? 'paused' : 'running');
      node.resume();
      expect(await node.command('GET', 'cart')).toBe(next === 'reset' ? null : 'book');
    },
  );
});
