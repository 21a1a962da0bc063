/** An in-memory disk that outlives its node's process. Written data survives a kill; fsynced data also survives a power loss. */
import type { NodeStorage } from '../node/ports.js';
import type { FileContent } from '../persistence/storage.js';

interface StoredFile {
  /** Makes the content when it is asked for; null = it is there. */
  late: (() => Uint8Array) | null;
  /** Appended pieces, joined on read. */
  pieces: Uint8Array[];
  size: number;
  /** Bytes that a loss of power leaves. */
  durableSize: number;
}

/** The files of a disk, and what makes those that nobody has read. */
export interface DiskSnapshot {
  readonly directory: string;
  readonly files: ReadonlyMap<string, FileContent>;
}

export class MemoryStorage implements NodeStorage {
  directory = '/data';
  /** Why nothing can be written now, in the words of a system ("No space left on device"); null: it can. */
  failure: string | null = null;
  /** Nodes rewrite nodes.conf often, and it is rarely read. */
  readonly takesLazyContent = true;
  readonly #files = new Map<string, StoredFile>();
  /** Those that were made. Any directory a node may be told to work in is taken to be there. */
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

  /** Every node has a disk of its own. */
  lock(): boolean {
    return true;
  }

  /** Removes one file, or all of them. */
  erase(file?: string): void {
    if (file === undefined) this.#files.clear();
    else this.remove(file);
  }

  /** What a loss of power does, after the process was killed: bytes that no fsync made durable are gone. */
  losePower(): void {
    for (const path of this.#files.keys()) this.truncate(path, this.#stored(path)?.durableSize ?? 0);
  }

  /** Everything that is on it. */
  snapshot(): DiskSnapshot {
    const files = new Map(
      [...this.#files].map(([path, { late }]) => [path, late ?? this.read(path) ?? new Uint8Array()]),
    );
    return { directory: this.directory, files };
  }

  /** As it was then; it works again, if it had failed. */
  restore(snapshot: DiskSnapshot): void {
    this.failure = null;
    this.#files.clear();
    this.#directories.clear();
    this.directory = snapshot.directory;
    for (const [path, content] of snapshot.files) this.write(path, content, true);
  }

  /** Absolute paths. */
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

/** A path, absolute and without dots. */
function resolvePath(directory: string, path: string): string {
  const parts: string[] = [];
  for (const part of (path.startsWith('/') ? path : `${directory}/${path}`).split('/')) {
    if (part === '..') parts.pop();
    else if (part !== '' && part !== '.') parts.push(part);
  }
  return `/${parts.join('/')}`;
}
