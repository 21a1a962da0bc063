/** The handle on processes of a real redis-server. */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { Cluster as IoRedis, Redis } from 'ioredis';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  type Cluster,
  type ClusterOptions,
  keyForSlot,
  startCluster,
  type TestNode,
} from '../../../src/index.js';
import type { ServerDisk } from '../../../src/kit/backends/process/server-disk.js';
import { ServerGuard } from '../../../src/kit/backends/process/server-guard.js';
import { ApiSession } from '../../../src/kit/control/http/api-session.js';
import type { UiState } from '../../../src/kit/report/ui-state.js';
import { Time } from '../../../src/kit/testkit/time/time.js';
import { Random } from '../../../src/server/time/random.js';
import { firstLine, startProgram } from '../../cli/program.js';
import { needs, program } from '../../support/needs.js';
import { failure, isListening } from '../testkit/testkit.js';

const key = keyForSlot(0);

async function start(options: ClusterOptions = {}): Promise<Cluster> {
  const cluster = await startCluster({ engine: 'redis-server', ...options });
  onTestFinished(() => cluster.stop());
  return cluster;
}

function ioredis(cluster: Cluster): IoRedis {
  const redis = new IoRedis(cluster.seeds);
  redis.on('error', () => undefined);
  onTestFinished(() => redis.disconnect());
  return redis;
}

