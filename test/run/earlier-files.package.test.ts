/** Who may delete a file from before the run while the date is far ahead, in each runner, under `run` and the setup entry. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { SEED_ENV } from '../support/seed.js';
import { Project } from './project.js';

const project = new Project();

const KEPT = ['async-test', 'by-age', 'sync-test', 'timer'];
const DELETED = ['afterAll', 'afterEach', 'beforeEach', 'folder/report', 'own', 'own-rm'];

const APPLICATION = `
const fs = require('node:fs');
exports.remove = (name) => fs.unlinkSync('logs/' + name);
exports.removeLater = (name) => fs.promises.rm('logs/' + name, { recursive: true });
exports.removeIfOld = (name) => Date.now() - fs.statSync('logs/' + name).mtimeMs > 3_600_000 && exports.remove(name);
setTimeout(() => exports.remove('timer'), 5_400_000).unref();`;

const SUITE = `
const fs = require('node:fs');
const { connectServer, currentDeployment } = require('redis-test-cluster');
const { remove, removeIfOld, removeLater } = require('./application.js');
let tests = 0;
describe('a month later', () => {
  beforeEach(() => void (++tests === 3 && remove('beforeEach')));
  afterEach(() => void (tests === 2 && (remove('afterEach'), removeIfOld('by-age'))));
  (typeof afterAll === 'function' ? afterAll : after)(() => remove('afterAll'));
  it('skips time', async () => {
    const server = process.env.ENTRY === 'run' ? await connectServer() : currentDeployment('server');
    await server.advance('3h');
    if (process.env.ENTRY === 'run') await server.close();
    await removeLater('async-test');
    await removeLater('folder');
    await fs.promises.rm('logs/own-rm');
  });
  it('is synchronous', () => remove('sync-test'));
  it('deletes a file itself', () => void (fs.statSync('logs/own'), fs.unlinkSync('logs/own')));
});`;

const SETUP = 'redis-test-cluster/setup';
/** The name of the test file is none of the usual ones, so each runner has to tell it. */
const RUNNERS = [
  { name: 'vitest', args: ['vitest/vitest.mjs', 'run', '--globals', '--testTimeout=0'], setup: [] },
  {
    name: 'Jest',
    args: [
      'jest/bin/jest.js',
      '--no-watchman',
      '--transform={}',
      '--testRegex=suite.js',
      '--testTimeout=60000',
    ],
    setup: [`--setupFilesAfterEnv=${SETUP}/jest`],
  },
  {
    name: 'Mocha',
    args: ['mocha/bin/mocha.js', '--timeout=0', 'suite.js'],
    setup: ['--require=./setup.mjs'],
  },
  { name: 'node:test', args: ['--test', 'suite.js'], setup: [`--import=${SETUP}`] },
];

describe.for(['run', 'the setup entry'])('under %s', { timeout: 120_000 }, (entry) => {
  it.for(RUNNERS)(
    'hooks and the test file of $name delete earlier files, and the application does not',
    async (runner) => {
      const cwd = mkdtempSync(project.path('suite-'));
      const head =
        runner.name === 'node:test'
          ? "const { after, afterEach, beforeEach, describe, it } = require('node:test');"
          : '';
      const files = {
        ...Object.fromEntries([...KEPT, ...DELETED].map((name) => [`logs/${name}`, ''])),
        'package.json': '{}',
        // The linked Mocha cannot resolve the package.
        'setup.mjs': `export * from '${SETUP}';`,
        'application.js': APPLICATION,
        'suite.js': head + SUITE,
        'vitest.config.mjs': `export default { test: { include: ['suite.js'], setupFiles: [${entry === 'run' ? '' : `'${SETUP}'`}] } };`,
      };
      for (const [name, text] of Object.entries(files)) {
        mkdirSync(dirname(join(cwd, name)), { recursive: true });
        writeFileSync(join(cwd, name), text);
      }
      const [main = '', ...args] = runner.args.map((arg) => (arg.includes('/') ? project.path(arg) : arg));
      const words =
        entry === 'run'
          ? [project.cli, 'run', '--', process.execPath, main, ...args]
          : [main, ...runner.setup, ...args];
      const env = { ...SEED_ENV, PATH: process.env['PATH'], ENTRY: entry };
      const { stdout, stderr } = await promisify(execFile)(process.execPath, words, { cwd, env });
      expect(readdirSync(join(cwd, 'logs')).sort()).toEqual(KEPT);
      expect(stdout + stderr).toContain('timer was not deleted');
    },
  );
});
