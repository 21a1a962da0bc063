/** Each master has a colour of its own, and its replicas have it too; the port beside it says the same. */
import type { NodePicture } from '../report/picture.js';

/** Far from each other, also for people who see few colours. */
const HUES = [255, 55, 155, 325, 95, 205, 15, 290];

/** By the name of a master: CSS hues, kept while nodes come and go. */
const hues = new Map<string, number>();

export function hueOf(node: NodePicture): number {
  const owner = node.master ?? node.name;
  let hue = hues.get(owner);
  if (hue === undefined) {
    const { length } = HUES;
    hue = ((HUES[hues.size % length] as number) + 13 * Math.floor(hues.size / length)) % 360;
    hues.set(owner, hue);
  }
  return hue;
}
