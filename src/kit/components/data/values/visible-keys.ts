/** Tells which keys of a built-in node its clients can see, without expiring or touching any. */
import type { Database } from '../../../../server/keyspace/database.js';
import { fieldExpiryOf } from '../../../../server/keyspace/packed-value.js';
import type { HashValue } from '../../../../server/keyspace/values/hash-value.js';
import type { StoredValue } from '../../../../server/keyspace/values/stored-value.js';
import type { Node } from '../../../../server/node/node.js';
import type { ByteString } from '../../../../server/resp/byte-string.js';
import { globMatches } from '../../../../server/structures/glob.js';

/** Whether a stored key matches the pattern or equals it, is not hidden, and has not expired. */
export function isKeyVisible(node: Node, database: Database, name: ByteString, pattern = '*'): boolean {
  if (pattern !== '*' && pattern !== name && !globMatches(pattern, name)) return false;
  if (database.isExpired(name) || node.keyspace.hidden.hides(name)) return false;
  const packed = database.peekPacked(name);
  const fieldExpiryAtMs =
    packed === null ? fieldExpiryOf(database.peekStored(name) as StoredValue) : packed.fieldExpiryAtMs;
  if (fieldExpiryAtMs === null) return true;
  const nowMs = node.clock.nowMs();
  if (fieldExpiryAtMs > nowMs) return true;
  const hash = storedValueOf(database, name) as HashValue;
  return [...hash.fields()].some((field) => !hash.isExpired(field, nowMs));
}

/** A restored value stays packed, so that the next rollback can still reuse it. */
export function storedValueOf(database: Database, name: ByteString): StoredValue {
  return database.peekPacked(name)?.unpack() ?? (database.peekStored(name) as StoredValue);
}
