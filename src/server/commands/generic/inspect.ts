/** EXISTS, TYPE, TOUCH and RANDOMKEY. https://redis.io/docs/latest/commands/exists/ */

import { typeNameOf } from '../../keyspace/values/stored-value.js';
import { until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { type Reply, SimpleString } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { allKeys, oneKey } from '../key-specs.js';

const NONE = new SimpleString('none');

/** A key that is named twice counts twice. */
function runExists(context: CommandContext, argv: readonly ByteString[]): Reply {
  let count = 0;
  for (let position = 1; position < argv.length; position++) {
    if (context.db.lookupRead(argv[position]!, 'inspect') !== undefined) count++;
  }
  return count;
}

function runTouch(context: CommandContext, argv: readonly ByteString[]): Reply {
  let count = 0;
  for (let position = 1; position < argv.length; position++) {
    const key = argv[position]!;
    if (context.db.lookupRead(key) === undefined) continue;
    // TOUCH updates the access time even under CLIENT NO-TOUCH.
    context.db.touch(key);
    count++;
  }
  return count;
}

function runType(context: CommandContext, argv: readonly ByteString[]): Reply {
  const value = context.db.lookupRead(argv[1]!, 'inspect');
  return value === undefined ? NONE : new SimpleString(typeNameOf(value));
}

export const exists = {
  name: 'exists',
  summary: 'Counts how many of the keys exist.',
  since: '1.0.0',
  group: 'generic',
  complexity: 'O(N), N being the number of keys.',
  arity: -2,
  flags: ['readonly', 'fast'],
  aclCategories: ['keyspace'],
  keySpecs: [allKeys(1, 'RO')],
  tips: ['request_policy:multi_shard', 'response_policy:agg_sum'],
  history: [['3.0.3', 'Accepts more than one key.']],
  run: runExists,
} as const satisfies Command;

export const touch = {
  name: 'touch',
  summary: 'Updates the access time of keys and counts those that exist.',
  since: '3.2.1',
  group: 'generic',
  complexity: 'O(N), N being the number of keys.',
  arity: -2,
  flags: ['readonly', 'fast'],
  aclCategories: ['keyspace'],
  keySpecs: [allKeys(1, 'RO')],
  tips: ['request_policy:multi_shard', 'response_policy:agg_sum'],
  run: runTouch,
} as const satisfies Command;

export const type = {
  name: 'type',
  summary: 'Returns the data type of a key.',
  since: '1.0.0',
  group: 'generic',
  complexity: 'O(1)',
  arity: 2,
  flags: ['readonly', 'fast'],
  aclCategories: ['keyspace'],
  keySpecs: [oneKey(1, 'RO')],
  run: runType,
} as const satisfies Command;

export const randomkey = {
  name: 'randomkey',
  summary: 'Returns a random key.',
  since: '1.0.0',
  group: 'generic',
  complexity: 'O(1)',
  arity: 1,
  flags: ['readonly'],
  aclCategories: ['keyspace'],
  tips: ['request_policy:all_shards', 'response_policy:special', 'nondeterministic_output'],
  variants: [[until('7.2'), { tips: ['request_policy:all_shards', 'nondeterministic_output'] }]],
  run({ db, node }) {
    node.cluster?.hideForeignKeys();
    return db.randomKey();
  },
} as const satisfies Command;
