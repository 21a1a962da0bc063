/**
 * Vector sets in RDB data: type 7, a value of the module that is built into Redis 8. Redis also saves its search graph. We
 * build one when writing, so that a real server can search the set, and skip it when reading.
 */

import type { ModuleReader, ModuleWriter } from '../../keyspace/values/module-value.js';
import { RdbFormatError } from '../../rdb/rdb-format-error.js';
import {
  bytesOfVector,
  projectionFactor,
  projectionSign,
  type Quantization,
  vectorOfBytes,
} from './vector.js';
import { buildNeighbourGraph } from './vector-links.js';
import type { VectorElement, VectorSet, VectorSetOptions } from './vector-set.js';

const QUANTIZATIONS: readonly Quantization[] = ['f32', 'int8', 'bin'];
const HAS_PROJECTION = 1;
const HAS_ATTRIBUTES = 2;
const NODE_VERSION = 1 << 24;
/**
 * The number of fields that RDB stores for a graph node besides its links: id, level, link count, maximum links, weakest
 * link, and the vector's scale.
 */
const FACTS_OF_NODE = 6;

/** @param create makes the empty set. */
export function readVectorSet<Value extends VectorSet>(
  parts: ModuleReader,
  create: (shape: VectorSetOptions) => Value,
): Value | null {
  const dimensions = parts.number();
  const count = parts.count();
  const config = parts.number();
  const flags = parts.number();
  const quantization = QUANTIZATIONS[config & 255];
  if (quantization === undefined || dimensions === 0) throw new RdbFormatError('Broken vector set');
  const inputDimensions = (flags & HAS_PROJECTION) === 0 ? 0 : parts.number();
  if (inputDimensions !== 0) parts.string();
  const set = create({
    dimensions,
    quantization,
    links: (config >> 8) & 0xffff,
    inputDimensions,
  });
  const elements = Array.from({ length: count }, () =>
    readElement(parts, set, (flags & HAS_ATTRIBUTES) !== 0),
  );
  elements.sort(([one], [other]) => (one < other ? -1 : 1));
  for (const [, add] of elements) add();
  return set.size === 0 ? null : set;
}

export function writeVectorSet(set: VectorSet, parts: ModuleWriter): void {
  const { dimensions, quantization, links, inputDimensions } = set.shape;
  parts.number(dimensions);
  parts.number(set.size);
  parts.number((links << 8) | QUANTIZATIONS.indexOf(quantization));
  parts.number(
    (inputDimensions === 0 ? 0 : HAS_PROJECTION) | (set.attributeCount === 0 ? 0 : HAS_ATTRIBUTES),
  );
  if (inputDimensions !== 0) {
    parts.number(inputDimensions);
    parts.bytes(projectionMatrix(dimensions, inputDimensions));
  }
  const graph = buildNeighbourGraph(set);
  // The newest element is written first.
  for (const [name, element] of [...set.entries()].reverse()) {
    parts.string(name);
    if (set.attributeCount > 0) parts.string(element.attributes ?? '');
    parts.bytes(bytesOfVector(element.vector.values, quantization));
    writeNode(parts, element, graph.get(element) ?? [], links);
  }
}

type Link = readonly [other: VectorElement, distance: number];

function writeNode(
  parts: ModuleWriter,
  { id, vector }: VectorElement,
  links: readonly Link[],
  linksOfShape: number,
): void {
  let weakest = 0;
  for (const [index, [, distance]] of links.entries()) {
    if (distance > (links[weakest] as Link)[1]) weakest = index;
  }
  const weakestDistance = links[weakest]?.[1] ?? 0;
  parts.number(FACTS_OF_NODE + links.length);
  parts.number(id);
  parts.number(NODE_VERSION);
  parts.number(links.length);
  parts.number(2 * linksOfShape);
  for (const [other] of links) parts.number(other.id);
  parts.number64((BigInt(floatBits(weakestDistance)) << 32n) | BigInt(weakest));
  parts.number64((BigInt(floatBits(vector.range)) << 32n) | BigInt(floatBits(vector.length)));
}

/** @returns the element's id, and a function that adds it to the set. */
function readElement(
  parts: ModuleReader,
  set: VectorSet,
  hasAttributes: boolean,
): readonly [id: bigint, add: () => void] {
  const { dimensions, quantization } = set.shape;
  const name = parts.string();
  const attributes = hasAttributes ? parts.string() : '';
  const values = vectorOfBytes(parts.bytes(), dimensions, quantization);
  const facts = Array.from({ length: parts.count() }, () => parts.number64());
  const [id] = facts;
  const scale = facts.at(-1);
  if (values === null || id === undefined || scale === undefined)
    throw new RdbFormatError('Broken vector set');
  const range = quantization === 'int8' ? floatOf(Number(scale >> 32n)) : 1;
  const vector = { values, range, length: floatOf(Number(scale & 0xffffffffn)) };
  return [
    id,
    () => {
      if (!set.set(name, vector)) throw new RdbFormatError('Duplicate element in a vector set');
      if (attributes !== '') set.setAttributes(name, attributes);
    },
  ];
}

function projectionMatrix(rows: number, columns: number): Uint8Array {
  const factor = projectionFactor(columns);
  const matrix = new Float32Array(rows * columns);
  for (let index = 0; index < matrix.length; index++) {
    matrix[index] = factor * projectionSign(Math.floor(index / columns), index % columns);
  }
  return bytesOfVector(matrix, 'f32');
}

const floats = new DataView(new ArrayBuffer(4));

function floatBits(value: number): number {
  floats.setFloat32(0, value);
  return floats.getUint32(0);
}

function floatOf(bits: number): number {
  floats.setUint32(0, bits);
  return floats.getFloat32(0);
}
