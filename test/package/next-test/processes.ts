/** Runs generated files in child processes. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join, resolve } from 'node:path';
import { SEED_ENV } from '../../support/seed.js';
import { PROGRAM_TIMEOUT_MS } from '../runners.js';

export const installedPath = (path: string): string =>
  resolve(import.meta.dirname, '../../../node_modules', path);

/** Writes the files into `cwd`, and runs Node.js there. */
export async function runNode(
  cwd: string,
  files: Readonly<Record<string, string>>,
  args: readonly string[],
  timeout = PROGRAM_TIMEOUT_MS,
): Promise<{ hasPassed: boolean; output: string }> {
  mkdirSync(cwd, { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  const inherited = Object.entries(process.env).filter(([name]) => !/^(REDIS|VITEST)/.test(name));
  const child = spawn(process.execPath, args, {
    cwd,
    env: { ...Object.fromEntries(inherited), ...SEED_ENV, NO_COLOR: '1' },
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout,
  });
  const [[code], ...chunks] = await Promise.all([
    once(child, 'close'),
    ...[child.stdout, child.stderr].map((stream) => stream.setEncoding('utf8').toArray()),
  ]);
  return { hasPassed: code === 0, output: chunks.flat().join('') };
}

/** Runs as many seeds at a time as there are cores. */
export async function mapSeeds<T>(seeds: readonly number[], run: (seed: number) => Promise<T>): Promise<T[]> {
  const results: T[] = [];
  const queue = seeds.entries();
  const work = async (): Promise<void> => {
    for (const [index, seed] of queue) results[index] = await run(seed);
  };
  await Promise.all(Array.from({ length: availableParallelism() }, work));
  return results;
}
