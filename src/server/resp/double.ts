/** Floating point numbers in arguments, as Redis reads them: strtod with the checks of string2d (util.c). */

import { DEFAULT_VERSION, type RedisVersion } from '../releases/releases.js';
import { allOf, since, until } from '../releases/since.js';
import { asCString, type ByteString } from './byte-string.js';
import { bitLength, shiftRightRounded } from './rounding.js';

const readsHexadecimal = until({ valkey: '9.1.0' });
/** These releases refuse leading spaces and hexadecimal even in score ranges, where earlier ones use strtod. */
const readsPlainNumbers = allOf(since({ redis: '8.0.0', valkey: '9.1.0' }), until({ redis: '8.8.0' }));
/** A number just beyond the range of a double becomes zero or infinite instead of an error. */
const roundsNearRange = since({ redis: '8.8.0' });
const NOT_PLAIN = /^(?:[ \t-\r]|[+-]?0x)/i;

const DECIMAL = /^[+-]?(?:[0-9]+(?:\.[0-9]*)?|\.[0-9]+)(?:e[+-]?[0-9]+)?$/i;
const INFINITE = /^[+-]?inf(?:inity)?$/i;
const HEXADECIMAL = /^([+-]?)0x([0-9a-f]*)(?:\.([0-9a-f]*))?(?:p([+-]?[0-9]+))?$/i;
const LEADING_SPACE = /^[ \t-\r]+/;
const HEXADECIMAL_NON_ZERO = /^[+-]?0x[^p]*[1-9a-f]/i;
const NON_ZERO_DIGIT = /^[^e]*[1-9]/i;

/** An exponent beyond this gives zero or infinity, whatever the mantissa. */
const HUGE_EXPONENT = 1e15;

/**
 * Parses a double. Returns null where Redis answers "value is not a valid float": for empty input,
 * surrounding spaces, trailing text, nan, overflow, or underflow to zero (a subnormal is fine). The constants
 * above list the differences between releases.
 */
export function parseDouble(text: ByteString, version: RedisVersion = DEFAULT_VERSION): number | null {
  if (DECIMAL.test(text)) {
    const value = Number(text);
    const isInRange = value === 0 ? !NON_ZERO_DIGIT.test(text) : Number.isFinite(value);
    return isInRange || (roundsNearRange(version) && isNearRange(text)) ? value : null;
  }
  if (INFINITE.test(text))
    return text.charCodeAt(0) === 45 ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
  return readsHexadecimal(version) ? parseHexadecimal(text) : null;
}

/**
 * Parses a double as strtod does, for bounds such as those of ZRANGEBYSCORE. Most releases skip leading
 * space, values out of range become infinite or zero, and empty input is 0. Returns null for non-numbers,
 * trailing text and nan.
 */
export function parseLooseDouble(text: ByteString, version: RedisVersion = DEFAULT_VERSION): number | null {
  const cText = asCString(text);
  if (cText === '') return 0;
  if (NOT_PLAIN.test(cText) && readsPlainNumbers(version)) return null;
  const number = cText.replace(LEADING_SPACE, '');
  if (DECIMAL.test(number)) return Number(number);
  if (INFINITE.test(number))
    return number.startsWith('-') ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
  return readHexadecimal(number);
}

/** Whether the number has at most 19 digits, and a power of ten from -342 to 308. */
function isNearRange(text: ByteString): boolean {
  const [, whole = '', fraction = '', exponent = '0'] = /^[+-]?(\d*)\.?(\d*)(?:e(.*))?$/i.exec(text) ?? [];
  const power = Number(exponent) - fraction.length;
  return whole.length + fraction.length <= 19 && power >= -342 && power <= 308;
}

function parseHexadecimal(text: ByteString): number | null {
  const value = readHexadecimal(text);
  if (value === null || !Number.isFinite(value)) return null;
  return value === 0 && HEXADECIMAL_NON_ZERO.test(text) ? null : value;
}

function readHexadecimal(text: ByteString): number | null {
  const match = HEXADECIMAL.exec(text);
  if (match === null) return null;
  const [, sign, whole = '', fraction = '', exponentText = '0'] = match;
  if (whole === '' && fraction === '') return null;
  const mantissa = BigInt(`0x${whole}${fraction}`);
  const exponent = Number(exponentText);
  const value =
    Math.abs(exponent) > HUGE_EXPONENT
      ? extreme(mantissa, exponent)
      : scaled(mantissa, exponent - 4 * fraction.length);
  return sign === '-' ? -value : value;
}

function extreme(mantissa: bigint, exponent: number): number {
  return mantissa === 0n || exponent < 0 ? 0 : Number.POSITIVE_INFINITY;
}

/** mantissa * 2^exponent rounded to the nearest double, ties to even. */
function scaled(mantissa: bigint, exponent: number): number {
  if (mantissa === 0n) return 0;
  const bits = bitLength(mantissa);
  const top = bits + exponent; // the value is in 2^(top-1) .. 2^top
  if (top > 1024) return Number.POSITIVE_INFINITY;
  const precision = Math.min(53, top + 1074); // subnormals have fewer bits
  if (precision < 0) return 0;
  const drop = bits - precision;
  if (drop <= 0) return Number(mantissa) * 2 ** exponent;
  return Number(shiftRightRounded(mantissa, drop)) * 2 ** (exponent + drop);
}