describe('a cluster of redis-server', { ...needs(program('redis-server')), timeout: 60_000 }, () => {
  it("counts keys for the web UI without using the connection of a node's command()", async () => {
    await using cluster = await startCluster(1, 0, { engine: 'redis-server' });
    const node = cluster.nodeForSlot(0);
    await node.command('SET', key, 'value');
    await node.command('MULTI');
    const picture = (await new ApiSession(cluster).call('picture', {})) as UiState;
    expect(await node.command('EXEC')).toEqual([]);
    expect([picture.keys.total, picture.nodes[0]?.keys]).toEqual([1, 1]);
  });

  it('serves commands, fails over, migrates slots and resets', async () => {
    const cluster = await start();
    const redis = ioredis(cluster);
    await redis.set(key, 'value');
    expect(cluster.counters.commands('SET')).toBe(1);
    const [first, second] = cluster.masters;
    const move = await cluster.migrateSlot({ slot: 0, to: second as never });
    expect(move.movedKeys).toEqual([key]);
    expect(await redis.get(key)).toBe('value');
    const picture = (await new ApiSession(cluster).call('picture', {})) as UiState;
    expect(picture.keys).toMatchObject({ total: 1, fullest: [[0, 1]] });
    expect(picture.commands.map(({ text }) => text)).toContain(`SET ${key} value`);
    expect(picture.nodes.filter(({ isLinked }) => isLinked)).toHaveLength(3);
    const { promoted, demoted } = await cluster.failover(first as never);
    expect([promoted.role, demoted.role]).toEqual(['master', 'replica']);
    await cluster.reset();
    expect(cluster.masters).toContain(first);
    expect(cluster.nodeForSlot(0)).toBe(first);
    expect(await first?.command('DBSIZE')).toBe(0);
  });

  it('never takes the master of another shard for the successor of a source', async () => {
    const cluster = await start({ replicas: 0 });
    // CLUSTER NODES has no shard ids, so those in the views of real servers are made up, and can be equal.
    vi.spyOn(Random.prototype, 'hex').mockImplementation((length) => 'a'.repeat(length));
    for (const to of [1, 0, 1].map((index) => cluster.masters[index] as TestNode)) {
      await cluster.migrateSlot({ slot: 0, to });
      expect(cluster.nodeForSlot(0)).toBe(to);
    }
  });

  it('aborts a migration whose promoted source has its own copy of a key', async () => {
    const cluster = await start();
    const [source, to] = cluster.masters as [TestNode, TestNode];
    await source.command('SET', key, 'old');
    await cluster.waitFor('in-sync');
    source.replicas[0]?.pauseReplication();
    const move = await cluster.migrateSlot({ slot: 0, to, pauseAt: { keys: 1 } });
    const { promoted } = await cluster.failover(source, { mode: 'crash' });
    await move.abort();
    expect([await promoted.command('DBSIZE'), await to.command('DBSIZE')]).toEqual([1, 0]);
  });

  it('lets no wait run out in a crash failover to a replica that is in sync', async () => {
    const cluster = await start();
    using waits = vi.spyOn(Time.prototype, 'runUntil');
    const { promoted } = await cluster.failover(cluster.nodeForSlot(0), { mode: 'crash' });
    expect(cluster.nodeForSlot(0)).toBe(promoted);
    expect(waits.mock.settledResults.map(({ value }) => value)).not.toContain(false);
  });

  it('injects client and bus faults', async () => {
    const cluster = await start();
    const redis = ioredis(cluster);
    await redis.set(key, 1);
    cluster.inject({ error: 'LOADING' }, { command: 'GETDEL', times: 1 });
    await expect(redis.call('GETDEL', key)).rejects.toThrow('LOADING');
    const master = cluster.nodeForSlot(0);
    using cut = cluster.partition([master]);
    await cluster.waitFor(() => cluster.nodeForSlot(0) !== master);
    expect(cut.hits).toBeGreaterThan(0);
    expect(master.role).toBe('master');
    cut.heal();
    await cluster.waitFor(() => master.role === 'replica');
  });

  it('ages TTLs immediately, and refuses what a real server cannot do', async () => {
    const cluster = await start({ masters: 1, replicas: 1 });
    const [master, replica] = cluster.nodes as [TestNode, TestNode];
    await master.command('SET', key, 'value', 'EX', 86_460);
    await master.command('SET', 'short', 'value', 'EX', 60);
    await cluster.advance('1d');
    expect(await master.command('TTL', key)).toSatisfy((left: number) => left > 50 && left <= 60);
    expect(await master.command('DBSIZE')).toBe(1);
    expect(cluster.hasVirtualTime).toBe(false);
    expect(() => cluster.pause()).toThrow(expect.objectContaining(failure('UNSUPPORTED')));
    expect(() => cluster.lostWrites()).toThrow(expect.objectContaining(failure('UNSUPPORTED')));
    replica.pause();
    await expect(cluster.advance('1d')).rejects.toMatchObject(failure('UNSUPPORTED', 'waitFor()'));
    await replica.kill();
    await master.restart({ data: 'kept', loadingFor: '1s' });
    await expect(master.command('PING')).rejects.toThrow('LOADING');
    await cluster.when(async () => (await master.command('GET', key).catch(() => null)) === 'value');
    expect(await master.command('DBSIZE')).toBe(1);
    await master.restart({ data: 'kept', loadingFor: '20s' });
    await cluster.reset();
    expect(await master.command('DBSIZE')).toBe(0);
  });

  it('adds a replica to a master without slots', async () => {
    const cluster = await start({ replicas: 0, config: { 'cluster-allow-replica-migration': 'no' } });
    const master = await cluster.addNode();
    expect((await cluster.addNode({ replicaOf: master })).master).toBe(master);
    await cluster.waitFor('ok');
    expect(cluster.problem('ok')).toBeNull();
  });

  it('copies the functions to a new master', async () => {
    const cluster = await start({ masters: 1, replicas: 0 });
    const [master] = cluster.masters as [TestNode];
    const code = '#!lua name=shop\nredis.register_function("one", function() return 1 end)';
    await master.command('FUNCTION', 'LOAD', code);
    expect(await (await cluster.addNode({ functions: true })).command('FCALL', 'one', 0)).toBe(1);
  });

  it('supports TLS, pushes and mapped addresses', async () => {
    const cluster = await start({ tls: true });
    const tls = { ca: cluster.tls?.ca as string };
    const natMap = cluster.mapAddresses((_node, index) => `10.0.0.${index + 1}:6379`);
    const redis = new IoRedis(cluster.seeds, { natMap, redisOptions: { tls } });
    redis.on('error', () => undefined);
    onTestFinished(() => redis.disconnect());
    expect(await redis.set(key, 1)).toBe('OK');
    const [first, second] = cluster.masters as [TestNode, TestNode];
    await expect(second.command('GET', key)).rejects.toThrow('MOVED 0 10.0.0.1:6379');
    await expect(first.command('CONFIG', 'SET', 'tls-auth-clients', 'yes')).rejects.toThrow('cannot change');
    expect(cluster.resetConnections()).toBeGreaterThan(0);
    expect(await redis.get(key)).toBe('1');

    const client = connectTls({ ...first.address, ...tls });
    onTestFinished(() => void client.destroy());
    const texts: string[] = [];
    client.on('data', (chunk: Buffer) => texts.push(chunk.toString()));
    client.write('HELLO 3\r\n');
    await cluster.when(() => texts.join('').includes('modules'));
    cluster.push(['invalidate', ['cart']]);
    await cluster.when(() => texts.join('').endsWith('>2\r\n$10\r\ninvalidate\r\n*1\r\n$4\r\ncart\r\n'));
  });

  it("freezes a node's view with staleView()", async () => {
    const cluster = await start({ masters: 3, replicas: 0 });
    const [from, to, stale] = cluster.masters as [TestNode, TestNode, TestNode];
    const view = cluster.staleView(stale);
    await cluster.migrateSlot({ slot: 0, to, pauseAt: 'node-src' });
    await view.whenHit();
    await expect(stale.command('GET', key)).rejects.toThrow(`MOVED 0 ${from.name}`);
    view.dispose();
    await cluster.waitFor('converged');
    await expect(stale.command('GET', key)).rejects.toThrow(`MOVED 0 ${to.name}`);
  });

  it('leaves no process, no port and no directory', async () => {
    const cluster = await start({ masters: 1, replicas: 1 });
    const [first] = cluster.nodes as [TestNode];
    const { path } = first.instance.disk as ServerDisk;
    const ports = cluster.nodes.map(({ port }) => port);
    await cluster.stop();
    expect(existsSync(path)).toBe(false);
    expect(await Promise.all(ports.map((port) => isListening(port)))).toEqual([false, false]);
  });
});

