/** What `run` costs a short suite that never waits: three vitest files through npm, against a redis-server that is already running. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { builtPackage, installInto } from '../built-package.js';
import { commandCost, inTurns } from '../command-cost.js';
import { RealServers } from '../real-redis.js';
import { msWithCpu, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

const LAUNCHER = [process.execPath, 'node_modules/redis-test-cluster/dist/src/cli.js', 'run', '--'];

const testFile = (name: string): string => `
  import { Redis } from 'ioredis';
  import { afterAll, expect, test } from 'vitest';
  const redis = new Redis(process.env.REDIS_URL);
  afterAll(() => redis.quit());
  for (let n = 0; n < 20; n++) test('stores ' + n, async () => {
    for (let i = 0; i < 5; i++) await redis.hset('${name}' + n, i, n);
    expect(await redis.hlen('${name}' + n)).toBe(5);
  });`;

export async function benchRunOverhead({ quick }: Settings): Promise<Row[]> {
  if (builtPackage() === null) return [{ what: 'run-overhead: skipped, needs `npm run build`', ours: '' }];
  const server = await RealServers.start(1, ['--cluster-enabled', 'no']);
  const folder = mkdtempSync(join(tmpdir(), 'redis-test-cluster-bench-'));
  try {
    installInto(folder, ['.bin', 'vitest', 'ioredis']);
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ scripts: { test: 'vitest run' } }));
    for (const name of 'abc') writeFileSync(join(folder, `${name}.test.mjs`), testFile(name));
    const env = { REDIS_URL: `redis://127.0.0.1:${server.nodes[0]?.port}` };
    const cases = {
      real: () => commandCost(folder, ['npm', 'test'], env),
      ours: () => commandCost(folder, [...LAUNCHER, 'npm', 'test'], env),
    };
    // Fills the caches.
    cases.ours();
    const { real, ours } = inTurns(quick ? 2 : 5, cases);
    return [
      {
        what: 'run: 60 tests that never wait, with npm and vitest',
        ours: msWithCpu(ours),
        real: msWithCpu(real),
        ratio: `${times(ours.wallMs / real.wallMs)} (cpu ${times(ours.cpuMs / real.cpuMs)})`,
        value: ours.wallMs,
      },
    ];
  } finally {
    await server.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}
