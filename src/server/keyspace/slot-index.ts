/**
 * The keys of a database by hash slot, for CLUSTER COUNTKEYSINSLOT and GETKEYSINSLOT, slot migration and SCAN.
 * Slots are grouped in pages that are allocated on first use, so a small database needs no array of 16,384 entries.
 */
import { SLOT_COUNT } from '../../../fixtures/key-slot.js';
import type { ByteString } from '../resp/byte-string.js';
import { HashSet } from '../structures/hash-table.js';
import { DEFAULT_SCAN_ORDER, OpenScans, type ScanOrder } from '../structures/scan-index.js';
import { slotOfKey } from './slot-of-key.js';

const PAGE_BITS = 7;
const SLOTS_IN_PAGE = 1 << PAGE_BITS;
const PAGE_MASK = SLOTS_IN_PAGE - 1;
const PAGE_COUNT = SLOT_COUNT / SLOTS_IN_PAGE;

/** When SCAN goes slot by slot, its cursor is slot * 2^32 + position within the slot. */
const SLOT_STEP = 0x1_0000_0000;

/** Slots up to this size are sorted again for each SCAN step that ends in them. */
const CHEAP_TO_SORT = 256;

/** The position at which a scan continues. */
export interface SlotScanPosition {
  readonly slot: number;
  readonly position: number;
}

export interface SlotScan {
  readonly keys: ByteString[];
  /** Where the scan continues; null at the end. */
  readonly next: SlotScanPosition | null;
}

/** The order in which one node scans its keys. */
export interface KeyScanOrder extends ScanOrder {
  /** All keys are in one hash table. Otherwise the scan goes slot by slot. */
  readonly isOneTable?: boolean;
}

type SlotKeys = HashSet;

interface Page {
  readonly slots: (SlotKeys | undefined)[];
  size: number;
}

export class SlotIndex {
  readonly #pages = new Array<Page | undefined>(PAGE_COUNT).fill(undefined);
  /** The scans in progress in large slots, by slot. */
  #slotScans: Map<number, OpenScans> | null = null;

  constructor(keys: Iterable<ByteString>) {
    for (const key of keys) this.add(key);
  }

  /** The key must not be indexed yet. */
  add(key: ByteString): void {
    const slot = slotOfKey(key);
    let page = this.#pages[slot >> PAGE_BITS];
    if (page === undefined) {
      page = { slots: new Array<SlotKeys | undefined>(SLOTS_IN_PAGE).fill(undefined), size: 0 };
      this.#pages[slot >> PAGE_BITS] = page;
    }
    page.slots[slot & PAGE_MASK] ??= new HashSet();
    page.slots[slot & PAGE_MASK]?.add(key);
    page.size++;
    this.#slotScans?.get(slot)?.add(key);
  }

  delete(key: ByteString): void {
    const slot = slotOfKey(key);
    const page = this.#pages[slot >> PAGE_BITS];
    if (page === undefined || page.slots[slot & PAGE_MASK]?.delete(key) !== true) return;
    page.size--;
  }

  countInSlot(slot: number): number {
    return this.#keysOf(slot)?.size ?? 0;
  }

  /** Up to `count` keys of the slot, oldest first. */
  keysInSlot(slot: number, count: number): ByteString[] {
    const keys: ByteString[] = [];
    if (count <= 0) return keys;
    for (const key of this.#keysOf(slot) ?? []) {
      keys.push(key);
      if (keys.length >= count) break;
    }
    return keys;
  }

  /** One step of a SCAN that goes slot by slot: about `count` keys, and the next cursor (0 at the end). */
  scan(
    cursor: number,
    count: number,
    skipped: ReadonlySet<number>,
    order = DEFAULT_SCAN_ORDER,
  ): { readonly cursor: number; readonly keys: ByteString[] } {
    const from = { slot: Math.floor(cursor / SLOT_STEP), position: cursor % SLOT_STEP };
    const { keys, next } = this.scanSlots(from, SLOT_COUNT - 1, count, order, skipped);
    return { cursor: next === null ? 0 : next.slot * SLOT_STEP + next.position, keys };
  }

  scanSlots(
    from: SlotScanPosition,
    last: number,
    count: number,
    order = DEFAULT_SCAN_ORDER,
    skipped?: ReadonlySet<number>,
  ): SlotScan {
    const found: ByteString[] = [];
    let { position } = from;
    for (let slot = this.#occupiedFrom(from.slot); slot <= last; slot = this.#occupiedFrom(slot + 1)) {
      if (skipped?.has(slot)) continue;
      // The cursor's position applies only to its own slot, which may have become empty.
      if (slot !== from.slot) position = 0;
      if (found.length >= count) return { next: { slot, position }, keys: found };
      const keys = this.#keysOf(slot) as SlotKeys;
      // With DEFAULT_SCAN_ORDER, a slot that fits into this SCAN step is listed in insertion order.
      const needsSorting = order !== DEFAULT_SCAN_ORDER && keys.size > 1;
      if (position === 0 && keys.size <= count - found.length && !needsSorting) {
        for (const key of keys) found.push(key);
        continue;
      }
      const step = this.#scansOf(slot, keys).take(position, count - found.length, order);
      for (const key of step.members) found.push(key);
      if (step.next !== null) return { next: { slot, position: step.next }, keys: found };
      this.#slotScans?.delete(slot);
      position = 0;
    }
    return { next: null, keys: found };
  }

  #scansOf(slot: number, keys: SlotKeys): OpenScans {
    if (keys.size <= CHEAP_TO_SORT) return new OpenScans(keys);
    this.#slotScans ??= new Map();
    const scans = this.#slotScans.get(slot) ?? new OpenScans(keys);
    this.#slotScans.set(slot, scans);
    return scans;
  }

  #keysOf(slot: number): SlotKeys | undefined {
    return this.#pages[slot >> PAGE_BITS]?.slots[slot & PAGE_MASK];
  }

  /** The first slot from `slot` on that has a key; SLOT_COUNT if there is none. */
  #occupiedFrom(slot: number): number {
    while (slot < SLOT_COUNT) {
      const page = this.#pages[slot >> PAGE_BITS];
      if (page === undefined || page.size === 0) {
        slot = ((slot >> PAGE_BITS) + 1) << PAGE_BITS;
        continue;
      }
      const keys = page.slots[slot & PAGE_MASK];
      if (keys !== undefined && keys.size > 0) return slot;
      slot++;
    }
    return SLOT_COUNT;
  }
}
