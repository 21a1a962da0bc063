/**
 * A HyperLogLog within the bytes of a string: a header with the cached count, then 16384 registers, either densely with
 * six bits each or sparsely as runs (hyperloglog.c). https://redis.io/docs/latest/develop/data-types/probabilistic/hyperloglogs/
 */
import { estimateCount } from './hyperloglog-count.js';
import { decodeRuns, type RegisterRun, type SparseBytes, setSparseRegister } from './hyperloglog-runs.js';
import { Hash64, murmurHash64 } from './murmur-hash.js';

export const REGISTERS = 16_384;

const HEADER_BYTES = 16;
const ENCODING_AT = 4;
const COUNT_AT = 8;
/** The highest bit of this header byte marks the cached count as stale. */
const STALE_AT = 15;
const STALE = 128;
const DENSE = 0;
const SPARSE = 1;
const REGISTER_BITS = 6;
const REGISTER_VALUES = 2 ** REGISTER_BITS;
const DENSE_BYTES = HEADER_BYTES + (REGISTERS * REGISTER_BITS) / 8;
const INDEX_BITS = 14;
const HASH_BITS = 50;
const SEED = new Hash64(0, 0xadc83b19);
/** A greater register value needs the dense encoding. */
const MAX_SPARSE_VALUE = 32;
const MAGIC = [72, 89, 76, 76];

/** Thrown if the runs of a sparse HyperLogLog do not cover exactly its registers. */
export class CorruptedHyperLogLog extends Error {}

export class HyperLogLog {
  #bytes: Uint8Array;
  #behind: number;
  readonly #sparseMaxBytes: number;
  readonly #isStrict: boolean;

  /**
   * @param bytes must pass isHyperLogLog(); they are changed in place where possible.
   * @param sparseMaxBytes the `hll-sparse-max-bytes` directive.
   * @param behind the byte after the last one; see SparseBytes.
   * @param isStrict whether values past the last register count as corruption; otherwise most commands ignore them.
   */
  constructor(bytes: Uint8Array, sparseMaxBytes: number, behind = 0, isStrict = false) {
    this.#bytes = bytes;
    this.#behind = behind;
    this.#sparseMaxBytes = sparseMaxBytes;
    this.#isStrict = isStrict;
  }

  /** An empty HyperLogLog, in the sparse encoding. */
  static empty(sparseMaxBytes: number): HyperLogLog {
    const bytes = new Uint8Array(HEADER_BYTES + 2);
    bytes.set(MAGIC);
    bytes[ENCODING_AT] = SPARSE;
    bytes.set([0x7f, 0xff], HEADER_BYTES);
    return new HyperLogLog(bytes, sparseMaxBytes);
  }

  get bytes(): Uint8Array {
    return this.#bytes;
  }

  /** The byte after the last one; see SparseBytes. */
  get behind(): number {
    return this.#behind;
  }

  get isSparse(): boolean {
    return this.#bytes[ENCODING_AT] === SPARSE;
  }

  /** @returns whether a register changed. Throws CorruptedHyperLogLog. */
  add(element: string): boolean {
    const hash = murmurHash64(element, SEED);
    return this.setAtLeast(hash.low & (REGISTERS - 1), runOfZeros(hash));
  }

