/**
 * A document as CBOR (RFC 8949), which is how RDB files and DUMP hold it. Arrays that Redis packs (see tree.ts) are
 * written as typed arrays (RFC 8746) if one element type fits.
 */
// biome-ignore lint/correctness/noNodejsModules: a pure function, without IO
import { isUtf8 } from 'node:buffer';
import { RdbFormatError } from '../../rdb/rdb-format-error.js';
import { asBuffer, type ByteString } from '../../resp/byte-string.js';
import { type FloatFormat, fromHalfBits, roundTo, toHalfBits } from './floats.js';
import { MAX_DOCUMENT_BYTES, MAX_JSON_DEPTH } from './limits.js';
import { isArray, isObject, type Json, JsonArray, JsonObject, MIN_INTEGER, sizeOf } from './tree.js';

const MAJOR = { unsigned: 0, negative: 1, bytes: 2, text: 3, array: 4, map: 5, tag: 6, simple: 7 } as const;
const FALSE = 0xf4;
const TRUE = 0xf5;
const NULL = 0xf6;

/** An element type of typed arrays, all little-endian. */
interface Element {
  readonly tag: number;
  readonly size: number;
  readonly format?: FloatFormat;
  holds(value: Json): boolean;
  read(bytes: Buffer, at: number): bigint | number;
  write(bytes: Buffer, at: number, value: Json): void;
}

function integers(tag: number, size: number, isSigned: boolean): Element {
  const wrap = (value: bigint): bigint => (isSigned ? BigInt.asIntN : BigInt.asUintN)(size * 8, value);
  return {
    tag,
    size,
    holds: (value) => typeof value === 'bigint' && wrap(value) === value,
    read: (bytes, at) => wrap(size === 8 ? bytes.readBigUInt64LE(at) : BigInt(bytes.readUIntLE(at, size))),
    write(bytes, at, value) {
      const bits = BigInt.asUintN(size * 8, value as bigint);
      if (size === 8) bytes.writeBigUInt64LE(bits, at);
      else bytes.writeUIntLE(Number(bits), at, size);
    },
  };
}

const exactIn = (format: FloatFormat) => (value: Json) =>
  typeof value === 'number' && roundTo(format, value) === value;

/** The float types. Here and in INTEGERS, the narrowest comes first. */
const FLOATS: readonly Element[] = [
  {
    tag: 84,
    size: 2,
    format: 'fp16',
    holds: exactIn('fp16'),
    read: (bytes, at) => fromHalfBits(bytes.readUInt16LE(at)),
    write: (bytes, at, value) => bytes.writeUInt16LE(toHalfBits(Number(value)), at),
  },
  {
    tag: 85,
    size: 4,
    format: 'fp32',
    holds: exactIn('fp32'),
    read: (bytes, at) => bytes.readFloatLE(at),
    write: (bytes, at, value) => bytes.writeFloatLE(Number(value), at),
  },
  {
    tag: 86,
    size: 8,
    format: 'fp64',
    holds: exactIn('fp64'),
    read: (bytes, at) => bytes.readDoubleLE(at),
    write: (bytes, at, value) => bytes.writeDoubleLE(Number(value), at),
  },
];
const INTEGERS: readonly Element[] = [
  integers(72, 1, true),
  integers(64, 1, false),
  integers(77, 2, true),
  integers(69, 2, false),
  integers(78, 4, true),
  integers(70, 4, false),
  integers(79, 8, true),
  integers(71, 8, false),
];
/** The initial byte of a float outside a typed array is this value plus its index in FLOATS. */
const FIRST_FLOAT = 0xf9;
/**
 * RFC 8746 has no tag for BF16. Such an array is written as FP32, but with this initial byte, which spends two bytes on the
 * tag instead of one. Every decoder reads the same values, and ours also recovers the format.
 */
const BF16_HEAD = (MAJOR.tag << 5) | 25;

/**
 * The element type for an array of integers. Redis chooses it for the first element and widens it for later ones, so a
 * signed type stays signed if one fits.
 */
function integerElementOf(items: readonly Json[]): Element | undefined {
  const fitting = INTEGERS.filter((element) => items.every(element.holds));
  const isSigned = (element?: Element): boolean => element?.holds(-1n) ?? true;
  const startsSigned = isSigned(INTEGERS.find((element) => element.holds(items[0] ?? 0n)));
  return fitting.find((element) => isSigned(element) || !startsSigned) ?? fitting[0];
}

function elementOf({ packing, items }: JsonArray): Element | undefined {
  if (packing === 'mixed') return undefined;
  if (packing === 'integers') return integerElementOf(items);
  return FLOATS.find(({ format }) => format === (packing === 'bf16' ? 'fp32' : packing));
}

