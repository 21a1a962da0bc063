/** What the readers of the database protocols have in common. */

/** How many leading bytes of a request are searched for statements. */
export const MAX_REQUEST_BYTES = 1024 * 1024;
/** How many leading bytes of a reply are kept: enough for the type, flags and counts of any reply. */
export const MAX_REPLY_BYTES = 64;

/** Follows both directions of one connection, to know whether the server owes a reply. */
export interface DatabaseProtocol {
  readonly name: string;
  readonly requests: MessageFramer;
  readonly replies: MessageFramer;
  /**
   * What the server still owes, worded to complete "the database, which …". Null if every request is
   * answered.
   */
  readonly owed: string | null;
  /** How many statements the client has run, prepared ones included. A login or a heartbeat is none. */
  readonly statementCount: number;
  /** May change bytes from the server, before the driver reads them. */
  editReply?(bytes: Buffer): void;
}

export type OnStatement = (text: string) => void;

export const OWES_REPLY_TEXT = 'owes a reply';
export const UNSOLICITED_MESSAGE_TEXT = 'has sent a message that was not asked for';

/** The connection cannot be followed any further. The message completes "the database, which …". */
export class CannotFollow extends Error {}

const EMPTY = Buffer.alloc(0);

/** Cuts a stream into messages, and keeps only the start of each. */
export class MessageFramer {
  readonly #maxKept: number;
  readonly #lengthOf: (start: Buffer) => number | null;
  readonly #onMessage: (start: Buffer, length: number) => void;
  #kept: Buffer[] = [];
  #seen = 0;
  #length: number | null = null;

  /** @param lengthOf gives the length of a message with its header, or null if it needs more bytes. */
  constructor(
    maxKept: number,
    lengthOf: (start: Buffer) => number | null,
    onMessage: (start: Buffer, length: number) => void,
  ) {
    this.#maxKept = maxKept;
    this.#lengthOf = lengthOf;
    this.#onMessage = onMessage;
  }

  get isInsideMessage(): boolean {
    return this.#seen > 0;
  }

  add(bytes: Buffer): void {
    for (let rest = bytes; rest.length > 0; ) {
      this.#length ??= this.#lengthOf(this.#withKept(rest.subarray(0, MAX_REPLY_BYTES)));
      const length = this.#length;
      if (length !== null && length <= this.#seen) throw new RangeError('invalid message length');
      const count = length === null ? rest.length : Math.min(rest.length, length - this.#seen);
      const part =
        this.#seen < this.#maxKept ? rest.subarray(0, Math.min(count, this.#maxKept - this.#seen)) : EMPTY;
      rest = rest.subarray(count);
      this.#seen += count;
      if (this.#seen === length) {
        const start = this.#withKept(part);
        [this.#kept, this.#seen, this.#length] = [[], 0, null];
        this.#onMessage(start, length);
      } else if (part.length > 0) {
        // The bytes are copied, because database drivers reuse their buffers.
        this.#kept.push(Buffer.from(part));
      }
    }
  }

  #withKept(part: Buffer): Buffer {
    return this.#kept.length === 0 ? part : Buffer.concat([...this.#kept, part]);
  }
}
