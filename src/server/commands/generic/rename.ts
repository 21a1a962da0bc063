/** RENAME and RENAMENX. https://redis.io/docs/latest/commands/rename/ */

import { isModuleValue, typeOfValue } from '../../keyspace/values/stored-value.js';
import type { ByteString } from '../../resp/byte-string.js';
import { NO_SUCH_KEY } from '../../resp/errors/index.js';
import { OK, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { oneKey } from '../key-specs.js';
import { notifyReplaced } from './replaced-key.js';

/** @param replaces false for RENAMENX, which keeps an existing destination. */
function renameKey(context: CommandContext, argv: readonly ByteString[], replaces: boolean): Reply {
  const { db } = context;
  const from = argv[1]!;
  const to = argv[2]!;
  const value = db.lookupWrite(from);
  if (value === undefined) return NO_SUCH_KEY;
  if (from === to) return replaces ? OK : 0;
  const expiresAtMs = db.exactExpiry(from);
  const replaced = db.lookupWrite(to);
  if (replaced !== undefined) {
    if (!replaces) return 0;
    db.delete(to);
  }
  db.set(to, value);
  if (expiresAtMs !== null) db.setExpiry(to, expiresAtMs);
  db.delete(from);
  if (isModuleValue(value)) value.onRenamed?.(from, to, (key) => db.peekStored(key));
  db.signalRenamed(from, to);
  context.notify('g', 'rename_from', from);
  context.notify('g', 'rename_to', to);
  if (replaced !== undefined)
    notifyReplaced(context, to, db.index, typeOfValue(replaced) !== typeOfValue(value));
  return replaces ? OK : 1;
}

export const rename = {
  name: 'rename',
  summary: 'Renames a key, overwriting the destination.',
  since: '1.0.0',
  group: 'generic',
  complexity: 'O(1)',
  arity: 3,
  flags: ['write'],
  aclCategories: ['keyspace'],
  keySpecs: [oneKey(1, 'RW', 'access', 'delete'), oneKey(2, 'OW', 'update')],
  run: (context, argv) => renameKey(context, argv, true),
} as const satisfies Command;

export const renamenx = {
  name: 'renamenx',
  summary: 'Gives a key another name unless a key has that name already.',
  since: '1.0.0',
  group: 'generic',
  complexity: 'O(1)',
  arity: 3,
  flags: ['write', 'fast'],
  aclCategories: ['keyspace'],
  keySpecs: [oneKey(1, 'RW', 'access', 'delete'), oneKey(2, 'OW', 'insert')],
  history: [['3.2.0', 'Equal names are no longer an error.']],
  run: (context, argv) => renameKey(context, argv, false),
} as const satisfies Command;
