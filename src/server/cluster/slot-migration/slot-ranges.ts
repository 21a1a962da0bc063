/** Helpers for the slot ranges of a migration, which keep their given order and are not merged. */

export type SlotRange = readonly [first: number, last: number];

export function hasSlot(ranges: readonly SlotRange[], slot: number): boolean {
  return ranges.some(([first, last]) => slot >= first && slot <= last);
}

/** The first range of `others` that overlaps the given one. */
export function overlappingRange(
  [first, last]: SlotRange,
  others: readonly SlotRange[],
): SlotRange | undefined {
  return others.find((other) => last >= other[0] && first <= other[1]);
}

/** Formats ranges as in `3300-3300 5000-5001`. */
export function formatSlotRanges(ranges: readonly SlotRange[]): string {
  return ranges.map(([first, last]) => `${first}-${last}`).join(' ');
}

export function* slotsInRanges(ranges: readonly SlotRange[]): Generator<number> {
  for (const [first, last] of ranges) for (let slot = first; slot <= last; slot++) yield slot;
}