export function encodeCbor(root: Json): Uint8Array {
  let bytes = Buffer.alloc(256);
  let length = 0;
  /** Reserves `size` bytes and returns their offset. It may replace `bytes`, so call it before reading that variable. */
  const reserve = (size: number): number => {
    if (length + size > bytes.length) bytes = Buffer.concat([bytes], 2 * (length + size));
    length += size;
    return length - size;
  };
  const byte = (value: number): void => {
    const at = reserve(1);
    bytes[at] = value;
  };
  const head = (major: number, value: bigint | number): void => {
    const size = value < 24 ? 0 : value < 2 ** 8 ? 1 : value < 2 ** 16 ? 2 : value < 2 ** 32 ? 4 : 8;
    byte((major << 5) | (size === 0 ? Number(value) : 24 + Math.log2(size)));
    const at = reserve(size);
    if (size === 8) bytes.writeBigUInt64BE(BigInt(value), at);
    else if (size > 0) bytes.writeUIntBE(Number(value), at, size);
  };
  const write = (value: Json): void => {
    if (typeof value === 'string') {
      head(MAJOR.text, value.length);
      const at = reserve(value.length);
      bytes.write(value, at, 'latin1');
    } else if (typeof value === 'bigint')
      head(value < 0n ? MAJOR.negative : MAJOR.unsigned, value < 0n ? -1n - value : value);
    else if (typeof value === 'number') {
      const element = FLOATS.find((each) => each.holds(value))!;
      byte(FIRST_FLOAT + FLOATS.indexOf(element));
      const at = reserve(element.size);
      element.write(bytes, at, value);
      bytes.subarray(at, length).reverse();
    } else if (isObject(value)) {
      head(MAJOR.map, value.names.length);
      for (const [index, name] of value.names.entries()) {
        write(name);
        write(value.items[index]!);
      }
    } else if (isArray(value)) writeArray(value);
    else byte(value === null ? NULL : value ? TRUE : FALSE);
  };
  const writeArray = (array: JsonArray): void => {
    const element = elementOf(array);
    if (element === undefined) {
      head(MAJOR.array, array.items.length);
      for (const item of array.items) write(item);
      return;
    }
    if (array.packing === 'bf16') for (const each of [BF16_HEAD, 0, element.tag]) byte(each);
    else head(MAJOR.tag, element.tag);
    head(MAJOR.bytes, array.items.length * element.size);
    for (const item of array.items) {
      const at = reserve(element.size);
      element.write(bytes, at, item);
    }
  };
  write(root);
  return bytes.subarray(0, length);
}

function broken(): never {
  throw new RdbFormatError('Broken or unsupported CBOR in a JSON value');
}

const finite = (value: bigint | number): Json =>
  typeof value === 'bigint' || Number.isFinite(value) ? value : broken();

/** @throws RdbFormatError */
export function decodeCbor(input: Uint8Array): Json {
  const bytes = asBuffer(input);
  let at = 0;
  let estimate = 0;
  const take = (size: number): Buffer => {
    if (size > bytes.length - at) broken();
    at += size;
    return bytes.subarray(at - size, at);
  };
  const argumentOf = (head: number): bigint => {
    const info = head & 31;
    if (info < 24) return BigInt(info);
    if (info > 27) broken();
    const size = 2 ** (info - 24);
    return size === 8 ? take(8).readBigUInt64BE() : BigInt(take(size).readUIntBE(0, size));
  };
  const nextHead = (): number => bytes[at++] ?? broken();
  const stringOf = (major: number, head = nextHead()): Buffer =>
    head >> 5 === major ? take(Number(argumentOf(head))) : broken();
  const text = (head?: number): ByteString => {
    const utf8 = stringOf(MAJOR.text, head);
    return isUtf8(utf8) && utf8.length <= MAX_DOCUMENT_BYTES ? utf8.toString('latin1') : broken();
  };
  const typedArray = (tag: number, isBf16: boolean): JsonArray => {
    const element = [...INTEGERS, ...FLOATS].find((each) => each.tag === tag) ?? broken();
    const data = stringOf(MAJOR.bytes);
    if (data.length % element.size !== 0 || (data.length / element.size) * sizeOf(0) > MAX_DOCUMENT_BYTES)
      broken();
    const array = new JsonArray();
    array.packing = isBf16 && element.format === 'fp32' ? 'bf16' : (element.format ?? 'integers');
    for (let offset = 0; offset < data.length; offset += element.size)
      array.push(finite(element.read(data, offset)));
    return array;
  };
  const item = (depth: number): Json => {
    const head = nextHead();
    const major = head >> 5;
    if (head === NULL) return null;
    if (head === TRUE || head === FALSE) return head === TRUE;
    if (major === MAJOR.text) return text(head);
    if (major === MAJOR.simple) {
      const element = FLOATS[head - FIRST_FLOAT] ?? broken();
      return finite(element.read(Buffer.from(take(element.size)).reverse(), 0));
    }
    const argument = argumentOf(head);
    if (major === MAJOR.unsigned) return argument;
    if (major === MAJOR.negative) return -1n - argument >= MIN_INTEGER ? -1n - argument : broken();
    if (depth > MAX_JSON_DEPTH || major === MAJOR.bytes) broken();
    if (major === MAJOR.tag) return typedArray(Number(argument), head === BF16_HEAD);
    const container = major === MAJOR.array ? new JsonArray() : new JsonObject();
    for (let left = Number(argument); left > 0; left--) {
      if (isArray(container)) container.push(read(depth + 1));
      else container.set(text(), read(depth + 1));
    }
    if (isArray(container)) container.packing = 'mixed';
    return container;
  };
  const read = (depth: number): Json => {
    const before = estimate;
    const value = item(depth);
    estimate = before + sizeOf(value);
    return estimate <= MAX_DOCUMENT_BYTES ? value : broken();
  };
  const root = read(1);
  return at === bytes.length ? root : broken();
}
