/** Vectors and their exact distances. */
import type { ByteString } from '../../../resp/byte-string.js';

export type Vector = Float32Array | Float64Array;

export interface VectorOptions {
  readonly algorithm: 'FLAT' | 'HNSW';
  readonly type: 'FLOAT32' | 'FLOAT64';
  readonly dimensions: number;
  readonly metric: 'L2' | 'IP' | 'COSINE';
  /** Only reported: the search is exhaustive. */
  readonly m: number;
  readonly efConstruction: number;
}

/** Redis sums longer vectors with SIMD instructions, so their last digits depend on the processor. */
const MAX_STEPWISE_DIMENSIONS = 16;

export function blobBytes({ type, dimensions }: VectorOptions): number {
  return dimensions * (type === 'FLOAT32' ? 4 : 8);
}

/** @param source a blob of `blobBytes`, or as many numbers as there are dimensions. */
export function vectorOf(
  { type, dimensions, metric }: VectorOptions,
  source: ByteString | readonly number[],
): Vector {
  const vector = type === 'FLOAT32' ? new Float32Array(dimensions) : new Float64Array(dimensions);
  if (typeof source === 'string') Buffer.from(vector.buffer).write(source, 'latin1');
  else vector.set(source);
  if (metric !== 'COSINE') return vector;
  const exactNorm = Math.sqrt(dotProduct(vector, vector));
  const norm = type === 'FLOAT32' ? Math.fround(exactNorm) : exactNorm;
  for (let at = 0; at < dimensions; at++) vector[at] = vector[at]! / norm;
  return vector;
}

export function distanceOf({ type, metric }: VectorOptions, one: Vector, other: Vector): number {
  const isSingle = type === 'FLOAT32';
  let sum = 0;
  if (isSingle && one.length <= MAX_STEPWISE_DIMENSIONS) {
    for (let at = 0; at < one.length; at++) {
      const term = metric === 'L2' ? Math.fround(one[at]! - other[at]!) ** 2 : one[at]! * other[at]!;
      sum = Math.fround(sum + Math.fround(term));
    }
  } else {
    sum = metric === 'L2' ? squaredDistance(one, other) : dotProduct(one, other);
  }
  const distance = metric === 'L2' ? sum : 1 - sum;
  return isSingle ? Math.fround(distance) : distance;
}

// Two sums, so that an addition need not wait for the one before it.
function dotProduct(one: Vector, other: Vector): number {
  let even = 0;
  let odd = 0;
  let at = 1;
  for (const { length } = one; at < length; at += 2) {
    even += one[at - 1]! * other[at - 1]!;
    odd += one[at]! * other[at]!;
  }
  return even + odd + (at === one.length ? one[at - 1]! * other[at - 1]! : 0);
}

function squaredDistance(one: Vector, other: Vector): number {
  let even = 0;
  let odd = 0;
  let at = 1;
  for (const { length } = one; at < length; at += 2) {
    const first = one[at - 1]! - other[at - 1]!;
    const second = one[at]! - other[at]!;
    even += first * first;
    odd += second * second;
  }
  return even + odd + (at === one.length ? (one[at - 1]! - other[at - 1]!) ** 2 : 0);
}
