/** A cuckoo filter (Fan et al., 2014) that grows by layers. Its buckets, RDB fields and SCANDUMP header are those of Redis 8.8. */
import { type ModuleType, ModuleValue, type ModuleWriter } from '../../keyspace/values/module-value.js';
import type { ByteString } from '../../resp/byte-string.js';
import { Hash64, murmurHash64 } from '../../structures/murmur-hash.js';
import { HeaderFormat } from './chunks.js';
import { assertValidRdbValue, defineModuleType, isWithin, MAX_BYTES, readBytes } from './stored.js';

export type CuckooOptions = Readonly<Record<'bucketSize' | 'maxIterations' | 'expansion', number>>;
type Settings = CuckooOptions & { readonly buckets: number };
/** A fingerprint from 1 to 255 (0 marks a free place), and a hash that selects one of its two buckets. */
type Entry = readonly [fingerprint: number, hash: number];
type Layer = { readonly data: Uint8Array };

const MAX_LAYERS = 65_536;
const HEADER = new HeaderFormat({
  count: 8,
  buckets: 8,
  deletions: 8,
  layers: 8,
  bucketSize: 2,
  maxIterations: 2,
  expansion: 2,
});

export function nextPowerOfTwo(atLeast: number): number {
  return 2 ** Math.ceil(Math.log2(atLeast));
}

/** The number of buckets is a power of two below 2^32, so only the low half of the hash selects one. */
function entryOf(item: ByteString): Entry {
  const hash = murmurHash64(item, new Hash64(0, 0));
  return [Number(hash.toBigInt() % 255n) + 1, hash.low];
}

function otherHash([fingerprint, hash]: Entry): number {
  return hash ^ Math.imul(fingerprint, 0x5bd1e995);
}

export const cuckooType: ModuleType = defineModuleType('MBbloomCF', 4, (fields) => {
  const header = {
    layers: fields.count(),
    buckets: fields.number(),
    count: fields.number(),
    deletions: fields.number(),
    bucketSize: fields.number(),
    maxIterations: fields.number(),
    expansion: fields.number(),
  };
  return storedFilter(header, () => readBytes(fields, fields.number() * header.bucketSize));
});

function storedFilter(header: ReturnType<typeof HEADER.unpack>, nextLayer?: () => Uint8Array): CuckooFilter {
  const { layers, count, deletions, ...settings } = header;
  const { buckets, bucketSize, maxIterations, expansion } = settings;
  assertValidRdbValue(layers > 0 && isWithin(count, 0) && isWithin(deletions, 0));
  assertValidRdbValue(buckets === nextPowerOfTwo(buckets) && expansion === nextPowerOfTwo(expansion));
  assertValidRdbValue(
    isWithin(bucketSize, 1, 255) && isWithin(maxIterations, 1, 65_535) && expansion <= 32_768,
  );
  const filter = new CuckooFilter(settings, count, deletions);
  while (filter.layers.length < layers) assertValidRdbValue(filter.grow(nextLayer?.()));
  return filter;
}

/** Creates a filter from a SCANDUMP header. Its buckets are loaded later. @throws RdbFormatError */
export function cuckooFromHeader(header: ByteString): CuckooFilter {
  return storedFilter(HEADER.unpack(header));
}

export class CuckooFilter extends ModuleValue {
  readonly moduleType = cuckooType;
  readonly layers: Layer[] = [];
  readonly settings: Settings;
  count: number;
  deletions: number;
  #layerBytes = 0;

  constructor(settings: Settings, count = 0, deletions = 0) {
    super();
    this.settings = settings;
    this.count = count;
    this.deletions = deletions;
  }

  get bytes(): number {
    return 40 + 16 * this.layers.length + this.#layerBytes;
  }

