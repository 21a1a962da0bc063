/** The Python client, installed with pip and run under pytest with redis-py. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { writePythonClient } from '../../../scripts/generate/methods/python.js';
import { runProgram } from '../../cli/program.js';
import { examplesIn } from '../../package/examples.js';
import { COMMAND_LINE } from '../../server/redis-server/server-process.js';
import { needs, python } from '../../support/needs.js';

const interpreter = python('pytest', 'redis', 'setuptools', 'wheel', 'pip');

it('the Python client installs with pip and passes its tests and the examples of the manual', {
  ...needs(interpreter),
  timeout: 180_000,
}, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'python-client-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const [source, target] = [join(folder, 'source'), join(folder, 'installed')];
  writePythonClient(source, '1.2.3');
  const install = ['install', '--no-index', '--no-build-isolation', '--target', target, source];
  execFileSync(interpreter.path, ['-m', 'pip', ...install], { stdio: 'pipe' });
  const example = join(folder, 'test_manual.py');
  const examples = examplesIn(join(import.meta.dirname, '../../..'), 'python');
  writeFileSync(example, examples.find(({ name }) => name === 'python-1')!.code);
  const pytest = `"${interpreter.path}" -B -m pytest -q -p no:cacheprovider "${join(import.meta.dirname, 'python')}" "${example}"`;
  const { code, stdout } = await runProgram(['start', '3', '1', '--exec', pytest], {
    PYTHONPATH: target,
    PROGRAM: JSON.stringify([process.execPath, COMMAND_LINE]),
  });
  expect(stdout).toContain('29 passed');
  expect(code).toBe(0);
});
