/** NX, XX, GT and LT of EXPIRE and its relatives, for keys and for fields of hashes (parseExtendedExpireArgumentsOrReply of expire.c). */
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { GT_WITH_LT, NX_WITH_OTHER_CONDITION, unsupportedOption } from '../../resp/errors/index.js';
import type { ErrorReply } from '../../resp/reply.js';
import type { Int64 } from '../../structures/int64.js';

export type ExpiryCondition = 'nx' | 'xx' | 'gt' | 'lt';

/** Parses the conditions in argv[start..end). */
export function parseExpiryConditions(
  argv: readonly ByteString[],
  start: number,
  end: number,
): ReadonlySet<ExpiryCondition> | ErrorReply {
  const conditions = new Set<ExpiryCondition>();
  for (let position = start; position < end; position++) {
    const option = toLowerAscii(asCString(argv[position]!));
    if (option !== 'nx' && option !== 'xx' && option !== 'gt' && option !== 'lt') {
      return unsupportedOption(argv[position]!);
    }
    conditions.add(option);
  }
  if (conditions.has('nx') && conditions.size > 1) return NX_WITH_OTHER_CONDITION;
  if (conditions.has('gt') && conditions.has('lt')) return GT_WITH_LT;
  return conditions;
}

/** @param currentMs null for no TTL, which counts as infinite. */
export function isConditionMet(
  conditions: ReadonlySet<ExpiryCondition>,
  atMs: Int64,
  currentMs: Int64 | null,
): boolean {
  if (conditions.has('nx') && currentMs !== null) return false;
  if (conditions.has('xx') && currentMs === null) return false;
  if (conditions.has('gt') && (currentMs === null || atMs <= currentMs)) return false;
  return !(conditions.has('lt') && currentMs !== null && atMs >= currentMs);
}