  /**
   * Adds a layer. @returns false if EXPANSION 0 or a limit on bytes or layers forbids it, or `data` has the wrong
   * length.
   */
  grow(data?: Uint8Array): boolean {
    const { buckets, bucketSize, expansion } = this.settings;
    const bytes = buckets * bucketSize * expansion ** this.layers.length;
    if (!isWithin(bytes, 1, MAX_BYTES - this.#layerBytes) || this.layers.length >= MAX_LAYERS) return false;
    if (data !== undefined && data.length !== bytes) return false;
    this.layers.push({ data: data ?? new Uint8Array(bytes) });
    this.#layerBytes += bytes;
    return true;
  }

  #bucket({ data }: Layer, hash: number): Uint8Array {
    const { bucketSize } = this.settings;
    const start = (hash & (data.length / bucketSize - 1)) * bucketSize;
    return data.subarray(start, start + bucketSize);
  }

  /** The buckets that may hold the entry, newest layer first. */
  #buckets(entry: Entry, layers = this.layers): Uint8Array[] {
    return layers
      .toReversed()
      .flatMap((layer) => [this.#bucket(layer, entry[1]), this.#bucket(layer, otherHash(entry))]);
  }

  #replace(entry: Entry, from: number, to: number, layers = this.layers): boolean {
    const bucket = this.#buckets(entry, layers).find((each) => each.includes(from));
    if (bucket !== undefined) bucket[bucket.indexOf(from)] = to;
    return bucket !== undefined;
  }

  /** Moves other entries to their alternative buckets to make room. Undoes the moves if that fails. */
  #displace([fingerprint, hash]: Entry): boolean {
    const { maxIterations, bucketSize } = this.settings;
    const layer = this.layers.at(-1)!;
    const moves: [Uint8Array, number, number][] = [];
    for (let step = 0; step < maxIterations; step++) {
      const [bucket, place] = [this.#bucket(layer, hash), step % bucketSize];
      const evicted = bucket[place]!;
      moves.push([bucket, place, evicted]);
      bucket[place] = fingerprint;
      fingerprint = evicted;
      hash = otherHash([evicted, hash]);
      if (this.#replace([fingerprint, hash], 0, fingerprint, [layer])) return true;
    }
    for (const [bucket, place, evicted] of moves.reverse()) bucket[place] = evicted;
    return false;
  }

  occurrences(item: ByteString): number {
    const entry = entryOf(item);
    return this.#buckets(entry).reduce(
      (sum, bucket) => sum + bucket.filter((each) => each === entry[0]).length,
      0,
    );
  }

  /** @returns false if the filter is full. */
  add(item: ByteString, maxLayers: number): boolean {
    const entry = entryOf(item);
    const place = (): boolean => this.#replace(entry, 0, entry[0]);
    const isAdded =
      place() || this.#displace(entry) || (this.layers.length < maxLayers && this.grow() && place());
    if (isAdded) this.count++;
    return isAdded;
  }

  delete(item: ByteString): boolean {
    const entry = entryOf(item);
    if (!this.#replace(entry, entry[0], 0)) return false;
    this.count = Math.max(0, this.count - 1);
    this.deletions++;
    if (this.layers.length > 1 && this.deletions > this.count / 10) this.compact();
    return true;
  }

  /** Moves entries to older layers, and drops the layers that become empty. */
  compact(): void {
    this.deletions = 0;
    while (this.layers.length > 1) {
      const [last, older] = [this.layers.at(-1)!.data, this.layers.slice(0, -1)];
      for (const [at, fingerprint] of last.entries()) {
        if (fingerprint === 0) continue;
        if (!this.#replace([fingerprint, Math.floor(at / this.settings.bucketSize)], 0, fingerprint, older))
          return;
        last[at] = 0;
      }
      this.#layerBytes -= last.length;
      this.layers.pop();
    }
  }

  copy(): CuckooFilter {
    const filter = new CuckooFilter(this.settings, this.count, this.deletions);
    for (const { data } of this.layers) filter.grow(data.slice());
    return filter;
  }

  header(): ByteString {
    const { count, deletions, layers, settings } = this;
    return HEADER.pack({ ...settings, count, deletions, layers: layers.length });
  }

  write(fields: ModuleWriter): void {
    const { buckets, bucketSize, maxIterations, expansion } = this.settings;
    const { layers, count, deletions } = this;
    for (const number of [layers.length, buckets, count, deletions, bucketSize, maxIterations, expansion])
      fields.number(number);
    for (const { data } of layers) {
      fields.number(data.length / bucketSize);
      fields.bytes(data);
    }
  }
}
