import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { PASS_THROUGH } from '../../src/kit/addresses/address-book.js';
import { Redirector } from '../../src/kit/guard/redirector.js';
import { refuseOrWarn } from '../../src/kit/guard/unlisted.js';
import { warnOfWrongTopology } from '../../src/kit/guard/wrong-topology.js';
import type { TestRunnerInfo } from '../../src/runners/adapter.js';
import { warnOfGlobalSetup } from '../../src/setup/early-use/global-setups.js';
import { requiredByMocha } from '../../src/setup/early-use/mocha-requires.js';
import { Installation } from '../../src/setup/installation.js';
import { freePort } from '../support/ports.js';

beforeEach(() => {
  const warning = vi.spyOn(process, 'emitWarning').mockReturnValue();
  return () => warning.mockRestore();
});
const lastWarning = () => vi.mocked(process.emitWarning).mock.lastCall?.[0];

const port = await freePort();

function installationWith(passThrough?: string[]): Installation {
  const redirector = new Redirector({ env: {} });
  redirector.book.list(passThrough, PASS_THROUGH);
  return { options: { passThrough }, redirector } as unknown as Installation;
}

function folderWith(files: Record<string, string>): string {
  const folder = mkdtempSync(join(tmpdir(), 'early-uses-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text, { mode: 0o755 });
  return folder;
}

it.skipIf(process.platform === 'win32')(
  'the setup entry disconnects a redirected client when the suite starts its own redis-server at that address',
  async () => {
    const installation = new Installation({ virtualTime: false, addresses: [`localhost:${port}`] });
    await installation.start();
    onTestFinished(() => installation.close());
    const socket = connect(port);
    await once(socket, 'connect');
    await once(spawn(join(folderWith({}), 'redis-server'), ['--port', `${port}`]), 'error');
    expect(socket.destroyed).toBe(false);
    await once(
      spawn(join(folderWith({ 'redis-server': '#!/bin/sh\n' }), 'redis-server'), ['--port', `${port}`]),
      'exit',
    );
    expect(socket.destroyed).toBe(true);
    expect(lastWarning()).toContain('before the suite started its server');
  },
);

it.each([
  ['vitest.config.js', 'setupFiles', /^vitest/],
  ['.mocharc.json', 'require', undefined],
])(
  'the setup entry warns if an earlier setup file imports a Redis client through a path alias, in %s',
  (config, setting, configFiles) => {
    const folder = folderWith({
      'package.json': '{}',
      [config]: JSON.stringify({ [setting]: ['./early.mjs', 'redis-test-cluster/setup'] }),
      'early.mjs': "import '@/client.mjs';",
      'client.mjs': "import 'ioredis';",
    });
    const cwd = vi.spyOn(process, 'cwd').mockReturnValue(folder);
    process.argv.push('mocha');
    onTestFinished(() => {
      cwd.mockRestore();
      process.argv.pop();
    });
    warnOfGlobalSetup({ folders: [folder], configFiles } as unknown as TestRunnerInfo, installationWith());
    expect(lastWarning()).toMatch(new RegExp(`^early.mjs imports a Redis client.*${setting}`));
  },
);

function warningFor(
  folder: string,
  runner: Partial<TestRunnerInfo>,
  passThrough?: string[],
  caller?: string,
): unknown {
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(folder);
  onTestFinished(() => cwd.mockRestore());
  warnOfGlobalSetup(
    { folders: [folder], ...runner } as TestRunnerInfo,
    installationWith(passThrough),
    caller,
  );
  return lastWarning();
}

it("the setup entry warns of a Redis client in an earlier setup file whose path uses Jest's <rootDir>", () => {
  const rootDir = folderWith({ 'rooted.js': "require('redis')" });
  const setupFiles = ['<rootDir>/rooted.js', 'redis-test-cluster/setup/jest'];
  const folder = folderWith({ 'package.json': JSON.stringify({ jest: { rootDir, setupFiles } }) });
  expect(warningFor(folder, { configFiles: /^package/ })).toContain('rooted.js imports a Redis client');
});

it.each([
  ['project', "projects: [{ setupFiles: [ENTRY] }, { setupFiles: ['./project.js', ENTRY] }]"],
  ['preset', "preset: './', setupFiles: [ENTRY]"],
])('the setup entry warns of a Redis client in an earlier setup file of a Jest %s', (name, config) => {
  const folder = folderWith({
    'package.json': '{}',
    'jest.config.js': config.replaceAll('ENTRY', "'redis-test-cluster/setup/jest'"),
    'jest-preset.js': "setupFiles: [require.resolve('./preset.js')]",
    [`${name}.js`]: "require('redis')",
  });
  expect(warningFor(folder, { configFiles: /^jest\.config/ })).toContain(`${name}.js imports a Redis client`);
});

it("under vitest, the setup entry checks vitest's setup files for Redis clients and ignores Jest's configuration", () => {
  const folder = folderWith({
    'package.json': '{}',
    'jest.config.js':
      "globalSetup: './other.js', setupFiles: ['./other.js', 'redis-test-cluster/setup/jest']",
    'other.js': "import 'redis'",
    'told.js': "import 'redis'",
    'entry.js': 'await setUpTests()',
  });
  const setupFiles = [join(folder, 'told.js'), join(folder, 'entry.js')];
  expect(warningFor(folder, { configFiles: /^vitest/, hidesFlags: true, setupFiles })).toMatch(/^told.js/);
});

it.each([
  ['--import redis-test-cluster/setup --import ./a.js', undefined],
  ['--import ./a.js --import redis-test-cluster/setup', expect.stringMatching(/^a.js imports/)],
  ['--import redis-test-cluster/setup -r ./b.js', expect.stringMatching(/^b.js imports/)],
])(
  'the setup entry warns only of a Redis client that is preloaded before it, with NODE_OPTIONS=%s',
  (flags, warning) => {
    vi.stubEnv('NODE_OPTIONS', flags);
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(warningFor(folderWith({ 'a.js': "import 'redis'", 'b.js': "require('redis')" }), {})).toEqual(
      warning,
    );
  },
);

it.each([
  ['absolute.js', String, true],
  ['url.js', pathToFileURL, true],
  ['.pnp.cjs', String, false],
])(
  "the setup entry warns of a Redis client in the preloaded file %s, unless that file is Yarn's loader",
  (name, form, warns) => {
    const folder = folderWith({ [name]: "require('redis')" });
    vi.stubEnv('NODE_OPTIONS', `--import "${form(join(folder, name))}"`);
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(warningFor(folder, {}) !== undefined).toBe(warns);
  },
);

/** Each message is given only once, so each case needs a file name of its own. */
let cases = 0;

it.each([
  [true, "import './seed.js';\nawait setUpTests();"],
  [true, "await setUpTests();\nimport './seed.js';"],
  [true, "module.exports = () => setUpTests();\nrequire('./seed.js');"],
  [true, "import Redis from 'ioredis';\nawait new Redis().quit();\nawait setUpTests();"],
  [true, "execSync('sh seed.sh');\nawait setUpTests();"],
  [true, "import './seed.js';\nimport 'redis-test-cluster/setup';"],
  [false, "import 'redis-test-cluster/setup';\nimport './seed.js';"],
  [false, "import Redis from 'ioredis';\nawait setUpTests();\nnew Redis();\nawait import('./seed.js');"],
  [false, "import type { A } from './seed.js';\nvi.mock('./seed.js');\nawait setUpTests();"],
  [false, "import './package.json';\nawait setUpTests();"],
])(
  'the setup entry warns (%s) of a Redis client that loads before it in the setup file %j',
  (warns, code) => {
    const name = `own${cases++}.js`;
    const folder = folderWith({
      [name]: code,
      'seed.js': "import 'redis'",
      'seed.sh': 'redis-cli flushall',
      'package.json': JSON.stringify({ scripts: { flush: 'redis-cli flushall' } }, null, 2),
    });
    expect(warningFor(folder, {}, undefined, join(folder, name))).toEqual(
      warns ? expect.stringMatching(/before it starts the setup entry.*cluster run/) : undefined,
    );
  },
);

it.each([
  [true, 'other:6380', "import 'redis'"],
  [false, 'localhost:6379', "import 'redis'"],
  [false, 'other:6380', "require('redis').createClient({ url: 'redis://other:6380' })"],
  [true, 'other:6380', "import 'ioredis'; new Redis('redis://other:6380'); new Redis()"],
  [true, 'localhost:6379', "execSync('redis-cli -p 6380 flushall')"],
  [false, '*:6380', "execSync('redis-cli -h other -p 6380 flushall')"],
])(
  'the setup entry warns (%s), with passThrough %s, of an earlier setup file that contains %j',
  (warns, address, code) => {
    const name = `./early${cases++}.js`;
    const jest = { globalSetup: name, setupFiles: [name, 'redis-test-cluster/setup/jest'] };
    const folder = folderWith({ [name]: code, 'package.json': JSON.stringify({ jest }) });
    warningFor(folder, { configFiles: /^package/ }, [address]);
    expect(process.emitWarning).toHaveBeenCalledTimes(warns ? 2 : 0);
  },
);

it('the warning suggests the option sentinel.name when a client asks for an unknown master name', () => {
  warnOfWrongTopology('sentinel|sentinels', 'ERR No such master with that name');
  expect(lastWarning()).toContain('sentinel.name');
});

it('the warning about an unlisted address suggests the options for cluster and Sentinel clients', () => {
  refuseOrWarn({ host: 'localhost', port }, undefined);
  expect(lastWarning()).toMatch(/option cluster.*option sentinel/);
  expect(lastWarning()).toMatch(/"server": \{\}.*cluster\.addresses/);
});

it('the warning for a test file without nodes says how to load the setup entry in runners other than Jest', () => {
  const redirector = new Redirector({ env: {} });
  redirector.close();
  redirector.route('localhost', 6379, false);
  expect(lastWarning()).toContain('In a runner other than Jest');
});

it.each<[Record<string, string>, string]>([
  [{ '.mocharc.yml': 'exit: true\r\nrequire:\r\n  - a # first\r\n# - c\r\n  - "b"\r\nspec:\r\n  - d' }, ''],
  [{ '.mocharc.yaml': "require: [a,\n 'b']", '.mocharc.json': '{"require":"c"}' }, ''],
  [
    { '.mocharc.yml': 'require: a', 'package.json': '{"exports":{"require":"c"},"mocha":{"require":"b"}}' },
    '',
  ],
  [{ 'other.yml': 'require:\n- b', '.mocharc.yml': 'require: c' }, '-r a spec.js --config other.yml'],
  [{ '.mocharc.yml': 'require: c' }, '--require=a,b --no-config'],
])("the setup entry reads Mocha's option require from the files %j and the flags %j", (files, flags) => {
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(folderWith(files));
  onTestFinished(() => cwd.mockRestore());
  expect(requiredByMocha(flags.split(' '))).toEqual(['a', 'b']);
});
