/** The functions that APPLY and FILTER expressions can call. */
import { type ByteString, toLowerAscii, toUpperAscii } from '../../../resp/byte-string.js';
import { distanceBetween } from '../../../structures/geo-distance.js';
import type { GeoPosition } from '../../../structures/geohash.js';
import { badArguments, MAX_STRING_BYTES, overLimit } from '../errors.js';
import { parseGeoField } from '../indexing/positions.js';
import { asNumber, asText, type SearchValue } from '../values.js';
import { type FunctionDeclaration, requireStringArgument } from './declaration.js';
import { TIME_FUNCTIONS } from './times.js';

export function isTrue(value: SearchValue): boolean {
  return typeof value === 'number' ? value !== 0 : value !== null && value.length > 0;
}

function ofNumber(run: (value: number) => number): FunctionDeclaration {
  return [1, 1, (value) => run(asNumber(value) ?? Number.NaN)];
}

function ofText(run: (text: ByteString) => SearchValue): FunctionDeclaration {
  return [1, 1, (value) => (typeof value === 'string' ? run(value) : null)];
}

function format(template: SearchValue, ...values: SearchValue[]): SearchValue {
  let length = 0;
  return requireStringArgument('format', template).replace(/%(.?)/gs, (_all, letter: string) => {
    if (letter === '%') return letter;
    if (letter === '') badArguments('Bad format string!');
    const value = values.shift();
    if (value === undefined) return badArguments('Not enough arguments for format');
    if (letter !== 's') badArguments('Unknown format specifier passed');
    const text = value === null ? '(null)' : asText(value);
    length += text.length;
    return length > MAX_STRING_BYTES ? overLimit('The length of a computed string', MAX_STRING_BYTES) : text;
  });
}

function substr(value: SearchValue, from: SearchValue, count: SearchValue): SearchValue {
  const text = requireStringArgument('substr', value);
  if (typeof from !== 'number' || typeof count !== 'number')
    badArguments("Invalid type for an argument of function 'substr': expected a number");
  const [offset, length] = [Math.trunc(from), Math.trunc(count)];
  const start = offset < 0 ? text.length + offset : offset;
  if (start < 0) return '';
  return text.slice(start, Math.max(start, length < 0 ? text.length + length : start + length));
}

function split(value: SearchValue, separators: SearchValue = ',', stripped: SearchValue = ' '): SearchValue {
  const [text, cuts, blanks] = [value, separators, stripped].map((part) =>
    requireStringArgument('split', part),
  ) as [string, string, string];
  const parts: ByteString[] = [];
  for (let at = 0, start = 0; at <= text.length; at++) {
    if (at < text.length && !cuts.includes(text[at]!)) continue;
    let end = at;
    while (start < end && blanks.includes(text[start]!)) start++;
    while (end > start && blanks.includes(text[end - 1]!)) end--;
    if (end > start) parts.push(text.slice(start, end));
    start = at + 1;
  }
  return parts;
}

/** Counts the occurrences of a substring, including overlapping ones. */
function contains(value: SearchValue, wanted: SearchValue): SearchValue {
  const [text, part] = [requireStringArgument('contains', value), requireStringArgument('contains', wanted)];
  if (part === '') return text.length + 1;
  let count = 0;
  for (let at = text.indexOf(part); at >= 0; at = text.indexOf(part, at + 1)) count++;
  return count;
}

/** Each position is a `longitude,latitude` or two numbers. */
function geodistance(...values: SearchValue[]): SearchValue {
  const take = (): GeoPosition | null => {
    const first = values.shift() ?? null;
    const longitude = asNumber(first);
    if (longitude === null) return parseGeoField(asText(first));
    const latitude = asNumber(values.shift());
    return latitude === null ? null : { longitude, latitude };
  };
  const [from, to] = [take(), take()];
  return from === null || to === null ? Number.NaN : Math.round(distanceBetween(from, to) * 100) / 100;
}

export const FUNCTIONS = new Map<string, FunctionDeclaration>(
  Object.entries<FunctionDeclaration>({
    abs: ofNumber(Math.abs),
    ceil: ofNumber(Math.ceil),
    floor: ofNumber(Math.floor),
    exp: ofNumber(Math.exp),
    log: ofNumber(Math.log),
    log2: ofNumber(Math.log2),
    sqrt: ofNumber(Math.sqrt),
    lower: ofText(toLowerAscii),
    upper: ofText(toUpperAscii),
    strlen: [1, 1, (value) => requireStringArgument('strlen', value).length],
    startswith: [
      2,
      2,
      (value, start) =>
        Number(
          requireStringArgument('startswith', value).startsWith(requireStringArgument('startswith', start)),
        ),
    ],
    contains: [2, 2, contains],
    substr: [3, 3, substr],
    format: [1, 65_535, format],
    split: [1, 3, split],
    to_str: [1, 1, asText],
    to_number: [
      1,
      1,
      (value) => asNumber(value) ?? badArguments(`to_number: cannot convert string '${asText(value)}'`),
    ],
    exists: [1, 1, (value) => Number(value !== null)],
    case: [3, 3, (condition, then, otherwise) => (isTrue(condition) ? then : otherwise)],
    geodistance: [2, 4, geodistance],
    ...TIME_FUNCTIONS,
  }),
);
