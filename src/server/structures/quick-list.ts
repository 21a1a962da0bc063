/**
 * A list split into nodes as Redis splits it (quicklist.c), because the split decides the encoding of small lists and the
 * bytes of DUMP. Both ends are O(1); access by index walks the nodes.
 */
import { Deque } from './deque.js';
import { ListNode } from './list-node.js';
import { listpackEntryBytes } from './listpack-size.js';
import { exceedsNodeLimit } from './node-limit.js';

/** The overhead that Redis adds to an element's length when it checks whether a node has room. */
const ENTRY_OVERHEAD = 8;

export interface QuickListOptions {
  /** The value of list-max-listpack-size; null for a single listpack without a limit. */
  readonly fill: number | null;
  /** Elements at least this long get a plain node of their own. With 0, the threshold is the node size limit. */
  readonly packedThreshold: number;
  /** Whether nodes are merged again after LSET has split a listpack for a large element. */
  readonly mergesAfterSet: boolean;
  /** The bytes that Redis expects to save by merging two nodes: 11 up to 7.0, and 7 later. */
  readonly mergeSaving: number;
}

interface Position {
  readonly nodeIndex: number;
  readonly offset: number;
}

export class QuickList {
  readonly #nodes = new Deque<ListNode>();
  readonly #options: QuickListOptions;
  /** See QuickListOptions. A change does not affect the existing nodes. */
  packedThreshold: number;
  #fill: number | null;
  #size = 0;
  #elementBytes = 0;

  constructor(options: QuickListOptions) {
    this.#options = options;
    this.#fill = options.fill;
    this.packedThreshold = options.packedThreshold;
  }

  get size(): number {
    return this.#size;
  }

  get nodeCount(): number {
    return this.#nodes.length;
  }

  get fill(): number | null {
    return this.#fill;
  }

  /** The size of all elements, without the headers and end marks of their listpacks. */
  get elementBytes(): number {
    return this.#elementBytes;
  }

  /** Sets list-max-listpack-size, without splitting or merging the existing nodes. */
  set fill(fill: number | null) {
    this.#fill = fill;
  }

  node(index: number): ListNode {
    return this.#nodes.at(index);
  }

  /** Appends a node with these elements, ignoring the size limit. */
  appendNode(elements: readonly string[]): void {
    this.#append(ListNode.of(elements));
  }

  appendPlainNode(element: string): void {
    this.#append(ListNode.plain(element));
  }

