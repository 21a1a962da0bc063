/**
 * Stores a node's data in real files, as for the `server` command of this package's CLI. After a crash,
 * write() leaves either the old or the new content.
 */
import {
  closeSync,
  constants,
  fdatasync,
  fdatasyncSync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  statSync,
  truncateSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { NodeStorage } from '../node/node-host.js';
import { type ByteString, fromByteString, toByteString } from '../resp/byte-string.js';
import { FileLock } from './file-lock.js';
import { strerror } from './strerror.js';
import { withUmask } from './umask.js';

export class DirectoryStorage implements NodeStorage {
  #directory: string;
  /** The descriptors of files open for appending, by absolute path. */
  readonly #open = new Map<string, number>();
  readonly #locks = new Map<string, FileLock>();
  readonly #later: (run: () => void) => void;
  readonly #umask: number | undefined;

  /**
   * @param directory an absolute path.
   * @param later runs completion callbacks in order with the node's other events.
   */
  constructor(directory: string, later: (run: () => void) => void, umask?: number) {
    this.#umask = umask;
    this.#directory = directory;
    this.#later = later;
  }

  get directory(): ByteString {
    return toByteString(this.#directory);
  }

  changeDirectory(path: string): void {
    const directory = this.#absolute(path);
    inSystemWords(() => {
      if (!statSync(directory).isDirectory()) throw new Error('Not a directory');
    });
    this.#directory = directory;
  }

  read(file: string): Uint8Array | null {
    return orNull(() => readAll(this.#absolute(file)));
  }

  size(file: string): number | null {
    return orNull(() => statSync(this.#absolute(file)).size);
  }

  write(file: string, content: Uint8Array, fsync: boolean): void {
    const path = this.#absolute(file);
    const temporary = `${path}.tmp-${process.pid}`;
    inSystemWords(() => {
      this.#close(path);
      const descriptor = withUmask(this.#umask, () => openSync(temporary, 'w', 0o644));
      try {
        writeAll(descriptor, content);
        if (fsync) fsyncSync(descriptor);
      } catch (error) {
        unlinkSync(temporary);
        throw error;
      } finally {
        closeSync(descriptor);
      }
      renameSync(temporary, path);
      if (fsync) syncDirectory(path);
    });
  }

  /** Overwrites in place like clusterSaveConfig in cluster.c. A rename over the file would be several times slower. */
  overwrite(file: string, text: Uint8Array, fsync: boolean): void {
    const path = this.#absolute(file);
    inSystemWords(() => {
      const sizeBefore = this.size(file);
      const descriptor = withUmask(this.#umask, () =>
        openSync(path, constants.O_WRONLY | constants.O_CREAT, 0o644),
      );
      try {
        const excess = Math.max(0, (sizeBefore ?? 0) - text.length);
        writeAll(descriptor, excess === 0 ? text : Buffer.concat([text, Buffer.alloc(excess, '\n')]));
        if (excess > 0) ftruncateSync(descriptor, text.length);
        if (fsync) fsyncSync(descriptor);
      } finally {
        closeSync(descriptor);
      }
      if (fsync && sizeBefore === null) syncDirectory(path);
    });
  }

  append(file: string, bytes: Uint8Array): void {
    inSystemWords(() => writeAll(this.#descriptor(file), bytes));
  }

  truncate(file: string, length: number): void {
    inSystemWords(() => truncateSync(this.#absolute(file), length));
  }

  sync(file: string): void {
    inSystemWords(() => fdatasyncSync(this.#descriptor(file)));
  }

  syncLater(file: string, done: (failure: string | null) => void): void {
    const path = this.#absolute(file);
    let descriptor: number;
    try {
      // A separate descriptor, because the appending one may be closed meanwhile.
      descriptor = withUmask(this.#umask, () => openSync(path, 'a'));
    } catch (error) {
      done(strerror(error));
      return;
    }
    fdatasync(descriptor, (error) => {
      closeSync(descriptor);
      this.#later(() => done(error === null ? null : strerror(error)));
    });
  }

  rename(from: string, to: string): void {
    const [source, target] = [this.#absolute(from), this.#absolute(to)];
    inSystemWords(() => {
      // Windows cannot replace a file that is open.
      this.#close(target);
      renameSync(source, target);
      syncDirectory(target);
    });
    const descriptor = this.#open.get(source);
    if (descriptor === undefined) return;
    this.#open.delete(source);
    this.#open.set(target, descriptor);
  }

  remove(file: string): void {
    const path = this.#absolute(file);
    this.#close(path);
    orNull(() => unlinkSync(path));
  }

  makeDirectory(directory: string): void {
    if (!this.isDirectory(directory))
      inSystemWords(() => withUmask(this.#umask, () => mkdirSync(this.#absolute(directory), 0o755)));
  }

  isDirectory(directory: string): boolean {
    return orNull(() => statSync(this.#absolute(directory)).isDirectory()) ?? false;
  }

  lock(file: string): boolean {
    const path = this.#absolute(file);
    if (this.#locks.has(path)) return true;
    const lock = inSystemWords(() => FileLock.take(path));
    if (lock === null) return false;
    this.#locks.set(path, lock);
    return true;
  }

  close(): void {
    for (const descriptor of this.#open.values()) closeSync(descriptor);
    this.#open.clear();
    for (const lock of this.#locks.values()) lock.release();
    this.#locks.clear();
  }

  #absolute(file: string): string {
    return resolve(this.#directory, fromByteString(file));
  }

  #descriptor(file: string): number {
    const path = this.#absolute(file);
    let descriptor = this.#open.get(path);
    if (descriptor === undefined) {
      descriptor = withUmask(this.#umask, () => openSync(path, 'a', 0o644));
      this.#open.set(path, descriptor);
    }
    return descriptor;
  }

  #close(path: string): void {
    const descriptor = this.#open.get(path);
    if (descriptor === undefined) return;
    this.#open.delete(path);
    closeSync(descriptor);
  }
}

/** Node.js reads and writes less than 2 GB at once. */
const BYTES_AT_ONCE = 2 ** 30;

function readAll(path: string): Uint8Array {
  const { size } = statSync(path);
  if (size <= BYTES_AT_ONCE) return readFileSync(path);
  const content = Buffer.allocUnsafe(size);
  const descriptor = openSync(path, 'r');
  try {
    for (let end = 0; ; ) {
      const count = readSync(descriptor, content.subarray(end, end + BYTES_AT_ONCE));
      end += count;
      if (count === 0 || end === size) return content.subarray(0, end);
    }
  } finally {
    closeSync(descriptor);
  }
}

function writeAll(descriptor: number, content: Uint8Array): void {
  for (let written = 0; written < content.length; )
    written += writeSync(descriptor, content.subarray(written, written + BYTES_AT_ONCE));
}

/** Syncs a file's directory, which makes the file name durable. Windows and some file systems cannot do that. */
function syncDirectory(path: string): void {
  if (process.platform === 'win32') return;
  const descriptor = openSync(dirname(path), 'r');
  try {
    fsyncSync(descriptor);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== 'EINVAL' && code !== 'EBADF') throw error;
  } finally {
    closeSync(descriptor);
  }
}

/** Null if the file is missing or unreadable. */
function orNull<T>(run: () => T): T | null {
  try {
    return run();
  } catch {
    return null;
  }
}

function inSystemWords<T>(run: () => T): T {
  try {
    return run();
  } catch (error) {
    throw new Error(strerror(error), { cause: error });
  }
}
