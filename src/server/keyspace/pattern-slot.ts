/** The hash slot of all keys that a pattern can match (patternHashSlot of cluster.c). */

import type { ByteString } from '../resp/byte-string.js';
import { slotOfKey } from './slot-of-key.js';

/** Null if matching keys may be in any slot. As in Redis, an escape counts as a wildcard. */
export function slotOfPattern(pattern: ByteString): number | null {
  const wildcard = pattern.search(/[*?[\\]/);
  const plain = wildcard < 0 ? pattern : pattern.slice(0, wildcard);
  // A complete hash tag before the first wildcard decides the slot.
  const opening = plain.indexOf('{');
  const closing = opening < 0 ? -1 : plain.indexOf('}', opening + 1);
  if (wildcard >= 0 && closing <= opening + 1) return null;
  return slotOfKey(plain);
}
