/**
 * The log behind SLOWLOG and COMMANDLOG: slow commands, large requests or large replies. Dispatch adds to it (slowlog.c).
 * https://redis.io/docs/latest/commands/slowlog/
 */
import { type ByteString, detachedCopy, truncateForLog } from '../../resp/byte-string.js';
import { bulkAt } from '../../resp/long-bytes.js';

export interface SlowLogEntry {
  /** Increases with each entry, and continues after a reset. */
  readonly id: number;
  readonly atMs: number;
  /** The duration in microseconds, or the size in bytes for large requests and replies. */
  readonly value: number;
  /** The arguments, truncated in number and length. */
  readonly argv: readonly ByteString[];
  /** `ip:port` and name of the client. */
  readonly address: string;
  readonly clientName: ByteString;
}

export class SlowLog {
  /** Newest first. */
  readonly #entries: SlowLogEntry[] = [];
  #nextId = 0;

  get length(): number {
    return this.#entries.length;
  }

  /** @param maxLength the most entries to keep, such as slowlog-max-len. */
  add(entry: Omit<SlowLogEntry, 'id'>, maxLength: number, maxArguments = 32, maxBytes = 128): void {
    this.#entries.unshift({
      ...entry,
      argv: shorten(entry.argv, maxArguments, maxBytes),
      clientName: truncateForLog(entry.clientName),
      id: this.#nextId++,
    });
    if (this.#entries.length > maxLength) this.#entries.length = maxLength;
  }

  newest(count: number): readonly SlowLogEntry[] {
    return this.#entries.slice(0, count);
  }

  reset(): void {
    this.#entries.length = 0;
  }
}

function shorten(argv: readonly ByteString[], maxArguments: number, maxBytes: number): ByteString[] {
  const isCut = argv.length > maxArguments;
  const kept = isCut ? argv.slice(0, maxArguments - 1) : argv;
  const shortened = kept.map((arg, position) =>
    arg.length > maxBytes
      ? `${detachedCopy(arg.slice(0, maxBytes))}... (${bulkAt(argv, position).length - maxBytes} more bytes)`
      : arg,
  );
  if (isCut) shortened.push(`... (${argv.length - maxArguments + 1} more arguments)`);
  return shortened;
}
