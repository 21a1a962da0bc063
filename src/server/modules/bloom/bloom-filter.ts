/**
 * A scalable Bloom filter (Almeida et al., 2007) with double hashing (Kirsch and Mitzenmacher, 2006).
 * Its bits, RDB fields and SCANDUMP header are those of Redis 8.8.
 */
import { type ModuleType, ModuleValue, type ModuleWriter } from '../../keyspace/values/module-value.js';
import type { ByteString } from '../../resp/byte-string.js';
import { Hash64, murmurHash64 } from '../../structures/murmur-hash.js';
import { HeaderFormat } from './chunks.js';
import { assertValidRdbValue, defineModuleType, isWithin, MAX_BYTES, readBytes } from './stored.js';

export const MAX_EXPANSION = 32_768;
const HASH_SEED = new Hash64(0xc6a4a793, 0x5bd1e995);
/** ln(2)^2, with exactly the digits that reproduce the bits per item that Redis stores. */
const LN2_SQUARED = 0.480453013918201;
/** A limit on the number of hash functions, above what the smallest error rate needs. */
const MAX_HASHES = 1100;
/** The option flags that Redis 8.8 stores. A filter with other flags may hash differently. */
const OPTIONS = { scaling: 5, nonScaling: 13 } as const;

const HEADER = new HeaderFormat({ count: 8, layers: 4, options: 4, expansion: 4 });
const LAYER_HEADER = new HeaderFormat({
  bytes: 8,
  bits: 8,
  count: 8,
  errorRate: 'double',
  bitsPerItem: 'double',
  hashes: 4,
  capacity: 8,
  /** 0 unless the size was rounded to a power of two, which Redis 8.8 does not do. */
  power: 1,
});

type Shape = Readonly<Record<'capacity' | 'errorRate' | 'bitsPerItem' | 'hashes' | 'bits', number>>;
type Layer = Shape & { readonly data: Uint8Array; count: number };
type Hash = readonly [start: bigint, step: bigint];

function hashOf(item: ByteString): Hash {
  const start = murmurHash64(item, HASH_SEED);
  return [start.toBigInt(), murmurHash64(item, start).toBigInt()];
}

function* bitsOf({ hashes, bits }: Layer, [start, step]: Hash): Generator<number> {
  const size = BigInt(bits);
  for (let left = hashes, hash = start; left > 0; left--, hash = BigInt.asUintN(64, hash + step))
    yield Number(hash % size);
}

function holds(layer: Layer, hash: Hash): boolean {
  for (const bit of bitsOf(layer, hash)) if ((layer.data[bit >>> 3]! & (1 << (bit & 7))) === 0) return false;
  return true;
}

export const bloomType: ModuleType = defineModuleType('MBbloom--', 4, (fields) => {
  const [count, layers] = [fields.number(), fields.count()];
  const filter = storedFilter({ count, layers, options: fields.number(), expansion: fields.number() });
  while (filter.layers.length < layers) {
    const shape = {
      capacity: fields.number(),
      errorRate: fields.double(),
      hashes: fields.number(),
      bitsPerItem: fields.double(),
      bits: fields.number(),
    };
    assertValidRdbValue(fields.number() === 0);
    const data = readBytes(fields, shape.bits / 8);
    assertValidRdbValue(filter.addLayer(shape, fields.number(), data));
  }
  return filter;
});

function storedFilter(header: ReturnType<typeof HEADER.unpack>): BloomFilter {
  const { count, layers, options, expansion } = header;
  const scales = options === OPTIONS.scaling;
  assertValidRdbValue(isWithin(count, 0) && layers > 0 && isWithin(expansion, Number(scales), MAX_EXPANSION));
  assertValidRdbValue(scales || options === OPTIONS.nonScaling);
  return new BloomFilter(scales, expansion, count);
}

