import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DateHistory } from '../../../src/kit/other-clocks/date-history.js';
import { FileTimes } from '../../../src/kit/other-clocks/file-times.js';
import { watchFileCalls } from '../../../src/runtime/internals/file-calls.js';
import { Patches } from '../../../src/runtime/patches.js';

const HOUR = 3_600_000;

/** Makes a folder with a file, and then begins a run whose date is ahead. */
function beginRun(leadMs = 24 * HOUR) {
  const root = fs.mkdtempSync(join(tmpdir(), 'rtc-'));
  const [folder, file] = [join(root, 'uploads'), join(root, 'uploads/photo')];
  fs.mkdirSync(folder);
  fs.writeFileSync(file, 'mine');
  const startMs = fs.statSync(file).ctimeMs + 0.5;
  do fs.writeFileSync(join(root, 'tick'), 'a');
  while (fs.statSync(join(root, 'tick')).ctimeMs < startMs);
  const files = new FileTimes(new DateHistory(Date.now, startMs), () => leadMs);
  const patches = new Patches();
  watchFileCalls(patches, () => files);
  const warnings = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  onTestFinished(() => {
    patches.undo();
    fs.rmSync(root, { recursive: true, force: true });
  });
  return { root, folder, file, warnings };
}

const READS: Record<string, (path: string) => unknown> = {
  'statSync()': (path) => fs.statSync(path),
  'lstatSync()': (path) => fs.lstatSync(path),
  'stat()': (path) => promisify(fs.stat)(path),
  'lstat()': (path) => promisify(fs.lstat)(path),
  'promises.stat()': (path) => fs.promises.stat(path),
  'promises.lstat()': (path) => fs.promises.lstat(path),
  'the stat() of a FileHandle': async (path) => {
    await using handle = await fs.promises.open(path);
    await handle.stat();
  },
};
const REMOVALS: Record<string, (path: string) => unknown> = {
  'rmSync()': (path) => fs.rmSync(path, { recursive: true }),
  'rm()': (path) => promisify(fs.rm)(path, { recursive: true }),
  'promises.rm()': (path) => fs.promises.rm(path, { recursive: true }),
};
const DELETIONS: typeof REMOVALS = {
  ...REMOVALS,
  'unlinkSync()': (path) => fs.unlinkSync(path),
  'unlink()': (path) => promisify(fs.unlink)(path),
  'promises.unlink()': (path) => fs.promises.unlink(path),
};

it.for(Object.entries(READS))(
  'a file from before the run survives each deletion after %s',
  async ([, read]) => {
    const { file } = beginRun();
    await read(file);
    for (const remove of Object.values(DELETIONS)) await remove(file);
    expect(fs.readFileSync(file, 'utf8')).toBe('mine');
  },
);

it.for(Object.entries(REMOVALS))(
  '%s leaves a file if its time or that of its folder was read',
  async ([, remove]) => {
    for (const read of ['file', 'folder'] as const) {
      const paths = beginRun();
      fs.lstatSync(paths[read]);
      for (const path of [paths.file, paths.folder, paths.root]) await remove(path);
      expect(fs.existsSync(paths.file)).toBe(true);
    }
  },
);

it.for(Object.entries(REMOVALS))(
  '%s removes a leftover whose time only Node.js has read',
  async ([, remove]) => {
    const { folder, file, warnings } = beginRun();
    fs.readFileSync(fs.realpathSync(file));
    await fs.promises.readFile(file);
    await remove(folder);
    expect([fs.existsSync(folder), warnings.mock.calls]).toEqual([false, []]);
  },
);

it('a file of the run is deleted, even in a folder whose time was read', () => {
  const { folder } = beginRun();
  const path = join(folder, 'export');
  fs.writeFileSync(path, '');
  for (const one of [folder, path]) fs.statSync(one);
  fs.unlinkSync(path);
  expect(fs.readdirSync(folder)).toEqual(['photo']);
});

it('a lead of an hour protects nothing', () => {
  const { file } = beginRun(HOUR);
  fs.statSync(file);
  fs.unlinkSync(file);
  expect(fs.existsSync(file)).toBe(false);
});
