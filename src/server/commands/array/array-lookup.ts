/** Finds the array that a command works on. */
import { ArrayValue } from '../../keyspace/values/array-value.js';
import type { StoredValue } from '../../keyspace/values/stored-value.js';
import type { ByteString } from '../../resp/byte-string.js';
import { WRONG_TYPE } from '../../resp/errors/index.js';
import type { ErrorReply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { oneKey } from '../key-specs.js';

export const ARRAY_READ_DEFAULTS = {
  since: { redis: '8.8.0' },
  group: 'array',
  flags: ['readonly'],
  aclCategories: ['array'],
  keySpecs: [oneKey(1, 'RO', 'access')],
} as const satisfies Partial<Command>;

export const ARRAY_WRITE_DEFAULTS = {
  ...ARRAY_READ_DEFAULTS,
  complexity: 'O(N), N being the number of elements written or deleted.',
  flags: ['write', 'denyoom', 'fast'],
  keySpecs: [oneKey(1, 'RW', 'update')],
} as const satisfies Partial<Command>;

/** The array, null if the key is missing, or the error for a key of another type. */
export function arrayForRead(context: CommandContext, key: ByteString): ArrayValue | null | ErrorReply {
  return asArray(context.db.lookupRead(key));
}

export function arrayForWrite(context: CommandContext, key: ByteString): ArrayValue | null | ErrorReply {
  return asArray(context.db.lookupWrite(key));
}

export function arrayForInsert(context: CommandContext, key: ByteString): ArrayValue | ErrorReply {
  const found = arrayForWrite(context, key);
  if (found !== null) return found;
  const created = new ArrayValue(context.node.config.values['array-slice-size']);
  context.db.set(key, created);
  return created;
}

/** Publishes the event, which is named after the command, and deletes an array that became empty. */
export function signalChange(
  context: CommandContext,
  key: ByteString,
  array: ArrayValue,
  changes: number,
): void {
  if (changes === 0) return;
  if (array.size === 0) context.db.delete(key);
  context.db.signalModified(key, changes);
  context.notify('a', context.command.fullName, key);
  if (array.size === 0) context.notify('g', 'del', key);
}

function asArray(value: StoredValue | undefined): ArrayValue | null | ErrorReply {
  if (value === undefined) return null;
  return value instanceof ArrayValue ? value : WRONG_TYPE;
}
