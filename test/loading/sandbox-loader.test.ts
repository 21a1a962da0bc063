import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { SandboxLoader } from '../../src/loading/sandbox-loader.js';

it('the sandbox loader lets Node.js load a third-party package, which can use JSON files and require.resolve()', () => {
  const project = mkdtempSync(join(tmpdir(), 'sandbox-loader-'));
  onTestFinished(() => rmSync(project, { recursive: true }));
  const files = {
    'src/loader.cjs': '',
    'src/shared/ours.cjs': `exports.found = require('theirs');`,
    'node_modules/theirs/package.json': '{ "name": "theirs", "version": "12.0.0" }',
    'node_modules/theirs/index.js': `module.exports = require(require.resolve('./package.json')).version;`,
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(project, name)), { recursive: true });
    writeFileSync(join(project, name), text);
  }

  expect(SandboxLoader.open(join(project, 'src'))?.load('ours.cjs')).toEqual({ found: '12.0.0' });
});
