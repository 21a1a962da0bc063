/** The parts of a vector set, as its RDB encoding needs them. */
import type { ByteString } from '../../resp/byte-string.js';
import type { Quantization, StoredVector } from './vector.js';

export interface VectorSetOptions {
  readonly dimensions: number;
  readonly quantization: Quantization;
  /** The M parameter of a real server's graph. VSIM does not use it here. */
  readonly links: number;
  /** The dimensions of input vectors before REDUCE; 0 without it. */
  readonly inputDimensions: number;
}

export interface VectorElement {
  /** Counts up, so that the order of ids is that of insertion. */
  readonly id: number;
  vector: StoredVector;
  /** The attributes, which should be JSON but are not validated; null if there are none. */
  attributes: ByteString | null;
}

export interface VectorSet {
  readonly shape: VectorSetOptions;
  readonly size: number;
  readonly attributeCount: number;
  set(name: ByteString, vector: StoredVector): boolean;
  setAttributes(name: ByteString, attributes: ByteString): void;
  entries(): IterableIterator<[ByteString, VectorElement]>;
}
