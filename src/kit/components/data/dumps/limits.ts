/** The limits of one call of readSnapshot(). They are checked before any value is decoded. */
import { getHeapStatistics } from 'node:v8';
import { throwInvalidArgument } from '../../../../base/arguments.js';
import { realSetImmediate } from '../../../../runtime/natives.js';
import { warn } from '../../../../runtime/warning.js';
import type { RdbReader } from '../../../../server/rdb/rdb-reader.js';
import { skipValue, type ValueSize } from '../../../../server/rdb/skip-value.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';
import { heapBytesOf } from './heap-estimate.js';

const MB = 1024 * 1024;
const SELECT = "Select the keys that you need, as in readSnapshot(file, { match: 'user:*' })";
const LIMITS = {
  fileBytes: { most: 128 * MB, text: '128 MB', remedy: `${SELECT}, which allows 500 MB` },
  keys: { most: 1_000_000, text: '1,000,000 keys', remedy: SELECT },
  decompressedBytes: { most: 512 * MB, text: '512 MB of decompressed values', remedy: SELECT },
};
const LIMITS_WITH_SELECTION: typeof LIMITS = {
  ...LIMITS,
  fileBytes: {
    most: 500 * MB,
    text: '500 MB',
    remedy: 'Pass fewer shards, or make a dump of a sample of the keys',
  },
};
/** Input within these sizes is read whatever the size of the heap is, at worst with a warning. */
const ALWAYS_READ = { fileBytes: 32 * MB, decompressedBytes: 256 * MB };
/** The part of the heap that the data may take. */
const HEAP_SHARE = 0.9;

/**
 * The most of V8's young generation that counts as heap. It keeps no lasting data. HEAP_SHARE allows for the
 * 48 MB that it has on Node.js 20, but not for the 192 MB of Node.js 24.
 */
const MOST_YOUNG_MB = 48;

type Kind = keyof typeof LIMITS;

function heapLimit(): number {
  const flags = [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ');
  const oldMb = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]);
  const limit = getHeapStatistics().heap_size_limit;
  return oldMb > 0 ? Math.min(limit, (oldMb + MOST_YOUNG_MB) * MB) : limit;
}

/** Rejects a call of readSnapshot(). */
export function rejectReadSnapshot(problem: string): never {
  return throwInvalidArgument('readSnapshot()', `${problem.replace(/\.$/, '')}.`);
}

/** Adds up what the files of one call contain, and refuses the file that exceeds a limit. */
export class SizeTotals {
  readonly #sums = { fileBytes: 0, keys: 0, decompressedBytes: 0 };
  readonly #limits: typeof LIMITS;
  readonly #heapLimit = heapLimit();
  /** The estimated heap for the keys so far. */
  #heapBytes = 0;

  constructor(hasSelection: boolean) {
    this.#limits = hasSelection ? LIMITS_WITH_SELECTION : LIMITS;
  }

  /** Whether the input is so large that it has to fit into the heap. */
  get isLarge(): boolean {
    const { fileBytes, decompressedBytes } = this.#sums;
    return fileBytes > ALWAYS_READ.fileBytes || decompressedBytes > ALWAYS_READ.decompressedBytes;
  }

  get fitsHeap(): boolean {
    return this.#heapBytes <= HEAP_SHARE * this.#heapLimit;
  }

  left(kind: Kind): number {
    return this.#limits[kind].most - this.#sums[kind];
  }

  add(fileName: string, kind: Kind, amount: number): void {
    this.#sums[kind] += amount;
    if (this.left(kind) < 0) this.refuseAbove(fileName, kind);
  }

  /** Adds a key to the estimate of the heap, but not to the limits, and moves the reader past its value. */
  estimateKey(key: ByteString, type: number, reader: RdbReader): ValueSize {
    const start = reader.position;
    const size = skipValue(type, reader);
    this.#heapBytes += heapBytesOf(key.length, type, size, reader.position - start);
    return size;
  }

  /** Counts a key, and moves the reader past its value. */
  addKey(fileName: string, key: ByteString, type: number, reader: RdbReader): void {
    const size = this.estimateKey(key, type, reader);
    this.add(fileName, 'decompressedBytes', size.decompressedBytes);
    // The loader drops an empty collection.
    if (size.elements > 0) this.add(fileName, 'keys', 1);
  }

  refuseAbove(fileName: string, kind: Kind): never {
    const { text, remedy } = this.#limits[kind];
    return rejectReadSnapshot(
      `${fileName} is too large: the limit is ${text} for all files together. ${remedy}`,
    );
  }

  /**
   * Refuses large input that the heap cannot hold, and warns of smaller input.
   * @param what names the input.
   * @param bytes the heap that it needs, if that is not the estimate for the keys.
   */
  async checkHeap(what: string, bytes = this.#heapBytes): Promise<void> {
    if (bytes <= HEAP_SHARE * this.#heapLimit) return;
    const neededMb = Math.ceil(bytes / HEAP_SHARE / MB / 256) * 256;
    const problem = `too large for Node.js's heap of ${Math.round(this.#heapLimit / MB)} MB. ${SELECT}, or set NODE_OPTIONS=--max-old-space-size=${neededMb}`;
    if (this.isLarge) rejectReadSnapshot(`${what} is ${problem}`);
    warn(`readSnapshot(): ${what} may be ${problem}.`);
    // Node.js prints a warning in a later tick, which must come before the heap runs out.
    await new Promise<void>((resolve) => realSetImmediate(resolve));
  }
}
