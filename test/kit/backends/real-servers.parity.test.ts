/** The handle on processes of a real redis-server. */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { startCluster } from '../../../src/index.js';
import { ServerReaper } from '../../../src/kit/backends/process/server-reaper.js';
import { firstLine, startProgram } from '../../cli/program.js';
import { needs, program } from '../../support/needs.js';
import { freePorts } from '../../support/ports.js';
import { errorMatching, isListening } from '../components/testkit.js';
import { defineClusterTests, defineServerControlTests } from './on-every-engine.js';

describe('a cluster of redis-server', { ...needs(program('redis-server')), timeout: 60_000 }, () =>
  defineClusterTests('redis-server'),
);

describe('one redis-server', needs(program('redis-server')), () => defineServerControlTests('redis-server'));

it('the option port can take a port that another cluster still holds for a node that it has removed', {
  ...needs(program('redis-server')),
  timeout: 60_000,
}, async () => {
  const options = { masters: 1, replicas: 0, engine: 'redis-server' };
  await using cluster = await startCluster({ ...options, port: await freePorts(2) });
  const redis = new Redis(cluster.nodeForSlot(0).port).on('error', () => undefined);
  onTestFinished(() => redis.disconnect());
  await redis.ping();
  const { port } = await cluster.addNode();
  await cluster.reset();
  expect(await isListening(port)).toBe(true);
  await using other = await startCluster({ ...options, port });
  expect(other.nodeForSlot(0).port).toBe(port);
});

describe('the option engine', () => {
  it('must name an existing server', async () => {
    await expect(startCluster({ engine: '/nowhere/redis-server' })).rejects.toMatchObject(
      errorMatching('START_FAILED', '/nowhere/redis-server'),
    );
    await expect(startCluster({ engine: 'sh' })).rejects.toMatchObject(errorMatching('START_FAILED'));
    await expect(startCluster({ engine: { command: [] } })).rejects.toMatchObject(
      errorMatching('INVALID_ARGUMENT'),
    );
  });
});

it(
  'the watchdog process stops the real servers and deletes their directory when its parent dies',
  needs(program('sleep'), program('rm')),
  async () => {
    const guard = new ServerReaper();
    const server = spawn('sleep', ['1000']);
    const ended = new Promise((resolve) => server.once('exit', (_code, signal) => resolve(signal)));
    guard.watch(server);
    await guard.end();
    expect(await ended).toBe('SIGKILL');
    expect(existsSync(guard.directory)).toBe(false);
    expect(() => process.kill(server.pid!, 0)).toThrow('ESRCH');
  },
);

it('a killed test process leaves no server process, port or directory behind', {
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

/** Whether the process is running. A zombie, which stays listed until its parent reaps it, does not count. */
function runs(pid: number): boolean {
  const { stdout } = spawnSync('ps', ['-o', 'stat=', '-p', String(pid)], { encoding: 'utf8' });
  return stdout.trim() !== '' && !stdout.startsWith('Z');
}

/** Returns the port on which the server itself listens, behind its proxy. */
function portOf(folder: string): number {
  return Number(/^port (\d+)$/m.exec(readFileSync(join(folder, 'server.conf'), 'utf8'))?.[1]);
}
