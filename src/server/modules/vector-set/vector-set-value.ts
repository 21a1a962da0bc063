/** A vector set: elements by name, each with a vector and maybe attributes. https://redis.io/docs/latest/develop/data-types/vector-sets/ */
import { type ModuleType, ModuleValue, type ModuleWriter } from '../../keyspace/values/module-value.js';
import type { ByteString } from '../../resp/byte-string.js';
import { RankedTree } from '../../structures/ranked-tree.js';
import { bytesOfVector, distanceOf, projectVector, type StoredVector, storedVectorOf } from './vector.js';
import type { VectorElement, VectorSetOptions } from './vector-set.js';
import { readVectorSet, writeVectorSet } from './vector-set-codec.js';

export type FoundElement = readonly [name: ByteString, element: VectorElement, distance: number];

const SET_BYTES = 1800;
const NODE_BYTES = 200;
const LINK_BYTES = 8;
const VALUE_BYTES = { f32: 4, int8: 1, bin: 1 / 8 } as const;

export const vectorSetType: ModuleType = {
  name: 'vectorset',
  encodingVersion: 0,
  allowsCopy: false,
  read: (fields) => readVectorSet(fields, (shape) => new VectorSetValue(shape)),
};

export class VectorSetValue extends ModuleValue {
  readonly moduleType = vectorSetType;
  readonly shape: VectorSetOptions;
  readonly #elements = new Map<ByteString, VectorElement>();
  /** Created by the first VRANGE or VRANDMEMBER. */
  #sorted: RankedTree | null = null;
  #lastId = 0;
  #attributeCount = 0;
  /** Total length of all names and attributes. */
  #textLength = 0;

  constructor(shape: VectorSetOptions) {
    super();
    this.shape = shape;
  }

  get size(): number {
    return this.#elements.size;
  }

  get attributeCount(): number {
    return this.#attributeCount;
  }

  /** Includes the graph links that a real server would store. */
  get bytes(): number {
    const { dimensions, quantization, links } = this.shape;
    const elementBytes = NODE_BYTES + 2 * links * LINK_BYTES + dimensions * VALUE_BYTES[quantization];
    return SET_BYTES + this.#textLength + this.size * elementBytes;
  }

  get lastId(): number {
    return this.#lastId;
  }

  get(name: ByteString): VectorElement | undefined {
    return this.#elements.get(name);
  }

  /**
   * Reduces and quantizes an input vector, which has `shape.inputDimensions` values with REDUCE, else `shape.dimensions`.
   */
  vectorOf(given: Float32Array): StoredVector {
    const { dimensions, quantization, inputDimensions } = this.shape;
    return storedVectorOf(inputDimensions === 0 ? given : projectVector(given, dimensions), quantization);
  }

  /** @returns true if the element is new. An existing one keeps its attributes. */
  set(name: ByteString, vector: StoredVector): boolean {
    const element = this.#elements.get(name);
    if (element !== undefined) {
      element.vector = vector;
      return false;
    }
    this.#elements.set(name, { id: ++this.#lastId, vector, attributes: null });
    this.#sorted?.insert({ score: 0, member: name });
    this.#textLength += name.length;
    return true;
  }

  /** Sets the attributes of an existing element. An empty string removes them. */
  setAttributes(name: ByteString, attributes: ByteString): void {
    const element = this.#elements.get(name) as VectorElement;
    if (element.attributes !== null) this.#attributeCount--;
    this.#textLength += attributes.length - (element.attributes?.length ?? 0);
    element.attributes = attributes === '' ? null : attributes;
    if (element.attributes !== null) this.#attributeCount++;
  }

  delete(name: ByteString): boolean {
    const element = this.#elements.get(name);
    if (element === undefined) return false;
    if (element.attributes !== null) this.#attributeCount--;
    this.#textLength -= name.length + (element.attributes?.length ?? 0);
    this.#sorted?.remove(0, name);
    return this.#elements.delete(name);
  }

  /** In insertion order. */
  names(): IterableIterator<ByteString> {
    return this.#elements.keys();
  }

  /** The names in the order of their bytes. */
  sortedNames(): Pick<RankedTree, 'at' | 'rankOfFirst' | 'slice'> {
    if (this.#sorted === null) {
      this.#sorted = new RankedTree();
      for (const member of this.names()) this.#sorted.insert({ score: 0, member });
    }
    return this.#sorted;
  }

  entries(): IterableIterator<[ByteString, VectorElement]> {
    return this.#elements.entries();
  }

  /** The nearest accepted elements, by exhaustive search. */
  nearest(
    vector: StoredVector,
    count: number,
    accepts: (element: VectorElement, distance: number) => boolean,
  ): FoundElement[] {
    const nearestOf = (some: FoundElement[]): FoundElement[] =>
      some.sort((one, other) => one[2] - other[2]).slice(0, count);
    let found: FoundElement[] = [];
    let farthest = Number.POSITIVE_INFINITY;
    for (const [name, element] of this.#elements) {
      const distance = distanceOf(vector, element.vector, this.shape.quantization);
      if (!accepts(element, distance) || distance > farthest) continue;
      if (found.push([name, element, distance]) <= 2 * count) continue;
      found = nearestOf(found);
      farthest = found.at(-1)?.[2] ?? farthest;
    }
    return nearestOf(found);
  }

  write(fields: ModuleWriter): void {
    writeVectorSet(this, fields);
  }

  override *digestElements(): Iterable<readonly (ByteString | Uint8Array)[]> {
    for (const [name, { vector, attributes }] of this.#elements)
      yield [name, bytesOfVector(vector.values, this.shape.quantization), attributes ?? ''];
  }

  copy(): VectorSetValue {
    const copy = new VectorSetValue(this.shape);
    for (const [name, element] of this.#elements) copy.#elements.set(name, { ...element });
    copy.#lastId = this.#lastId;
    copy.#attributeCount = this.#attributeCount;
    copy.#textLength = this.#textLength;
    return copy;
  }
}
