/** The functions that APPLY and FILTER expressions can call. */
import { type ByteString, toLowerAscii, toUpperAscii } from '../../../resp/byte-string.js';
import { distanceBetween } from '../../../structures/geo-search.js';
import type { Position } from '../../../structures/geohash.js';
import { badArguments, MAX_STRING_BYTES, overLimit } from '../errors.js';
import { positionIn } from '../indexing/positions.js';
import { asNumber, asText, type Value } from '../values.js';
import { type Declaration, textIn } from './declaration.js';
import { TIME_FUNCTIONS } from './times.js';

export function isTrue(value: Value): boolean {
  return typeof value === 'number' ? value !== 0 : value !== null && value.length > 0;
}

function ofNumber(run: (value: number) => number): Declaration {
  return [1, 1, (value) => run(asNumber(value) ?? Number.NaN)];
}

function ofText(run: (text: ByteString) => Value): Declaration {
  return [1, 1, (value) => (typeof value === 'string' ? run(value) : null)];
}

function format(template: Value, ...values: Value[]): Value {
  let length = 0;
  return textIn('format', template).replace(/%(.?)/gs, (_all, letter: string) => {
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

function substr(value: Value, from: Value, count: Value): Value {
  const text = textIn('substr', value);
  if (typeof from !== 'number' || typeof count !== 'number')
    badArguments("Invalid type for an argument of function 'substr': expected a number");
  const [offset, length] = [Math.trunc(from), Math.trunc(count)];
  const start = offset < 0 ? text.length + offset : offset;
  if (start < 0) return '';
  return text.slice(start, Math.max(start, length < 0 ? text.length + length : start + length));
}

function split(value: Value, separators: Value = ',', stripped: Value = ' '): Value {
  const [text, cuts, blanks] = [value, separators, stripped].map((part) => textIn('split', part)) as [
    string,
    string,
    string,
  ];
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
function contains(value: Value, wanted: Value): Value {
  const [text, part] = [textIn('contains', value), textIn('contains', wanted)];
  if (part === '') return text.length + 1;
  let count = 0;
  for (let at = text.indexOf(part); at >= 0; at = text.indexOf(part, at + 1)) count++;
  return count;
}

/** Each position is a `longitude,latitude` or two numbers. */
function geodistance(...values: Value[]): Value {
  const take = (): Position | null => {
    const first = values.shift() ?? null;
    const longitude = asNumber(first);
    if (longitude === null) return positionIn(asText(first));
    const latitude = asNumber(values.shift());
    return latitude === null ? null : { longitude, latitude };
  };
  const [from, to] = [take(), take()];
  return from === null || to === null ? Number.NaN : Math.round(distanceBetween(from, to) * 100) / 100;
}

export const FUNCTIONS = new Map<string, Declaration>(
  Object.entries<Declaration>({
    abs: ofNumber(Math.abs),
    ceil: ofNumber(Math.ceil),
    floor: ofNumber(Math.floor),
    exp: ofNumber(Math.exp),
    log: ofNumber(Math.log),
    log2: ofNumber(Math.log2),
    sqrt: ofNumber(Math.sqrt),
    lower: ofText(toLowerAscii),
    upper: ofText(toUpperAscii),
    strlen: [1, 1, (value) => textIn('strlen', value).length],
    startswith: [
      2,
      2,
      (value, start) => Number(textIn('startswith', value).startsWith(textIn('startswith', start))),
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
