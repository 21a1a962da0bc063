/** Bulk strings too long for a JavaScript string, such as a bitmap of 2^32 bits, and how requests carry them. */
import { type ByteString, byteStringToBytes, bytesToByteString } from './byte-string.js';
import { LONGEST_STRING } from './longest-string.js';

/** How much of a long argument MONITOR, the slow log and faults see. */
const SHOWN_BYTES = 4096;

export class LongBytes {
  readonly kind = 'long';
  /** Immutable, because values, replies and requests share these bytes. */
  readonly bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  get length(): number {
    return this.bytes.length;
  }
}

export type Bulk = ByteString | LongBytes;

/**
 * A request whose array holds only the start of each long argument. `bulkAt` returns the whole, and `argvOf` builds such a
 * request.
 */
export interface LongArgv extends ReadonlyArray<ByteString> {
  /** The long arguments, by position. */
  readonly long?: ReadonlyMap<number, LongBytes>;
}

/** Copies `bytes` into a bulk. */
export function bytesToBulk(bytes: Uint8Array): Bulk {
  return bytes.length > LONGEST_STRING ? new LongBytes(new Uint8Array(bytes)) : bytesToByteString(bytes);
}

/** The bulk's bytes, which the caller must not change. */
export function bulkToBytes(bulk: Bulk): Uint8Array {
  return typeof bulk === 'string' ? byteStringToBytes(bulk) : bulk.bytes;
}

export function bulkAt(argv: LongArgv, position: number): Bulk {
  return argv.long?.get(position) ?? argv[position]!;
}

export function bulksOf(argv: LongArgv): readonly Bulk[] {
  return argv.long === undefined ? argv : argv.map((_, position) => bulkAt(argv, position));
}

export function argvOf(bulks: Bulk[]): ByteString[] {
  if (bulks.every(isString)) return bulks;
  const long = new Map<number, LongBytes>();
  const shown = bulks.map((bulk, position) => {
    if (isString(bulk)) return bulk;
    long.set(position, bulk);
    return bytesToByteString(bulk.bytes.subarray(0, SHOWN_BYTES));
  });
  return Object.assign(shown, { long });
}

function isString(bulk: Bulk): bulk is ByteString {
  return typeof bulk === 'string';
}
