/** Slot ranges as text, in the form of CLUSTER NODES. */

type Range = readonly [first: number, last: number];

const MOST_SHOWN = 20;

export function slotRangeText([first, last]: Range): string {
  return first === last ? `${first}` : `${first}-${last}`;
}

/** Joins the texts of ranges for a message, and counts those after the first 20. */
export function abbreviateSlotRanges(texts: readonly string[]): string {
  const shown = texts.slice(0, MOST_SHOWN).join(' ');
  return texts.length > MOST_SHOWN ? `${shown} and ${texts.length - MOST_SHOWN} more` : shown;
}
