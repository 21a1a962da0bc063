// Recipes: connections that break at the worst moment.
import { connect, type Socket } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { keyForSlot, keysForSlot, type TestNode } from '../../../src/index.js';
import { SLOW } from '../../support/slow.js';
import { inVirtualTimeIfBuiltIn, ioredis, nodeRedis, rejectionMessage, start } from './cookbook.js';

const key = keyForSlot(0);

describe('5. a connection that is reset during a pipeline', () => {
  it('the node runs more commands than the client gets replies for', async () => {
    const cluster = await start();
    const redis = ioredis(cluster, { redisOptions: { autoResendUnfulfilledCommands: false } });
    await redis.set(key, 0);
    const master = cluster.nodeForSlot(0);
    master.inject({ truncate: 0, ending: 'reset' }, { command: 'INCR', after: 2, times: 1 });
    const outcome = await redis
      .pipeline([
        ['incr', key],
        ['incr', key],
        ['incr', key],
        ['incr', key],
      ])
      .exec()
      .catch(() => null);
    expect(Number(await master.command('GET', key))).toBeGreaterThanOrEqual(3);
    expect(outcome?.filter(([error]) => error === null) ?? []).not.toHaveLength(4);
  });

  it.each(['pipeline', 'multi'] as const)(
    'a lost reply takes those of the whole %s with it',
    async (batch) => {
      const cluster = await start();
      const redis = ioredis(cluster);
      cluster.inject({ reset: 'reply' }, { command: 'INCR', after: 1, times: 1 });
      const replies = await (redis[batch] as typeof redis.pipeline)().incr(key).incr(key).incr(key).exec();
      expect(replies?.map(([, count]) => count)).toEqual([4, 5, 6]);
    },
  );

  it('ioredis resends a command whose reply was truncated', async () => {
    const cluster = await start();
    const redis = ioredis(cluster);
    await redis.set(key, 'a value');
    const cut = cluster.inject({ truncate: 5, ending: 'reset' }, { command: 'GET', times: 1 });
    // ioredis sends the GET again on a new connection.
    expect(await redis.get(key)).toBe('a value');
    expect(cut.hits).toBe(1);
  });
});

describe('15. executed, but the reply is lost', () => {
  it('ioredis resends an INCR whose reply was lost, so it counts twice', async () => {
    const cluster = await start();
    const redis = ioredis(cluster);
    await redis.set(key, 0);
    cluster.inject({ reset: 'reply' }, { command: 'INCR', times: 1 });
    expect(await redis.incr(key)).toBe(2);
  });

  it('ioredis resends an INCR that never ran, so it counts once', async () => {
    const cluster = await start();
    const redis = ioredis(cluster);
    await redis.set(key, 0);
    cluster.inject({ reset: 'command' }, { command: 'INCR', times: 1 });
    expect(await redis.incr(key)).toBe(1);
  });

  it('node-redis rejects an INCR that ran but lost its reply', async () => {
    const cluster = await start();
    const client = await nodeRedis(cluster);
    await client.set(key, 0);
    cluster.inject({ reset: 'reply' }, { command: 'INCR', times: 1 });
    expect(await rejectionMessage(client.incr(key))).toMatch(/closed|ECONNRESET/i);
    expect(await cluster.nodeForSlot(0).command('GET', key)).toBe('1');
  });
});

describe('20. faults while connecting', () => {
  it('ioredis connects although one startup node refuses connections and another resets them', async () => {
    const cluster = await start();
    await inVirtualTimeIfBuiltIn(cluster, async () => {
      const [a, b, c] = cluster.nodes;
      a!.refuseConnections();
      b!.refuseConnections({ how: 'reset', times: 2 });
      const redis = ioredis(cluster);
      expect(await redis.set(keyForSlot(16_383), 1)).toBe('OK');
      expect(cluster.nodeForSlot(16_383)).toBe(c);
    });
  });

  it('a connection that breaks during HELLO is opened again', async () => {
    const cluster = await start();
    const fault = cluster.inject({ reset: 'command' }, { command: 'HELLO', times: 1 });
    const redis = ioredis(cluster);
    expect(await redis.set(key, 1)).toBe('OK');
    expect(fault.hits).toBe(1);
  });
});

describe('22. connection leaks and reconnect storms', () => {
  it('after a hundred failed commands there are no more connections than before', async () => {
    const cluster = await start();
    const redis = ioredis(cluster);
    await Promise.all(keysForSlot(0, 10).map((one) => redis.set(one, 1)));
    const { open } = cluster.counters.connections;
    cluster.inject({ error: 'ERR no' }, { command: 'GET' });
    await Promise.allSettled(Array.from({ length: 100 }, () => redis.get(key)));
    expect(cluster.counters.connections.open).toBe(open);
    expect(cluster.counters.commands('GET')).toBe(100);
  });

  it('a connection beyond maxclients is refused until others close', async () => {
    const cluster = await start({ masters: 3, replicas: 0 });
    const node = cluster.nodeForSlot(0);
    // The bus counts too: two connections for each other node.
    await node.command('CONFIG', 'SET', 'maxclients', 4 + 2 * (cluster.nodes.length - 1));
    const crowd = await Promise.all(Array.from({ length: 4 }, () => openSocket(node)));
    const refused = await openSocket(node);
    expect(await firstText(refused)).toBe('-ERR max number of clients + cluster connections reached\r\n');
    for (const socket of crowd) socket.destroy();
    await cluster.when(() => node.connectionCount === 0);
    const redis = ioredis(cluster);
    expect(await redis.set(key, 1)).toBe('OK');
  });

  it('a node restarts with twenty clients: they reconnect without a storm', SLOW, async () => {
    const cluster = await start({ masters: 3, replicas: 0 });
    const clients = Array.from({ length: 20 }, () => ioredis(cluster));
    await Promise.all(clients.map((redis) => redis.set(key, 1)));
    const node = cluster.nodeForSlot(0);
    const before = node.counters.connections.opened;
    await node.restart({ data: 'kept' });
    await cluster.waitFor('ok');
    expect(await Promise.all(clients.map((redis) => redis.get(key)))).toEqual(clients.map(() => '1'));
    const opened = node.counters.connections.opened - before;
    // One for commands; ioredis opens another to refresh the slot map.
    expect(opened).toBeLessThanOrEqual(3 * clients.length);
    expect(node.connectionCount).toBeLessThanOrEqual(2 * clients.length);
  });

  it.each(['ioredis', 'node-redis'] as const)('%s leaves no connection behind', async (which) => {
    const cluster = await start();
    if (which === 'ioredis') {
      const redis = ioredis(cluster);
      await redis.set(key, 1);
      await redis.quit();
    } else {
      const client = await nodeRedis(cluster);
      await client.set(key, 1);
      await client.close();
    }
    await cluster.when(() => cluster.counters.connections.open === 0);
    expect(cluster.counters.connections.opened).toBeGreaterThan(0);
  });
});

function openSocket(node: TestNode): Promise<Socket> {
  return new Promise((resolve) => {
    const socket = connect(node.port, node.host, () => resolve(socket));
    onTestFinished(() => void socket.destroy());
  });
}

function firstText(socket: Socket): Promise<string> {
  return new Promise((resolve) => {
    socket.once('data', (chunk: Buffer) => resolve(chunk.toString()));
  });
}
