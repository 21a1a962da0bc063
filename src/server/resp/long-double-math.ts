/** Operations on long doubles that only INCREX and AROP need. */
import type { ByteString } from './byte-string.js';
import type { LongDouble } from './long-double.js';
import { toGeneralNotation } from './number-format.js';

const PRECISION = 17;

/** @returns -1, 0 or 1. */
export function compareLongDoubles(one: LongDouble, other: LongDouble): number {
  const signOf = (number: LongDouble): number => (number.isNegative ? -1 : 1);
  if (!one.isFinite || !other.isFinite)
    return Math.sign((one.isFinite ? 0 : signOf(one)) - (other.isFinite ? 0 : signOf(other)));
  // A difference that overflows has the sign of the first operand.
  const difference = subtract(one, other) ?? one;
  return difference.mantissa === 0n ? 0 : signOf(difference);
}

/** Null when the difference is not finite. */
export function subtract(one: LongDouble, other: LongDouble): LongDouble | null {
  const negated = other.times(-1);
  return negated === null ? null : one.plus(negated);
}

/** Rounds a finite number toward zero. */
export function truncate({ mantissa, exponent, isNegative }: LongDouble): bigint {
  const magnitude = mantissa << BigInt(exponent);
  return isNegative ? -magnitude : magnitude;
}

/** As printf("%.17Lg"). */
export function formatLongDouble(number: LongDouble): ByteString {
  const { mantissa, exponent } = number;
  const sign = number.isNegative ? '-' : '';
  if (!number.isFinite) return `${sign}inf`;
  if (mantissa === 0n) return `${sign}0`;
  // The value is exactly `whole` times 10^min(exponent, 0).
  const whole = exponent >= 0 ? mantissa << BigInt(exponent) : mantissa * 5n ** BigInt(-exponent);
  const dropped = Math.max(0, String(whole).length - PRECISION);
  const unit = 10n ** BigInt(dropped);
  const kept = whole / unit;
  const twiceRest = 2n * (whole % unit);
  const roundsUp = twiceRest > unit || (twiceRest === unit && kept % 2n === 1n);
  const digits = String(roundsUp ? kept + 1n : kept);
  return toGeneralNotation(sign, digits, digits.length - 1 + dropped + Math.min(exponent, 0), PRECISION);
}
