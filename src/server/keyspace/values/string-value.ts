/** String values: bare byte strings where Redis would choose the encoding by the content, objects where it would not. */
import type { ByteString } from '../../resp/byte-string.js';
import { parseInteger } from '../../resp/integer.js';
import type { Bulk } from '../../resp/long-bytes.js';
import { RawString } from './raw-string.js';

/** The longest embstr (OBJ_ENCODING_EMBSTR_SIZE_LIMIT). */
const EMBSTR_LIMIT = 44;

/** Longest text of a 64-bit integer. */
const INTEGER_LENGTH_LIMIT = 20;

/** Integers below this are shared objects (OBJ_SHARED_INTEGERS). */
const SHARED_INTEGERS = 10_000;

/**
 * An integer string whose encoding differs from what SET would give it: INCRBYFLOAT stores an embstr, and COPY of a shared
 * integer an unshared int.
 */
export class BoxedString {
  readonly type = 'string';
  readonly encoding: 'int' | 'embstr';
  readonly #text: ByteString;

  constructor(text: ByteString, encoding: 'int' | 'embstr') {
    this.#text = text;
    this.encoding = encoding;
  }

  get length(): number {
    return this.#text.length;
  }

  toString(): ByteString {
    return this.#text;
  }

  copy(): BoxedString {
    return this;
  }
}

export type StringValue = ByteString | BoxedString | RawString;

export type StringEncoding = 'int' | 'embstr' | 'raw';

/** The encoding that Redis gives a string value when it is stored as a whole (tryObjectEncoding). */
export function defaultEncodingOf(text: ByteString): StringEncoding {
  if (isEncodedAsInteger(text)) return 'int';
  return text.length <= EMBSTR_LIMIT ? 'embstr' : 'raw';
}

export function stringEncodingOf(value: StringValue): StringEncoding {
  return typeof value === 'string' ? defaultEncodingOf(value) : value.encoding;
}

/** Stores text without the int encoding, even if it is an integer (INCRBYFLOAT). */
export function nonIntStringValue(text: ByteString): StringValue {
  return isEncodedAsInteger(text) ? new BoxedString(text, 'embstr') : text;
}

export function valueOfBulk(bulk: Bulk): StringValue {
  return typeof bulk === 'string' ? bulk : RawString.of(bulk);
}

export function bulkOfValue(value: StringValue): Bulk {
  return value instanceof RawString ? value.toBulk() : value.toString();
}

/** A copy with the same encoding. */
export function copyOfString(value: StringValue): StringValue {
  if (typeof value !== 'string') return value.copy();
  return isSharedInteger(value) ? new BoxedString(value, 'int') : value;
}

/**
 * Whether Redis can share this integer. That also depends on the release, and on whether eviction needs per-key access
 * times.
 */
export function isSharedInteger(value: StringValue): boolean {
  if (typeof value !== 'string' || !isEncodedAsInteger(value)) return false;
  const number = Number(value);
  return number >= 0 && number < SHARED_INTEGERS;
}

function isEncodedAsInteger(text: ByteString): boolean {
  return text.length <= INTEGER_LENGTH_LIMIT && parseInteger(text) !== null;
}
