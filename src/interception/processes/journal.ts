/**
 * A journal is an append-only file that a group of processes shares. Each process reads it on demand. Reads
 * and writes are synchronous. So if process A appends an entry and then sends B a message, B is sure to find
 * the entry.
 */
import { closeSync } from 'node:fs';
import { realReadSync, realWriteSync, withRealFiles } from '../../runtime/real-files.js';
import { describeUnwritable } from '../../runtime/temporary-folders.js';
import { warnOnce } from '../../runtime/warn-once.js';

const { parse, stringify } = JSON;
const NEW_LINE = 10;

export class JournalFile<Entry> {
  #file: number | null;
  readonly #listeners: ((entry: Entry) => void)[] = [];
  readonly #appended = new Set<string>();
  #buffer = Buffer.allocUnsafe(16_384);
  #position = 0;
  /** Lines that have been read, and how many of them the listeners have got. */
  #lines: string[] = [];
  #delivered = 0;
  /** The lines for which the disk had no room. Only this process gets them. */
  readonly #unwritten: string[] = [];

  /** @param file a file descriptor that is open for reading and appending. */
  constructor(file: number) {
    this.#file = file;
  }

  /**
   * Adds a listener for the entries of all processes, including this one. All processes see the same order.
   */
  onEntry(listener: (entry: Entry) => void): void {
    this.#listeners.push(listener);
  }

  append(entry: Entry): void {
    const line = stringify(entry);
    if (this.#file !== null && !this.#write(this.#file, `${line}\n`)) this.#unwritten.push(line);
  }

  /** Appends an entry, unless this method has already appended an equal one. */
  appendOnce(entry: Entry): void {
    const text = stringify(entry);
    if (!this.#appended.has(text)) this.append(entry);
    this.#appended.add(text);
  }

  /**
   * Delivers all new entries to the listeners. It is reentrant, so a listener can apply its own new entry.
   */
  catchUp(): void {
    this.#deliver();
    for (let hasMore = true; hasMore; this.#deliver()) hasMore = this.#readSome();
    if (this.#unwritten.length === 0) return;
    this.#lines = this.#unwritten.splice(0);
    this.#delivered = 0;
    this.#deliver();
  }

  close(): void {
    const file = this.#file;
    if (file !== null) withRealFiles(() => closeSync(file));
    this.#file = null;
  }

  /** It must not throw, because it runs within the user's calls, such as spawn(), whose errors a runner may swallow. */
  #write(file: number, text: string): boolean {
    try {
      if (realWriteSync(file, text) === Buffer.byteLength(text)) return true;
      // A write is cut short without an error. The next one gives the reason, or ends the broken line.
      realWriteSync(file, '\n');
    } catch (error) {
      warnOnce(`${describeUnwritable(error)} Until then, child processes may miss the nodes or the date.`);
    }
    return false;
  }

  /** Reads the next complete lines of the file, and returns whether there may be more. */
  #readSome(): boolean {
    if (this.#file === null) return false;
    const buffer = this.#buffer;
    const size = realReadSync(this.#file, buffer, 0, buffer.length, this.#position);
    // Only complete lines are consumed, because another process may still be writing the last one.
    const end = size === 0 ? -1 : buffer.lastIndexOf(NEW_LINE, size - 1);
    if (end < 0 && size === buffer.length) this.#buffer = Buffer.allocUnsafe(2 * size);
    this.#position += end + 1;
    this.#lines = end < 0 ? [] : buffer.toString('utf8', 0, end).split('\n');
    this.#delivered = 0;
    return size === buffer.length;
  }

  #deliver(): void {
    while (this.#delivered < this.#lines.length) {
      const entry = entryIn(this.#lines[this.#delivered++] as string) as Entry | undefined;
      if (entry !== undefined) for (const listener of this.#listeners) listener(entry);
    }
  }
}

/** Undefined for a line that a full disk has cut short. */
function entryIn(line: string): unknown {
  try {
    return parse(line);
  } catch {
    return undefined;
  }
}
