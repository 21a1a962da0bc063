/** A list: elements in order, open at both ends. https://redis.io/docs/latest/develop/data-types/lists/ */
import type { ByteString } from '../../resp/byte-string.js';
import type { ListNode } from '../../structures/list-node.js';
import { LISTPACK_FRAME_BYTES } from '../../structures/listpack-size.js';
import { exceedsNodeLimit, nodeLimit } from '../../structures/node-limit.js';
import { QuickList } from '../../structures/quick-list.js';

/** What decides the encoding of a list. */
export interface ListLimits {
  /** The directive list-max-listpack-size. */
  readonly maxListpackSize: number;
  /** The directive list-compress-depth. */
  readonly compressDepth: number;
  /** Small lists are bare listpacks, as since Redis 7.2; before, every list is a quicklist. */
  readonly hasListpacks: boolean;
  /** See `mergesAfterSet` in QuickListOptions. Default: false. */
  readonly mergesAfterSet?: boolean;
  /** A quicklist stores elements of at least this size in plain nodes. 0 means those larger than a node. */
  readonly packedThreshold: number;
}

export type ListEncoding = 'listpack' | 'quicklist';

export type ListEnd = 'left' | 'right';

/** Redis stores list-max-listpack-size in 16 bits, and knows no values below -5. */
const GREATEST_FILL = 32_767;
const SMALLEST_FILL = -5;
const GREATEST_COMPRESS_DEPTH = 65_535;

export class ListValue {
  readonly type = 'list';
  readonly #list: QuickList;
  #encoding: ListEncoding;
  #compressDepth = 0;

  private constructor(list: QuickList, encoding: ListEncoding) {
    this.#list = list;
    this.#encoding = encoding;
  }

  /** An empty list. The caller must add an element before the command ends. */
  static empty(limits: ListLimits): ListValue {
    const { hasListpacks, packedThreshold, mergesAfterSet = false } = limits;
    const list = new QuickList({
      fill: null,
      packedThreshold,
      mergesAfterSet,
      mergeSaving: hasListpacks ? 7 : 11,
    });
    const value = new ListValue(list, hasListpacks ? 'listpack' : 'quicklist');
    if (!hasListpacks) value.#becomeQuicklist(limits);
    return value;
  }

  /** An empty quicklist, to be filled node by node or element by element from a dump. */
  static emptyQuicklist(limits: ListLimits): ListValue {
    const value = ListValue.empty(limits);
    value.#becomeQuicklist(limits);
    return value;
  }

  get size(): number {
    return this.#list.size;
  }

  get encoding(): ListEncoding {
    return this.#encoding;
  }

  get nodeCount(): number {
    return this.#list.nodeCount;
  }

  /** The size of the elements in listpack format, without the listpack headers. */
  get elementBytes(): number {
    return this.#list.elementBytes;
  }

  /** The size limit of the quicklist's nodes; null for a listpack. */
  get fill(): number | null {
    return this.#list.fill;
  }

  /** The number of uncompressed nodes at each end; 0 disables compression. */
  get compressDepth(): number {
    return this.#compressDepth;
  }

  node(index: number): ListNode {
    return this.#list.node(index);
  }

  /** Whether the node holds one large element outside a listpack. */
  isPlain(index: number): boolean {
    return this.#list.node(index).isPlain;
  }

  appendNode(elements: readonly ByteString[]): void {
    this.#list.appendNode(elements);
  }

  appendPlainNode(element: ByteString): void {
    this.#list.appendPlainNode(element);
  }

  push(end: ListEnd, element: ByteString): void {
    if (end === 'left') this.#list.pushHead(element);
    else this.#list.pushTail(element);
  }

  /** Removes an element. The list must not be empty. */
  pop(end: ListEnd): ByteString {
    return end === 'left' ? this.#list.popHead() : this.#list.popTail();
  }

  /** Pops `count` elements, in pop order. `count` must not exceed the size. */
  popMany(end: ListEnd, count: number): ByteString[] {
    const start = end === 'left' ? 0 : this.size - count;
    const elements = this.#list.slice(start, count);
    this.#list.removeRange(start, count);
    return end === 'left' ? elements : elements.reverse();
  }

  /** @param index 0 .. size-1. */
  at(index: number): ByteString {
    return this.#list.at(index);
  }

  /** @param index 0 .. size-1. */
  set(index: number, element: ByteString): void {
    this.#list.set(index, element);
  }

  slice(start: number, count: number): ByteString[] {
    return this.#list.slice(start, count);
  }

  removeRange(start: number, count: number): void {
    this.#list.removeRange(start, count);
  }

  /** Removes up to `limit` elements equal to this one. @returns how many. */
  remove(element: ByteString, limit: number, fromTail: boolean): number {
    return this.#list.remove(element, limit, fromTail);
  }

  /** @returns false when there is no such pivot. */
  insertBeside(pivot: ByteString, element: ByteString, after: boolean): boolean {
    return this.#list.insertBeside(pivot, element, after);
  }

  /** Calls `visit` for each element until it returns false. */
  scan(fromTail: boolean, visit: (element: ByteString) => boolean): void {
    this.#list.scan(fromTail, visit);
  }

  copy(): ListValue {
    const copied = new ListValue(this.#list.copy(), this.#encoding);
    copied.#compressDepth = this.#compressDepth;
    return copied;
  }

  /** Call before adding the arguments from `from` on: converts a listpack that would become too large to a quicklist. */
  prepareToGrow(argv: readonly ByteString[], from: number, limits: ListLimits): void {
    const list = this.#list;
    list.packedThreshold = limits.packedThreshold;
    if (this.#encoding === 'quicklist') return;
    let bytes = list.nodeCount === 0 ? LISTPACK_FRAME_BYTES : list.node(0).bytes;
    for (let position = from; position < argv.length; position++) bytes += (argv[position] as string).length;
    const count = list.size + argv.length - from;
    if (exceedsNodeLimit(limits.maxListpackSize, bytes, count)) this.#becomeQuicklist(limits);
  }

  /** Call after removing elements: since 7.2, one node within half the limit becomes a listpack again. */
  afterShrinking(limits: ListLimits): void {
    this.#tryListpack(limits, 2);
  }

  /** Call after loading: since 7.2, a quicklist of one node within the limit becomes a listpack. */
  afterLoading(limits: ListLimits): void {
    this.#tryListpack(limits, 1);
  }

  #tryListpack(limits: ListLimits, divisor: number): void {
    if (this.#encoding === 'listpack' || !limits.hasListpacks || this.#list.nodeCount !== 1) return;
    if (this.#list.node(0).isPlain) return;
    const { bytes, count } = nodeLimit(limits.maxListpackSize);
    if (this.#list.node(0).bytes > bytes / divisor || this.size > Math.floor(count / divisor)) return;
    this.#list.fill = null;
    this.#encoding = 'listpack';
  }

  #becomeQuicklist(limits: ListLimits): void {
    this.#list.fill = fillOf(limits);
    this.#compressDepth = Math.min(limits.compressDepth, GREATEST_COMPRESS_DEPTH);
    this.#encoding = 'quicklist';
  }
}

function fillOf({ maxListpackSize }: ListLimits): number {
  return Math.max(SMALLEST_FILL, Math.min(maxListpackSize, GREATEST_FILL));
}
