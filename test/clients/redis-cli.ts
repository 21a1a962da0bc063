/** Runs redis-cli as a process of its own, while the cluster answers it from this one. */
import { spawn } from 'node:child_process';
import { describe } from 'vitest';
import { needs, redisCli } from '../support/needs.js';

export interface CliResult {
  readonly exitCode: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** A suite that needs redis-cli. */
export function describeWithRedisCli(name: string, suite: () => void): void {
  describe(name, needs(redisCli()), suite);
}

/** Runs redis-cli to its end, with `input` as its standard input. */
export function runRedisCli(args: readonly (string | number)[], input = ''): Promise<CliResult> {
  // On a colour terminal, redis-cli adds escape codes that would break the comparison of lines.
  const env = { ...process.env, TERM: 'dumb' };
  const child = spawn(redisCli().path, args.map(String), { env });
  return new Promise((resolve, reject) => {
    let stdout = '';
    let stderr = '';
    child.stdout.on('data', (chunk: Buffer) => {
      stdout += chunk.toString();
    });
    child.stderr.on('data', (chunk: Buffer) => {
      stderr += chunk.toString();
    });
    child.once('error', reject);
    // A redis-cli that reads no input may be gone before it is written.
    child.stdin.once('error', () => undefined);
    child.once('close', (exitCode) => resolve({ exitCode, stdout, stderr }));
    child.stdin.end(input);
  });
}
