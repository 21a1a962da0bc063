/** Durations and times as tests write them: milliseconds, or a string such as '15s'; Unix milliseconds, or a Date. */
import { describeValue, throwInvalidArgument } from './arguments.js';
import { RedisTestClusterError } from './error.js';

/**
 * Milliseconds (`15000`, `'15000'`), or numbers with units: `'250ms'`, `'15s'`, `'2m'`, `'1h'`, `'3d'`, `'1h30m'`, `'15 seconds'`.
 * @example
 * await cluster.advance('1h30m');
 */
export type Duration = number | string;

/** The greatest first, as they follow each other in one text. */
const UNITS: readonly (readonly [names: readonly string[], ms: number])[] = [
  [['d', 'day', 'days'], 86_400_000],
  [['h', 'hr', 'hrs', 'hour', 'hours'], 3_600_000],
  [['m', 'min', 'mins', 'minute', 'minutes'], 60_000],
  [['s', 'sec', 'secs', 'second', 'seconds'], 1000],
  [['ms', 'msec', 'msecs', 'millisecond', 'milliseconds'], 1],
];
const FORM = /^(?:\d+(?:\.\d+)?\s*[a-z]+\s*)+$/i;
const PART = /(\d+(?:\.\d+)?)\s*([a-z]+)/gi;
/** Unix times from 2001 to 2286, in seconds. As milliseconds they would be in the first months of 1970. */
const SECONDS = [1e9, 1e10] as const;

export const DURATION_FORMS =
  "milliseconds (0 or more) or a string such as '250ms', '15s', '2m', '1h' or '3d'";

/** @returns whole milliseconds, or null if it is not a duration. */
export function parseDuration(duration: unknown): number | null {
  const ms = typeof duration === 'string' ? parse(duration.trim()) : duration;
  return typeof ms === 'number' && Number.isFinite(ms) && ms >= 0 ? Math.round(ms) : null;
}

/** As parseDuration(), but it may be negative: `'-1h'`, -500. */
export function parseSignedDuration(duration: unknown): number | null {
  if (typeof duration === 'number') return Number.isFinite(duration) ? Math.round(duration) : null;
  if (typeof duration !== 'string') return null;
  const ms = parseDuration(duration.replace(/^\s*[-+]/, ''));
  return ms !== null && /^\s*-/.test(duration) ? -ms : ms;
}

/** @param name of the argument, for the message. @throws RedisTestClusterError INVALID_ARGUMENT */
export function toMilliseconds(duration: Duration, name: string): number {
  return parseDuration(duration) ?? refuse(duration, name);
}

/** @throws RedisTestClusterError INVALID_ARGUMENT */
export function toSignedMilliseconds(duration: Duration, name: string): number {
  return parseSignedDuration(duration) ?? refuse(duration, name);
}

function refuse(duration: unknown, name: string): never {
  throw new RedisTestClusterError(
    'INVALID_ARGUMENT',
    `${name} must be ${DURATION_FORMS}, got ${describeValue(duration)}`,
  );
}

/** @returns null when it is not clear what is meant: '1h 2h', '5M' (minutes or months). */
function parse(text: string): number | null {
  if (/^\d+(?:\.\d+)?$/.test(text)) return Number(text);
  if (!FORM.test(text)) return null;
  let ms = 0;
  let lastUnit = -1;
  for (const [, count, word = ''] of text.matchAll(PART)) {
    const unit = word === 'M' ? -1 : UNITS.findIndex(([names]) => names.includes(word.toLowerCase()));
    if (unit <= lastUnit) return null;
    lastUnit = unit;
    ms += Number(count) * (UNITS[unit] as (typeof UNITS)[number])[1];
  }
  return ms;
}

/** @returns Unix milliseconds. @throws RedisTestClusterError INVALID_ARGUMENT, also for what is in seconds. */
export function toUnixMs(call: string, name: string, moment: number | Date): number {
  // A Date may be one of another realm.
  const isDate = Object.prototype.toString.call(moment) === '[object Date]';
  const ms = typeof moment === 'number' || isDate ? Number(moment) : Number.NaN;
  if (!Number.isFinite(ms))
    throwInvalidArgument(call, `${name} must be Unix milliseconds or a Date, got ${describeValue(moment)}`);
  if (!isDate && ms >= SECONDS[0] && ms < SECONDS[1])
    throwInvalidArgument(
      call,
      `${name} must be Unix milliseconds, and ${ms} looks like seconds: ${ms * 1000}, or a Date`,
    );
  return ms;
}