/** Creates a filter from a SCANDUMP header. Its bits are loaded later. @throws RdbFormatError */
export function bloomFromHeader(text: ByteString): BloomFilter {
  const header = HEADER.unpack(text.slice(0, HEADER.length));
  const filter = storedFilter(header);
  assertValidRdbValue(text.length === HEADER.length + header.layers * LAYER_HEADER.length);
  for (let at = HEADER.length; at < text.length; at += LAYER_HEADER.length) {
    const { bytes, power, count, ...shape } = LAYER_HEADER.unpack(text.slice(at, at + LAYER_HEADER.length));
    assertValidRdbValue(power === 0 && shape.bits === 8 * bytes && filter.addLayer(shape, count));
  }
  return filter;
}

export class BloomFilter extends ModuleValue {
  readonly moduleType = bloomType;
  readonly layers: Layer[] = [];
  readonly scales: boolean;
  readonly expansion: number;
  count: number;
  #layerBytes = 0;

  constructor(scales: boolean, expansion: number, count = 0) {
    super();
    this.scales = scales;
    this.expansion = expansion;
    this.count = count;
  }

  get bytes(): number {
    return 32 + 64 * this.layers.length + this.#layerBytes;
  }

  /** @returns false if the layer is invalid or would exceed the size limit. */
  addLayer(shape: Shape, count: number, data?: Uint8Array): boolean {
    const { capacity, errorRate, hashes, bits } = shape;
    if (!isWithin(bits / 8, 1, MAX_BYTES - this.#layerBytes) || !isWithin(hashes, 1, MAX_HASHES))
      return false;
    if (!(isWithin(capacity, 1) && isWithin(count, 0) && errorRate > 0 && errorRate < 1)) return false;
    this.layers.push({ ...shape, count, data: data ?? new Uint8Array(bits / 8) });
    this.#layerBytes += bits / 8;
    return true;
  }

  /**
   * Each layer of a scaling filter has half the error rate of the one before, so that their sum stays below the
   * requested rate.
   * @returns false if the new layer is invalid or would exceed the size limit.
   */
  grow(capacity: number, previousRate: number): boolean {
    const errorRate = this.scales ? previousRate / 2 : previousRate;
    const bitsPerItem = -Math.log(errorRate) / LN2_SQUARED;
    const bits = 64 * Math.ceil(Math.floor(capacity * bitsPerItem) / 64);
    return this.addLayer(
      { capacity, errorRate, bitsPerItem, bits, hashes: Math.ceil(Math.LN2 * bitsPerItem) },
      0,
    );
  }

  has(item: ByteString): boolean {
    const hash = hashOf(item);
    return this.layers.some((layer) => holds(layer, hash));
  }

  add(item: ByteString): 'added' | 'present' | 'full' | 'too large' {
    const hash = hashOf(item);
    if (this.layers.some((layer) => holds(layer, hash))) return 'present';
    const { count, capacity, errorRate } = this.layers.at(-1)!;
    if (count >= capacity) {
      if (!this.scales) return 'full';
      if (!this.grow(capacity * this.expansion, errorRate)) return 'too large';
    }
    const layer = this.layers.at(-1)!;
    for (const bit of bitsOf(layer, hash)) layer.data[bit >>> 3]! |= 1 << (bit & 7);
    layer.count++;
    this.count++;
    return 'added';
  }

  copy(): BloomFilter {
    const filter = new BloomFilter(this.scales, this.expansion, this.count);
    for (const layer of this.layers) filter.addLayer(layer, layer.count, layer.data.slice());
    return filter;
  }

  get #options(): number {
    return this.scales ? OPTIONS.scaling : OPTIONS.nonScaling;
  }

  header(): ByteString {
    const { count, layers, expansion } = this;
    return (
      HEADER.pack({ count, layers: layers.length, options: this.#options, expansion }) +
      layers.map((layer) => LAYER_HEADER.pack({ ...layer, bytes: layer.data.length, power: 0 })).join('')
    );
  }

  write(fields: ModuleWriter): void {
    for (const number of [this.count, this.layers.length, this.#options, this.expansion])
      fields.number(number);
    for (const layer of this.layers) {
      fields.number(layer.capacity);
      fields.double(layer.errorRate);
      fields.number(layer.hashes);
      fields.double(layer.bitsPerItem);
      fields.number(layer.bits);
      fields.number(0);
      fields.bytes(layer.data);
      fields.number(layer.count);
    }
  }
}
