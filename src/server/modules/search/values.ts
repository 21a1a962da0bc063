/** The values of fields, rows and expressions, and their forms in replies. */
import type { ByteString } from '../../resp/byte-string.js';
import { parseDouble } from '../../resp/double.js';
import { formatGeneral } from '../../resp/number-format.js';
import { DoubleReply, OK, type Reply } from '../../resp/reply.js';

/** A value in a row or an expression. A missing one is undefined, not null. */
export type SearchValue = ByteString | number | null | readonly SearchValue[];

/**
 * A value, and optionally the text that replies show instead. That is `-nan`, the JSON array of all matches in dialect 3,
 * or the original text of a hash's NUMERIC field after `LOAD *`.
 */
export type ValueWithText = readonly [value: SearchValue, printed?: ByteString];

export const NEGATIVE_NAN = '-nan';

export const displayValueOf = ([value, printed]: ValueWithText): SearchValue => printed ?? value;

export function formatNumber(value: number): ByteString {
  if (Number.isSafeInteger(value)) return String(value);
  return Number.isInteger(value) && Math.abs(value) < 2 ** 63
    ? String(BigInt(value))
    : formatGeneral(value, 12);
}

export function asNumber(value: SearchValue | undefined): number | null {
  return typeof value === 'number' ? value : typeof value === 'string' ? parseDouble(value) : null;
}

export function asText(value: SearchValue): ByteString {
  return typeof value === 'string' ? value : typeof value === 'number' ? formatNumber(value) : '';
}

export function valueReply(value: SearchValue): Reply {
  if (typeof value === 'number') return formatNumber(value);
  return value === null || typeof value === 'string' ? value : value.map(valueReply);
}

function order<Key>(one: Key, other: Key): number {
  return one < other ? -1 : one > other ? 1 : 0;
}

/** Compares two values; null sorts first. A number and a numeric string compare as numbers. */
export function compareValues(one: SearchValue, other: SearchValue): number {
  if (one === null || other === null) return Number(other === null) - Number(one === null);
  if (typeof one === 'object') return compareValues(one[0] ?? null, other);
  if (typeof other === 'object') return compareValues(one, other[0] ?? null);
  if (typeof one === typeof other) return order(one, other);
  const [left, right] = [asNumber(one), asNumber(other)];
  return left === null || right === null ? order(asText(one), asText(other)) : order(left, right);
}

/** Missing values come last in both directions. */
export function compareSortKeys(
  one: SearchValue | undefined,
  other: SearchValue | undefined,
  isDescending: boolean,
): number {
  if (one === undefined || other === undefined)
    return Number(one === undefined) - Number(other === undefined);
  return isDescending ? compareValues(other, one) : compareValues(one, other);
}

/** A key for grouping, which is the same for equal values. */
export function groupKeyOf(value: SearchValue): string {
  if (value === null || typeof value === 'number') return String(value);
  return typeof value === 'string' ? `${value.length}:${value}` : `[${value.map(groupKeyOf)}]`;
}

/** The first `count` items in sorted order. It does not sort those that cannot be among them. */
export function topSorted<Item>(
  items: Iterable<Item>,
  count: number,
  compare: (one: Item, other: Item) => number,
): Item[] {
  const kept: Item[] = [];
  let last: Item | undefined;
  for (const item of count === 0 ? [] : items) {
    if (last !== undefined && compare(item, last) >= 0) continue;
    if (kept.push(item) < 2 * count + 64) continue;
    kept.sort(compare).length = count;
    last = kept.at(-1);
  }
  return kept.sort(compare).slice(0, count);
}

/** The partial result of a shard. */
export type ShardResult = SearchValue | undefined | readonly ShardResult[];

/** Encodes a shard's partial result for RESP3, without losing digits or types. */
export function encodeShardResult(part: ShardResult): Reply {
  if (part === undefined) return OK;
  if (typeof part === 'number') return new DoubleReply(part, String(part));
  return part === null || typeof part === 'string' ? part : part.map(encodeShardResult);
}

export function decodeShardResult(reply: Reply): ShardResult {
  if (reply instanceof DoubleReply) return reply.value;
  if (Array.isArray(reply)) return reply.map(decodeShardResult);
  return reply === null || typeof reply === 'string' ? reply : undefined;
}
