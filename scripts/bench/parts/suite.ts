/** What a user's suite takes: 20 files of 5 tests under vitest, on our nodes, on a real cluster for each file, and on ioredis-mock. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { builtPackage, installInto } from '../built-package.js';
import { commandCost } from '../command-cost.js';
import type { Cost } from '../measure.js';
import { ms, msWithCpu, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

const ROOT = join(import.meta.dirname, '../../..');
const FILES = 20;

const TESTS = `
  test('writes and reads', async () => {
    await redis.set('key', 'value');
    expect(await redis.get('key')).toBe('value');
  });
  test('counts', async () => { expect(await redis.incr('counter')).toBe(1); });
  test('keeps fields', async () => {
    await redis.hset('hash', { a: 1, b: 2 });
    expect(await redis.hgetall('hash')).toEqual({ a: '1', b: '2' });
  });
  test('keeps a list', async () => {
    await redis.rpush('list', 'a', 'b');
    expect(await redis.lrange('list', 0, -1)).toEqual(['a', 'b']);
  });
  test('expires', async () => {
    await redis.set('short', 'x', 'EX', 60);
    expect(await redis.ttl('short')).toBeGreaterThan(50);
  });`;

/** The ways in which a test file gets its client. */
const WAYS = {
  server: `
    import { Redis } from 'ioredis';
    import { useServer } from 'redis-test-cluster/vitest';
    const server = useServer();
    beforeAll(() => { redis = new Redis(server.port); });`,
  cluster: `
    import { Cluster } from 'ioredis';
    import { useCluster } from 'redis-test-cluster/vitest';
    const cluster = useCluster(3, 1);
    beforeAll(() => { redis = new Cluster(cluster.seeds); });`,
  real: `
    import { execFileSync, spawn } from 'node:child_process';
    import { mkdtempSync, rmSync } from 'node:fs';
    import { Cluster, Redis } from 'ioredis';
    const servers = [];
    const directory = mkdtempSync(process.env.SUITE + '/servers-');
    beforeAll(async () => {
      const ports = Array.from({ length: 6 }, (_, index) => Number(process.env.FIRST_PORT) + FILE * 6 + index);
      for (const port of ports)
        servers.push(spawn('redis-server', ['--port', port, '--cluster-enabled', 'yes', '--cluster-config-file', port + '.conf',
          '--dir', directory, '--save', '', '--repl-diskless-sync-delay', '0'], { stdio: 'ignore' }));
      const until = async (holds) => { while (!(await holds().catch(() => false))) await new Promise((resolve) => setTimeout(resolve, 20)); };
      const clients = ports.map((port) => new Redis(port, { maxRetriesPerRequest: null, retryStrategy: () => 20 }));
      for (const client of clients) client.on('error', () => {});
      for (const client of clients) await until(async () => (await client.ping()) === 'PONG');
      execFileSync('redis-cli', ['--cluster', 'create', ...ports.map((port) => '127.0.0.1:' + port), '--cluster-replicas', '1', '--cluster-yes']);
      for (const client of clients)
        await until(async () => (await client.cluster('INFO')).includes('cluster_state:ok') &&
          /role:master|master_link_status:up/.test(await client.info('replication')));
      for (const client of clients) client.disconnect();
      redis = new Cluster(ports.map((port) => ({ host: '127.0.0.1', port })));
    }, 60_000);
    afterAll(() => { for (const server of servers) server.kill('SIGKILL'); rmSync(directory, { recursive: true, force: true }); });`,
  mock: `
    import mock from 'ioredis-mock';
    beforeAll(() => { redis = new mock(); });`,
} as const;

type Way = keyof typeof WAYS;

export function benchSuite(settings: Settings): Promise<Row[]> {
  const built = builtPackage();
  if (built === null) return Promise.resolve([{ what: 'suite: skipped, needs `npm run build`', ours: '' }]);
  const folder = mkdtempSync(join(tmpdir(), 'redis-test-cluster-suite-'));
  try {
    installInto(folder, ['vitest', 'ioredis']);
    // Fills the code cache.
    for (const way of ['server', 'cluster'] as const) run(folder, way, 1);
    const server = run(folder, 'server', FILES);
    const cluster = run(folder, 'cluster', FILES);
    const shared = run(folder, 'cluster', FILES, ['--no-isolate']);
    const mock = installMock(folder) ? run(folder, 'mock', FILES) : null;
    // A real cluster takes seconds to start, so a quick run measures only two files and extrapolates.
    const realFiles = settings.quick ? 2 : FILES;
    const realMs = settings.hasRedis ? (run(folder, 'real', realFiles).wallMs * FILES) / realFiles : null;
    const what = `${FILES} vitest files of 5 tests`;
    const againstMock = (name: string, cost: Cost): Row => ({
      what: `${what}: ${name}`,
      ours: msWithCpu(cost),
      value: cost.wallMs,
      ...(mock === null
        ? {}
        : { real: `ioredis-mock: ${msWithCpu(mock)}`, ratio: `cpu ${times(cost.cpuMs / mock.cpuMs)}` }),
    });
    return Promise.resolve([
      againstMock('useServer()', server),
      againstMock('useCluster(3, 1)', cluster),
      againstMock('useCluster(3, 1), isolate: false', shared),
      {
        what: `${what}: a cluster per file`,
        ours: ms(cluster.wallMs),
        ...(realMs === null ? {} : { real: ms(realMs), ratio: `${times(realMs / cluster.wallMs)} faster` }),
      },
    ]);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function installMock(folder: string): boolean {
  const own = join(folder, 'mock');
  mkdirSync(own);
  try {
    execFileSync(
      'npm',
      ['install', '--no-audit', '--no-fund', '--prefix', own, 'ioredis-mock@8', 'ioredis@5'],
      {
        stdio: 'ignore',
      },
    );
    return true;
  } catch {
    return false;
  }
}

const FIRST_PORT = 18_000;

/** @returns what the suite costs, with the start of vitest. */
function run(folder: string, way: Way, files: number, flags: readonly string[] = []): Cost {
  const place = way === 'mock' ? join(folder, 'mock') : folder;
  const tests = join(place, way);
  mkdirSync(tests, { recursive: true });
  if (way === 'mock')
    symlinkSync(join(ROOT, 'node_modules/vitest'), join(place, 'node_modules/vitest'), 'dir');
  for (let file = 0; file < files; file++)
    writeFileSync(
      join(tests, `file-${file}.test.mjs`),
      `import { afterAll, beforeAll, expect, test } from 'vitest';\nconst FILE = ${file};\nlet redis;\n${WAYS[way]}\nafterAll(() => redis.disconnect());\n${TESTS}`,
    );
  const vitest = [process.execPath, join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run'];
  const env = { SUITE: folder, FIRST_PORT: String(FIRST_PORT) };
  return commandCost(ROOT, [...vitest, '--dir', tests, '--root', place, ...flags], env);
}
