/** The limits of cluster mode on databases and SORT patterns, by release. Used by the commands and clusterHazards(). */

import { slotOfPattern } from '../keyspace/pattern-slot.js';
import { slotOfKey } from '../keyspace/slot-of-key.js';
import type { RedisVersion } from '../releases/releases.js';
import { since } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import { asCString } from '../resp/byte-string.js';

export const hasDatabasesInCluster = since({ valkey: '9.0.0' });

/** Since Redis 7.4 and Valkey 8, SORT in a cluster accepts BY and GET patterns whose keys are in the slot of the sorted key. */
export const allowsSameSlotSortPatterns = since({ redis: '7.4.0', valkey: '8.0.0' });
const sortGetsElements = since({ redis: '7.4.0', valkey: '8.0.2' });

export function isSortPatternRefused(
  version: RedisVersion,
  key: ByteString,
  option: 'by' | 'get',
  pattern: ByteString,
): boolean {
  const namesKeys =
    option === 'by' ? asCString(pattern).includes('*') : pattern !== '#' || !sortGetsElements(version);
  return namesKeys && !(allowsSameSlotSortPatterns(version) && slotOfPattern(pattern) === slotOfKey(key));
}
