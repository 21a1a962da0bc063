/** Finds the hash that a hash command works on. */
import { type HashLimits, HashValue } from '../../keyspace/values/hash-value.js';
import type { StoredValue } from '../../keyspace/values/stored-value.js';
import type { ByteString } from '../../resp/byte-string.js';
import { WRONG_TYPE } from '../../resp/errors/index.js';
import { ErrorReply } from '../../resp/reply.js';
import type { CommandContext } from '../context.js';
import { hashLimitsOf } from '../value-limits.js';
import { deleteExpiredOnRead } from './expired-fields.js';

/** The hash, null where there is no key, or the error for a key of another type. */
export function hashForRead(context: CommandContext, key: ByteString): HashValue | null | ErrorReply {
  return asHash(context.db.lookupRead(key));
}

export function hashForWrite(context: CommandContext, key: ByteString): HashValue | null | ErrorReply {
  return asHash(context.db.lookupWrite(key));
}

/**
 * Returns the hash, creating it if needed, or WRONGTYPE.
 * @param readField a field that the command reads first, so Redis deletes it if it has expired.
 */
export function hashForInsert(
  context: CommandContext,
  key: ByteString,
  readField?: ByteString,
): HashValue | ErrorReply {
  const found = hashForWrite(context, key);
  if (found instanceof HashValue && readField !== undefined)
    deleteExpiredOnRead(context, key, found, [readField]);
  if (found instanceof ErrorReply || (found !== null && found.size > 0)) return found;
  const created = new HashValue();
  context.db.set(key, created);
  return created;
}

export function hashLimits(context: CommandContext): HashLimits {
  return hashLimitsOf(context.node.config, context.node.version);
}

function asHash(value: StoredValue | undefined): HashValue | null | ErrorReply {
  if (value === undefined) return null;
  return value instanceof HashValue ? value : WRONG_TYPE;
}
