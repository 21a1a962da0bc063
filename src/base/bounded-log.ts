/** A log that keeps its newest entries within a limit on their number and on their size. */

interface LogLimits<Entry> {
  /** At least this many entries are kept if they fit, and fewer than twice as many. */
  readonly entries: number;
  /** For the strings in all entries together. */
  readonly bytes: number;
  /** Makes an entry smaller. When the log is full, entries are truncated before any is dropped. */
  truncate?(entry: Entry): Entry;
}

export class BoundedLog<Entry> {
  readonly #limits: LogLimits<Entry>;
  #entries: Entry[] = [];
  #bytes = 0;
  /** The entries before this index are truncated already. */
  #firstWhole = 0;

  constructor(limits: LogLimits<Entry>) {
    this.#limits = limits;
  }

  /** Oldest first. */
  get entries(): readonly Entry[] {
    return this.#entries;
  }

  add(entry: Entry): void {
    const { entries, bytes } = this.#limits;
    this.#entries.push(entry);
    this.#bytes += stringBytesIn(entry);
    if (this.#entries.length >= 2 * entries) this.#drop(entries);
    if (this.#bytes > bytes) this.#truncate();
    while (this.#bytes > bytes) this.#drop(Math.ceil(this.#entries.length / 2));
  }

  clear(): void {
    this.#entries = [];
    this.#bytes = 0;
    this.#firstWhole = 0;
  }

  #truncate(): void {
    const { truncate } = this.#limits;
    if (truncate === undefined) return;
    for (const entry of this.#entries.splice(this.#firstWhole)) {
      const smaller = truncate(entry);
      this.#bytes += stringBytesIn(smaller) - stringBytesIn(entry);
      this.#entries.push(smaller);
    }
    this.#firstWhole = this.#entries.length;
  }

  #drop(count: number): void {
    for (const entry of this.#entries.slice(0, count)) this.#bytes -= stringBytesIn(entry);
    this.#entries = this.#entries.slice(count);
    this.#firstWhole = Math.max(0, this.#firstWhole - count);
  }
}

/** Roughly what a string takes besides its characters. */
const STRING_OVERHEAD = 24;

/** The size of the strings in plain data. Instances of classes, such as nodes, are shared and count as nothing. */
export function stringBytesIn(value: unknown): number {
  if (typeof value === 'string') return STRING_OVERHEAD + value.length;
  if (typeof value !== 'object' || value === null) return 0;
  const isArray = Array.isArray(value);
  if (!isArray && value.constructor !== Object) return 0;
  let bytes = 0;
  for (const item of isArray ? value : Object.values(value)) bytes += stringBytesIn(item);
  return bytes;
}
