/** What cluster tests with ioredis cost in vitest, with one worker: whole files, and one failover under traffic. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { builtPackage, installInto } from '../built-package.js';
import {
  clusterFile,
  EMPTY_FILE,
  FAILOVER_WITH_ONE_REQUEST,
  failoverUnderTraffic,
  tenTests,
} from '../cluster-tests.js';
import { commandCost, inTurns } from '../command-cost.js';
import { type Cost, median } from '../measure.js';
import { ms, msWithCpu, type Row, times } from '../report.js';
import type { Settings } from '../settings.js';

const SEEDS = [1, 2, 3];

const suiteWith = (failover: string): string[] =>
  SEEDS.map((seed) => clusterFile(tenTests(failover), { seed }));

export function benchClusterSuite({ quick }: Settings): Promise<Row[]> {
  return inProject('cluster-suite', (folder) => {
    const light = suiteWith(FAILOVER_WITH_ONE_REQUEST);
    const empty = SEEDS.map(() => EMPTY_FILE);
    const costs = {
      ...inTurns(quick ? 3 : 7, {
        empty: () => runFiles(folder, empty),
        'light (one request in a failover)': () => runFiles(folder, light),
      }),
      ...inTurns(quick ? 1 : 3, {
        'full (a request every 10 ms)': () => runFiles(folder, suiteWith(failoverUnderTraffic(10))),
      }),
    };
    return Object.entries(costs).map(([name, cost]) => ({
      what: `${SEEDS.length} files of 10 cluster tests: ${name}`,
      ours: msWithCpu(cost),
      ratio: `cpu ${times(cost.cpuMs / costs.empty.cpuMs)} of empty`,
      value: cost.cpuMs,
    }));
  });
}

export function benchTraffic({ quick }: Settings): Promise<Row[]> {
  return inProject('traffic', (folder) => {
    const report = join(folder, 'report.json');
    const row = (nodeTimeout: number, perSecond: number): Row => {
      const file = clusterFile([failoverUnderTraffic(1000 / perSecond)], { seed: 1, nodeTimeout });
      const durationMs = (): number => {
        runFiles(folder, [file], ['--reporter=default', '--reporter=json', `--outputFile=${report}`]);
        return JSON.parse(readFileSync(report, 'utf8')).testResults[0].assertionResults[0].duration;
      };
      const value = median(Array.from({ length: quick ? 1 : 5 }, durationMs));
      const what = `a failover test with nodeTimeout ${nodeTimeout} and ${perSecond} requests a second`;
      return { what, ours: ms(value), value };
    };
    return [row(15_000, 100), row(2000, 10)];
  });
}

function inProject(part: string, measure: (folder: string) => Row[]): Promise<Row[]> {
  if (builtPackage() === null)
    return Promise.resolve([{ what: `${part}: skipped, needs \`npm run build\``, ours: '' }]);
  const folder = mkdtempSync(join(tmpdir(), 'redis-test-cluster-bench-'));
  try {
    installInto(folder, ['vitest', 'ioredis']);
    writeFileSync(join(folder, 'vitest.config.mjs'), 'export default {};');
    // Fills the code cache.
    runFiles(folder, suiteWith(FAILOVER_WITH_ONE_REQUEST).slice(0, 1));
    return Promise.resolve(measure(folder));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function runFiles(folder: string, files: readonly string[], flags: readonly string[] = []): Cost {
  const tests = join(folder, 'tests');
  rmSync(tests, { recursive: true, force: true });
  mkdirSync(tests);
  for (const [index, text] of files.entries()) writeFileSync(join(tests, `${index}.test.mjs`), text);
  const vitest = [process.execPath, 'node_modules/vitest/vitest.mjs', 'run', '--maxWorkers=1'];
  return commandCost(folder, [...vitest, ...flags]);
}
