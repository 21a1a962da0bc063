/** The entries of a stream, in nodes. Its metadata is in keyspace/values/stream-value.ts. */
import { Deque } from './deque.js';
import { radixTreeNodes } from './radix-tree-size.js';
import type { StreamId } from './stream-id.js';
import { type StreamEntry, StreamNode } from './stream-node.js';

/** The directives stream-node-max-bytes and stream-node-max-entries; 0 means no limit. */
export interface StreamLimits {
  readonly nodeMaxBytes: number;
  readonly nodeMaxEntries: number;
}

export type TrimTarget =
  | { readonly strategy: 'maxlen'; readonly length: bigint | number }
  | { readonly strategy: 'minid'; readonly id: StreamId };

/** The hard limit on a node's size (STREAM_LISTPACK_MAX_SIZE in Redis). */
const MAX_NODE_BYTES = 2 ** 30;
const ID_BYTES = 16;

export class StreamEntries {
  readonly nodes: Deque<StreamNode>;
  /** The number of entries that are not deleted. */
  length: number;
  #bytes = 0;
  /** The result of `radixNodeCount` for this number of nodes. Only a new node can undo a change of that number. */
  #radix: { readonly keys: number; readonly nodes: number } | null = null;

  constructor(nodes: readonly StreamNode[] = [], length = 0) {
    this.nodes = new Deque(nodes);
    this.length = length;
    for (const node of nodes) this.#bytes += node.bytes;
  }

  /** Bytes that the listpacks of all nodes take. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The number of nodes in the radix tree in which Redis keeps the stream's nodes. */
  get radixNodeCount(): number {
    if (this.#radix?.keys !== this.nodes.length) {
      const ids = this.nodes.toArray().map((node) => node.masterId);
      this.#radix = { keys: ids.length, nodes: radixTreeNodes(ids, ID_BYTES) };
    }
    return this.#radix.nodes;
  }

  /** @param id has to be greater than that of any entry. */
  append(id: StreamId, fields: readonly string[], values: readonly string[], limits: StreamLimits): void {
    let node = this.nodes.length === 0 ? null : this.nodes.at(this.nodes.length - 1);
    if (node !== null && isFull(node, fields, values, limits)) node = null;
    if (node === null) {
      node = new StreamNode(id, fields);
      this.nodes.pushTail(node);
      this.#radix = null;
      this.#bytes += node.bytes;
    }
    const { bytes } = node;
    node.append(id, fields, values);
    this.#bytes += node.bytes - bytes;
    this.length++;
  }

  /** The entry with this ID; undefined if it is missing or deleted. */
  get(id: StreamId): StreamEntry | undefined {
    const nodeIndex = this.#nodeIndexOf(id);
    if (nodeIndex < 0) return undefined;
    const node = this.nodes.at(nodeIndex);
    const entry = node.entries[node.indexFrom(id)];
    return entry !== undefined && entry.id === id && !entry.isDeleted ? entry : undefined;
  }

  delete(id: StreamId): boolean {
    const entry = this.get(id);
    if (entry === undefined) return false;
    const nodeIndex = this.#nodeIndexOf(id);
    const node = this.nodes.at(nodeIndex);
    this.#bytes -= node.bytes;
    if (node.live === 1) {
      this.nodes.removeRange(nodeIndex, 1);
    } else {
      node.markDeleted(entry);
      this.#bytes += node.bytes;
    }
    this.length--;
    return true;
  }

