/** Finds the string that a bitmap command works on, and reads offsets of bits. */
import { RawString } from '../../keyspace/values/raw-string.js';
import { isStringValue } from '../../keyspace/values/stored-value.js';
import type { StringValue } from '../../keyspace/values/string-value.js';
import { asCString, type ByteString, byteStringToBytes, toLowerAscii } from '../../resp/byte-string.js';
import { BIT_OFFSET_OUT_OF_RANGE, WRONG_TYPE } from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import type { ErrorReply } from '../../resp/reply.js';
import type { CommandContext } from '../context.js';
import { mustObeyClient } from '../session.js';
import { rawStringAt } from '../string/change-in-place.js';

/** The string, null where there is no key, or the error for a key of another type. */
export function stringForRead(context: CommandContext, key: ByteString): StringValue | null | ErrorReply {
  const value = context.db.lookupRead(key);
  if (value === undefined) return null;
  return isStringValue(value) ? value : WRONG_TYPE;
}

/** Returns the string, created or extended to contain `bit`. */
export function stringGrownToBit(
  context: CommandContext,
  key: ByteString,
  bit: number,
): { readonly string: RawString; readonly hasGrown: boolean } | ErrorReply {
  const value = context.db.lookupWrite(key);
  const length = Math.floor(bit / 8) + 1;
  if (value === undefined) {
    const string = new RawString('');
    string.grow(length);
    context.db.set(key, string);
    return { string, hasGrown: true };
  }
  if (!isStringValue(value)) return WRONG_TYPE;
  const string = rawStringAt(context, key, value);
  const hasGrown = string.length < length;
  string.grow(length);
  return { string, hasGrown };
}

export function bytesOfString(value: StringValue): Uint8Array {
  return value instanceof RawString ? value.bytes() : byteStringToBytes(value.toString());
}

/** The bytes that contain the bits from `first` to `last`, and the position of their first bit in the string. */
export function bytesAround(
  value: StringValue,
  first: number,
  last: number,
): { readonly bytes: Uint8Array; readonly offset: number } {
  if (value instanceof RawString) return { bytes: value.bytes(), offset: 0 };
  const start = Math.floor(first / 8);
  return {
    bytes: byteStringToBytes(value.toString().slice(start, Math.floor(last / 8) + 1)),
    offset: 8 * start,
  };
}

export function byteReader(value: StringValue | null): (index: number) => number {
  if (value === null) return () => 0;
  if (value instanceof RawString) return (index) => value.byteAt(index);
  const text = value.toString();
  return (index) => (index < text.length ? text.charCodeAt(index) : 0);
}

/**
 * Parses a bit offset. For a client, its byte must lie within proto-max-bulk-len.
 * @param fieldBits the BITFIELD width, by which `#n` is multiplied.
 */
export function parseBitOffset(
  context: CommandContext,
  text: ByteString,
  fieldBits = 0,
): number | ErrorReply {
  const isCounted = fieldBits > 0 && text.startsWith('#');
  const given = parseInteger(isCounted ? text.slice(1) : text);
  if (given === null) return BIT_OFFSET_OUT_OF_RANGE;
  const offset = isCounted ? BigInt.asIntN(64, BigInt(given) * BigInt(fieldBits)) : BigInt(given);
  const { 'proto-max-bulk-len': maxBytes } = context.node.config.values;
  const isTooFar = !mustObeyClient(context.session) && offset >> 3n >= BigInt(maxBytes);
  return offset < 0n || isTooFar ? BIT_OFFSET_OUT_OF_RANGE : Number(offset);
}

export function parseBitUnit(text: ByteString): 'bit' | 'byte' | null {
  const unit = toLowerAscii(asCString(text));
  return unit === 'bit' || unit === 'byte' ? unit : null;
}

/** Resolves a negative index from the end, and clamps it to 0. */
export function resolveNegativeIndex(index: bigint | number, length: number): number {
  return Math.max(0, index < 0 ? length + Number(index) : Number(index));
}
