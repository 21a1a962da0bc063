/**
 * JSON values in memory. Integers are bigints, floats are numbers, strings are UTF-8 bytes. A container knows its size
 * and its parent, so a change updates just its own size and those of its ancestors.
 */
import type { ByteString } from '../../resp/byte-string.js';
import { HashTable } from '../../structures/hash-table.js';
import { type FloatFormat, widenFormatFor } from './floats.js';

export type Json = null | boolean | bigint | number | ByteString | JsonArray | JsonObject;

export const MIN_INTEGER = -(2n ** 63n);
export const MAX_INTEGER = 2n ** 63n - 1n;
export const MAX_UNSIGNED = 2n ** 64n - 1n;

const SCALAR_BYTES = 16;
const CONTAINER_BYTES = 96;

export abstract class JsonContainer {
  bytes = CONTAINER_BYTES;
  // biome-ignore lint/style/useReadonlyClassProperties: other instances assign it
  #parent: JsonContainer | null = null;

  abstract get items(): readonly Json[];

  protected adopt(value: Json, extraBytes = 0): void {
    if (value instanceof JsonContainer) value.#parent = this;
    this.#grow(sizeOf(value) + extraBytes);
  }

  protected release(value: Json, extraBytes = 0): void {
    if (value instanceof JsonContainer) value.#parent = null;
    this.#grow(-sizeOf(value) - extraBytes);
  }

  #grow(bytes: number): void {
    for (let at: JsonContainer | null = this; at !== null; at = at.#parent) at.bytes += bytes;
  }
}

/**
 * Redis packs an array of only integers, or of only floats in one format. The format widens to hold a new element and
 * does not narrow again. Once the array has held anything else, it stays mixed until it is emptied.
 */
type Packing = 'mixed' | 'integers' | FloatFormat;

export class JsonArray extends JsonContainer {
  readonly items: Json[] = [];
  packing: Packing = 'mixed';

  get floatFormat(): FloatFormat | null {
    return this.packing === 'mixed' || this.packing === 'integers' ? null : this.packing;
  }

  push(value: Json): void {
    this.#admit(value);
    this.items.push(value);
  }

  insert(index: number, values: readonly Json[]): void {
    for (const value of values) this.push(value);
    this.items.copyWithin(index + values.length, index);
    for (const [offset, value] of values.entries()) this.items[index + offset] = value;
  }

  set(index: number, value: Json): void {
    this.release(this.items[index]!);
    this.#admit(value);
    this.items[index] = value;
  }

  remove(index: number, count: number): void {
    for (const value of this.items.splice(index, count)) this.release(value);
  }

  /** Removes many elements in one pass. */
  removeAll(indexes: ReadonlySet<number>): void {
    if (indexes.size === 1) {
      this.remove([...indexes][0]!, 1);
      return;
    }
    let kept = 0;
    for (const [index, value] of this.items.entries()) {
      if (indexes.has(index)) this.release(value);
      else this.items[kept++] = value;
    }
    this.items.length = kept;
  }

  #admit(value: Json): void {
    const { floatFormat } = this;
    const isEmpty = this.items.length === 0;
    if (typeof value === 'number' && (isEmpty || floatFormat !== null))
      this.packing = widenFormatFor(floatFormat, value);
    else
      this.packing =
        typeof value === 'bigint' && (isEmpty || this.packing === 'integers') ? 'integers' : 'mixed';
    this.adopt(value);
  }
}

/** An object gets a lookup map when it reaches this many members. Until then it is searched linearly. */
const INDEXED_FROM = 9;

export class JsonObject extends JsonContainer {
  readonly names: ByteString[] = [];
  readonly items: Json[] = [];
  #positions: HashTable<number> | null = null;

  get(name: ByteString): Json | undefined {
    const position = this.#positionOf(name);
    return position < 0 ? undefined : this.items[position];
  }

  set(name: ByteString, value: Json): void {
    const position = this.#positionOf(name);
    if (position >= 0) {
      this.release(this.items[position]!);
      this.adopt(value);
      this.items[position] = value;
      return;
    }
    this.adopt(value, sizeOf(name));
    this.#positions?.set(name, this.names.length);
    this.names.push(name);
    this.items.push(value);
    if (this.#positions === null && this.names.length >= INDEXED_FROM)
      this.#positions = new HashTable(this.names.map((each, index) => [each, index] as const));
  }

  /** As in Redis, the last member moves into the gap. */
  delete(name: ByteString): void {
    const position = this.#positionOf(name);
    if (position < 0) return;
    this.release(this.items[position]!, sizeOf(name));
    this.#positions?.delete(name);
    const lastName = this.names.pop()!;
    const last = this.items.pop()!;
    if (position === this.names.length) return;
    this.names[position] = lastName;
    this.items[position] = last;
    this.#positions?.set(lastName, position);
  }

  clear(): void {
    while (this.names.length > 0) this.delete(this.names.at(-1)!);
  }

  #positionOf(name: ByteString): number {
    return this.#positions === null ? this.names.indexOf(name) : (this.#positions.get(name) ?? -1);
  }
}

export const isArray = (value: Json | undefined): value is JsonArray => value instanceof JsonArray;
export const isObject = (value: Json | undefined): value is JsonObject => value instanceof JsonObject;
export const isString = (value: Json | undefined): value is ByteString => typeof value === 'string';
export const isNumber = (value: Json | undefined): value is bigint | number =>
  typeof value === 'bigint' || typeof value === 'number';

/** Estimated memory, in constant time. */
export function sizeOf(value: Json): number {
  if (value instanceof JsonContainer) return value.bytes;
  return SCALAR_BYTES + (isString(value) ? value.length : 0);
}

export function depthOf(value: Json): number {
  if (!(value instanceof JsonContainer)) return 0;
  return 1 + value.items.reduce<number>((deepest, item) => Math.max(deepest, depthOf(item)), 0);
}

export function clone(value: Json): Json {
  if (isArray(value)) {
    const array = new JsonArray();
    for (const item of value.items) array.push(clone(item));
    array.packing = value.packing;
    return array;
  }
  if (!isObject(value)) return value;
  const object = new JsonObject();
  for (const [index, name] of value.names.entries()) object.set(name, clone(value.items[index]!));
  return object;
}

/** An integer never equals a float. The order of members does not count. */
export function equals(one: Json, other: Json | undefined): boolean {
  if (isArray(one) && isArray(other))
    return (
      one.items.length === other.items.length && one.items.every((item, at) => equals(item, other.items[at]))
    );
  if (isObject(one) && isObject(other))
    return (
      one.items.length === other.items.length &&
      one.names.every((name, at) => equals(one.items[at]!, other.get(name)))
    );
  return one === other;
}
