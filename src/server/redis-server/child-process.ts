/** An idle process that stands in for the child of a background save, for test suites that look for it or kill it. */
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import type { ChildProcess } from '../persistence/persistence-host.js';

/** @returns null when no process can be started. */
export function spawnChild(onKilled: (signal: number) => void): ChildProcess | null {
  // `cat` exits when its stdin closes, and so whenever this process ends.
  const child = spawn('cat', { stdio: ['pipe', 'ignore', 'ignore'] });
  child.on('error', () => undefined);
  if (child.pid === undefined) return null;
  let isWanted = true;
  child.on('exit', (_code, signal) => {
    if (isWanted && signal !== null) onKilled(constants.signals[signal]);
  });
  child.unref();
  return {
    pid: child.pid,
    end(): void {
      isWanted = false;
      child.kill('SIGKILL');
    },
  };
}
