/** Each shard has a colour. Labels carry the same information. */
import type { UiNode } from '../kit/report/ui-state.js';

/** Distinguishable with colour blindness too. */
const HUES = [255, 55, 155, 325, 95, 205, 15, 290];

const SENTINEL_HUE = 305;

/** CSS hues by the name of the master. They stay the same when nodes join or leave. */
const hues = new Map<string, number>();

export function hueOf(node: UiNode): number {
  if (node.role === 'sentinel') return SENTINEL_HUE;
  const owner = node.master ?? node.name;
  let hue = hues.get(owner);
  if (hue === undefined) {
    const { length } = HUES;
    hue = ((HUES[hues.size % length] as number) + 13 * Math.floor(hues.size / length)) % 360;
    hues.set(owner, hue);
  }
  return hue;
}
