/** Notifications and replication for hash fields whose TTL changed or expired. */
import type { HashValue } from '../../keyspace/values/hash-value.js';
import { inValkey } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { CommandContext } from '../context.js';

/** Signals the change, publishes the events, and deletes an empty hash. */
export function afterFieldChange(
  context: CommandContext,
  key: ByteString,
  hash: HashValue,
  changed: readonly ByteString[],
  ...events: readonly string[]
): void {
  const isEmptied = hash.size === 0;
  if (isEmptied) context.db.delete(key);
  if (changed.length > 0) {
    context.db.signalModified(key, changed.length);
    for (const event of events) context.notify('h', event, key, changed);
  }
  if (isEmptied) context.notify('g', 'del', key);
}

/** Replicates HDEL instead of the command: Redis field by field, Valkey all at once. */
export function propagateFieldDeletions(
  context: CommandContext,
  key: ByteString,
  fields: readonly ByteString[],
): void {
  if (inValkey(context.node.version)) {
    context.propagateAs(['HDEL', key, ...fields]);
    return;
  }
  const [first, ...others] = fields;
  if (first === undefined) return;
  context.propagateAs(['HDEL', key, first]);
  for (const field of others) context.alsoPropagate(['HDEL', key, field]);
}