  /** Raises a register to `value`. @returns whether it was lower. Throws CorruptedHyperLogLog. */
  setAtLeast(index: number, value: number): boolean {
    if (!this.isSparse) return this.#setDense(index, value);
    if (value <= MAX_SPARSE_VALUE) {
      const set = setSparseRegister(this.#sparse, HEADER_BYTES, index, value, this.#sparseMaxBytes);
      if (set === 'corrupted') throw new CorruptedHyperLogLog();
      if (set === 'unchanged') return false;
      if (set !== 'too-long') {
        this.#bytes = set.bytes;
        this.#behind = set.behind;
        this.forgetCount();
        return true;
      }
    }
    this.makeDense();
    return this.#setDense(index, value);
  }

  /** Converts to the dense encoding. Throws CorruptedHyperLogLog. */
  makeDense(): void {
    if (!this.isSparse) return;
    const dense = new Uint8Array(DENSE_BYTES);
    dense.set(this.#bytes.subarray(0, HEADER_BYTES));
    dense[ENCODING_AT] = DENSE;
    const runs = this.runs();
    this.#bytes = dense;
    this.#behind = 0;
    let index = 0;
    for (const { value, length } of runs) {
      if (value === 0) index += length;
      else for (let left = length; left > 0; left--) this.#setDense(index++, value);
    }
  }

  /** Raises each of `registers` to this HyperLogLog's value, if higher. Throws CorruptedHyperLogLog. */
  mergeInto(registers: Uint8Array): void {
    if (!this.isSparse) {
      for (let index = 0; index < REGISTERS; index++) {
        const value = this.register(index);
        if (value > (registers[index] as number)) registers[index] = value;
      }
      return;
    }
    let index = 0;
    for (const { value, length } of this.runs()) {
      for (const end = index + length; index < end; index++) {
        if (value > (registers[index] as number)) registers[index] = value;
      }
    }
  }

  /** Reads a register of the dense encoding. */
  register(index: number): number {
    const bit = index * REGISTER_BITS;
    const at = HEADER_BYTES + (bit >> 3);
    const pair = (this.#bytes[at] as number) | ((this.#bytes[at + 1] ?? 0) << 8);
    return (pair >> (bit & 7)) & 63;
  }

  /**
   * The runs of the sparse encoding. Unless `isStrict`, stops at a nonzero run that passes the last register. Throws
   * CorruptedHyperLogLog unless they cover exactly all registers.
   */
  runs(isStrict = this.#isStrict): readonly RegisterRun[] {
    const runs = decodeRuns(this.#sparse, HEADER_BYTES);
    let registers = 0;
    let count = 0;
    for (const { value, length } of runs) {
      if (!isStrict && value > 0 && registers + length > REGISTERS) break;
      registers += length;
      count++;
    }
    if (registers !== REGISTERS) throw new CorruptedHyperLogLog();
    return count === runs.length ? runs : runs.slice(0, count);
  }

  /** The cardinality cached in the header; null if it is stale. */
  get cachedCount(): bigint | null {
    if (((this.#bytes[STALE_AT] as number) & STALE) !== 0) return null;
    return this.#view().getBigUint64(COUNT_AT, true);
  }

  /** Estimates the cardinality, and caches it in the header. Throws CorruptedHyperLogLog. */
  count(): bigint {
    const count = cardinalityFrom(this.#histogram());
    this.#view().setBigUint64(COUNT_AT, count, true);
    return count;
  }

  forgetCount(): void {
    this.#bytes[STALE_AT]! |= STALE;
  }

  /** How many registers have each value. Throws CorruptedHyperLogLog. */
  #histogram(): Uint32Array {
    const histogram = new Uint32Array(REGISTER_VALUES);
    if (this.isSparse) {
      // A count validates the runs strictly in every release.
      for (const { value, length } of this.runs(true)) histogram[value]! += length;
      return histogram;
    }
    const bytes = this.#bytes;
    for (let at = HEADER_BYTES; at < DENSE_BYTES; at += 3) {
      const fourRegisters = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16);
      histogram[fourRegisters & 63]!++;
      histogram[(fourRegisters >> 6) & 63]!++;
      histogram[(fourRegisters >> 12) & 63]!++;
      histogram[fourRegisters >> 18]!++;
    }
    return histogram;
  }

  #setDense(index: number, value: number): boolean {
    if (value <= this.register(index)) return false;
    const bit = index * REGISTER_BITS;
    const at = HEADER_BYTES + (bit >> 3);
    const shift = bit & 7;
    this.#bytes[at] = ((this.#bytes[at] as number) & ~(63 << shift)) | (value << shift);
    if (shift > 2) {
      const left = 8 - shift;
      this.#bytes[at + 1] = ((this.#bytes[at + 1] as number) & ~(63 >> left)) | (value >> left);
    }
    return true;
  }

  get #sparse(): SparseBytes {
    return { bytes: this.#bytes, behind: this.#behind };
  }

  #view(): DataView {
    return new DataView(this.#bytes.buffer, this.#bytes.byteOffset, this.#bytes.byteLength);
  }
}

/** Whether the bytes have a HyperLogLog header and a valid length. */
export function isHyperLogLog(bytes: Uint8Array): boolean {
  if (bytes.length < HEADER_BYTES || MAGIC.some((byte, index) => bytes[index] !== byte)) return false;
  const encoding = bytes[ENCODING_AT];
  return encoding === SPARSE || (encoding === DENSE && bytes.length === DENSE_BYTES);
}

export function cardinalityOf(registers: Uint8Array): bigint {
  const histogram = new Uint32Array(REGISTER_VALUES);
  for (let index = 0; index < REGISTERS; index++) histogram[registers[index]!]!++;
  return cardinalityFrom(histogram);
}

function cardinalityFrom(histogram: Uint32Array): bigint {
  const count = estimateCount(histogram);
  return Number.isFinite(count) ? BigInt.asUintN(64, BigInt(count)) : 2n ** 63n;
}

/** The register value for a hash: the position, from 1, of the lowest set bit above the index bits. */
function runOfZeros({ high, low }: Hash64): number {
  const rest = low >>> INDEX_BITS;
  if (rest !== 0) return 32 - Math.clz32(rest & -rest);
  return high === 0 ? HASH_BITS + 1 : 64 - INDEX_BITS - Math.clz32(high & -high);
}
