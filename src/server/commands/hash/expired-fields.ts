/**
 * Handles expired hash fields. They stay in their hash until the expiry cycle runs, and HLEN counts them, but reads skip
 * them. A Redis master also deletes one that a read such as HGET names; Valkey only replaces one that a command sets.
 */
import type { HashValue } from '../../keyspace/values/hash-value.js';
import { inRedis, inValkey, since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import type { CommandContext } from '../context.js';

/** Since Redis 8.8, a read such as HGET that expires the last field publishes only `del`. */
const publishesOnlyDel = since({ redis: '8.8.0' });

/** Whether any field has expired. Always false for commands from a master, which ignore expiry. */
export function hasExpiredFields({ db, nowMs }: CommandContext, hash: HashValue): boolean {
  const atMs = hash.nextExpiryAtMs;
  return atMs !== null && atMs <= nowMs && !db.obeysMaster();
}

export function isExpired(context: CommandContext, hash: HashValue, field: ByteString): boolean {
  return hash.isExpired(field, context.nowMs) && !context.db.obeysMaster();
}

/** The field's value; null if it is missing or expired. */
export function liveValue(
  context: CommandContext,
  hash: HashValue | null,
  field: ByteString,
): ByteString | null {
  return hash === null || isExpired(context, hash, field) ? null : (hash.get(field) ?? null);
}

/** The hash without its expired fields, for reading only. */
export function liveFields(context: CommandContext, hash: HashValue): HashValue {
  return hasExpiredFields(context, hash) ? hash.withoutExpired(context.nowMs) : hash;
}

/** Whether HDEL and HEXPIRE find the field: in Redis they do not check its TTL. */
export function isFieldChangeable(context: CommandContext, hash: HashValue, field: ByteString): boolean {
  return hash.has(field) && !(inValkey(context.node.version) && isExpired(context, hash, field));
}

/** Whether the hash has expired fields that a read may delete. */
export function mayDeleteExpiredFields(context: CommandContext, hash: HashValue): boolean {
  const { version, keyspace } = context.node;
  return (
    hasExpiredFields(context, hash) &&
    inRedis(version) &&
    !keyspace.host.isReplica() &&
    !keyspace.host.expiryPaused()
  );
}

/** Deletes the expired ones among `fields`, if mayDeleteExpiredFields() allows it. The caller deletes an emptied hash. */
export function deleteExpiredFields(
  context: CommandContext,
  key: ByteString,
  hash: HashValue,
  fields: readonly ByteString[],
  notifiesOfLast = true,
): void {
  if (!mayDeleteExpiredFields(context, hash)) return;
  const expired = takeExpired(context, hash, fields);
  if (expired.length === 0) return;
  for (const field of expired)
    context.node.keyspace.host.propagateFieldDeletion(context.db.index, key, [field]);
  context.db.signalModified(key, 0, true);
  if (hash.size > 0 || notifiesOfLast) context.notify('h', 'hexpired', key, expired);
}

/** Like deleteExpiredFields(), but also deletes the key if the hash becomes empty. */
export function deleteExpiredOnRead(
  context: CommandContext,
  key: ByteString,
  hash: HashValue,
  fields: readonly ByteString[],
): void {
  if (!mayDeleteExpiredFields(context, hash)) return;
  const onlyDel = publishesOnlyDel(context.node.version);
  const isSilent = !onlyDel && context.command.fullName === 'hmget';
  deleteExpiredFields(context, key, hash, fields, !onlyDel && !isSilent);
  if (hash.size > 0) return;
  context.db.delete(key);
  if (!isSilent) context.notify('g', 'del', key);
}

/** In Valkey, drops the expired fields that a command is about to set. @returns their names. */
export function dropExpiredBeforeSet(
  context: CommandContext,
  key: ByteString,
  hash: HashValue,
  fields: readonly ByteString[],
): readonly ByteString[] {
  const expired = inValkey(context.node.version) ? takeExpired(context, hash, fields) : [];
  if (expired.length > 0) context.notify('h', 'hexpired', key);
  return expired;
}

function takeExpired(context: CommandContext, hash: HashValue, fields: readonly ByteString[]): ByteString[] {
  const expired = fields.filter((field) => isExpired(context, hash, field) && hash.delete(field));
  context.node.keyspace.expiredFields += expired.length;
  return expired;
}
