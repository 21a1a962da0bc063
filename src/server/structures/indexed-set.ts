/**
 * A set with access by index, so that picking a random member is O(1), like adding and deleting. Deleting changes the order.
 */
import { sdsAllocationSize } from './allocation-size.js';
import { HashTable } from './hash-table.js';

export class IndexedSet {
  readonly #members: string[] = [];
  readonly #numbers = new HashTable<number>();
  #allocatedBytes = 0;

  constructor(members: Iterable<string> = []) {
    for (const member of members) this.add(member);
  }

  get size(): number {
    return this.#members.length;
  }

  /** What Redis allocates for the members' strings. */
  get allocatedBytes(): number {
    return this.#allocatedBytes;
  }

  has(member: string): boolean {
    return this.#numbers.has(member);
  }

  /** @param number 0 .. size-1. */
  at(number: number): string {
    return this.#members[number] as string;
  }

  /** @returns false if the member already exists. */
  add(member: string): boolean {
    const number = this.#members.length;
    if (this.#numbers.has(member)) return false;
    this.#numbers.set(member, number);
    this.#members.push(member);
    this.#allocatedBytes += sdsAllocationSize(member.length);
    return true;
  }

  /** Moves the last member into the gap. @returns false if the member does not exist. */
  delete(member: string): boolean {
    const number = this.#numbers.get(member);
    if (number === undefined) return false;
    this.#numbers.delete(member);
    this.#allocatedBytes -= sdsAllocationSize(member.length);
    const last = this.#members.pop() as string;
    if (last !== member) {
      this.#members[number] = last;
      this.#numbers.set(last, number);
    }
    return true;
  }

  keys(): Iterable<string> {
    return this.#members;
  }

  /** Valid until the next change. */
  members(): readonly string[] {
    return this.#members;
  }
}