  /** Entries from `start` to `end`, both included, without the deleted ones. */
  *range(start: StreamId, end: StreamId): IterableIterator<StreamEntry> {
    for (let index = Math.max(0, this.#nodeIndexOf(start)); index < this.nodes.length; index++) {
      const { entries } = this.nodes.at(index);
      for (let at = this.nodes.at(index).indexFrom(start); at < entries.length; at++) {
        const entry = entries[at] as StreamEntry;
        if (entry.id > end) return;
        if (!entry.isDeleted) yield entry;
      }
    }
  }

  /** As `range`, from `end` down to `start`. */
  *reverseRange(start: StreamId, end: StreamId): IterableIterator<StreamEntry> {
    for (let index = this.#nodeIndexOf(end); index >= 0; index--) {
      const node = this.nodes.at(index);
      for (let at = node.indexFrom(end + 1n) - 1; at >= 0; at--) {
        const entry = node.entries[at] as StreamEntry;
        if (entry.id < start) return;
        if (!entry.isDeleted) yield entry;
      }
    }
  }

  /** Trims from the head (streamTrim). @param limit the maximum to remove; 0 for no limit. @returns the number removed. */
  trim(target: TrimTarget, isApproximate: boolean, limit: bigint | number): number {
    let trimmed = 0;
    let wholeNodes = 0;
    while (wholeNodes < this.nodes.length) {
      if (target.strategy === 'maxlen' && this.length <= target.length) break;
      const node = this.nodes.at(wholeNodes);
      if (limit > 0 && trimmed + node.live > limit) break;
      if (!isBehind(node, target, this.length)) {
        this.#bytes -= node.bytes;
        if (!isApproximate) trimmed += this.#trimWithin(node, target);
        this.#bytes += node.bytes;
        break;
      }
      this.length -= node.live;
      this.#bytes -= node.bytes;
      trimmed += node.live;
      wholeNodes++;
    }
    this.nodes.removeRange(0, wholeNodes);
    return trimmed;
  }

  /**
   * Like an exact trim(), but keeps the entries for which `mayGo` is false. Redis ignores `~` here, except for the limit.
   */
  trimChosen(target: TrimTarget, limit: bigint | number, mayGo: (id: StreamId) => boolean): number {
    let trimmed = 0;
    for (let index = 0; index < this.nodes.length; ) {
      if (target.strategy === 'maxlen' && this.length <= target.length) break;
      const node = this.nodes.at(index);
      if (limit > 0 && trimmed + node.live > limit) break;
      const isWhole = isBehind(node, target, this.length);
      this.#bytes -= node.bytes;
      trimmed += this.#trimWithin(node, target, mayGo);
      if (node.live === 0) {
        this.nodes.removeRange(index, 1);
      } else {
        this.#bytes += node.bytes;
        index++;
      }
      if (!isWhole && target.strategy === 'minid') break;
    }
    return trimmed;
  }

  copy(): StreamEntries {
    return new StreamEntries(
      this.nodes.toArray().map((node) => node.copy()),
      this.length,
    );
  }

  #trimWithin(node: StreamNode, target: TrimTarget, mayGo?: (id: StreamId) => boolean): number {
    let trimmed = 0;
    for (const entry of node.entries) {
      if (target.strategy === 'maxlen' ? this.length <= target.length : entry.id >= target.id) break;
      if (entry.isDeleted || mayGo?.(entry.id) === false) continue;
      node.markDeleted(entry);
      this.length--;
      trimmed++;
    }
    return trimmed;
  }

  /** Index of the node that would hold the ID; -1 when it is before all of them. */
  #nodeIndexOf(id: StreamId): number {
    let low = 0;
    let high = this.nodes.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.nodes.at(middle).masterId <= id) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }
}

function isFull(
  node: StreamNode,
  fields: readonly string[],
  values: readonly string[],
  { nodeMaxBytes, nodeMaxEntries }: StreamLimits,
): boolean {
  let bytes = node.bytes;
  for (const field of fields) bytes += field.length;
  for (const value of values) bytes += value.length;
  const maxBytes = nodeMaxBytes === 0 || nodeMaxBytes > MAX_NODE_BYTES ? MAX_NODE_BYTES : nodeMaxBytes;
  return bytes >= maxBytes || (nodeMaxEntries > 0 && node.live + node.deleted >= nodeMaxEntries);
}

/** Whether the trim removes the whole node. */
function isBehind(node: StreamNode, target: TrimTarget, length: number): boolean {
  if (target.strategy === 'maxlen') return length - node.live >= target.length;
  return (node.entries.at(-1)?.id ?? 0n) < target.id;
}
