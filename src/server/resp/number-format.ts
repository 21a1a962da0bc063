/**
 * Doubles as text, digit for digit as Redis prints them: addReplyDouble and d2string of 7.0 and 7.2, and printf's
 * %g and %f, whose ties round to even where JavaScript's toPrecision and toFixed round up.
 */
import { DEFAULT_VERSION, type RedisVersion } from '../releases/releases.js';
import { until } from '../releases/since.js';
import type { ByteString } from './byte-string.js';
import { grisu2 } from './grisu.js';
import { toBinaryParts, toFixedPoint } from './rounding.js';

/** These releases print doubles with `%.17g`. Later ones print the digits of Grisu2, usually the shortest. */
const printsAllDigits = until('7.2');

/** Up to this magnitude, Redis 7.2 prints a whole number as an integer. */
const MAX_INTEGER = 2 ** 62;

/** Formats a double as in replies such as ZSCORE's (addReplyDouble). */
export function formatDouble(value: number, version: RedisVersion = DEFAULT_VERSION): ByteString {
  if (printsAllDigits(version)) return formatGeneral(value, 17);
  if (Number.isInteger(value) && value >= -MAX_INTEGER && value <= MAX_INTEGER) return formatInteger(value);
  return formatSpecial(value) ?? formatShortest(value);
}

/**
 * As d2string of util.c; it differs from `formatDouble` only before 7.2, where it prints whole numbers as
 * integers.
 */
export function formatDoubleOrInteger(value: number, version: RedisVersion = DEFAULT_VERSION): ByteString {
  return Number.isInteger(value) && Math.abs(value) <= MAX_INTEGER
    ? formatInteger(value)
    : formatDouble(value, version);
}

/** Like fpconv_dtoa in Redis 7.2, which uses the shortest digits for whole numbers too. */
export function formatShortestDigits(value: number): ByteString {
  // A safe integer without trailing zeros needs all its digits.
  if (value === 0 || (Number.isSafeInteger(value) && value % 10 !== 0)) return formatInteger(value);
  return formatSpecial(value) ?? formatShortest(value);
}

/**
 * Like printf("%.<precision>g"). The precision is 17 for replies before 7.2 and for ZSCAN of a skiplist, and
 * by default 14 for cjson.
 */
export function formatGeneral(value: number, precision: number): ByteString {
  const special = formatSpecial(value);
  if (special !== null) return special;
  if (value === 0) return Object.is(value, -0) ? '-0' : '0';
  const sign = value < 0 ? '-' : '';
  const { digits, exponent } = roundToDigits(Math.abs(value), precision);
  return toGeneralNotation(sign, digits, exponent, precision);
}

/** The notation of `%g` for digits that are already rounded. @param exponent of the first digit. */
export function toGeneralNotation(
  sign: string,
  digits: string,
  exponent: number,
  precision: number,
): ByteString {
  const significant = trimZeros(digits);
  if (exponent < -4 || exponent >= precision) {
    const magnitude = Math.abs(exponent);
    const exponentText = `${exponent < 0 ? '-' : '+'}${magnitude < 10 ? '0' : ''}${magnitude}`;
    return `${sign}${withPoint(significant, 1)}e${exponentText}`;
  }
  if (exponent < 0) return `${sign}0.${'0'.repeat(-exponent - 1)}${significant}`;
  return sign + withPoint(significant.padEnd(exponent + 1, '0'), exponent + 1);
}

/** As printf("%.<fractionDigits>f"). */
export function formatFixed(value: number, fractionDigits: number): ByteString {
  const special = formatSpecial(value);
  if (special !== null) return special;
  const sign = value < 0 || Object.is(value, -0) ? '-' : '';
  return (
    sign + insertDecimalPoint(toFixedPoint(toBinaryParts(Math.abs(value)), fractionDigits), fractionDigits)
  );
}

