/** The commands that replace a key with an entry's value. */
import type { WritableEntry } from '../../../../api/data/entry.js';
import type { CommandArgument } from '../../../../api/types/nodes.js';
import type { CommandArgv } from './key-router.js';

/** A large collection is sent in several commands. The number is even, so that no pair is split. */
const ARGUMENTS_PER_COMMAND = 10_000;

/** Several commands must run as a transaction, so that no client sees the key missing or incomplete. */
export function writeCommandsOf(entry: WritableEntry, ttlMs: number | null): CommandArgv[] {
  const { key } = entry;
  if (entry.type === 'string') return [['SET', key, entry.value, ...(ttlMs === null ? [] : ['PX', ttlMs])]];
  return [['DEL', key], ...creationOf(entry), ...(ttlMs === null ? [] : [['PEXPIRE', key, ttlMs]])];
}

function creationOf({ key, type, value }: Exclude<WritableEntry, { type: 'string' }>): CommandArgv[] {
  const inParts = (name: string, items: readonly CommandArgument[]): CommandArgv[] =>
    Array.from({ length: Math.ceil(items.length / ARGUMENTS_PER_COMMAND) }, (_, part) => [
      name,
      key,
      ...items.slice(part * ARGUMENTS_PER_COMMAND, (part + 1) * ARGUMENTS_PER_COMMAND),
    ]);
  switch (type) {
    case 'hash':
      return inParts('HSET', value.flat());
    case 'list':
      return inParts('RPUSH', value);
    case 'set':
      return inParts('SADD', value);
    case 'zset':
      return inParts(
        'ZADD',
        value.flatMap(([member, score]) => [String(score).replace('Infinity', 'inf'), member]),
      );
    case 'stream':
      if (value.length > 0) return value.map(({ id = '*', fields }) => ['XADD', key, id, ...fields.flat()]);
      // Only XGROUP creates an empty stream without using up an id.
      return [
        ['XGROUP', 'CREATE', key, 'setData', '0', 'MKSTREAM'],
        ['XGROUP', 'DESTROY', key, 'setData'],
      ];
    default:
      return [['JSON.SET', key, '$', value]];
  }
}
