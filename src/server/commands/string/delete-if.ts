/** Conditional deletes (DELEX in Redis, DELIFEQ in Valkey), and DIGEST. https://redis.io/docs/latest/commands/delex/ */
import { isStringValue } from '../../keyspace/values/stored-value.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { DELEX_CONDITION, DELEX_NEEDS_STRING, wrongArity } from '../../resp/errors/index.js';
import { LongBytes } from '../../resp/long-bytes.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { oneKey } from '../key-specs.js';
import { digestOfString, meetsValueCondition, type ValueConditionKind } from './comparison.js';
import { runGet } from './get.js';

const KINDS: ReadonlySet<string> = new Set<ValueConditionKind>(['ifeq', 'ifne', 'ifdeq', 'ifdne']);

function runDelex(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[1]!;
  if (argv.length === 2) {
    if (context.db.lookupWrite(key) === undefined) return 0;
    deleteKey(context, key);
    return 1;
  }
  if (argv.length !== 4) return wrongArity(context.command.fullName);
  const value = context.db.lookupRead(key);
  if (value === undefined) return 0;
  if (!isStringValue(value)) return DELEX_NEEDS_STRING;
  const kind = toLowerAscii(asCString(argv[2]!));
  if (!KINDS.has(kind)) return DELEX_CONDITION;
  return deleteIf(
    context,
    key,
    meetsValueCondition({ kind: kind as ValueConditionKind, with: argv[3]! }, value),
  );
}

function runDelifeq(context: CommandContext, argv: readonly ByteString[]): Reply {
  const value = context.db.lookupWrite(argv[1]!);
  if (value === undefined) return 0;
  return deleteIf(context, argv[1]!, meetsValueCondition({ kind: 'ifeq', with: argv[2]! }, value));
}

function deleteIf(context: CommandContext, key: ByteString, isHeld: boolean | ErrorReply): Reply {
  if (isHeld instanceof ErrorReply) return isHeld;
  if (!isHeld) return 0;
  deleteKey(context, key);
  context.propagateAs(['DEL', key]);
  return 1;
}

function deleteKey(context: CommandContext, key: ByteString): void {
  context.db.delete(key);
  context.db.signalModified(key);
  context.notify('g', 'del', key);
}

function runDigest(context: CommandContext, argv: readonly ByteString[]): Reply {
  const value = runGet(context, argv);
  return typeof value === 'string' || value instanceof LongBytes ? digestOfString(value) : value;
}

export const delex = {
  name: 'delex',
  summary: 'Deletes a key, if its string or the digest of that is as expected.',
  since: { redis: '8.4.0' },
  group: 'string',
  complexity: 'O(1) with IFEQ and IFNE, O(N) with IFDEQ and IFDNE, N being the length of the string.',
  arity: -2,
  flags: ['write', 'fast'],
  aclCategories: ['string'],
  keySpecs: [oneKey(1, 'RW', 'delete', 'variable_flags')],
  run: runDelex,
} as const satisfies Command;

export const delifeq = {
  name: 'delifeq',
  summary: 'Deletes a key if its string is as expected.',
  since: { valkey: '9.0.0' },
  group: 'string',
  complexity: 'O(1)',
  arity: 3,
  flags: ['write', 'fast'],
  aclCategories: ['string'],
  keySpecs: [oneKey(1, 'RM', 'delete')],
  run: runDelifeq,
} as const satisfies Command;

export const digest = {
  name: 'digest',
  summary: 'Returns the XXH3 digest of a string, in hexadecimal.',
  since: { redis: '8.4.0' },
  group: 'string',
  complexity: 'O(N), N being the length of the string.',
  arity: 2,
  flags: ['readonly', 'fast'],
  aclCategories: ['string'],
  keySpecs: [oneKey(1, 'RO', 'access')],
  run: runDigest,
} as const satisfies Command;
