/** The commands that took longest, and those with large requests or replies: what SLOWLOG and COMMANDLOG show. Dispatch adds to it (slowlog.c). https://redis.io/docs/latest/commands/slowlog/ */
import { type ByteString, clipped, detached } from '../../resp/byte-string.js';
import { bulkAt } from '../../resp/long-bytes.js';

export interface SlowLogEntry {
  /** Rises by one with each entry of the node, also over a reset. */
  readonly id: number;
  readonly atMs: number;
  /** Microseconds that it took; bytes in the logs of large requests and replies. */
  readonly value: number;
  /** Cut to what is kept of it. */
  readonly argv: readonly ByteString[];
  /** `ip:port` and name of the client. */
  readonly address: string;
  readonly clientName: ByteString;
}

const MAX_ARGUMENTS = 32;
const MAX_ARGUMENT_BYTES = 128;

export class SlowLog {
  /** Newest first. */
  readonly #entries: SlowLogEntry[] = [];
  #nextId = 0;

  get length(): number {
    return this.#entries.length;
  }

  /** @param maxLength slowlog-max-len. */
  add(entry: Omit<SlowLogEntry, 'id'>, maxLength: number): void {
    this.#entries.unshift({
      ...entry,
      argv: shorten(entry.argv),
      clientName: clipped(entry.clientName),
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

function shorten(argv: readonly ByteString[]): ByteString[] {
  const isCut = argv.length > MAX_ARGUMENTS;
  const kept = isCut ? argv.slice(0, MAX_ARGUMENTS - 1) : argv;
  const shortened = kept.map((arg, position) =>
    arg.length > MAX_ARGUMENT_BYTES
      ? `${detached(arg.slice(0, MAX_ARGUMENT_BYTES))}... (${bulkAt(argv, position).length - MAX_ARGUMENT_BYTES} more bytes)`
      : arg,
  );
  if (isCut) shortened.push(`... (${argv.length - MAX_ARGUMENTS + 1} more arguments)`);
  return shortened;
}