/** As fixedpoint_d2string of 7.2 (distances of GEODIST): the product is rounded first, as a double. */
export function formatFixedPoint(value: number, fractionDigits: number): ByteString {
  const product = value * 10 ** fractionDigits;
  const magnitude = Math.abs(product);
  const floor = Math.floor(magnitude);
  const rest = magnitude - floor;
  const rounded = rest > 0.5 || (rest === 0.5 && floor % 2 === 1) ? floor + 1 : floor;
  const sign = product < 0 && rounded > 0 ? '-' : '';
  return sign + insertDecimalPoint(BigInt(rounded), fractionDigits);
}

function formatSpecial(value: number): ByteString | null {
  if (Number.isFinite(value)) return null;
  if (Number.isNaN(value)) return 'nan';
  return value > 0 ? 'inf' : '-inf';
}

function formatInteger(value: number): ByteString {
  if (value === 0) return Object.is(value, -0) ? '-0' : '0';
  return Number.isSafeInteger(value) ? String(value) : String(BigInt(value));
}

/** Formats the digits of Grisu2 in the notation of fpconv_dtoa. */
function formatShortest(value: number): ByteString {
  const sign = value < 0 ? '-' : '';
  const { digits, exponent } = grisu2(Math.abs(value));
  const length = digits.length;
  const scientific = length - 1 + exponent;
  if (exponent >= 0 && scientific < length + 7) return sign + digits + '0'.repeat(exponent);
  if (exponent < 0 && (exponent > -7 || Math.abs(scientific) < 4)) {
    const whole = length + exponent;
    return sign + (whole > 0 ? withPoint(digits, whole) : `0.${'0'.repeat(-whole)}${digits}`);
  }
  return `${sign}${withPoint(digits, 1)}e${scientific < 0 ? '-' : '+'}${Math.abs(scientific)}`;
}

/** The first `precision` digits of a positive value, rounded half to even, and the exponent of the first one. */
function roundToDigits(value: number, precision: number): { digits: string; exponent: number } {
  const text = value.toExponential(precision - 1);
  const mark = text.indexOf('e');
  const digits = text[0]! + text.slice(2, mark);
  const exponent = Number(text.slice(mark + 1));
  if (!isOddDigit(digits.charCodeAt(precision - 1)) || !isTie(value, precision)) return { digits, exponent };
  // 9.5 rounds to 10, which is even although its only kept digit, 1, is odd.
  if (precision === 1 && value < Number(`1e${exponent}`)) return { digits, exponent };
  // The tie was rounded up to an odd digit. That caused no carry, so only the last digit is lowered.
  const last = digits.charCodeAt(precision - 1) - 1;
  return { digits: digits.slice(0, precision - 1) + String.fromCharCode(last), exponent };
}

/** Whether exactly the digit 5 follows the first `precision` digits of `value`. */
function isTie(value: number, precision: number): boolean {
  const more = value.toExponential(precision);
  if (more[precision + 1] !== '5') return false;
  return TIE_TAIL.test(value.toExponential(TIE_DIGITS).slice(precision + 1));
}

// Enough digits to detect a tie: a double that is a tie has far fewer.
const TIE_DIGITS = 100;
const TIE_TAIL = /^50*e/;

function isOddDigit(charCode: number): boolean {
  return (charCode & 1) === 1;
}

/** `value` with a decimal point before its last `fractionDigits` digits. */
export function insertDecimalPoint(value: bigint, fractionDigits: number): ByteString {
  const digits = value.toString().padStart(fractionDigits + 1, '0');
  return withPoint(digits, digits.length - fractionDigits);
}

/** Inserts a decimal point after the first `whole` digits, unless none follow. */
function withPoint(digits: string, whole: number): ByteString {
  return whole === digits.length ? digits : `${digits.slice(0, whole)}.${digits.slice(whole)}`;
}

/** Removes trailing zeros, but keeps at least one digit. */
function trimZeros(digits: string): string {
  let end = digits.length;
  while (end > 1 && digits.charCodeAt(end - 1) === 48) end--;
  return end === digits.length ? digits : digits.slice(0, end);
}
