/** Measures how long real servers (the option `engine`) take to start, to fail over and to stop. */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { startCluster, type TestNode } from '../../../src/index.js';
import { median } from '../measure.js';
import { ms, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

const STEPS = ['ready', 'failover()', 'stop()'] as const;

export async function benchEngines({ quick }: Settings): Promise<Row[]> {
  const runs = quick ? 1 : 3;
  const own = await measure('built-in', runs);
  const rows: Row[] = [];
  for (const engine of installedEngines()) {
    const real = await measure(engine.path, runs);
    for (const [index, step] of STEPS.entries()) {
      const [ownMs = 0, realMs = 0] = [own[index], real[index]];
      rows.push({
        what: `3+3 nodes, ${step}: ${engine.version}`,
        ours: ms(ownMs),
        real: ms(realMs),
        ratio: `${times(realMs / ownMs)} faster`,
      });
    }
  }
  return rows;
}

/** @returns ms of each step. */
async function measure(engine: string, runs: number): Promise<number[]> {
  const found: number[][] = [];
  for (let run = 0; run < runs; run++) {
    const startedAt = performance.now();
    const cluster = await startCluster({ engine });
    const readyAt = performance.now();
    await cluster.failover(cluster.masters[0] as TestNode);
    const failedOverAt = performance.now();
    await cluster.stop();
    found.push([readyAt - startedAt, failedOverAt - readyAt, performance.now() - failedOverAt]);
  }
  return STEPS.map((_, index) => median(found.map((times) => times[index] ?? Number.NaN)));
}

/** The servers on the PATH, and those from the variable NEWER_SERVERS. */
function installedEngines(): { readonly path: string; readonly version: string }[] {
  const folder = join(process.env['NEWER_SERVERS'] ?? '', 'bin');
  const newer = process.env['NEWER_SERVERS'] !== undefined && existsSync(folder) ? readdirSync(folder) : [];
  const paths = [
    'redis-server',
    'valkey-server',
    ...newer.filter((name) => /^\w+-server-/.test(name)).map((name) => join(folder, name)),
  ];
  return paths.flatMap((path) => {
    try {
      const text = execFileSync(path, ['--version'], {
        encoding: 'utf8',
        stdio: ['ignore', 'pipe', 'ignore'],
      });
      const [, family = '', number = ''] = /^(\w+) server v=(\S+)/i.exec(text) ?? [];
      return [{ path, version: `${family} ${number}` }];
    } catch {
      return [];
    }
  });
}
