/**
 * The CPU time of ordinary work beside Redis, through each entry point: supertest, fetch(), files, children, a logger
 * and a database pool. It installs those libraries, and needs PostgreSQL and Linux.
 */
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { folderWith } from '../../../test/matrix/folders.js';
import { startPostgres } from '../../../test/support/databases.js';
import { builtPackage, installInto } from '../built-package.js';
import { commandCost } from '../command-cost.js';
import type { Steps } from '../life.js';
import { median } from '../measure.js';
import { ms, type Row } from '../report.js';
import type { Settings } from '../settings.js';

const LIBRARIES = ['supertest@7', 'pino@9'];
const SMALL = 5;

const WEB = `import { createServer } from 'node:http';
  const web = () => createServer(async (_, response) => response.end(String(await redis.incr('visits'))));`;

/** Each defines `work(times)`. The database comes last, because under `run` it affects the later files. */
const WORKLOADS: Readonly<Record<string, { readonly large: number; readonly code: string }>> = {
  supertest: {
    large: 150,
    code: `import request from 'supertest'; ${WEB}
      async function work(times) { while (times-- > 0) await request(web()).get('/').expect(200); }`,
  },
  fetch: {
    large: 200,
    code: `import { once } from 'node:events'; ${WEB}
      async function work(times) {
        const server = web();
        await once(server.listen(0, '127.0.0.1'), 'listening');
        while (times-- > 0) await (await fetch('http://127.0.0.1:' + server.address().port)).text();
        server.close().closeAllConnections();
      }`,
  },
  files: {
    large: 600,
    code: `import { readFileSync, statSync } from 'node:fs';
      import { readFile, writeFile } from 'node:fs/promises';
      async function work(times) {
        while (times-- > 0) {
          if (times % 10 === 0) await writeFile('page.txt', 'text'.repeat(500));
          await redis.set('page', await readFile('package.json') + readFileSync('package.json') + statSync('package.json').size);
        }
      }`,
  },
  children: {
    large: 40,
    code: `import { execFile } from 'node:child_process';
      import { promisify } from 'node:util';
      async function work(times) {
        while (times-- > 0) {
          const words = times % 5 === 0 ? [process.execPath, ['-p', '1']] : ['git', ['--version']];
          await redis.set('output', (await promisify(execFile)(...words)).stdout);
        }
      }`,
  },
  logger: {
    large: 1000,
    code: `import { once } from 'node:events';
      import { readFile } from 'node:fs/promises';
      import pino from 'pino';
      async function work(times) {
        const stream = pino.transport({ target: 'pino/file', options: { destination: 'app.log', append: false } });
        const log = pino(stream);
        await once(stream, 'ready');
        while (times-- > 0) {
          log.info({ visits: await redis.incr('visits') }, 'a visit');
          if (times % 100 === 0) await readFile('package.json');
        }
        stream.end();
        await once(stream, 'close');
      }`,
  },
  pool: {
    large: 400,
    code: `import pg from 'pg';
      async function work(times) {
        const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
        while (times-- > 0) {
          const [{ rows }] = await Promise.all([1, 2].map((id) => pool.query('select $1::int as id', [id])));
          await redis.set('row', rows[0].id);
        }
        await pool.end();
      }`,
  },
};

const hook = (options: string): string => `import { test } from 'vitest';
  import { useServer } from 'redis-test-cluster/vitest';
  const server = useServer(${options});
  const add = (name, run) => test(name, () => run(server.url));`;
const UNCHANGED = `import { test } from 'vitest';
  const add = (name, run) => test(name, () => run('redis://localhost:6379'));`;

/** Each defines `add(name, run)`, which adds a test that passes the server's URL to `run`. */
const ENTRY_POINTS: Readonly<Record<string, string>> = {
  hook: hook(''),
  'virtual hook': hook('{ virtualTime: true }'),
  'virtual fixture': `import { serverTest } from 'redis-test-cluster/vitest';
    const test = serverTest({ virtualTime: true });
    const add = (name, run) => test(name, ({ server }) => run(server.url));`,
  'setup entry': UNCHANGED,
  run: UNCHANGED,
};

