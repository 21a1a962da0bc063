/** An in-memory disk that outlives its node's process. Written data survives a kill; fsynced data also survives a power loss. */
import type { NodeStorage } from '../node/node-host.js';
import type { FileContent } from '../persistence/storage.js';

interface StoredFile {
  /** Produces the content on first access; null if `pieces` already has it. */
  late: (() => Uint8Array) | null;
  /** Appended pieces, joined on read. */
  pieces: Uint8Array[];
  size: number;
  /** The number of bytes that survive a power loss. */
  durableSize: number;
}

/** A copy of a disk. A file whose content is produced on first read stays a function until then. */
export interface DiskSnapshot {
  readonly directory: string;
  readonly files: ReadonlyMap<string, FileContent>;
}

export class MemoryStorage implements NodeStorage {
  directory = '/data';
  /** The system error with which writes fail, such as "No space left on device"; null if the disk works. */
  failure: string | null = null;
  /** Files may be produced lazily, because nodes rewrite nodes.conf often and it is rarely read. */
  readonly takesLazyContent = true;
  readonly #files = new Map<string, StoredFile>();
  /** The directories from makeDirectory(). changeDirectory() accepts any path, even an unlisted one. */
  readonly #directories = new Set<string>();

  changeDirectory(path: string): void {
    this.directory = this.#absolute(path);
  }

  read(file: string): Uint8Array | null {
    const stored = this.#stored(file);
    if (stored === undefined) return null;
    if (stored.pieces.length !== 1) stored.pieces = [Buffer.concat(stored.pieces)];
    return stored.pieces[0]!;
  }

  size(file: string): number | null {
    return this.#stored(file)?.size ?? null;
  }

  write(file: string, content: FileContent, fsync: boolean): void {
    this.#check();
    const isLate = typeof content === 'function';
    const size = isLate ? 0 : content.length;
    this.#files.set(this.#absolute(file), {
      late: isLate ? content : null,
      pieces: isLate ? [] : [content],
      size,
      durableSize: !fsync ? 0 : isLate ? Number.POSITIVE_INFINITY : size,
    });
  }

  append(file: string, bytes: Uint8Array): void {
    this.#check();
    const stored = this.#stored(file);
    if (stored === undefined) {
      this.write(file, bytes, false);
      return;
    }
    stored.pieces.push(bytes);
    stored.size += bytes.length;
  }

  truncate(file: string, length: number): void {
    const content = this.read(file);
    const stored = this.#stored(file);
    if (content === null || stored === undefined) throw new Error('No such file or directory');
    stored.pieces = [content.subarray(0, length)];
    stored.size = length;
    stored.durableSize = Math.min(stored.durableSize, length);
  }

  sync(file: string): void {
    if (this.failure !== null) throw new Error(this.failure);
    const stored = this.#stored(file);
    if (stored !== undefined) stored.durableSize = stored.size;
  }

  syncLater(file: string, done: (failure: string | null) => void): void {
    if (this.failure === null) this.sync(file);
    done(this.failure);
  }

  rename(from: string, to: string): void {
    this.#check();
    const stored = this.#files.get(this.#absolute(from));
    if (stored === undefined) throw new Error('No such file or directory');
    this.#files.delete(this.#absolute(from));
    this.#files.set(this.#absolute(to), stored);
  }

  remove(file: string): void {
    this.#files.delete(this.#absolute(file));
  }

  makeDirectory(directory: string): void {
    if (this.#directories.has(this.#absolute(directory))) return;
    this.#check();
    this.#directories.add(this.#absolute(directory));
  }

  /** A directory exists if it was made, or if a file was written into it, as the option `files` does. */
  isDirectory(directory: string): boolean {
    const path = this.#absolute(directory);
    return this.#directories.has(path) || this.files.some((file) => file.startsWith(`${path}/`));
  }

  /** Locking always succeeds, because every node has its own disk. */
  lock(): boolean {
    return true;
  }

  erase(file?: string): void {
    if (file === undefined) this.#files.clear();
    else this.remove(file);
  }

  /** Simulates a power loss, which discards the bytes that were not fsynced. Kill the process first. */
  losePower(): void {
    for (const path of this.#files.keys()) this.truncate(path, this.#stored(path)?.durableSize ?? 0);
  }

  snapshot(): DiskSnapshot {
    const files = new Map(
      [...this.#files].map(([path, { late }]) => [path, late ?? this.read(path) ?? new Uint8Array()]),
    );
    return { directory: this.directory, files };
  }

  /** Restores the files of a snapshot, and clears `failure`. */
  restore(snapshot: DiskSnapshot): void {
    this.failure = null;
    this.#files.clear();
    this.#directories.clear();
    this.directory = snapshot.directory;
    for (const [path, content] of snapshot.files) this.write(path, content, true);
  }

  /** The absolute paths of all files. */
  get files(): readonly string[] {
    return [...this.#files.keys()];
  }

  #stored(file: string): StoredFile | undefined {
    const stored = this.#files.get(this.#absolute(file));
    if (stored === undefined || stored.late === null) return stored;
    const content = stored.late();
    stored.late = null;
    stored.pieces = [content];
    stored.size = content.length;
    stored.durableSize = Math.min(stored.durableSize, content.length);
    return stored;
  }

  #absolute(path: string): string {
    return resolvePath(this.directory, path);
  }

  #check(): void {
    if (this.failure !== null) throw new Error(this.failure);
  }
}

/** Makes a path absolute, and resolves `.` and `..`. */
function resolvePath(directory: string, path: string): string {
  const parts: string[] = [];
  for (const part of (path.startsWith('/') ? path : `${directory}/${path}`).split('/')) {
    if (part === '..') parts.pop();
    else if (part !== '' && part !== '.') parts.push(part);
  }
  return `/${parts.join('/')}`;
}
