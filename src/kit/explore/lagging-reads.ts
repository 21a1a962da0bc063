/** Decides which reads from a replica can miss the write that a `stale-read` fault delays. */
import type { PlannedFault } from './schedule.js';
import { type Exchange, sharesKey } from './trace.js';
import { sharesUnnamedKey } from './unnamed-keys.js';

/** The number of the command's node: 2 for the label `node 2`. */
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
