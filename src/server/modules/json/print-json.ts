/** Prints JSON text as Redis does. */
import type { ByteString } from '../../resp/byte-string.js';
import { throwJsonError } from './errors.js';
import { roundTo } from './floats.js';
import { MAX_DOCUMENT_BYTES, REPLY_TOO_LARGE } from './limits.js';
import { isArray, isObject, type Json, type JsonArray } from './tree.js';

export interface JsonFormatting {
  readonly indent: ByteString;
  readonly newline: ByteString;
  readonly space: ByteString;
}

export const COMPACT: JsonFormatting = { indent: '', newline: '', space: '' };

/** A JSON value, or a temporary list or map of values that still belong to their document. */
export type Printable = Json | Printable[] | Map<ByteString, Printable>;

/** The shortest digits that read back as the same float, always with a point or an exponent. */
function floatText(value: number): string {
  if (value === 0) return Object.is(value, -0) ? '-0.0' : '0.0';
  const size = Math.abs(value);
  if (size >= 1e16 || size < 1e-5) return value.toExponential().replace('+', '');
  return Number.isInteger(value) ? `${value}.0` : String(value);
}

/** Redis prints an array of floats with only the digits that its format needs. */
function shortened({ items, floatFormat: format }: JsonArray): readonly Json[] {
  if (format === null || format === 'fp64') return items;
  return items.map(Number).map((value) => {
    for (let digits = 0; digits <= 9 && value !== 0; digits++) {
      const short = Number(format === 'fp32' ? value.toPrecision(digits + 1) : value.toFixed(digits));
      if (roundTo(format, short) === value) return short;
    }
    return value;
  });
}

export function printJson(root: Printable, { indent, newline, space }: JsonFormatting = COMPACT): ByteString {
  let text = '';
  let length = 0;
  // Joined in batches: a string built from millions of small parts takes many times its length in memory.
  const parts: string[] = [];
  const add = (part: string): void => {
    length += part.length;
    if (length > MAX_DOCUMENT_BYTES) throwJsonError(REPLY_TOO_LARGE);
    if (parts.push(part) === 4096) text += parts.splice(0).join('');
  };
  const breakLine = (depth: number): void => {
    if (newline !== '') add(newline);
    if (indent !== '') for (let level = 0; level < depth; level++) add(indent);
  };
  const addString = (value: ByteString): void => {
    // Long strings are escaped in pieces, because the result can be six times as long and exceed JavaScript's
    // limit.
    const piece = 2 ** 24;
    if (value.length <= piece) add(JSON.stringify(value));
    else {
      add('"');
      for (let at = 0; at < value.length; at += piece)
        add(JSON.stringify(value.slice(at, at + piece)).slice(1, -1));
      add('"');
    }
  };
  const addAll = (items: readonly Printable[], names: readonly ByteString[] | null, depth: number): void => {
    add(names === null ? '[' : '{');
    for (let index = 0; index < items.length; index++) {
      if (index > 0) add(',');
      breakLine(depth + 1);
      if (names !== null) {
        addString(names[index]!);
        add(`:${space}`);
      }
      addValue(items[index]!, depth + 1);
    }
    if (items.length > 0) breakLine(depth);
    add(names === null ? ']' : '}');
  };
  const addValue = (value: Printable, depth: number): void => {
    if (typeof value === 'string') addString(value);
    else if (typeof value === 'number') add(floatText(value));
    else if (Array.isArray(value)) addAll(value, null, depth);
    else if (value instanceof Map) addAll([...value.values()], [...value.keys()], depth);
    else if (isObject(value)) addAll(value.items, value.names, depth);
    else if (isArray(value)) addAll(shortened(value), null, depth);
    else add(String(value));
  };
  addValue(root, 0);
  return text + parts.join('');
}
