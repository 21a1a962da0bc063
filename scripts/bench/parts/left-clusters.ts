/**
 * What an idle Jest process costs after files that have each left a cluster client open. After 15 files, it
 * should be at most three times as much as after one.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { builtPackage, installInto } from '../built-package.js';
import { ms, type Row, times } from '../report.js';

/** Bundled, this file is part of .build/scripts/bench/main.js. */
const JEST = join(import.meta.dirname, '../../../node_modules/jest/bin/jest.js');
const FILES = 15;

const PROJECT = {
  redisTestCluster: { cluster: { masters: 3, replicas: 1 } },
  jest: {
    transform: {},
    testTimeout: 60_000,
    setupFilesAfterEnv: ['redis-test-cluster/setup/jest'],
    reporters: ['./idle.js'],
  },
};

const TEST = `const redis = new (require('ioredis').Cluster)(['redis://localhost:6379']);
test('counts', async () => expect(await redis.incr('visits')).toBe(1));`;

/** Prints the CPU time of an idle second. It takes the third lowest of seven, because some collect garbage. */
const REPORTER = `const sleep = require('node:timers/promises').setTimeout;
module.exports = class {
  files = 0;
  async onTestResult() {
    if (![1, ${FILES}].includes(++this.files)) return;
    const costs = [];
    while (costs.length < 7) {
      const before = process.cpuUsage();
      await sleep(1000);
      const { user, system } = process.cpuUsage(before);
      costs.push((user + system) / 1000);
    }
    console.log('idle ' + costs.sort((one, other) => one - other)[2]);
  }
};`;

export function benchLeftClusters(): Promise<Row[]> {
  if (builtPackage() === null)
    return Promise.resolve([{ what: 'left-clusters: skipped, needs `npm run build`', ours: '' }]);
  const [firstMs, lastMs] = idleCosts();
  return Promise.resolve([
    {
      what: `an idle second of Jest after ${FILES} files that left a client open`,
      ours: `cpu ${ms(lastMs)}`,
      real: `after one: ${ms(firstMs)}`,
      ratio: times(lastMs / firstMs),
      value: lastMs,
    },
  ]);
}

function idleCosts(): [firstMs: number, lastMs: number] {
  const cwd = mkdtempSync(join(tmpdir(), 'redis-test-cluster-left-'));
  try {
    installInto(cwd, ['ioredis']);
    writeFileSync(join(cwd, 'package.json'), JSON.stringify(PROJECT));
    writeFileSync(join(cwd, 'idle.js'), REPORTER);
    for (let file = 0; file < FILES; file++) writeFileSync(join(cwd, `${file}.test.js`), TEST);
    const { status, stdout, stderr } = spawnSync(process.execPath, [JEST, '--runInBand', '--forceExit'], {
      cwd,
      encoding: 'utf8',
    });
    const [firstMs, lastMs] = [...stdout.matchAll(/idle ([\d.]+)/g)].map(([, cost]) => Number(cost));
    if (status !== 0 || firstMs === undefined || lastMs === undefined)
      throw new Error(`Jest failed:\n${stdout}${stderr}`);
    return [firstMs, lastMs];
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}
