/** The client for Python, with redis-py under pytest. */
import { resolve } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { removeCommandLine } from '../io/server/server-process.js';
import { needs, python } from '../support/needs.js';
import { runProgram } from './program.js';

const folder = resolve(import.meta.dirname, '../../clients/python');
const interpreter = python('pytest', 'redis');

afterAll(removeCommandLine);

it('Python starts, writes, kills a master, advances and reads', {
  ...needs(interpreter),
  timeout: 60_000,
}, async () => {
  const pytest = `cd "${folder}" && "${interpreter.path}" -B -m pytest -q -p no:cacheprovider`;
  const { code, stdout } = await runProgram(['start', '3', '1', '--exec', pytest]);
  expect(stdout).toContain('2 passed');
  expect(code).toBe(0);
});
