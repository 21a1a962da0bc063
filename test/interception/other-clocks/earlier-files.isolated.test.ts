import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { runInThisContext } from 'node:vm';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { DateHistory } from '../../../src/interception/other-clocks/date-history.js';
import { FileTimes } from '../../../src/interception/other-clocks/file-times.js';
import { watchFileCalls } from '../../../src/runtime/internals/file-calls.js';
import { Patches } from '../../../src/runtime/patches.js';

const HOUR = 3_600_000;

/** Makes a project in the temporary folder with a file, and then begins a run whose date is ahead. */
function beginRun({ leadMs = 24 * HOUR, isInHook = false, name = 'project/uploads/photo' } = {}) {
  const top = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'rtc-')));
  const [root, file] = [join(top, 'project'), join(top, name)];
  const folder = dirname(file);
  fs.mkdirSync(folder, { recursive: true });
  fs.writeFileSync(file, 'mine');
  const startMs = fs.statSync(file).ctimeMs + 0.5;
  do fs.writeFileSync(join(top, 'tick'), 'a');
  while (fs.statSync(join(top, 'tick')).ctimeMs < startMs);
  const users = { readPhase: () => ({ isInHook, file: undefined }), onDateRead: () => undefined };
  const files = new FileTimes(new DateHistory(Date.now, startMs), () => leadMs, users);
  const patches = new Patches();
  watchFileCalls(patches, () => files);
  const warnings = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(root);
  onTestFinished(() => {
    patches.undo();
    fs.rmSync(top, { recursive: true, force: true });
  });
  return { root, folder, file, warnings, cwd };
}

/** Calls node:fs from a file of the application, or from another one. */
function callOf(code: string, filename = '/application/cleanup.js'): (path: string) => unknown {
  return runInThisContext(`(fs, promisify) => (path) => ${code}`, { filename })(fs, promisify);
}

const READS = [
  'fs.statSync(path)',
  'fs.lstatSync(path)',
  'promisify(fs.stat)(path)',
  'promisify(fs.lstat)(path)',
  'fs.promises.stat(path)',
  'fs.promises.lstat(path)',
  'fs.promises.open(path).then((handle) => handle.stat().finally(() => handle.close()))',
];
const REMOVALS = [
  'fs.rmSync(path, { recursive: true })',
  'fs.rmSync(path, { recursive: true, force: true })',
  'promisify(fs.rm)(path, { recursive: true })',
  'fs.promises.rm(path, { recursive: true })',
];
const DELETIONS = [
  ...REMOVALS,
  'fs.promises.rm(path)',
  'fs.unlinkSync(path)',
  'promisify(fs.unlink)(path)',
  'fs.promises.unlink(path)',
];

describe.for(DELETIONS)('%s with a file from before the run', (code) => {
  it('leaves it, also if the application has not asked for its time', async () => {
    const { file } = beginRun();
    await callOf(code)(file);
    expect(fs.readFileSync(file, 'utf8')).toBe('mine');
  });

  it('deletes it in a hook', async () => {
    const { file } = beginRun({ isInHook: true });
    await callOf(code)(file);
    expect(fs.existsSync(file)).toBe(false);
  });

  it('deletes it in a test file, even after its time was read', async () => {
    const { file } = beginRun();
    fs.statSync(file);
    await callOf(code, '/application/cleanup.test.js')(file);
    expect(fs.existsSync(file)).toBe(false);
  });
});

it.for(READS)("a hook's deletions leave a file from before the run after %s", async (read) => {
  const { file } = beginRun({ isInHook: true });
  await callOf(read)(file);
  for (const code of DELETIONS) await callOf(code)(file);
  expect(fs.readFileSync(file, 'utf8')).toBe('mine');
});

it.for(REMOVALS)('%s leaves a file if its time or that of its folder was read', async (code) => {
  for (const read of ['file', 'folder'] as const) {
    const paths = beginRun();
    fs.lstatSync(paths[read]);
    for (const path of [paths.file, paths.folder, paths.root]) await callOf(code)(path);
    expect(fs.existsSync(paths.file)).toBe(true);
  }
});

it.for(REMOVALS)('%s removes a folder whose times only Node.js has read', async (code) => {
  const { folder, file, warnings } = beginRun();
  fs.readFileSync(fs.realpathSync(file));
  await fs.promises.readFile(file);
  await callOf(code)(folder);
  expect([fs.existsSync(folder), warnings.mock.calls]).toEqual([false, []]);
});

const unlink = callOf('fs.unlinkSync(path)');

it("a spy of the runner does not hide that a deletion is the application's", () => {
  const { file } = beginRun();
  vi.spyOn(fs, 'unlinkSync');
  unlink(file);
  expect(fs.existsSync(file)).toBe(true);
});

it('a file in node_modules is deleted, unless the project itself is in there', () => {
  const { file, folder, cwd } = beginRun({ name: 'project/node_modules/tool/cache' });
  cwd.mockReturnValueOnce(folder);
  unlink(file);
  expect(fs.existsSync(file)).toBe(true);
  unlink(file);
  expect(fs.existsSync(file)).toBe(false);
});

it('a file in the temporary folder is deleted if the project is elsewhere', () => {
  const { file, cwd } = beginRun();
  cwd.mockReturnValue(import.meta.dirname);
  unlink(file);
  expect(fs.existsSync(file)).toBe(false);
});

it('a file of the run is deleted, even in a folder whose time was read', () => {
  const { folder } = beginRun();
  const path = join(folder, 'export');
  fs.writeFileSync(path, '');
  for (const one of [folder, path]) fs.statSync(one);
  unlink(path);
  expect(fs.readdirSync(folder)).toEqual(['photo']);
});

it('a lead of an hour protects nothing', () => {
  const { file } = beginRun({ leadMs: HOUR });
  fs.statSync(file);
  unlink(file);
  expect(fs.existsSync(file)).toBe(false);
});
