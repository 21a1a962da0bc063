/** Decides which reads from a replica can miss the write that a `stale-read` fault delays. */
import type { PlannedFault } from './schedule.js';
import { sharesKey, type TracedCommand } from './trace.js';
import { sharesUndeclaredKey } from './undeclared-keys.js';

/** The number of the command's node: 2 for the label `node 2`. */
export function nodeNumberOf({ node }: TracedCommand): number {
  return Number(node.split(' ')[1]);
}

export function canMissWrite(
  read: TracedCommand,
  write: TracedCommand,
  { stage, replica }: Pick<PlannedFault, 'stage' | 'replica'>,
): boolean {
  if (!read.isOnReplica) return false;
  if (replica === undefined) return (stage === 'unnamed' ? sharesUndeclaredKey : sharesKey)(write, read);
  return nodeNumberOf(read) === replica && (sharesKey(write, read) || sharesUndeclaredKey(write, read));
}
