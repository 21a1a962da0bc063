/** BITOP: combines strings bit by bit into another one. https://redis.io/docs/latest/commands/bitop/ */

import { ownValue } from '../../../base/own-values.js';
import { RawString } from '../../keyspace/values/raw-string.js';
import { isSince, type Since } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { BITOP_NOT_NEEDS_ONE_KEY, bitopNeedsTwoKeys, SYNTAX_ERROR } from '../../resp/errors/index.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import { type BitOperation, combineBits } from '../../structures/bitmap.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { oneKey } from '../key-specs.js';
import { bytesOfString, stringForRead } from './bitmap-lookup.js';

const NOTHING = new Uint8Array();

interface Operation {
  readonly since?: Since;
  readonly keys?: 'one' | 'two or more';
  combine(sources: readonly Uint8Array[], length: number): Uint8Array;
}

const either: BitOperation = (first, second) => first | second;
const both: BitOperation = (first, second) => first & second;
const onlyFirst: BitOperation = (first, second) => first & ~second;

/** An operation applied to all strings in turn. */
const inTurn = (operation: BitOperation): Operation => ({
  combine: (sources, length) => fold(sources, length, operation),
});

/** An operation between the first string and the OR of the others. */
const withOthers = (operation: BitOperation): Operation => ({
  since: { redis: '8.2.0' },
  keys: 'two or more',
  combine([first = NOTHING, ...others], length) {
    return fold([first, fold(others, length, either)], length, operation);
  },
});

const OPERATIONS: Readonly<Record<string, Operation>> = {
  and: inTurn(both),
  or: inTurn(either),
  xor: inTurn((first, second) => first ^ second),
  not: {
    keys: 'one',
    combine: ([source = NOTHING], length) => fold([source, NOTHING], length, (first) => ~first),
  },
  diff: withOthers(onlyFirst),
  diff1: withOthers((first, others) => others & ~first),
  andor: withOthers(both),
  one: { since: { redis: '8.2.0' }, combine: onlyOnce },
};

function runBitop(context: CommandContext, argv: readonly ByteString[]): Reply {
  const name = toLowerAscii(asCString(argv[1]!));
  const operation = ownValue(OPERATIONS, name);
  if (operation === undefined || !isSince(context.node.version, operation.since ?? '2.6.0'))
    return SYNTAX_ERROR;
  if (operation.keys === 'one' && argv.length !== 4) return BITOP_NOT_NEEDS_ONE_KEY;
  if (operation.keys === 'two or more' && argv.length < 5) return bitopNeedsTwoKeys(name);
  const sources: Uint8Array[] = [];
  for (const key of argv.slice(3)) {
    const value = stringForRead(context, key);
    if (value instanceof ErrorReply) return value;
    sources.push(value === null ? NOTHING : bytesOfString(value));
  }
  const target = argv[2]!;
  const length = Math.max(...sources.map((source) => source.length));
  if (length > 0) {
    const result = new RawString('');
    result.setBytes(operation.combine(sources, length));
    context.db.set(target, result);
    context.db.signalModified(target);
    context.notify('$', 'set', target);
  } else if (context.db.delete(target)) {
    context.db.signalModified(target);
    context.notify('g', 'del', target);
  }
  return length;
}

/** Shorter strings are padded with zero bytes. */
function fold(
  [first = NOTHING, ...others]: readonly Uint8Array[],
  length: number,
  operation: BitOperation,
): Uint8Array {
  const result = new Uint8Array(length);
  result.set(first);
  for (const source of others) combineBits(result, source, operation);
  return result;
}

/** The bits that exactly one of the strings has. */
function onlyOnce(sources: readonly Uint8Array[], length: number): Uint8Array {
  const seen = new Uint8Array(length);
  const repeated = new Uint8Array(length);
  for (const source of sources) {
    combineBits(repeated, fold([seen, source], length, both), either);
    combineBits(seen, source, either);
  }
  return fold([seen, repeated], length, onlyFirst);
}

export const bitop = {
  name: 'bitop',
  summary: 'Combines strings bit by bit and stores the result.',
  since: '2.6.0',
  group: 'bitmap',
  complexity: 'O(N)',
  arity: -4,
  flags: ['write', 'denyoom'],
  aclCategories: ['bitmap'],
  keySpecs: [
    oneKey(2, 'OW', 'update'),
    { flags: ['RO', 'access'], beginSearch: { index: 3 }, findKeys: { lastKey: -1, step: 1, limit: 0 } },
  ],
  run: runBitop,
} as const satisfies Command;
