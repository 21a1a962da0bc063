/** Which reads can miss the write of a `stale-read`. */
import type { PlannedFault } from './schedule.js';
import { type Exchange, sharesKey } from './trace.js';
import { sharesUnnamedKey } from './unnamed-keys.js';

/** The number in the label of its node. */
export function nodeNumberOf({ node }: Exchange): number {
  return Number(node.split(' ')[1]);
}

export function canMiss(
  read: Exchange,
  write: Exchange,
  { stage, replica }: Pick<PlannedFault, 'stage' | 'replica'>,
): boolean {
  if (!read.isOnReplica) return false;
  if (replica === undefined) return (stage === 'unnamed' ? sharesUnnamedKey : sharesKey)(write, read);
  return nodeNumberOf(read) === replica && (sharesKey(write, read) || sharesUnnamedKey(write, read));
}
