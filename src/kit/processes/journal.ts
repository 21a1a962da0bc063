/**
 * A file to which every process of a group appends, and which each reads on when it needs to be up to date. Both are synchronous,
 * so whatever a process has written is known to any other that hears from it afterwards.
 */
import { closeSync } from 'node:fs';
import { readReal, withRealFiles, writeReal } from '../../runtime/real-files.js';

const { parse, stringify } = JSON;
const NEW_LINE = 10;

export class JournalFile<Entry> {
  #file: number | null;
  readonly #listeners: ((entry: Entry) => void)[] = [];
  readonly #said = new Set<string>();
  #buffer = Buffer.allocUnsafe(16_384);
  #position = 0;
  /** Lines that have been read, and how many of them the listeners have got. */
  #lines: string[] = [];
  #delivered = 0;

  /** @param file is open for reading and appending. */
  constructor(file: number) {
    this.#file = file;
  }

  /** The listener gets the entries of all processes, this one included, in one order. */
  onEntry(listener: (entry: Entry) => void): void {
    this.#listeners.push(listener);
  }

  append(entry: Entry): void {
    if (this.#file !== null) writeReal(this.#file, `${stringify(entry)}\n`);
  }

  /** Appends it unless this object has appended an equal one. */
  appendOnce(entry: Entry): void {
    const text = stringify(entry);
    if (!this.#said.has(text)) this.append(entry);
    this.#said.add(text);
  }

  /** A listener may call it too, to see the effect of an entry that it has appended. */
  catchUp(): void {
    this.#deliver();
    for (let hasMore = true; hasMore; this.#deliver()) hasMore = this.#readSome();
  }

  close(): void {
    const file = this.#file;
    if (file !== null) withRealFiles(() => closeSync(file));
    this.#file = null;
  }

  /** @returns whether there may be more. */
  #readSome(): boolean {
    if (this.#file === null) return false;
    const buffer = this.#buffer;
    const size = readReal(this.#file, buffer, 0, buffer.length, this.#position);
    // Another process may be in the middle of its line.
    const end = size === 0 ? -1 : buffer.lastIndexOf(NEW_LINE, size - 1);
    if (end < 0 && size === buffer.length) this.#buffer = Buffer.allocUnsafe(2 * size);
    this.#position += end + 1;
    this.#lines = end < 0 ? [] : buffer.toString('utf8', 0, end).split('\n');
    this.#delivered = 0;
    return size === buffer.length;
  }

  #deliver(): void {
    while (this.#delivered < this.#lines.length) {
      const entry = parse(this.#lines[this.#delivered++] as string) as Entry;
      for (const listener of this.#listeners) listener(entry);
    }
  }
}
