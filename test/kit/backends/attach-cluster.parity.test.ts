/** These tests attach to a cluster that is already running: six processes of a real redis-server. */
import { Cluster as IoRedis } from 'ioredis';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  type AttachOptions,
  attachCluster,
  type Cluster,
  type ClusterSeed,
  keyForSlot,
} from '../../../src/index.js';
import { needs, program } from '../../support/needs.js';
import { errorMatching, isListening } from '../components/testkit.js';
import { startSixServers } from './six-servers.js';

const key = keyForSlot(0);

async function attach(
  seeds: ClusterSeed | readonly ClusterSeed[],
  options?: AttachOptions,
): Promise<Cluster> {
  const cluster = await attachCluster(seeds, options);
  onTestFinished(() => cluster.stop());
  return cluster;
}

function ioredis(cluster: Cluster, redisOptions: object = {}): IoRedis {
  const redis = new IoRedis(cluster.seeds, { redisOptions });
  redis.on('error', () => undefined);
  onTestFinished(() => redis.disconnect());
  return redis;
}

describe('attachCluster()', { ...needs(program('redis-server')), timeout: 60_000 }, () => {
  it('returns a cluster handle, and does not change the cluster', async () => {
    const servers = await startSixServers();
    const [first = 0] = servers.ports;
    const cluster = await attach(`127.0.0.1:${first}`);
    await cluster.waitFor('ok');
    expect(cluster.nodes.map(({ role }) => role)).toEqual([
      'master',
      'master',
      'master',
      'replica',
      'replica',
      'replica',
    ]);
    const redis = ioredis(cluster);
    await redis.set(key, 'value');
    const master = cluster.nodeForSlot(0);
    expect(master.counters.commands('SET')).toBe(1);
    cluster.inject({ error: 'LOADING' }, { command: 'GETDEL', times: 1 });
    await expect(redis.call('GETDEL', key)).rejects.toThrow('LOADING');

    // Every operation that changes more than keys is refused.
    const [other] = cluster.masters.filter((node) => node !== master);
    for (const refused of [
      () => cluster.flush(),
      () => cluster.reset(),
      () => cluster.failover(master),
      () => cluster.migrateSlot({ slot: 0, to: other! }),
      () => cluster.rebalance(),
      () => cluster.removeNode(master),
      () => cluster.announce(master, { port: 1 }),
      () => cluster.advance('1d'),
      () => master.kill(),
      () => master.command('FLUSHALL'),
      () => master.command('CLUSTER', 'RESET'),
    ])
      await expect(refused()).rejects.toMatchObject(errorMatching('NOT_ALLOWED', 'allow: ['));
    await expect(redis.flushall()).rejects.toThrow('NOTALLOWED');
    await expect(master.restart()).rejects.toMatchObject(
      errorMatching('UNSUPPORTED', 'discovered automatically'),
    );
    expect(() => cluster.partition([master])).toThrow(expect.objectContaining(errorMatching('UNSUPPORTED')));
    expect(await redis.get(key)).toBe('value');

    // The cluster keeps running after the handle has stopped.
    await cluster.stop();
    const again = await attach({ host: '127.0.0.1', port: servers.ports[1]! });
    expect(await again.nodeForSlot(0).command('GET', key)).toBe('value');
  });

  it('runs allowed operations, and tracks added and removed nodes', async () => {
    const servers = await startSixServers();
    const cluster = await attach(
      servers.ports.map((port) => ({ host: '127.0.0.1', port })),
      { allow: ['flush', 'failover', 'move', 'members', 'expire'] },
    );
    await cluster.waitFor('ok');
    const [first, second] = cluster.masters;
    await first!.command('SET', key, 'value', 'EX', 60);
    const move = await cluster.migrateSlot({ slot: 0, to: second! });
    expect(move.movedKeys).toEqual([key]);
    await cluster.advance('50s');
    // Real time has passed as well.
    expect(await second!.command('TTL', key)).toSatisfy((left: number) => left > 0 && left <= 10);
    const { promoted } = await cluster.failover(first!);
    expect(promoted.role).toBe('master');

    const port = await servers.add();
    await first!.command('CLUSTER', 'MEET', '127.0.0.1', port);
    await cluster.when(() => cluster.nodes.length === 7);
    expect(await cluster.nodes[6]!.command('PING')).toBe('PONG');

    servers.kill(port);
    await cluster.when(() => !cluster.nodes[6]!.isRunning);
    servers.start(port);
    await cluster.when(() => cluster.nodes[6]!.isRunning);
    expect(await isListening(cluster.nodes[6]!.port)).toBe(true);
    await cluster.waitFor('ok');
    await cluster.flush();
    expect(await second!.command('DBSIZE')).toBe(0);
  });

  it('speaks TLS, and logs in as an ACL user', async () => {
    const servers = await startSixServers({
      tls: true,
      lines: [
        'user default off',
        'user tester on >secret ~* &* +@all',
        'masteruser tester',
        'masterauth secret',
      ],
    });
    const [port = 0] = servers.ports;
    const ca = servers.identity!.cert;
    const login = { username: 'tester', password: 'secret' };
    const cluster = await attach(`localhost:${port}`, { ...login, tls: { ca }, allow: ['move'] });
    await cluster.waitFor('ok');
    const redis = ioredis(cluster, { ...login, tls: { ca: cluster.tls!.ca } });
    expect(await redis.set(key, 'value')).toBe('OK');
    await cluster.migrateSlot({ slot: 0, to: cluster.masters[1]! });
    expect(await redis.get(key)).toBe('value');
    const byAddress = await attach(`rediss://tester:secret@localhost:${port}`, { tls: { ca } });
    expect(await byAddress.nodeForKey(key).command('GET', key)).toBe('value');
    await expect(byAddress.flush()).rejects.toMatchObject(errorMatching('NOT_ALLOWED'));
    await expect(attachCluster(`localhost:${port}`, { tls: { ca } })).rejects.toMatchObject(
      errorMatching('START_FAILED', 'password'),
    );
    await expect(attachCluster(`localhost:${port}`, { ...login, tls: true })).rejects.toMatchObject(
      errorMatching('START_FAILED', 'certificate'),
    );
  });

  it('uses natMap for nodes that announce unreachable addresses', async () => {
    const servers = await startSixServers();
    const inside = await attach(`127.0.0.1:${servers.ports[0]}`, { allow: ['config'] });
    await inside.waitFor('ok');
    const natMap: Record<string, { host: string; port: number }> = {};
    for (const [index, node] of inside.nodes.entries()) {
      await node.command('CONFIG', 'SET', 'cluster-announce-port', 1000 + index);
      natMap[`127.0.0.1:${1000 + index}`] = { host: 'localhost', port: servers.ports[index]! };
    }
    await inside.stop();
    const cluster = await attach(`127.0.0.1:${servers.ports[0]}`, { natMap });
    await cluster.when(() => cluster.nodes.every(({ isRunning }) => isRunning));
    expect(await ioredis(cluster).set(key, 'value')).toBe('OK');
  });
});

it('attachCluster() says what is wrong with an unreachable address, no address or a misspelt permission', async () => {
  await expect(attachCluster('127.0.0.1:1')).rejects.toMatchObject(
    errorMatching('START_FAILED', 'ECONNREFUSED'),
  );
  await expect(attachCluster([])).rejects.toMatchObject(errorMatching('INVALID_ARGUMENT', 'localhost:7000'));
  await expect(attachCluster('localhost:7000', { allow: ['flsh' as never] })).rejects.toMatchObject(
    errorMatching('INVALID_ARGUMENT', 'did you mean flush'),
  );
});
