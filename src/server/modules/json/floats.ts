/** The formats in which Redis stores an array that holds only floats. */

export const FLOAT_FORMATS = ['fp16', 'bf16', 'fp32', 'fp64'] as const;
export type FloatFormat = (typeof FLOAT_FORMATS)[number];

const SHORT_FORMATS = {
  fp16: { fractionBits: 10, minExponent: -14, max: 65504 },
  bf16: { fractionBits: 7, minExponent: -126, max: 255 * 2 ** 120 },
};

/** The nearest number of the format, ties to even; infinite beyond its range. */
export function roundTo(format: FloatFormat, value: number): number {
  if (format === 'fp64' || value === 0) return value;
  if (format === 'fp32') return Math.fround(value);
  const { fractionBits, minExponent, max } = SHORT_FORMATS[format];
  const size = Math.abs(value);
  const unit = 2 ** (Math.max(Math.floor(Math.log2(size)), minExponent) - fractionBits);
  let units = Math.round(size / unit);
  if (units - size / unit === 0.5 && units % 2 === 1) units--;
  return Math.sign(value) * (units * unit > max ? Number.POSITIVE_INFINITY : units * unit);
}

/** The narrowest format that holds `value` exactly, and everything that `current` holds. */
export function widenFormatFor(current: FloatFormat | null, value: number): FloatFormat {
  if (current === 'fp64') return current;
  const candidates = current === null ? FLOAT_FORMATS : ([current, 'fp32', 'fp64'] as const);
  return candidates.find((format) => roundTo(format, value) === value) ?? 'fp64';
}

export function fromHalfBits(bits: number): number {
  const exponent = (bits >> 10) & 31;
  if (exponent === 31) return Number.NaN;
  const size = exponent === 0 ? (bits & 1023) * 2 ** -24 : (1024 + (bits & 1023)) * 2 ** (exponent - 25);
  return bits & 0x8000 ? -size : size;
}

/** @param value a number that fp16 holds exactly. */
export function toHalfBits(value: number): number {
  const size = Math.abs(value);
  const exponent = Math.max(Math.floor(Math.log2(size)), -14);
  return (
    (value < 0 || Object.is(value, -0) ? 0x8000 : 0) + (exponent + 14) * 1024 + size * 2 ** (10 - exponent)
  );
}
