/**
 * Normalizes, quantizes (to 32-bit floats, bytes or bits) and compares the vectors of vector sets. Each step is rounded to
 * 32 bits, as in Redis, so that scores are the same to the last digit for small vectors.
 * https://redis.io/docs/latest/develop/data-types/vector-sets/memory/
 */

export type Quantization = 'f32' | 'int8' | 'bin';

export interface StoredVector {
  /** Whole numbers for int8 (-127 to 127) and bin (-1 or 1), fractions for f32. */
  readonly values: Float32Array;
  /** For int8, the greatest absolute value of the normalized vector; otherwise 1. */
  readonly range: number;
  /** The L2 norm of the vector before it was normalized. */
  readonly length: number;
}

const MAX_BYTE = 127;

export function storedVectorOf(given: Float32Array, quantization: Quantization): StoredVector {
  const length = lengthOf(given);
  const values = length === 0 ? Float32Array.from(given) : given.map((value) => value / length);
  if (quantization === 'f32') return { values, range: 1, length };
  if (quantization === 'bin')
    return { values: values.map((value) => (value > 0 ? 1 : -1)), range: 1, length };
  let range = 0;
  for (const value of values) range = Math.max(range, Math.abs(value));
  const bytes = values.map((value) =>
    range === 0 ? 0 : roundAway(Math.fround(value * Math.fround(MAX_BYTE / range))),
  );
  return { values: bytes, range, length };
}

/** Reconstructs the vector as closely as the quantization allows. */
export function dequantize(
  { values, range, length }: StoredVector,
  quantization: Quantization,
): Float32Array {
  if (quantization === 'bin') return values;
  return unitVectorOf({ values, range, length }, quantization).map((value) => value * length);
}

/** The normalized vector, with int8 values scaled back to fractions. */
function unitVectorOf({ values, range }: StoredVector, quantization: Quantization): Float32Array {
  return quantization === 'int8' ? values.map((value) => Math.fround(value * range) / MAX_BYTE) : values;
}

/** The cosine distance, from 0 to 2. For `bin`, it is twice the fraction of bits that differ. */
export function distanceOf(one: StoredVector, other: StoredVector, quantization: Quantization): number {
  const { length } = one.values;
  if (quantization === 'bin') {
    let different = 0;
    for (let index = 0; index < length; index++) if (one.values[index] !== other.values[index]) different++;
    return Math.fround((2 * different) / length);
  }
  let product = 0;
  if (quantization === 'f32') {
    for (let index = 0; index < length; index++) {
      product = Math.fround(
        product + Math.fround((one.values[index] as number) * (other.values[index] as number)),
      );
    }
    return Math.fround(1 - product);
  }
  for (let index = 0; index < length; index++) {
    product += (one.values[index] as number) * (other.values[index] as number);
  }
  const scale = Math.fround(Math.fround(one.range / MAX_BYTE) * Math.fround(other.range / MAX_BYTE));
  return Math.fround(1 - Math.max(-1, Math.min(1, Math.fround(Math.fround(product) * scale))));
}

/**
 * Projects a vector to fewer dimensions (REDUCE). Each new value is a scaled sum of the inputs, with its own pattern of
 * signs.
 */
export function projectVector(given: Float32Array, dimensions: number): Float32Array {
  const factor = projectionFactor(given.length);
  const result = new Float32Array(dimensions);
  for (let row = 0; row < dimensions; row++) {
    let sum = 0;
    for (let column = 0; column < given.length; column++) {
      sum = Math.fround(sum + Math.fround((given[column] as number) * factor * projectionSign(row, column)));
    }
    result[row] = sum;
  }
  return result;
}

/** An entry of the Walsh-Hadamard matrix: -1 if row and column share an odd number of set bits. */
export function projectionSign(row: number, column: number): 1 | -1 {
  let common = row & column;
  let isOdd = false;
  for (; common !== 0; common &= common - 1) isOdd = !isOdd;
  return isOdd ? -1 : 1;
}

export function projectionFactor(inputDimensions: number): number {
  return Math.fround(1 / Math.fround(Math.sqrt(inputDimensions)));
}

const BITS_IN_WORD = 64;
const FLOAT_BYTES = 4;

/** Encodes the values as Redis stores them: floats, bytes, or bits in 64-bit words. */
export function bytesOfVector(values: Float32Array, quantization: Quantization): Uint8Array {
  if (quantization === 'f32') return new Uint8Array(values.buffer, values.byteOffset, values.byteLength);
  if (quantization === 'int8') return Uint8Array.from(values, (value) => value & 255);
  const bits = new Uint8Array((Math.ceil(values.length / BITS_IN_WORD) * BITS_IN_WORD) / 8);
  for (const [index, value] of values.entries()) {
    if (value > 0) bits[index >> 3] = (bits[index >> 3] as number) | (1 << (index & 7));
  }
  return bits;
}

/** The inverse of bytesOfVector(); null if there are too few bytes. */
export function vectorOfBytes(
  bytes: Uint8Array,
  dimensions: number,
  quantization: Quantization,
): Float32Array | null {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const valueBytes = { f32: FLOAT_BYTES, int8: 1, bin: 1 / 8 }[quantization];
  if (bytes.length < dimensions * valueBytes) return null;
  return Float32Array.from({ length: dimensions }, (_, index) => {
    if (quantization === 'f32') return view.getFloat32(index * FLOAT_BYTES, true);
    if (quantization === 'int8') return view.getInt8(index);
    return ((bytes[index >> 3] as number) >> (index & 7)) & 1 ? 1 : -1;
  });
}

function lengthOf(vector: Float32Array): number {
  let sum = 0;
  for (const value of vector) sum = Math.fround(sum + Math.fround(value * value));
  return Math.fround(Math.sqrt(sum));
}

/** Rounds halves away from zero, like C's roundf. */
function roundAway(value: number): number {
  return Math.sign(value) * Math.floor(Math.abs(value) + 0.5);
}