  #append(node: ListNode): void {
    this.#nodes.pushTail(node);
    this.#elementBytes += node.elementBytes;
    this.#size += node.count;
  }

  pushHead(element: string): void {
    if (this.#isLarge(element)) {
      this.#nodes.pushHead(ListNode.plain(element));
      this.#elementBytes += element.length;
      this.#size++;
      return;
    }
    const { length } = this.#nodes;
    if (length === 0 || !this.#hasRoom(this.#nodes.at(0), element)) this.#nodes.pushHead(new ListNode());
    this.#elementBytes += this.#nodes.at(0).pushHead(element);
    this.#size++;
  }

  pushTail(element: string): void {
    if (this.#isLarge(element)) {
      this.appendPlainNode(element);
      return;
    }
    const { length } = this.#nodes;
    if (length === 0 || !this.#hasRoom(this.#nodes.at(length - 1), element))
      this.#nodes.pushTail(new ListNode());
    this.#elementBytes += this.#nodes.at(this.#nodes.length - 1).pushTail(element);
    this.#size++;
  }

  /** The list must not be empty. */
  popHead(): string {
    const node = this.#nodes.at(0);
    const { bytes } = node;
    const element = node.popHead();
    this.#elementBytes -= bytes - node.bytes;
    if (node.count === 0) this.#nodes.popHead();
    this.#size--;
    return element;
  }

  /** The list must not be empty. */
  popTail(): string {
    const node = this.#nodes.at(this.#nodes.length - 1);
    const { bytes } = node;
    const element = node.popTail();
    this.#elementBytes -= bytes - node.bytes;
    if (node.count === 0) this.#nodes.popTail();
    this.#size--;
    return element;
  }

  /** @param index 0 .. size-1. */
  at(index: number): string {
    const { nodeIndex, offset } = this.#locate(index);
    return this.#nodes.at(nodeIndex).at(offset);
  }

  /** @param index 0 .. size-1. */
  set(index: number, element: string): void {
    const { nodeIndex, offset } = this.#locate(index);
    const node = this.#nodes.at(nodeIndex);
    if (node.isPlain !== this.#isLarge(element)) {
      this.#replace(nodeIndex, offset, element);
      return;
    }
    const { bytes } = node;
    node.set(offset, element);
    this.#elementBytes += node.bytes - bytes;
  }

  /**
   * Replaces an element when just one of the old and the new needs a plain node: inserts the new one after the old,
   * then removes the old (quicklistReplaceEntry of quicklist.c).
   */
  #replace(nodeIndex: number, offset: number, element: string): void {
    const node = this.#nodes.at(nodeIndex);
    this.#elementBytes += this.#insertAt(nodeIndex, offset, element, true);
    this.#elementBytes -= node.removeRange(offset, 1);
    if (node.count === 0) this.#nodes.removeRange(nodeIndex, 1);
    else if (this.#options.mergesAfterSet) this.#mergeAround(nodeIndex + 1);
  }

  /** Copies `count` elements from index `start`. The range must be inside the list. */
  slice(start: number, count: number): string[] {
    if (count === 0) return [];
    let { nodeIndex, offset } = this.#locate(start);
    const runs: string[][] = [];
    for (let left = count; left > 0; nodeIndex++) {
      const node = this.#nodes.at(nodeIndex);
      const taken = Math.min(left, node.count - offset);
      runs.push(node.slice(offset, taken));
      left -= taken;
      offset = 0;
    }
    return runs.length === 1 ? (runs[0] as string[]) : runs.flat();
  }

  /** Removes `count` elements from `start` on; nodes that are left are not merged. */
  removeRange(start: number, count: number): void {
    if (count === 0) return;
    let { nodeIndex, offset } = this.#locate(start);
    this.#size -= count;
    let left = count;
    if (offset > 0) {
      const node = this.#nodes.at(nodeIndex++);
      const removed = Math.min(left, node.count - offset);
      this.#elementBytes -= node.removeRange(offset, removed);
      left -= removed;
      offset = 0;
    }
    let whole = 0;
    while (left > 0 && left >= this.#nodes.at(nodeIndex + whole).count) {
      const node = this.#nodes.at(nodeIndex + whole);
      left -= node.count;
      this.#elementBytes -= node.elementBytes;
      whole++;
    }
    if (whole > 0) this.#nodes.removeRange(nodeIndex, whole);
    if (left > 0) this.#elementBytes -= this.#nodes.at(nodeIndex).removeRange(0, left);
  }

  /** Visits each element from the head or the tail, until `visit` returns false. */
  scan(fromTail: boolean, visit: (element: string) => boolean): void {
    const { length } = this.#nodes;
    for (let walked = 0; walked < length; walked++) {
      const node = this.#nodes.at(fromTail ? length - 1 - walked : walked);
      const { count } = node;
      for (let step = 0; step < count; step++) {
        if (!visit(node.at(fromTail ? count - 1 - step : step))) return;
      }
    }
  }

  /** Removes up to `limit` elements that are equal to this one. @returns how many. */
  remove(element: string, limit: number, fromTail: boolean): number {
    let removed = 0;
    let emptied = false;
    const { length } = this.#nodes;
    for (let walked = 0; walked < length && removed < limit; walked++) {
      const node = this.#nodes.at(fromTail ? length - 1 - walked : walked);
      const { bytes } = node;
      removed += node.remove(element, limit - removed, fromTail);
      this.#elementBytes -= bytes - node.bytes;
      emptied ||= node.count === 0;
    }
    this.#size -= removed;
    if (emptied) this.#dropEmptyNodes();
    return removed;
  }

  /** Inserts beside the first element equal to `pivot`. @returns false when there is none. */
  insertBeside(pivot: string, element: string, after: boolean): boolean {
    for (let nodeIndex = 0; nodeIndex < this.#nodes.length; nodeIndex++) {
      const offset = this.#nodes.at(nodeIndex).indexOf(pivot);
      if (offset < 0) continue;
      this.#elementBytes += this.#insertAt(nodeIndex, offset, element, after);
      this.#size++;
      return true;
    }
    return false;
  }

  copy(): QuickList {
    const { packedThreshold } = this;
    const copied = new QuickList({ ...this.#options, fill: this.#fill, packedThreshold });
    for (let index = 0; index < this.#nodes.length; index++) {
      copied.#nodes.pushTail(this.#nodes.at(index).copy());
    }
    copied.#size = this.#size;
    copied.#elementBytes = this.#elementBytes;
    return copied;
  }

  /** @returns the bytes that the element takes. */
  #insertAt(nodeIndex: number, offset: number, element: string, after: boolean): number {
    const nodes = this.#nodes;
    const node = nodes.at(nodeIndex);
    const isAtEdge = after ? offset === node.count - 1 : offset === 0;
    if (this.#isLarge(element)) {
      const place = after ? offset + 1 : offset;
      if (!isAtEdge) nodes.insert(nodeIndex + 1, node.splitAt(place));
      nodes.insert(isAtEdge && !after ? nodeIndex : nodeIndex + 1, ListNode.plain(element));
      return element.length;
    }
    this.#insertPacked(nodeIndex, offset, element, after);
    return listpackEntryBytes(element);
  }

  #insertPacked(nodeIndex: number, offset: number, element: string, after: boolean): void {
    const nodes = this.#nodes;
    const node = nodes.at(nodeIndex);
    if (this.#hasRoom(node, element)) {
      node.insert(after ? offset + 1 : offset, element);
      return;
    }
    const isAtEdge = after ? offset === node.count - 1 : offset === 0;
    if (!isAtEdge) {
      const behind = node.splitAt(after ? offset + 1 : offset);
      nodes.insert(nodeIndex + 1, behind);
      // The half without the pivot gets the element. Merging starts from the half with the pivot.
      if (after) behind.pushHead(element);
      else node.pushTail(element);
      this.#mergeAround(after ? nodeIndex : nodeIndex + 1);
      return;
    }
    const neighbour = nodeIndex + (after ? 1 : -1);
    if (neighbour < 0 || neighbour >= nodes.length || !this.#hasRoom(nodes.at(neighbour), element)) {
      nodes.insert(after ? nodeIndex + 1 : nodeIndex, ListNode.of([element]));
    } else if (after) {
      nodes.at(neighbour).pushHead(element);
    } else {
      nodes.at(neighbour).pushTail(element);
    }
  }

  /** After a split, tries to merge the two nodes before `center`, the two after it, then `center` with its neighbours. */
  #mergeAround(center: number): void {
    let at = center;
    if (this.#merge(at - 2)) at--;
    this.#merge(at + 1);
    if (this.#merge(at - 1)) at--;
    this.#merge(at);
  }

  /** Merges a node with the next one, if neither is plain and both fit into one node. */
  #merge(nodeIndex: number): boolean {
    if (nodeIndex < 0 || nodeIndex + 1 >= this.#nodes.length) return false;
    const node = this.#nodes.at(nodeIndex);
    const next = this.#nodes.at(nodeIndex + 1);
    if (node.isPlain || next.isPlain) return false;
    if (this.#fill !== null) {
      const bytes = node.bytes + next.bytes - this.#options.mergeSaving;
      if (exceedsNodeLimit(this.#fill, bytes, node.count + next.count)) return false;
    }
    node.append(next);
    this.#nodes.removeRange(nodeIndex + 1, 1);
    return true;
  }

  /** Whether the element needs a plain node. It never does in a list that is a single listpack. */
  #isLarge(element: string): boolean {
    if (this.#fill === null) return false;
    const { packedThreshold } = this;
    return packedThreshold === 0
      ? exceedsNodeLimit(this.#fill, element.length, 1)
      : element.length >= packedThreshold;
  }

  /** Whether the node has room for an element that is not large. */
  #hasRoom(node: ListNode, element: string): boolean {
    if (this.#fill === null) return true;
    if (node.isPlain) return false;
    return !exceedsNodeLimit(this.#fill, node.bytes + element.length + ENTRY_OVERHEAD, node.count + 1);
  }

  #locate(index: number): Position {
    const nodes = this.#nodes;
    if (index * 2 < this.#size) {
      let nodeIndex = 0;
      let offset = index;
      for (; offset >= nodes.at(nodeIndex).count; nodeIndex++) offset -= nodes.at(nodeIndex).count;
      return { nodeIndex, offset };
    }
    let nodeIndex = nodes.length - 1;
    let first = this.#size - nodes.at(nodeIndex).count;
    for (; first > index; nodeIndex--) first -= nodes.at(nodeIndex - 1).count;
    return { nodeIndex, offset: index - first };
  }

  #dropEmptyNodes(): void {
    const kept = this.#nodes.toArray().filter((node) => node.count > 0);
    this.#nodes.removeRange(0, this.#nodes.length);
    for (const node of kept) this.#nodes.pushTail(node);
  }
}
