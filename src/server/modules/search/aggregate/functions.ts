/** The functions of expressions. Times are Unix seconds, in UTC. */
import { type ByteString, toLowerAscii, toUpperAscii } from '../../../resp/byte-string.js';
import { distanceBetween } from '../../../structures/geo-search.js';
import type { Position } from '../../../structures/geohash.js';
import { badArguments, MAX_STRING_BYTES, overLimit, unsupported } from '../errors.js';
import { positionIn } from '../indexing/document.js';
import { asNumber, asText, type Value } from '../values.js';

type Run = (...values: Value[]) => Value;
type Declaration = readonly [minArguments: number, maxArguments: number, run: Run];

const DAY_S = 86_400;
const MAX_TIME_S = 8e12;
const DAYS = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ');
const MONTHS = 'January February March April May June July August September October November December'.split(
  ' ',
);

export function isTrue(value: Value): boolean {
  return typeof value === 'number' ? value !== 0 : value !== null && value.length > 0;
}

function textIn(name: string, value: Value | undefined): ByteString {
  return typeof value === 'string'
    ? value
    : badArguments(`Invalid type for an argument of function '${name}': expected a string`);
}

function ofNumber(run: (value: number) => number): Declaration {
  return [1, 1, (value) => run(asNumber(value) ?? Number.NaN)];
}

function ofText(run: (text: ByteString) => Value): Declaration {
  return [1, 1, (value) => (typeof value === 'string' ? run(value) : null)];
}

function dateOf(value: Value): Date | null {
  const seconds = asNumber(value);
  return seconds !== null && Math.abs(seconds) < MAX_TIME_S ? new Date(Math.trunc(seconds) * 1000) : null;
}

function ofTime(run: (date: Date, seconds: number) => number): Declaration {
  return [
    1,
    1,
    (value) => {
      const date = dateOf(value);
      return date === null || date.getTime() < 0 ? null : run(date, date.getTime() / 1000);
    },
  ];
}

function dayOfYear(date: Date): number {
  return Math.floor((date.getTime() - Date.UTC(date.getUTCFullYear(), 0)) / (DAY_S * 1000));
}

/** As C's strftime. */
function formatTime(date: Date, format: ByteString): ByteString {
  const two = (value: number): string => String(value).padStart(2, '0');
  const [day, month, hours] = [DAYS[date.getUTCDay()]!, MONTHS[date.getUTCMonth()]!, date.getUTCHours()];
  const parts: Readonly<Record<string, string | number>> = {
    Y: date.getUTCFullYear(),
    y: two(date.getUTCFullYear() % 100),
    m: two(date.getUTCMonth() + 1),
    d: two(date.getUTCDate()),
    e: String(date.getUTCDate()).padStart(2),
    j: String(dayOfYear(date) + 1).padStart(3, '0'),
    H: two(hours),
    I: two(hours % 12 || 12),
    p: hours < 12 ? 'AM' : 'PM',
    M: two(date.getUTCMinutes()),
    S: two(date.getUTCSeconds()),
    A: day,
    a: day.slice(0, 3),
    B: month,
    b: month.slice(0, 3),
    w: date.getUTCDay(),
    u: date.getUTCDay() || 7,
    s: date.getTime() / 1000,
    z: '+0000',
    Z: 'GMT',
    '%': '%',
  };
  const composites: Readonly<Record<string, string>> = {
    F: '%Y-%m-%d',
    T: '%H:%M:%S',
    D: '%m/%d/%y',
    R: '%H:%M',
  };
  return format.replace(/%(.)/gs, (all, letter: string) => {
    const composite = composites[letter];
    return composite === undefined
      ? String(parts[letter] ?? unsupported(`timefmt() with ${all}`))
      : formatTime(date, composite);
  });
}

function timefmt(time: Value, format: Value = '%FT%TZ'): Value {
  const date = dateOf(time);
  return date === null ? null : limited(formatTime(date, textIn('timefmt', format)));
}

function limited(text: ByteString): ByteString {
  return text.length > MAX_STRING_BYTES
    ? overLimit('The length of a computed string', MAX_STRING_BYTES)
    : text;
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
  const [offset, length] = [Math.trunc(asNumber(from) ?? 0), Math.trunc(asNumber(count) ?? 0)];
  const start = Math.max(0, offset < 0 ? text.length + offset : offset);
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

/** Counts occurrences that overlap too. */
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
    timefmt: [1, 2, timefmt],
    minute: ofTime((_date, seconds) => seconds - (seconds % 60)),
    hour: ofTime((_date, seconds) => seconds - (seconds % 3600)),
    day: ofTime((_date, seconds) => seconds - (seconds % DAY_S)),
    month: ofTime((date) => Date.UTC(date.getUTCFullYear(), date.getUTCMonth()) / 1000),
    year: ofTime((date) => date.getUTCFullYear()),
    dayofweek: ofTime((date) => date.getUTCDay()),
    dayofmonth: ofTime((date) => date.getUTCDate()),
    dayofyear: ofTime(dayOfYear),
    monthofyear: ofTime((date) => date.getUTCMonth()),
  }),
);
