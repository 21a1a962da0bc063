/**
 * Decodes a stream of RESP2 or RESP3 replies in linear time, however the stream is split into chunks.
 * https://redis.io/docs/latest/develop/reference/protocol-spec/
 */
import type { ByteString } from './byte-string.js';

/** Turns the parts of a reply into values. `type` is the first byte of the part: `$`, `*`, `:` and so on. */
export interface ReplyBuilder<Value> {
  /** @param text null for RESP2's null string and null array. */
  scalar(type: string, text: ByteString | null): Value;
  /** Keys and values of a map alternate. The last item of an attribute is the value that it describes. */
  aggregate(type: string, items: Value[]): Value;
}

/** The bytes of one reply, in pieces because a reply can be longer than the longest string. */
export type ReplyFrame = readonly ByteString[];

interface OpenAggregate<Value> {
  readonly type: string;
  readonly items: Value[];
  missing: number;
}

const LINE_TYPES = '+-:_,#(';
const BULK_TYPES = '$=!';
const AGGREGATE_TYPES = '*~>%|';
const LENGTH = /^(?:-1|\d{1,15})$/;

export class ReplyDecoder<Value = undefined> {
  readonly #onReply: (frame: ReplyFrame, value: Value) => void;
  readonly #builder: ReplyBuilder<Value> | undefined;
  readonly #open: OpenAggregate<Value>[] = [];
  #frame: ByteString[] = [];
  /** What has arrived of the current line or bulk string. */
  #text = '';
  #bulkType = '';
  /** The bytes still missing from the current bulk string, including its CRLF. */
  #missingBulkBytes = 0;
  #finished: { readonly value: Value } | null = null;
  #error: string | null = null;
  #nesting = 0;

  /** @param builder without one, replies are only split, and their values are undefined. */
  constructor(onReply: (frame: ReplyFrame, value: Value) => void, builder?: ReplyBuilder<Value>) {
    this.#onReply = onReply;
    this.#builder = builder;
  }

  /** Why the stream is not RESP. Input after an error is ignored. */
  get error(): string | null {
    return this.#error;
  }

  /** How many levels deep the current reply nests. It is valid until `onReply` has returned. */
  get nesting(): number {
    return this.#nesting;
  }

  /** Whether the input so far ends in the middle of a reply. */
  get isInReply(): boolean {
    return this.#frame.length > 0;
  }

  push(chunk: ByteString): void {
    let start = 0;
    for (let position = 0; position < chunk.length && this.#error === null; ) {
      position =
        this.#missingBulkBytes > 0 ? this.#readBulk(chunk, position) : this.#readLine(chunk, position);
      if (this.#finished === null) continue;
      const { value } = this.#finished;
      const frame = this.#frame;
      frame.push(chunk.slice(start, position));
      this.#frame = [];
      this.#finished = null;
      start = position;
      this.#onReply(frame, value);
      this.#nesting = 0;
    }
    if (start < chunk.length && this.#error === null) this.#frame.push(chunk.slice(start));
  }

  #readBulk(chunk: ByteString, position: number): number {
    const end = Math.min(chunk.length, position + this.#missingBulkBytes);
    if (this.#builder !== undefined) this.#text += chunk.slice(position, end);
    this.#missingBulkBytes -= end - position;
    if (this.#missingBulkBytes === 0) this.#addScalar(this.#bulkType, this.#takeText());
    return end;
  }

  #readLine(chunk: ByteString, position: number): number {
    const end = chunk.indexOf('\n', position) + 1;
    this.#text += chunk.slice(position, end || chunk.length);
    if (end === 0) return chunk.length;
    const type = this.#text.charAt(0);
    const line = this.#takeText().slice(1);
    if (LINE_TYPES.includes(type)) this.#addScalar(type, line);
    else this.#readHeader(type, line);
    return end;
  }

  #readHeader(type: string, line: ByteString): void {
    const isBulk = BULK_TYPES.includes(type);
    const length = Number(line);
    if (!(isBulk || AGGREGATE_TYPES.includes(type)) || !LENGTH.test(line)) {
      this.#error = `expected a RESP reply, got ${JSON.stringify(type + line.slice(0, 40))}`;
    } else if (length < 0) {
      this.#addScalar(type, null);
    } else if (isBulk) {
      this.#bulkType = type;
      this.#missingBulkBytes = length + 2;
    } else {
      const missing = itemCount(type, length);
      this.#nesting = Math.max(this.#nesting, this.#open.length + 1);
      if (missing > 0) this.#open.push({ type, missing, items: [] });
      else this.#add(this.#builder?.aggregate(type, []) as Value);
    }
  }

  #takeText(): ByteString {
    const text = this.#text.slice(0, -2);
    this.#text = '';
    return text;
  }

  #addScalar(type: string, text: ByteString | null): void {
    this.#add(this.#builder?.scalar(type, text) as Value);
  }

  #add(item: Value): void {
    let value = item;
    for (let open = this.#open.at(-1); open !== undefined; open = this.#open.at(-1)) {
      if (this.#builder !== undefined) open.items.push(value);
      if (--open.missing > 0) return;
      this.#open.pop();
      value = this.#builder?.aggregate(open.type, open.items) as Value;
    }
    this.#finished = { value };
  }
}

function itemCount(type: string, length: number): number {
  if (type === '|') return 2 * length + 1;
  return type === '%' ? 2 * length : length;
}

/** @throws Error unless `bytes` consists of complete replies. */
export function decodeReplies<Value>(bytes: ByteString, builder: ReplyBuilder<Value>): Value[] {
  const values: Value[] = [];
  const decoder = new ReplyDecoder<Value>((_frame, value) => values.push(value), builder);
  decoder.push(bytes);
  if (decoder.error !== null || decoder.isInReply)
    throw new Error(decoder.error ?? 'the reply is incomplete');
  return values;
}

/** A reply that can be edited and encoded again. Parts that were not edited keep their bytes. */
export interface ReplyItem {
  readonly type: string;
  text: ByteString | null;
  readonly items: readonly ReplyItem[] | null;
}

const ITEMS: ReplyBuilder<ReplyItem> = {
  scalar: (type, text) => ({ type, text, items: null }),
  aggregate: (type, items) => ({ type, text: null, items }),
};

export function decodeReplyItem(frame: ReplyFrame): ReplyItem {
  return decodeReplies(frame.join(''), ITEMS)[0] as ReplyItem;
}

export function encodeReplyItem({ type, text, items }: ReplyItem): ByteString {
  if (items === null) {
    if (text === null) return `${type}-1\r\n`;
    return BULK_TYPES.includes(type) ? `${type}${text.length}\r\n${text}\r\n` : `${type}${text}\r\n`;
  }
  const parts = items.map(encodeReplyItem);
  return `${type}${'%|'.includes(type) ? parts.length >> 1 : parts.length}\r\n${parts.join('')}`;
}

/** The first `length` bytes of a reply. */
export function replyPrefix(frame: ReplyFrame, length: number): ByteString {
  let start = '';
  for (const piece of frame) {
    start += piece.slice(0, length - start.length);
    if (start.length === length) break;
  }
  return start;
}
