/** MEMORY USAGE: estimates the bytes that a key and its value use with jemalloc (objectComputeSize in object.c). */

import { arrayBytes } from '../../keyspace/memory-size.js';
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
} from '../../keyspace/struct-sizes.js';
import { ListValue } from '../../keyspace/values/list-value.js';
import { SetValue } from '../../keyspace/values/set-value.js';
import { SortedSetValue } from '../../keyspace/values/sorted-set-value.js';
import { encodingOfValue, isStringValue, type StoredValue } from '../../keyspace/values/stored-value.js';
import { StreamValue } from '../../keyspace/values/stream-value.js';
import { compressedNodeOf } from '../../rdb/list-compression.js';
import type { RedisVersion } from '../../releases/releases.js';
import type { ByteString } from '../../resp/byte-string.js';
import { formatDoubleOrInteger } from '../../resp/number-format.js';
import { allocationSize, dictTableBytes, sdsAllocationSize } from '../../structures/allocation-size.js';
import { LISTPACK_FRAME_BYTES, listpackEntryBytes } from '../../structures/listpack-size.js';
import { radixTreeNodes } from '../../structures/radix-tree-size.js';
import type { StreamId } from '../../structures/stream-id.js';
import type { StreamNode } from '../../structures/stream-node.js';
import type { NodeContext } from '../context.js';

const SLOT_LINK_BYTES = 16;
const LISTPACKEX_BYTES = 24;
const FIELD_EXPIRY_BYTES = 16;
const LZF_HEADER_BYTES = 8;
const SAMPLED_NODES = 5;
/** The sizes of Redis's structs streamCG, streamConsumer and streamNACK. */
const STREAM_GROUP_BYTES = 40;
const STREAM_CONSUMER_BYTES = 32;
const PENDING_BYTES = 24;
const STREAM_ID_BYTES = 16;
const RADIX_NODE_BYTES = 4 + 30 * 8;

/** In a cluster, the size includes the links to the other keys of the slot. */
export function estimateKeySize(
  key: ByteString,
  value: StoredValue,
  { cluster, version }: Pick<NodeContext, 'cluster' | 'version'>,
): number {
  const linkBytes = cluster === null ? 0 : SLOT_LINK_BYTES;
  return sdsAllocationSize(key.length) + DICT_ENTRY_BYTES + linkBytes + valueBytes(value, version);
}

function valueBytes(value: StoredValue, version: RedisVersion): number {
  if (isStringValue(value)) {
    switch (encodingOfValue(value)) {
      case 'int':
        return OBJECT_BYTES;
      case 'embstr':
        return allocationSize(OBJECT_BYTES + 4 + value.length);
      default:
        return OBJECT_BYTES + sdsAllocationSize(value.length);
    }
  }
  if (value instanceof ListValue) return listBytes(value);
  if (value instanceof SetValue) return setBytes(value);
  if (value instanceof SortedSetValue) return sortedSetBytes(value, version);
  if (value instanceof StreamValue) return OBJECT_BYTES + streamBytes(value);
  if (value.type === 'array') return arrayBytes(value);
  if (value.type === 'module') return value.bytes;
  if (value.encoding !== 'hashtable') {
    let bytes = LISTPACK_FRAME_BYTES;
    for (const [field, fieldValue] of value.entries()) bytes += field.length + fieldValue.length + 4;
    // A listpackex stores an expiry for each field: eight bytes, or a zero without a TTL.
    if (value.encoding === 'listpackex') bytes += LISTPACKEX_BYTES + 2 * value.size + 8 * value.expiringCount;
    return OBJECT_BYTES + allocationSize(bytes);
  }
  return hashTableBytes(value.size) + value.allocatedBytes + FIELD_EXPIRY_BYTES * value.expiringCount;
}

function hashTableBytes(size: number): number {
  return OBJECT_BYTES + DICT_BYTES + dictTableBytes(size) + DICT_ENTRY_BYTES * size;
}

function setBytes(set: SetValue): number {
  if (set.intWidth !== null)
    return OBJECT_BYTES + allocationSize(INTSET_HEADER_BYTES + set.intWidth * set.size);
  if (set.allocatedBytes !== null) return hashTableBytes(set.size) + set.allocatedBytes;
  let bytes = LISTPACK_FRAME_BYTES;
  for (const member of set.members()) bytes += listpackEntryBytes(member);
  return OBJECT_BYTES + allocationSize(bytes);
}

/** A quicklist's size is extrapolated from its first nodes. */
function listBytes(list: ListValue): number {
  if (list.encoding === 'listpack') return OBJECT_BYTES + allocationSize(list.node(0).bytes);
  const samples = Math.min(list.nodeCount, SAMPLED_NODES);
  let bytes = 0;
  for (let index = 0; index < samples; index++) {
    const compressed = compressedNodeOf(list, index);
    const held = compressed === null ? list.node(index).bytes : LZF_HEADER_BYTES + compressed.length;
    bytes += LIST_NODE_BYTES + allocationSize(held);
  }
  return OBJECT_BYTES + LIST_BYTES + Math.floor((bytes / samples) * list.nodeCount);
}

function sortedSetBytes(set: SortedSetValue, version: RedisVersion): number {
  if (set.encoding === 'listpack') {
    let bytes = LISTPACK_FRAME_BYTES;
    for (const { member, score } of set.entries()) {
      bytes += listpackEntryBytes(member) + listpackEntryBytes(formatDoubleOrInteger(score, version));
    }
    return OBJECT_BYTES + allocationSize(bytes);
  }
  const samples = set.slice(0, SAMPLED_NODES);
  let bytes = 0;
  for (const { member } of samples)
    bytes += sdsAllocationSize(member.length) + DICT_ENTRY_BYTES + SKIPLIST_NODE_BYTES;
  return (
    OBJECT_BYTES +
    SKIPLIST_BYTES +
    DICT_BYTES +
    dictTableBytes(set.size) +
    Math.floor((bytes / samples.length) * set.size)
  );
}

function streamBytes(stream: StreamValue): number {
  const nodes = stream.entries.nodes.toArray();
  const last = nodes.length - 1;
  let bytes = STREAM_BYTES + radixTreeBytes(nodes.map((node) => node.masterId));
  const sampled = nodes.slice(0, SAMPLED_NODES).map((node, index) => nodeBytes(node, index === last));
  const sum = sampled.reduce((total, each) => total + each, 0);
  // Extrapolate from the first nodes, but measure the last one.
  bytes +=
    nodes.length <= sampled.length
      ? sum
      : Math.floor(sum / sampled.length) * last + nodeBytes(nodes[last] as StreamNode, true);
  for (const { pending, consumers } of stream.groups.values()) {
    bytes += STREAM_GROUP_BYTES + radixTreeBytes(pending.ids()) + PENDING_BYTES * pending.size;
    for (const consumer of consumers.values()) {
      bytes += STREAM_CONSUMER_BYTES + consumer.name.length + radixTreeBytes(consumer.pending.ids());
    }
  }
  return bytes;
}

/** The last node is preallocated, so it may be larger than its content. */
function nodeBytes(node: StreamNode, isLast: boolean): number {
  return allocationSize(isLast ? Math.max(node.bytes, STREAM_NODE_PREALLOC_BYTES) : node.bytes);
}

/** Redis's own estimate of a radix tree's size. */
function radixTreeBytes(ids: readonly StreamId[]): number {
  return STREAM_ID_BYTES * ids.length + radixTreeNodes(ids, STREAM_ID_BYTES) * RADIX_NODE_BYTES;
}
