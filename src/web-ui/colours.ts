/** Each shard has a colour. Labels carry the same information. */
import type { UiNode } from '../kit/report/ui-state.js';
import { uiState } from './store.js';

/** Distinguishable with colour blindness too. */
const HUES = [255, 55, 155, 325, 95, 205, 15, 290];

const SENTINEL_HUE = 305;

/** The CSS hue of each shard. It stays the same when other shards come or go. */
const hues = new Map<string, number>();

export function hueOf(node: UiNode): number {
  if (node.role === 'sentinel') return SENTINEL_HUE;
  // Hues are given in the order of the nodes, so that a page that opens after a failover has the same ones.
  if (!hues.has(node.shard)) for (const { shard } of [...(uiState.peek()?.nodes ?? []), node]) giveHue(shard);
  return hues.get(node.shard) as number;
}

function giveHue(shard: string): void {
  if (hues.has(shard)) return;
  const { length } = HUES;
  hues.set(shard, ((HUES[hues.size % length] as number) + 13 * Math.floor(hues.size / length)) % 360);
}
