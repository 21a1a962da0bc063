/** What the setup entry adds to a test file that does not use Redis. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { installInto } from '../built-package.js';
import { median } from '../measure.js';
import { ms, type Row } from '../report.js';

const ROOT = join(import.meta.dirname, '../../..');
const FILES = 8;

/** The last hook of each file notes the CPU time: since the first setup file in vitest, and of the whole process in Jest. */
const PROBE = `const before = process.env.JEST_WORKER_ID === undefined ? process.cpuUsage() : undefined;
afterAll(() => {
  const { user, system } = process.cpuUsage(before);
  require('node:fs').appendFileSync(__dirname + '/cpu.log', (user + system) / 1000 + ' ');
});`;

/** Each returns the CPU time of every file but the first, which fills the code cache. */
const RUNNERS = {
  vitest(folder: string, hasEntry: boolean): number[] {
    const setupFiles = ['./probe.cjs', ...(hasEntry ? ['redis-test-cluster/setup'] : [])];
    const test = { globals: true, fileParallelism: false, setupFiles };
    writeFileSync(join(folder, 'vitest.config.mjs'), `export default ${JSON.stringify({ test })};`);
    return probesOf(folder, 'vitest/vitest.mjs', 'run').slice(1);
  },
  Jest(folder: string, hasEntry: boolean): number[] {
    const setupFilesAfterEnv = [...(hasEntry ? ['redis-test-cluster/setup/jest'] : []), './probe.cjs'];
    const config = JSON.stringify({ setupFilesAfterEnv, transform: {}, testMatch: ['**/*.test.cjs'] });
    const totals = probesOf(folder, 'jest/bin/jest.js', '--runInBand', '--config', config);
    return totals.slice(1).map((total, index) => total - (totals[index] ?? 0));
  },
};

export function benchUnusedEntry(rounds: number): Row[] {
  const [samples = []] = unusedEntryCosts([ROOT], rounds);
  return Object.keys(RUNNERS).map((name) => {
    const value = median(samples.map((costs) => costs[name] as number));
    return {
      what: `CPU time that the setup entry adds to a file without Redis, in ${name}`,
      ours: ms(value),
      value,
    };
  });
}

/** @param builds folders with a dist/, which take turns. @returns for each of them and each round, the added milliseconds by runner. */
export function unusedEntryCosts(builds: readonly string[], rounds: number): Record<string, number>[][] {
  const parent = mkdtempSync(join(tmpdir(), 'redis-test-cluster-unused-'));
  try {
    const projects = builds.map((build) => ({
      folder: projectIn(parent, build),
      samples: [] as Record<string, number>[],
    }));
    for (let round = 0; round < rounds; round++)
      for (const [name, run] of Object.entries(RUNNERS)) {
        let bareMs: number | undefined;
        for (const { folder, samples } of round % 2 === 0 ? projects : projects.toReversed()) {
          const ownMs = median(run(folder, true));
          bareMs ??= median(run(folder, false));
          samples[round] = { ...samples[round], [name]: ownMs - bareMs };
        }
      }
    return projects.map(({ samples }) => samples);
  } finally {
    rmSync(parent, { recursive: true, force: true });
  }
}

function projectIn(parent: string, build: string): string {
  const folder = mkdtempSync(join(parent, 'project-'));
  installInto(folder, ['vitest'], build);
  writeFileSync(join(folder, 'probe.cjs'), PROBE);
  for (let index = 0; index < FILES; index++)
    writeFileSync(join(folder, `${index}.test.cjs`), "test('passes', () => {});");
  return folder;
}

function probesOf(folder: string, program: string, ...flags: string[]): number[] {
  const log = join(folder, 'cpu.log');
  rmSync(log, { force: true });
  const command = [join(ROOT, 'node_modules', program), ...flags];
  const { status, stdout, stderr } = spawnSync(process.execPath, command, { cwd: folder, encoding: 'utf8' });
  if (status !== 0) throw new Error(`the files without Redis failed:\n${stdout}${stderr}`);
  return readFileSync(log, 'utf8').trim().split(' ').map(Number);
}
