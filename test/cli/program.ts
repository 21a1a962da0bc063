/** The command line as a process of its own. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { onTestFinished } from 'vitest';
import { COMMAND_LINE } from '../server/redis-server/server-process.js';

export interface ProgramResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

type Environment = Readonly<Record<string, string | undefined>>;

export function startProgram(args: readonly string[], env: Environment = {}): ChildProcess {
  const child = spawn(process.execPath, [COMMAND_LINE, ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, ...env },
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  return child;
}

export async function runProgram(args: readonly string[], env: Environment = {}): Promise<ProgramResult> {
  return await resultOfProcess(startProgram(args, env));
}

export async function resultOfProcess(child: ChildProcess): Promise<ProgramResult> {
  const printed = { stdout: '', stderr: '' };
  child.stdout?.on('data', (text: Buffer) => {
    printed.stdout += text.toString('utf8');
  });
  child.stderr?.on('data', (text: Buffer) => {
    printed.stderr += text.toString('utf8');
  });
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, ...printed };
}

/** Resolves with the first line that the child prints. Later output is let through. */
export function firstLine(child: ChildProcess): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = '';
    child.stdout?.on('data', (chunk: Buffer) => {
      text += chunk.toString('utf8');
      const end = text.indexOf('\n');
      if (end >= 0) resolve(text.slice(0, end));
    });
    child.once('close', () => reject(new Error(`it ended without a line: ${text}`)));
  });
}
