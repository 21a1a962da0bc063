/**
 * Conditions on a string's current value (IFEQ, IFNE) or its digest (IFDEQ, IFDNE). https://redis.io/docs/latest/commands/delex/
 */
import type { StoredValue } from '../../keyspace/values/stored-value.js';
import { isStringValue } from '../../keyspace/values/stored-value.js';
import { bulkOfValue } from '../../keyspace/values/string-value.js';
import { type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { DIGEST_LENGTH, WRONG_TYPE } from '../../resp/errors/index.js';
import { type Bulk, bulkToBytes } from '../../resp/long-bytes.js';
import type { ErrorReply } from '../../resp/reply.js';
import { xxh3 } from '../../structures/xxh3.js';

export type ValueConditionKind = 'ifeq' | 'ifne' | 'ifdeq' | 'ifdne';

export interface ValueCondition {
  readonly kind: ValueConditionKind;
  readonly with: ByteString;
}

const DIGEST_CHARS = 16;

/** The string's XXH3 hash in hex, as DIGEST returns it. */
export function digestOfString(text: Bulk): ByteString {
  return xxh3(bulkToBytes(text)).toString(16).padStart(DIGEST_CHARS, '0');
}

/** For a missing key, IFNE and IFDNE always hold, and the others never do. */
export function meetsValueCondition(
  comparison: ValueCondition,
  value: StoredValue | undefined,
): boolean | ErrorReply {
  const { kind, with: expected } = comparison;
  const isNegative = kind === 'ifne' || kind === 'ifdne';
  if (value === undefined) return isNegative;
  if (!isStringValue(value)) return WRONG_TYPE;
  const text = bulkOfValue(value);
  if (kind === 'ifeq' || kind === 'ifne') return (text === expected) !== isNegative;
  if (expected.length !== DIGEST_CHARS) return DIGEST_LENGTH;
  return (digestOfString(text) === toLowerAscii(expected)) !== isNegative;
}
