/** The date and time functions of expressions. They take Unix seconds, and use UTC. */
// biome-ignore-all lint/style/noRestrictedGlobals: Date is the calendar here, and reads no clock.
import type { ByteString } from '../../../resp/byte-string.js';
import { overLimit, throwUnsupported } from '../errors.js';
import { asNumber, type SearchValue } from '../values.js';
import { type FunctionDeclaration, requireStringArgument } from './declaration.js';

const MAX_FORMAT_BYTES = 1024;
const DAY_S = 86_400;
const MAX_TIME_S = 8e12;
const DAYS = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ');
const MONTHS = 'January February March April May June July August September October November December'.split(
  ' ',
);

function dateOf(value: SearchValue): Date | null {
  const seconds = asNumber(value);
  return seconds !== null && Math.abs(seconds) < MAX_TIME_S ? new Date(Math.trunc(seconds) * 1000) : null;
}

function ofTime(run: (date: Date, seconds: number) => number): FunctionDeclaration {
  return [
    1,
    1,
    (value) => {
      const date = dateOf(value);
      return date === null || asNumber(value)! < 0 ? null : run(date, date.getTime() / 1000);
    },
  ];
}

function dayOfYear(date: Date): number {
  return Math.floor((date.getTime() - Date.UTC(date.getUTCFullYear(), 0)) / (DAY_S * 1000));
}

/** Like C's strftime, but refuses the conversions that are not listed here. */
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
      ? String(parts[letter] ?? throwUnsupported(`timefmt() with ${all}`))
      : formatTime(date, composite);
  });
}

function timefmt(time: SearchValue, format: SearchValue = '%FT%TZ'): SearchValue {
  const date = dateOf(time);
  const text = requireStringArgument('timefmt', format);
  if (text.length > MAX_FORMAT_BYTES) overLimit('The length of a time format', MAX_FORMAT_BYTES);
  return date === null || text === '' ? null : formatTime(date, text);
}

export const TIME_FUNCTIONS: Readonly<Record<string, FunctionDeclaration>> = {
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
};
