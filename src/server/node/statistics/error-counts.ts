/**
 * Counts errors for INFO errorstats. Scripts can invent any number of error codes, so later releases limit
 * them.
 */
import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';

const MAX_CODES = 128;
/** At the limit, all codes are cleared and counting stops until CONFIG RESETSTAT. */
const givesUp = since({ redis: '7.4.0' });
const GIVEN_UP = 'ERRORSTATS_DISABLED';
/** At the limit, new error codes from scripts are counted under one name. */
const overflows = since({ valkey: '8.0.0' });
const OVERFLOW = 'ERRORSTATS_OVERFLOW';

export function countError(
  counts: Map<string, number>,
  version: RedisVersion,
  code: string,
  isOfScript: boolean,
): void {
  if (givesUp(version) && counts.has(GIVEN_UP)) return;
  let counted = code;
  if (counts.size >= MAX_CODES && !counts.has(code)) {
    if (givesUp(version)) {
      counts.clear();
      counted = GIVEN_UP;
    } else if (isOfScript && overflows(version)) counted = OVERFLOW;
  }
  counts.set(counted, (counts.get(counted) ?? 0) + 1);
}
