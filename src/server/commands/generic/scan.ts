/** KEYS and SCAN. https://redis.io/docs/latest/commands/scan/ */

import { typeNameOf } from '../../keyspace/values/stored-value.js';
import { inValkey, perRelease, until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import { globMatches } from '../../structures/glob.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { inHashTableOrder, keyScanOrder, scanPageSize } from '../hash-table-order.js';
import { matchesPattern, parseCursor, parseScanOptions, type ScanOptions } from './scan-arguments.js';

const howToLook = perRelease<'inspect' | 'inspect-quietly'>('inspect-quietly', [until('7.2'), 'inspect']);

/** KEYS does not delete the expired keys that it skips. */
function runKeys(context: CommandContext, argv: readonly ByteString[]): Reply {
  const pattern = argv[1]!;
  const found: ByteString[] = [];
  context.node.cluster?.hideForeignKeys();
  for (const key of context.db.keys()) {
    if (context.node.keyspace.hidden.hides(key)) continue;
    if (
      (pattern === '*' || globMatches(pattern, key)) &&
      (context.db.obeysMaster() || !context.db.isExpired(key))
    )
      found.push(key);
  }
  return inHashTableOrder(context, found);
}

function runScan(context: CommandContext, argv: readonly ByteString[]): Reply {
  const cursor = parseCursor(argv[1]!, context.node.version);
  if (cursor instanceof ErrorReply) return cursor;
  const options = parseScanOptions(argv, 2, 'scan', context.node.version);
  if (options instanceof ErrorReply) return options;
  context.node.cluster?.hideForeignKeys();
  const step = context.db.scan(cursor, scanPageSize(context, cursor, options.count), keyScanOrder(context));
  return [String(step.cursor), keysThatMatch(context, step.keys, options)];
}

/** The unexpired keys that pass MATCH and TYPE. */
export function keysThatMatch(
  context: CommandContext,
  candidates: readonly ByteString[],
  options: ScanOptions,
): ByteString[] {
  return candidates.filter((key) => {
    if (!matchesPattern(options, key)) return false;
    return options.type === null ? !context.db.expireIfNeeded(key) : isOfType(context, key, options.type);
  });
}

function isOfType(context: CommandContext, key: ByteString, type: ByteString): boolean {
  // Valkey 8 and later compare the type before the TTL, so an expired key of another type stays. They count no hit or miss.
  if (inValkey(context.node.version)) {
    const stored = context.db.peekStored(key);
    return stored !== undefined && typeNameOf(stored) === type && !context.db.expireIfNeeded(key);
  }
  const value = context.db.lookupRead(key, howToLook(context.node.version));
  return value !== undefined && typeNameOf(value).toLowerCase() === type;
}

export const keys = {
  name: 'keys',
  summary: 'Lists every key that matches a pattern.',
  since: '1.0.0',
  group: 'generic',
  complexity: 'O(N), N being the number of keys in the database, names and pattern being of limited length.',
  arity: 2,
  flags: ['readonly'],
  aclCategories: ['keyspace', 'dangerous'],
  tips: ['request_policy:all_shards', 'nondeterministic_output_order'],
  run: runKeys,
} as const satisfies Command;

export const scan = {
  name: 'scan',
  summary: 'Lists the keys of the database with a cursor.',
  since: '2.8.0',
  group: 'generic',
  complexity:
    'O(1) for each call; O(N) for all calls until the cursor is 0 again, N being the number of keys.',
  arity: -2,
  flags: ['readonly'],
  aclCategories: ['keyspace'],
  tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'],
  history: [['6.0.0', 'Added `TYPE`.']],
  variants: [[until('7.2'), { tips: ['nondeterministic_output', 'request_policy:special'] }]],
  run: runScan,
} as const satisfies Command;