/** A test's CPU time is that of its process, of its ended children, and of the runner and launcher above it. */
const testsOf = (workload: string, large: number): string => `
  import * as fs from 'node:fs';
  import { Redis } from 'ioredis';
  const fields = (pid) => fs.readFileSync('/proc/' + pid + '/stat', 'utf8').split(') ')[1].split(' ').map(Number);
  const threadMs = (pid) => fs.readdirSync('/proc/' + pid + '/task').map((id) =>
    parseInt(fs.readFileSync('/proc/' + pid + '/task/' + id + '/schedstat', 'utf8')) / 1e6);
  const above = [];
  for (let pid = process.ppid; pid !== ${process.pid}; pid = fields(pid)[1]) above.push(pid);
  function cpuMs() {
    const [{ user, system }, own] = [process.cpuUsage(), fields('self')];
    return above.flatMap(threadMs).reduce((sum, one) => sum + one, (user + system) / 1000 + 10 * (own[13] + own[14]));
  }
  let redis;
  for (const times of [${SMALL}, ${large}]) add(times + ' times', async (url) => {
    redis = new Redis(url);
    await redis.ping();
    await new Promise((wake) => setTimeout(wake, 50));
    const beforeMs = cpuMs();
    await work(times);
    fs.appendFileSync('cpu.log', JSON.stringify(['${workload} ' + times + ' times', cpuMs() - beforeMs]) + '\\n');
    await redis.quit();
  });`;

export async function benchOrdinarySuites({ quick }: Settings): Promise<Row[]> {
  const built = builtPackage();
  if (built === null) return [{ what: 'ordinary-suites: skipped, needs `npm run build`', ours: '' }];
  const rounds: Steps[] = [];
  while (rounds.length < (quick ? 1 : 3)) rounds.push(await ordinarySuiteCosts(built));
  return Object.keys(rounds[0] ?? {}).map((what) => {
    const value = median(rounds.map((round) => round[what] as number));
    return { what, ours: ms(value), value };
  });
}

/** The CPU time of each test and of each whole suite, with the build whose entry is `built`. */
export async function ordinarySuiteCosts(built: string): Promise<Steps> {
  const libraries = await folderWith(LIBRARIES);
  const database = await startPostgres();
  const folder = mkdtempSync(join(tmpdir(), 'redis-test-cluster-bench-'));
  try {
    installInto(folder, ['vitest', 'ioredis', 'pg'], join(built, '../../..'));
    for (const name of LIBRARIES.map((library) => library.replace(/@.*/, '')))
      symlinkSync(join(libraries, 'node_modules', name), join(folder, 'node_modules', name), 'dir');
    // Fills the code cache.
    runSuite(folder, 'virtual hook', database.url, '0-');
    return Object.assign(
      {},
      ...Object.keys(ENTRY_POINTS).map((name) => runSuite(folder, name, database.url, 'test')),
    );
  } finally {
    await database.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

function runSuite(folder: string, entryPoint: string, databaseUrl: string, filter: string): Steps {
  const write = (name: string, text: string): void => writeFileSync(join(folder, name), text);
  for (const [index, [name, { large, code }]] of Object.entries(WORKLOADS).entries())
    write(`${index}-${name}.test.mjs`, [ENTRY_POINTS[entryPoint], code, testsOf(name, large)].join('\n'));
  const setupFiles = entryPoint === 'setup entry' ? ['redis-test-cluster/setup'] : [];
  write(
    'vitest.config.mjs',
    `class ByName { sort(files) { return files.toSorted((one, other) => one.moduleId.localeCompare(other.moduleId)); } }
    export default { test: { setupFiles: ${JSON.stringify(setupFiles)}, fileParallelism: false, testTimeout: 120_000, sequence: { sequencer: ByName } } };`,
  );
  write('cpu.log', '');
  const launcher = [process.execPath, 'node_modules/redis-test-cluster/dist/src/cli.js', 'run', '--'];
  const vitest = [process.execPath, 'node_modules/vitest/vitest.mjs', 'run', filter];
  const whole = commandCost(folder, [...(entryPoint === 'run' ? launcher : []), ...vitest], {
    DATABASE_URL: databaseUrl,
  });
  const lines = readFileSync(join(folder, 'cpu.log'), 'utf8').trim().split('\n');
  const costs = [
    ...lines.map((line) => JSON.parse(line) as [string, number]),
    ['whole suite', whole.cpuMs] as const,
  ];
  return Object.fromEntries(costs.map(([name, cpuMs]) => [`${entryPoint}: ${name}`, cpuMs]));
}
