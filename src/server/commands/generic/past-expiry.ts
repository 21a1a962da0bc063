/** Deletes a key when a command sets an expiry in the past (deleteExpiredKeyFromOverwriteAndPropagate in db.c). */
import { inValkey } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { Int64 } from '../../structures/int64.js';
import type { CommandContext } from '../context.js';

/**
 * Whether the expiry is now or in the past. Always false during an AOF replay or slot import, with import-mode, and on a
 * replica, which keeps the key until its master deletes it.
 */
export function isExpiryInPast(context: CommandContext, atMs: Int64): boolean {
  return atMs <= context.nowMs && !context.node.keyspace.host.isReplica();
}

/** Deletes an existing key. Redis publishes `del`, Valkey 8 and later `expired`. */
export function deleteAlreadyExpiredKey(context: CommandContext, key: ByteString): void {
  const { db, node } = context;
  db.delete(key);
  context.propagateAs([node.config.values['lazyfree-lazy-expire'] ? 'UNLINK' : 'DEL', key]);
  db.signalModified(key);
  if (inValkey(node.version)) {
    node.keyspace.expired++;
    context.notify('x', 'expired', key);
  } else {
    context.notify('g', 'del', key);
  }
}
