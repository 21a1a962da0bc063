/** Runs a program of the matrix, with its output kept for the case that it fails. */
import { execFile } from 'node:child_process';
import { envForRegistry } from '../support/registry.js';

const LIMIT_MS = 600_000;
const MAX_OUTPUT = 64 * 1024 * 1024;
/** Lines of output that a failure shows. */
const SHOWN_LINES = 25;

/** @returns its output. Rejects with the end of it when it fails. */
export function run(
  program: string,
  args: readonly string[],
  cwd: string,
  env: Readonly<Record<string, string>> = {},
): Promise<string> {
  // The child must not inherit the variables of the test run that starts it.
  const { VITEST: _, NODE_OPTIONS: _options, NODE_TEST_CONTEXT: _context, ...own } = envForRegistry();
  const options = {
    cwd,
    timeout: LIMIT_MS,
    maxBuffer: MAX_OUTPUT,
    env: { ...own, CI: '', NO_COLOR: '1', ...env },
  };
  return new Promise((resolve, reject) => {
    execFile(program, args, options, (error, stdout, stderr) => {
      if (error === null) return resolve(stdout);
      const lines = `${stdout}\n${stderr}`.split('\n').filter((line) => line.trim() !== '');
      reject(
        new Error(
          `${[program.split('/').at(-1), ...args].join(' ')} failed:\n${lines.slice(-SHOWN_LINES).join('\n')}`,
        ),
      );
    });
  });
}
