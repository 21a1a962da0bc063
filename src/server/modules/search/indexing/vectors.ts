/** Vectors and their exact distances. */
import type { ByteString } from '../../../resp/byte-string.js';

export type Vector = Float32Array | Float64Array;

export interface VectorOptions {
  readonly algorithm: 'FLAT' | 'HNSW';
  readonly type: 'FLOAT32' | 'FLOAT64';
  readonly dimensions: number;
  readonly metric: 'L2' | 'IP' | 'COSINE';
  /** The HNSW parameters. They do not affect results, because the search is exhaustive. */
  readonly m: number;
  readonly efConstruction: number;
  readonly epsilon: number;
}

/**
 * Up to this many dimensions, FLOAT32 sums are rounded at each step, as in Redis. Redis sums longer vectors
 * with SIMD instructions, so their last digits depend on the processor.
 */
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
  let squares = 0;
  for (let at = 0; at < dimensions; at++) squares += vector[at]! * vector[at]!;
  const exactNorm = Math.sqrt(squares);
  const norm = type === 'FLOAT32' ? Math.fround(exactNorm) : exactNorm;
  for (let at = 0; at < dimensions; at++) vector[at] = vector[at]! / norm;
  return vector;
}

export function distancesOf(
  { type, metric }: VectorOptions,
  query: Vector,
  vectors: readonly Vector[],
): number[] {
  const isSingle = type === 'FLOAT32';
  const sums: number[] = [];
  if (isSingle && query.length <= MAX_STEPWISE_DIMENSIONS) {
    for (const vector of vectors) sums.push(stepwiseSum(query, vector, metric === 'L2'));
  } else {
    // Summing four vectors at once halves the time: they share the query's elements, and their additions are
    // independent.
    const sumsOf = metric === 'L2' ? squaredDistances : dotProducts;
    for (let at = 0; at < vectors.length; at += 4) {
      const [a = query, b = a, c = a, d = a] = vectors.slice(at, at + 4);
      sums.push(...sumsOf(query, a, b, c, d));
    }
    sums.length = vectors.length;
  }
  const distances = metric === 'L2' ? sums : sums.map((sum) => 1 - sum);
  return isSingle ? distances.map(Math.fround) : distances;
}

function stepwiseSum(query: Vector, vector: Vector, isSquared: boolean): number {
  let sum = 0;
  for (let at = 0; at < query.length; at++) {
    const term = isSquared ? Math.fround(query[at]! - vector[at]!) ** 2 : query[at]! * vector[at]!;
    sum = Math.fround(sum + Math.fround(term));
  }
  return sum;
}

function dotProducts(query: Vector, a: Vector, b: Vector, c: Vector, d: Vector): number[] {
  let [sumA, sumB, sumC, sumD] = [0, 0, 0, 0];
  for (let at = 0, { length } = query; at < length; at++) {
    const element = query[at]!;
    sumA += element * a[at]!;
    sumB += element * b[at]!;
    sumC += element * c[at]!;
    sumD += element * d[at]!;
  }
  return [sumA, sumB, sumC, sumD];
}

function squaredDistances(query: Vector, a: Vector, b: Vector, c: Vector, d: Vector): number[] {
  let [sumA, sumB, sumC, sumD] = [0, 0, 0, 0];
  for (let at = 0, { length } = query; at < length; at++) {
    const element = query[at]!;
    const toA = element - a[at]!;
    const toB = element - b[at]!;
    const toC = element - c[at]!;
    const toD = element - d[at]!;
    sumA += toA * toA;
    sumB += toB * toB;
    sumC += toC * toC;
    sumD += toD * toD;
  }
  return [sumA, sumB, sumC, sumD];
}