describe('the option engine', () => {
  it('must name an existing server', async () => {
    await expect(startCluster({ engine: '/nowhere/redis-server' })).rejects.toMatchObject(
      failure('START_FAILED', '/nowhere/redis-server'),
    );
    await expect(startCluster({ engine: 'sh' })).rejects.toMatchObject(failure('START_FAILED'));
    await expect(startCluster({ engine: { command: [] } })).rejects.toMatchObject(
      failure('INVALID_ARGUMENT'),
    );
  });
});

it(
  'the guard stops the servers and deletes their directory when its parent dies',
  needs(program('sleep'), program('rm')),
  async () => {
    const guard = new ServerGuard();
    const server = spawn('sleep', ['1000']);
    const ended = new Promise((resolve) => server.once('exit', (_code, signal) => resolve(signal)));
    guard.watch(server);
    await guard.end();
    expect(await ended).toBe('SIGKILL');
    expect(existsSync(guard.directory)).toBe(false);
    expect(() => process.kill(server.pid!, 0)).toThrow('ESRCH');
  },
);

it('a run that is killed leaves no process, no port and no directory', {
  ...needs(program('redis-server'), program('ps')),
  timeout: 60_000,
}, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'killed-run-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const run = startProgram(['start', '1', '1', '--json'], {
    REDIS_TEST_CLUSTER_ENGINE: 'redis-server',
    TMPDIR: folder,
  });
  const { seeds } = JSON.parse(await firstLine(run)) as { seeds: { host: string; port: number }[] };
  const pids = await Promise.all(seeds.map(processIdOf));
  expect(pids.map(runs)).toEqual([true, true]);
  const [directory = ''] = readdirSync(folder);
  const ports = readdirSync(join(folder, directory)).map((name) => portOf(join(folder, directory, name)));
  expect(await Promise.all(ports.map((port) => isListening(port)))).toEqual([true, true]);
  run.kill('SIGKILL');
  await vi.waitFor(async () => {
    expect(readdirSync(folder)).toEqual([]);
    expect(await Promise.all(ports.map((port) => isListening(port)))).toEqual([false, false]);
  }, 10_000);
  expect(pids.map(runs)).toEqual([false, false]);
});

async function processIdOf(seed: { host: string; port: number }): Promise<number> {
  const redis = new Redis(seed);
  const info = await redis.info('server');
  redis.disconnect();
  return Number(/process_id:(\d+)/.exec(info)?.[1]);
}

/** What has ended stays in the list of processes until somebody asks how. */
function runs(pid: number): boolean {
  const { stdout } = spawnSync('ps', ['-o', 'stat=', '-p', String(pid)], { encoding: 'utf8' });
  return stdout.trim() !== '' && !stdout.startsWith('Z');
}

/** Where a server listens itself, behind its proxy. */
function portOf(folder: string): number {
  return Number(/^port (\d+)$/m.exec(readFileSync(join(folder, 'server.conf'), 'utf8'))?.[1]);
}
