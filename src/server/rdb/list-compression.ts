/** Implements list-compress-depth: nodes far from both ends are compressed (quicklistCompress of quicklist.c). */
import type { ListValue } from '../keyspace/values/list-value.js';
import { byteStringToBytes } from '../resp/byte-string.js';
import { encodeListpack } from './listpack.js';
import { lzfCompress } from './lzf.js';

const MIN_COMPRESSED_BYTES = 48;
const MIN_SAVING = 8;

export function contentOfNode(list: ListValue, index: number): Uint8Array {
  const elements = list.node(index).toArray();
  return list.isPlain(index) ? byteStringToBytes(elements[0]!) : encodeListpack(elements);
}

/** The compressed form of a node, or null if it stays uncompressed. */
export function compressedNodeOf(list: ListValue, index: number): Uint8Array | null {
  const { compressDepth, nodeCount } = list;
  const isAtEnd = index < compressDepth || index >= nodeCount - compressDepth;
  const node = list.node(index);
  if (compressDepth === 0 || isAtEnd || node.bytes < MIN_COMPRESSED_BYTES) return null;
  const content = contentOfNode(list, index);
  const compressed = lzfCompress(content, content.length);
  return compressed === null || compressed.length + MIN_SAVING >= content.length ? null : compressed;
}
