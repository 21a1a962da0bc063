/** What cluster mode forbids in each release, apart from keys of several slots. The commands and clusterHazards() both ask here. */

import { slotOfPattern } from '../keyspace/pattern-slot.js';
import { slotOfKey } from '../keyspace/slot-of-key.js';
import type { RedisVersion } from '../releases/releases.js';
import { since } from '../releases/since.js';
import type { ByteString } from '../resp/byte-string.js';
import { asCString } from '../resp/byte-string.js';

export const hasDatabasesInCluster = since({ valkey: '9.0.0' });

/** SORT accepts patterns that stay in the slot of its key. */
export const sortKnowsSlots = since({ redis: '7.4.0', valkey: '8.0.0' });
const sortGetsElements = since({ redis: '7.4.0', valkey: '8.0.2' });

export function isSortPatternRefused(
  version: RedisVersion,
  key: ByteString,
  option: 'by' | 'get',
  pattern: ByteString,
): boolean {
  const namesKeys =
    option === 'by' ? asCString(pattern).includes('*') : pattern !== '#' || !sortGetsElements(version);
  return namesKeys && !(sortKnowsSlots(version) && slotOfPattern(pattern) === slotOfKey(key));
}
