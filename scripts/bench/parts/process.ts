/** CPU time of a user's process beside an import of ioredis, and of clusters of many nodes. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { builtPackage } from '../built-package.js';
import { importOfIoredisMs, lifeOf, type Steps } from '../life.js';
import { median } from '../measure.js';
import { ms, type Row } from '../report.js';
import type { Settings } from '../settings.js';

const SIZES = [100];
const LARGE_SIZES = [300, 1000];
const LIMIT_MS = 300_000;

export async function benchProcess(settings: Settings): Promise<Row[]> {
  const built = builtPackage();
  if (built === null) return [{ what: 'process: skipped, needs `npm run build`', ours: '' }];
  const runs: Steps[] = [];
  const ioredis: number[] = [];
  for (let run = 0; run < (settings.quick ? 5 : 11); run++) {
    ioredis.push(await importOfIoredisMs());
    runs.push((await lifeOf(built, null)) ?? {});
  }
  const of = (name: string): number => median(runs.map((steps) => steps[name] ?? Number.NaN));
  const realMs = median(ioredis);
  const row = (what: string, value: number): Row => ({
    what,
    ours: `cpu ${ms(value)}`,
    real: `ioredis: ${ms(realMs)}`,
    ratio: `${(value / realMs).toFixed(2)} of an import of ioredis`,
    value,
  });
  const rows = [
    row('import', of('import')),
    row('import, startCluster(3, 1), stop()', of('import') + of('first start') + of('stop')),
    ...benchServer(built, settings),
  ];
  for (const size of settings.large ? [...SIZES, ...LARGE_SIZES] : SIZES)
    rows.push(...(await benchSize(built, size)));
  return rows;
}

async function benchSize(built: string, nodes: number): Promise<Row[]> {
  const steps = await lifeOf(built, nodes / 2, LIMIT_MS);
  if (steps === null) return [{ what: `${nodes} nodes`, ours: `> ${LIMIT_MS / 1000} s` }];
  const names = ['form', '60 s of life', 'failover'] as const;
  return [
    ...names.map((name): Row => {
      const value = steps[name] ?? Number.NaN;
      return {
        what: `${nodes} nodes: ${name}`,
        ours: `cpu ${ms(value)}`,
        value,
      };
    }),
    {
      what: `${nodes} nodes: memory of the process (RSS)`,
      ours: `${steps['memory']?.toFixed(0)} MB`,
      value: steps['memory'] ?? Number.NaN,
    },
  ];
}

const PONG_LIMIT_MS = 10_000;
/** The client is a minimal Node.js program, because a shell script would need a tool that not every machine has. */
const PING = `
  const { spawn } = require('node:child_process');
  const { connect, createServer } = require('node:net');
  const free = createServer().listen(0, '127.0.0.1', () => {
    const { port } = free.address();
    free.close(() => {
      const began = performance.now();
      const server = spawn(process.execPath, [process.argv[1], 'server', '--port', String(port), '--save', ''], { stdio: 'ignore' });
      const ask = () => {
        const socket = connect(port, '127.0.0.1', () => socket.write('PING\\r\\n'));
        socket.on('error', () => setTimeout(ask, 1));
        socket.on('data', () => {
          console.log(performance.now() - began);
          socket.destroy();
          server.kill('SIGKILL');
        });
      };
      ask();
    });
  });`;

/** `redis-test-cluster server` from its start to its first PONG, beside a Node.js that does nothing. */
function benchServer(built: string, settings: Settings): Row[] {
  const program = built.replace(/index\.js$/, 'cli.js');
  const pongs: number[] = [];
  const bare: number[] = [];
  const folder = mkdtempSync(join(tmpdir(), 'redis-test-cluster-server-'));
  for (let run = 0; run < (settings.quick ? 5 : 11); run++) {
    const pong = spawnSync(process.execPath, ['-e', PING, program], {
      cwd: folder,
      encoding: 'utf8',
      timeout: PONG_LIMIT_MS,
    });
    pongs.push(Number.parseFloat(pong.stdout));
    const began = performance.now();
    spawnSync(process.execPath, ['-e', '0']);
    bare.push(performance.now() - began);
  }
  rmSync(folder, { recursive: true, force: true });
  const value = median(pongs);
  const ratio = value / median(bare);
  return [
    {
      what: '`server`: from the start to the first PONG',
      ours: ms(value),
      real: `bare Node.js: ${ms(median(bare))}`,
      ratio: `${ratio.toFixed(2)} of it`,
      value,
    },
  ];
}
