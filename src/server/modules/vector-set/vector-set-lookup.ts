/** Finds the vector set that a command works on. */

import type { Command } from '../../commands/command.js';
import type { CommandContext } from '../../commands/context.js';
import { oneKey } from '../../commands/key-specs.js';
import type { StoredValue } from '../../keyspace/values/stored-value.js';
import type { ByteString } from '../../resp/byte-string.js';
import { WRONG_TYPE } from '../../resp/errors/index.js';
import type { ErrorReply } from '../../resp/reply.js';
import { VectorSetValue } from './vector-set-value.js';

/** The set, null where there is no key, or the error for a key of another type. */
export function vectorSetForRead(
  context: CommandContext,
  key: ByteString,
): VectorSetValue | null | ErrorReply {
  return asVectorSet(context.db.lookupRead(key));
}

export function vectorSetForWrite(
  context: CommandContext,
  key: ByteString,
): VectorSetValue | null | ErrorReply {
  const value = context.db.lookupWrite(key);
  // A key that a module opens for writing counts as modified for WATCH, even if the command fails.
  context.db.signalModified(key, 0);
  return asVectorSet(value);
}

function asVectorSet(value: StoredValue | undefined): VectorSetValue | null | ErrorReply {
  if (value === undefined) return null;
  return value instanceof VectorSetValue ? value : WRONG_TYPE;
}

/** The default properties of the vector set commands, which belong to a built-in module. */
export const VECTOR_SET_COMMAND = {
  since: { redis: '8.0.0' },
  group: 'module',
  keySpecs: [oneKey(1, 'RW', 'access', 'update')],
} as const satisfies Partial<Command>;
