/**
 * What a command handler returns: a value that does not know yet whether it is written as RESP2 or RESP3.
 * https://redis.io/docs/latest/develop/reference/protocol-spec/
 */
import type { ByteString } from './byte-string.js';
import type { LongBytes } from './long-bytes.js';

/**
 * A string is a bulk string, a number or bigint an integer, and null a null bulk (null in RESP3). Arrays are arrays, and the
 * classes below are the other types. Every string is a byte string.
 */
export type Reply =
  | string
  | number
  | bigint
  | null
  | Reply[]
  | LongBytes
  | SimpleString
  | ErrorReply
  | MapReply
  | SetReply
  | DoubleReply
  | BooleanReply
  | BigNumberReply
  | VerbatimReply
  | PushReply
  | PushSequence
  | AttributeReply
  | NullArray
  | RawReply
  | NoReply;

/** A status such as `+OK`. As in Redis, nothing guards against CR or LF in `text`. */
export class SimpleString {
  readonly kind = 'simple';
  readonly text: ByteString;

  constructor(text: ByteString) {
    this.text = text;
  }
}

const LONGEST_CODE = 30;

/** An error: `text` begins with the error code and has no leading '-', as in `ERR syntax error`. */
export class ErrorReply {
  readonly kind = 'error';
  readonly text: ByteString;
  /** Whether INFO errorstats has already counted this error, because it arose in a script. */
  readonly isCounted: boolean;

  /** CR and LF become spaces, one each: error texts quote what the client sent. */
  constructor(text: ByteString, isCounted = false) {
    this.isCounted = isCounted;
    this.text = LINE_BREAK.test(text) ? text.replace(LINE_BREAKS, ' ') : text;
  }

  /**
   * The first word, as counted by INFO errorstats: `ERR`, `WRONGTYPE`, `MOVED`. It is ERR if that word is the
   * whole text or has over 30 characters (afterErrorReply of networking.c).
   */
  get code(): ByteString {
    const space = this.text.indexOf(' ');
    return space < 0 || space > LONGEST_CODE ? 'ERR' : this.text.slice(0, space);
  }
}

/** A map. In RESP2 it is a flat array of keys and values. */
export class MapReply {
  readonly kind = 'map';
  /** key 1, value 1, key 2, value 2, ... */
  readonly flat: readonly Reply[];

  constructor(flat: readonly Reply[]) {
    this.flat = flat;
  }

  static of(entries: Iterable<readonly [Reply, Reply]> | Readonly<Record<ByteString, Reply>>): MapReply {
    return new MapReply(isIterable(entries) ? [...entries].flat(1) : Object.entries(entries).flat(1));
  }
}

/** A set. In RESP2 it is an array. */
export class SetReply {
  readonly kind = 'set';
  readonly items: readonly Reply[];

  constructor(items: readonly Reply[]) {
    this.items = items;
  }
}

/** A double. In RESP2 it is a bulk string. */
export class DoubleReply {
  readonly kind = 'double';
  readonly value: number;
  /** Set where Redis does not print with its usual double format, as for coordinates (see long-double.ts). */
  readonly text: ByteString | null;

  constructor(value: number, text: ByteString | null = null) {
    this.value = value;
    this.text = text;
  }
}

/** A boolean; in RESP2 the integer 1 or 0. Most commands reply with integers even in RESP3. */
export class BooleanReply {
  readonly kind = 'boolean';
  readonly value: boolean;

  constructor(value: boolean) {
    this.value = value;
  }
}

/** A decimal integer of any size. In RESP2 it is a bulk string. */
export class BigNumberReply {
  readonly kind = 'big-number';
  readonly text: ByteString;

  constructor(text: ByteString) {
    this.text = text;
  }
}

/** A text with a three-character format (`txt`, `mkd`). In RESP2 it is a bulk string without the format. */
export class VerbatimReply {
  readonly kind = 'verbatim';
  readonly format: ByteString;
  readonly text: ByteString;

  constructor(format: ByteString, text: ByteString) {
    this.format = format;
    this.text = text;
  }
}

/** Out-of-band data (pub/sub, invalidation). In RESP2 it is an array. */
export class PushReply {
  readonly kind = 'push';
  readonly items: readonly Reply[];

  constructor(items: readonly Reply[]) {
    this.items = items;
  }
}

/**
 * Several pushes in place of one reply, as SUBSCRIBE sends one per channel. CLIENT REPLY does not silence them, and inside EXEC
 * they add more items than the array announces.
 */
export class PushSequence {
  readonly kind = 'push-sequence';
  readonly pushes: readonly PushReply[];

  constructor(pushes: readonly PushReply[]) {
    this.pushes = pushes;
  }
}

/** A reply preceded by attributes, which RESP2 omits. */
export class AttributeReply {
  readonly kind = 'attribute';
  /** key 1, value 1, key 2, value 2, ... */
  readonly flat: readonly Reply[];
  readonly reply: Reply;

  constructor(flat: readonly Reply[], reply: Reply) {
    this.flat = flat;
    this.reply = reply;
  }
}

export class NullArray {
  readonly kind = 'null-array';
}

/** Bytes that are written as they are. */
export class RawReply {
  readonly kind = 'raw';
  readonly bytes: ByteString;

  constructor(bytes: ByteString) {
    this.bytes = bytes;
  }
}

export class NoReply {
  readonly kind = 'none';
}

/** `*-1` in RESP2 (EXEC of a broken WATCH, timed-out BLPOP), the common null in RESP3. */
export const NULL_ARRAY = new NullArray();

/** Nothing is written, as after CLIENT REPLY OFF or for REPLCONF ACK. */
export const NO_REPLY = new NoReply();

export const OK = new SimpleString('OK');
export const QUEUED = new SimpleString('QUEUED');
export const PONG = new SimpleString('PONG');
export const TRUE = new BooleanReply(true);
export const FALSE = new BooleanReply(false);

const LINE_BREAK = /[\r\n]/;
const LINE_BREAKS = /[\r\n]/g;

function isIterable(entries: object): entries is Iterable<readonly [Reply, Reply]> {
  return Symbol.iterator in entries;
}
