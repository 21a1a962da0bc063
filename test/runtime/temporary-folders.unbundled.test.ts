import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, openSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { JournalFile } from '../../src/interception/processes/journal.js';

let parent: string;

beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'rtc-'));
  for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, parent);
});

afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(parent, { recursive: true });
});

function ofNextRun() {
  vi.resetModules();
  return import('../../src/runtime/temporary-folders.js');
}

it('removes the folders of ended processes, and keeps those of running ones and of other containers', async () => {
  const own = basename((await ofNextRun()).createTemporaryFolder());
  const ended = own.replace(`-${process.pid}-`, `-${spawnSync(process.execPath, ['--version']).pid}-`);
  const ofContainer = ended.replace(/-(\w{6})$/, '7-$1');
  for (const name of [ended, ofContainer]) mkdirSync(join(parent, name));
  (await ofNextRun()).removeLeftFolders();
  expect(readdirSync(parent).sort()).toEqual([own, ofContainer].sort());
});

it('says what to do if no folder can be created', async () => {
  const { createWritableFolder } = await ofNextRun();
  expect(() => createWritableFolder(join(parent, 'missing'), 'a-')).toThrow(
    expect.objectContaining({ code: 'START_FAILED', message: expect.stringContaining('set TMPDIR') }),
  );
});

function entriesOf(journal: JournalFile<object>): object[] {
  const entries: object[] = [];
  journal.onEntry((entry) => entries.push(entry));
  journal.catchUp();
  journal.close();
  return entries;
}

it('a journal on a full disk warns, and still serves its own process', () => {
  const warning = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => warning.mockRestore());
  // A descriptor that cannot be written fails like a full disk.
  writeFileSync(join(parent, 'journal'), '');
  const journal = new JournalFile<object>(openSync(join(parent, 'journal'), 'r'));
  journal.append({ kind: 'own' });
  expect(entriesOf(journal)).toEqual([{ kind: 'own' }]);
  expect(warning.mock.lastCall?.[0]).toContain('set TMPDIR');
});

it('a journal skips a line that a full disk has cut short', () => {
  writeFileSync(join(parent, 'journal'), '{"kind":"cu\n{"kind":"whole"}\n');
  expect(entriesOf(new JournalFile(openSync(join(parent, 'journal'), 'r')))).toEqual([{ kind: 'whole' }]);
});
