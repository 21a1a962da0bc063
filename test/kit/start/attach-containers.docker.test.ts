/** attachCluster() on six containers, whose nodes announce addresses of Docker's network. */
import { Socket } from 'node:net';
import { Cluster as IoRedis } from 'ioredis';
import { expect, it, onTestFinished, vi } from 'vitest';
import { attachCluster, keyForSlot } from '../../../src/index.js';
import { RedisContainers } from '../../support/container-cluster.js';
import { docker, REDIS_IMAGE, testcontainersFolder } from '../../support/docker.js';
import { needs } from '../../support/needs.js';

it(
  'attachCluster() reaches six containers through natMap, and a client follows a failover',
  needs(docker()),
  async () => {
    const containers = new RedisContainers(await testcontainersFolder(), REDIS_IMAGE);
    onTestFinished(() => containers.stop());
    const nodes = await containers.startCluster();
    const natMap = Object.fromEntries(nodes.map(({ announced, published }) => [announced, published]));
    const connect = vi.spyOn(Socket.prototype, 'connect');
    const cluster = await attachCluster(nodes[0]!.published, { natMap, allow: ['failover'] });
    onTestFinished(() => cluster.stop());
    await cluster.waitFor('in-sync');
    expect([cluster.masters.length, cluster.replicas.length]).toEqual([3, 3]);

    const redis = new IoRedis(cluster.seeds).on('error', () => undefined);
    onTestFinished(() => redis.disconnect());
    const keys = [0, 8000, 16_000].map((slot) => keyForSlot(slot));
    for (const key of keys) await redis.set(key, 'book');
    expect(await Promise.all(nodes.slice(0, 3).map(({ client }) => client.keys('*')))).toEqual(
      keys.map((key) => [key]),
    );

    await cluster.failover(cluster.nodeForSlot(0));
    await redis.append(keys[0]!, ' and pen');
    expect(await redis.get(keys[0]!)).toBe('book and pen');
    await expect.poll(async () => (await nodes[0]!.client.role())[0]).toBe('slave');

    // Linux also reaches the announced addresses, so only the connections show that natMap was used.
    const ports = connect.mock.calls.map((args) => Object(args.flat()[0]).port);
    expect(ports).toEqual(expect.arrayContaining(nodes.map(({ published }) => published.port)));
    expect(ports).not.toContain(6379);
  },
);
