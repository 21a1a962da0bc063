/** HSCAN. https://redis.io/docs/latest/commands/hscan/ */
import type { ByteString } from '../../resp/byte-string.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { matchesPattern, parseCursor, parseScanOptions } from '../generic/scan-arguments.js';
import { scanOrder, scanPageSize } from '../hash-table-order.js';
import { oneKey } from '../key-specs.js';
import { isExpired } from './expired-fields.js';
import { hashForRead } from './hash-lookup.js';

/** Options are not checked if the key is missing. */
function runHscan(context: CommandContext, argv: readonly ByteString[]): Reply {
  const cursor = parseCursor(argv[2]!, context.node.version);
  if (cursor instanceof ErrorReply) return cursor;
  const hash = hashForRead(context, argv[1]!);
  if (hash === null) return ['0', []];
  if (hash instanceof ErrorReply) return hash;
  const options = parseScanOptions(argv, 3, 'hscan', context.node.version);
  if (options instanceof ErrorReply) return options;
  const step = hash.scan(cursor, scanPageSize(context, cursor, options.count), scanOrder(context));
  const found: ByteString[] = [];
  for (const field of step.fields) {
    if (!matchesPattern(options, field) || isExpired(context, hash, field)) continue;
    found.push(field);
    if (!options.namesOnly) found.push(hash.get(field)!);
  }
  return [String(step.cursor), found];
}

export const hscan = {
  name: 'hscan',
  summary: 'Lists the fields of a hash with their values with a cursor.',
  since: '2.8.0',
  group: 'hash',
  complexity:
    'O(1) for each call; O(N) for all calls until the cursor is 0 again, N being the number of fields.',
  arity: -3,
  flags: ['readonly'],
  aclCategories: ['hash'],
  keySpecs: [oneKey(1, 'RO', 'access')],
  tips: ['nondeterministic_output'],
  run: runHscan,
} as const satisfies Command;
