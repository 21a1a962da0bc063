/**
 * Estimates the heap that a key takes in a snapshot, on a master and on one replica, once commands or a full
 * sync have decoded its value. The figures were measured on Node.js 20.
 */
import { JSON_TYPE } from '../../../../server/modules/json/type-name.js';
import type { ValueSize } from '../../../../server/rdb/skip-value.js';
import { RDB_TYPE } from '../../../../server/rdb/value-codec.js';
import { MAX_PACKED_BYTES } from '../snapshot/store-keys.js';

/** A key's entries in the snapshot, in the plan of a restore, and in the tables of two nodes. */
const KEY_BYTES = 600;
/** An empty collection. */
const COLLECTION_BYTES = 200;
/** The string header of an element, and its place in a map or an array. */
const ELEMENT_BYTES = 40;
/** A member or a score, with its share of the map and the tree of a sorted set. */
const SORTED_ELEMENT_BYTES = 75;
/** A member of a set has an entry in a map to itself. */
const SET_ELEMENT_BYTES = 60;
/** A group, consumer or pending entry of a stream. */
const RECORD_BYTES = 250;
/** The size of a parsed JSON document, in lengths of its text. */
const JSON_FACTOR = 8;

const BYTES_BY_TYPE: Readonly<Record<number, number>> = {
  [RDB_TYPE.zset]: SORTED_ELEMENT_BYTES,
  [RDB_TYPE.zset2]: SORTED_ELEMENT_BYTES,
  [RDB_TYPE.zsetListpack]: SORTED_ELEMENT_BYTES,
  [RDB_TYPE.zsetZiplist]: SORTED_ELEMENT_BYTES,
  [RDB_TYPE.set]: SET_ELEMENT_BYTES,
  [RDB_TYPE.setListpack]: SET_ELEMENT_BYTES,
};

/** @param storedBytes the value's length in the file. */
export function heapBytesOf(nameLength: number, type: number, size: ValueSize, storedBytes: number): number {
  // The snapshot has the name and the stored value in base64, and each node has the name.
  const fixed = KEY_BYTES + (4 / 3) * (nameLength + storedBytes) + 2 * nameLength;
  if (type === RDB_TYPE.string) return fixed + 2 * size.bytes;
  const copy =
    COLLECTION_BYTES +
    size.elements * (BYTES_BY_TYPE[type] ?? ELEMENT_BYTES) +
    size.records * RECORD_BYTES +
    size.bytes * (size.moduleType === JSON_TYPE ? JSON_FACTOR : 1);
  // A restore decodes a large value at once, and needs room to convert and encode it.
  return fixed + copy * (copy > MAX_PACKED_BYTES ? 3 : 2);
}

/** The heap that the text of a JSON file and its parsed form take together. */
export function heapBytesOfJson(file: Buffer): number {
  let values = 0;
  for (const byte of Buffer.from(',[{'))
    for (let at = file.indexOf(byte); at !== -1; at = file.indexOf(byte, at + 1)) values++;
  return 2 * file.length + ELEMENT_BYTES * values;
}
