/**
 * An estimate of a key's memory that visits no elements, from which used_memory is summed. MEMORY USAGE samples the
 * elements instead, with a similar result.
 */

import type { ByteString } from '../resp/byte-string.js';
import { allocationSize, dictTableBytes, sdsAllocationSize } from '../structures/allocation-size.js';
import { LISTPACK_FRAME_BYTES } from '../structures/listpack-size.js';
import {
  DICT_BYTES,
  DICT_ENTRY_BYTES,
  INTSET_HEADER_BYTES,
  LIST_BYTES,
  LIST_NODE_BYTES,
  OBJECT_BYTES,
  SKIPLIST_BYTES,
  SKIPLIST_NODE_BYTES,
  STREAM_BYTES,
  STREAM_NODE_PREALLOC_BYTES,
} from './struct-sizes.js';
import type { ArrayValue } from './values/array-value.js';
import type { StoredValue } from './values/stored-value.js';
import type { StreamValue } from './values/stream-value.js';
import { defaultEncodingOf } from './values/string-value.js';

/** The entry in the table of keys, with its links to the other keys of the slot. */
const KEY_ENTRY_BYTES = 40;
const FIELD_TIME_BYTES = 8;
/** Average overhead of a string. */
const TEXT_OVERHEAD = 10;
/** Overhead of a listpack entry. */
const LISTPACK_ENTRY_BYTES = 2;
const LISTPACK_SCORE_BYTES = 4;
const STREAM_NODE_BYTES = 260;
const STREAM_GROUP_BYTES = 500;
const STREAM_CONSUMER_BYTES = 300;
/** A pending entry, in the lists of both the group and the consumer. */
const PENDING_BYTES = 24 + 2 * 40;
/** An entry of the table of expiries. */
export const EXPIRY_BYTES = 24;

export function storedBytes(key: ByteString, value: StoredValue): number {
  return keyBytes(key) + valueBytes(value);
}

export function keyBytes(key: ByteString): number {
  return sdsAllocationSize(key.length) + KEY_ENTRY_BYTES;
}

/** Values with more allocations than this are freed in the background (LAZYFREE_THRESHOLD). */
const FREED_AT_ONCE = 64;

/** Whether UNLINK frees this value in the background. */
export function isFreedLazily(value: StoredValue): boolean {
  return freeEffort(value) > FREED_AT_ONCE;
}

/** The approximate number of allocations in a value (lazyfreeGetFreeEffort). */
export function freeEffort(value: StoredValue): number {
  if (typeof value === 'string') return 1;
  switch (value.type) {
    case 'string':
      return 1;
    case 'list':
      return value.encoding === 'quicklist' ? value.nodeCount : 1;
    case 'stream':
      return value.entries.nodes.length + value.groups.size;
    default:
      return value.encoding === 'hashtable' || value.encoding === 'skiplist' ? value.size : 1;
  }
}

export function valueBytes(value: StoredValue): number {
  if (typeof value === 'string') return stringBytes(defaultEncodingOf(value), value.length);
  switch (value.type) {
    case 'string':
      return stringBytes(value.encoding, value.length);
    case 'hash':
      if (value.encoding === 'listpack') return listpackBytes(value.textLength, 2 * value.size);
      if (value.encoding === 'listpackex')
        return listpackBytes(value.textLength + FIELD_TIME_BYTES * value.expiringCount, 3 * value.size);
      return (
        OBJECT_BYTES +
        DICT_BYTES +
        tableBytes(value.size, 1) +
        value.textLength +
        TEXT_OVERHEAD * value.size +
        2 * FIELD_TIME_BYTES * value.expiringCount
      );
    case 'set': {
      const { intWidth, size, textLength } = value;
      if (intWidth !== null) return OBJECT_BYTES + allocationSize(INTSET_HEADER_BYTES + intWidth * size);
      if (value.encoding === 'listpack') return listpackBytes(textLength, size);
      return OBJECT_BYTES + DICT_BYTES + tableBytes(size, 1) + textLength;
    }
    case 'zset':
      if (value.encoding === 'listpack') {
        return listpackBytes(value.textLength + LISTPACK_SCORE_BYTES * value.size, value.size);
      }
      return (
        OBJECT_BYTES +
        SKIPLIST_BYTES +
        DICT_BYTES +
        tableBytes(value.size, 1) +
        SKIPLIST_NODE_BYTES * value.size +
        value.textLength
      );
    case 'list':
      if (value.encoding === 'listpack')
        return OBJECT_BYTES + allocationSize(LISTPACK_FRAME_BYTES + value.elementBytes);
      return (
        OBJECT_BYTES +
        LIST_BYTES +
        (LIST_NODE_BYTES + LISTPACK_FRAME_BYTES) * value.nodeCount +
        allocationSize(value.elementBytes)
      );
    case 'stream':
      return OBJECT_BYTES + streamBytes(value);
    case 'array':
      return arrayBytes(value);
    case 'module':
      return value.bytes;
  }
}

function stringBytes(encoding: 'int' | 'embstr' | 'raw', length: number): number {
  if (encoding === 'int') return OBJECT_BYTES;
  return encoding === 'embstr'
    ? allocationSize(OBJECT_BYTES + 4 + length)
    : OBJECT_BYTES + sdsAllocationSize(length);
}

function listpackBytes(textLength: number, elements: number): number {
  return OBJECT_BYTES + allocationSize(LISTPACK_FRAME_BYTES + textLength + LISTPACK_ENTRY_BYTES * elements);
}

/** Overhead of a dict with `size` entries of `textsInEntry` strings each. */
function tableBytes(size: number, textsInEntry: number): number {
  return dictTableBytes(size) + (DICT_ENTRY_BYTES + TEXT_OVERHEAD * textsInEntry) * size;
}

function streamBytes({ entries, groups }: StreamValue): number {
  const { nodes } = entries;
  let bytes = STREAM_BYTES + STREAM_NODE_BYTES * nodes.length + entries.bytes;
  // The last stream node is preallocated.
  if (nodes.length > 0) bytes += Math.max(0, STREAM_NODE_PREALLOC_BYTES - nodes.at(nodes.length - 1).bytes);
  for (const { pending, consumers } of groups.values()) {
    bytes += STREAM_GROUP_BYTES + PENDING_BYTES * pending.size + STREAM_CONSUMER_BYTES * consumers.size;
  }
  return bytes;
}

/** An array's header and directory, plus a slot for each element. */
export function arrayBytes({ size, textLength }: ArrayValue): number {
  return 144 + 10 * size + textLength;
}
