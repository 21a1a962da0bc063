/** The storage of a node that runs as a separate process and uses a real directory. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { DirectoryStorage } from '../../../src/server/io/directory-storage.js';

function openStorage(): { readonly directory: string; readonly storage: DirectoryStorage } {
  const directory = mkdtempSync(join(tmpdir(), 'directory-storage-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return { directory, storage: new DirectoryStorage(directory, (run) => run()) };
}

it.each([false, true])(
  "the storage of a node's files overwrites a file with longer and shorter content (fsync: %s)",
  (fsync) => {
    const { directory, storage } = openStorage();
    for (const text of ['first\n', 'second, which is longer\n', 'third\n', '']) {
      storage.overwrite('nodes.conf', Buffer.from(text), fsync);
      expect(readFileSync(join(directory, 'nodes.conf'), 'latin1')).toBe(text);
    }
    expect(readdirSync(directory)).toEqual(['nodes.conf']);
  },
);

it("the storage of a node's files reports a write error with the operating system's message", () => {
  const { storage } = openStorage();
  for (const write of ['overwrite', 'write'] as const)
    expect(() => storage[write]('no/such/file', Buffer.from('text'), true)).toThrow(
      /^No such file or directory$/,
    );
});
