/** The interface to a node's disk. Test nodes keep it in memory, and nodes that replace redis-server use a directory. */
import type { ByteString } from '../resp/byte-string.js';

/** Bytes, or a function that produces them. */
export type FileContent = Uint8Array | (() => Uint8Array);

/**
 * Names are relative to `directory`, unless they are absolute. A failure throws an Error with the system's message ("No
 * space left on device").
 */
export interface Storage {
  /** The absolute working directory, which CONFIG GET dir prints. */
  readonly directory: ByteString;
  changeDirectory(path: string): void;
  /** The file's content; null if it is missing or unreadable. size() tells the two apart. */
  read(file: string): Uint8Array | null;
  /** The file's size in bytes; null if it is missing. */
  size(file: string): number | null;
  /**
   * Replaces the file atomically; durable on return when `fsync` is set.
   * @param content may be a function if `takesLazyContent` is set. It must always return the same bytes.
   */
  write(file: string, content: FileContent, fsync: boolean): void;
  /**
   * Like write(), but in place, for a small text that changes often. If the process dies meanwhile, newlines may follow
   * the text.
   */
  overwrite?(file: string, text: Uint8Array, fsync: boolean): void;
  /** Whether content may be produced lazily, when it is read. Default: false. */
  readonly takesLazyContent?: boolean;
  /** Appends to a file, and creates it if necessary. The bytes are not durable until a sync. */
  append(file: string, bytes: Uint8Array): void;
  truncate(file: string, length: number): void;
  /** Makes the file durable before it returns (fsync). */
  sync(file: string): void;
  /** Fsyncs the file in the background, and calls `done` with the error, or null. */
  syncLater(file: string, done: (failure: string | null) => void): void;
  /** Renames a file durably, and replaces any file with the new name. */
  rename(from: string, to: string): void;
  /** Deletes a file, and ignores a failure. */
  remove(file: string): void;
  /** Creates a directory, unless it exists. */
  makeDirectory(directory: string): void;
  isDirectory(directory: string): boolean;
  /** Locks a file until the server ends. @returns false if another process has the lock. */
  lock(file: string): boolean;
}
