/**
 * PFDEBUG and PFSELFTEST: inspect and test HyperLogLog internals.
 * https://redis.io/docs/latest/commands/pfdebug/
 */

import { until } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import {
  HYPERLOGLOG_NOT_SPARSE,
  PFDEBUG_NO_KEY,
  PFSELFTEST_FAILED,
  unknownPfdebug,
  wrongPfdebugArity,
} from '../../resp/errors/index.js';
import { ErrorReply, OK, type Reply, SimpleString } from '../../resp/reply.js';
import { HyperLogLog, REGISTERS } from '../../structures/hyperloglog.js';
import { decodeRuns } from '../../structures/hyperloglog-runs.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { oneKey } from '../key-specs.js';
import {
  asWritableHyperLogLog,
  type StoredHyperLogLog,
  sparseMaxBytes,
  unlessCorrupted,
} from './hyperloglog-lookup.js';

const HEADER_BYTES = 16;
const DENSE = new SimpleString('dense');
const SPARSE = new SimpleString('sparse');
/** How many elements PFSELFTEST adds. Redis adds more, and takes seconds. */
const TESTED_ELEMENTS = 20_000;

function runPfdebug(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[2]!;
  const found = asWritableHyperLogLog(context, key, context.db.lookupWrite(key));
  if (found === null) return PFDEBUG_NO_KEY;
  if (found instanceof ErrorReply) return found;
  const { log } = found;
  // Extra arguments get here only in Redis 6.2. Later releases refuse them by arity.
  if (argv.length > 3 && /^(getreg|decode|encoding|todense)$/i.test(argv[1]!))
    return wrongPfdebugArity(argv[1]!);
  switch (toLowerAscii(asCString(argv[1]!))) {
    case 'getreg': {
      const made = makeDense(context, found);
      if (made instanceof ErrorReply) return made;
      return Array.from({ length: REGISTERS }, (_, index) => log.register(index));
    }
    case 'decode':
      return log.isSparse ? describeRuns(log) : HYPERLOGLOG_NOT_SPARSE;
    case 'encoding':
      return log.isSparse ? SPARSE : DENSE;
    case 'todense':
      return makeDense(context, found);
    default:
      return unknownPfdebug(argv[1]!);
  }
}

/** @returns 1 if the encoding was sparse. */
function makeDense(context: CommandContext, { log, store }: StoredHyperLogLog): 0 | 1 | ErrorReply {
  if (!log.isSparse) return 0;
  const made = unlessCorrupted(() => log.makeDense());
  if (made instanceof ErrorReply) return made;
  store();
  // The conversion is replicated, but does not trigger WATCH.
  context.node.keyspace.dirty++;
  return 1;
}

/** Prints the sparse opcodes: `z` for ZERO, `Z` for XZERO and `v` for VAL. */
function describeRuns(log: HyperLogLog): string {
  return decodeRuns(log, HEADER_BYTES)
    .map(({ value, length, bytes }) =>
      value > 0 ? `v:${value},${length}` : `${bytes === 1 ? 'z' : 'Z'}:${length}`,
    )
    .join(' ');
}

/** Checks that the sparse and dense encodings give the same counts. */
function runPfselftest(context: CommandContext): Reply {
  const sparse = HyperLogLog.empty(sparseMaxBytes(context));
  const dense = HyperLogLog.empty(sparseMaxBytes(context));
  dense.makeDense();
  const seed = context.node.random.below(1_000_000);
  let checkpoint = 1;
  for (let count = 1; count <= TESTED_ELEMENTS; count++) {
    const element = `${seed}:${count}`;
    sparse.add(element);
    dense.add(element);
    if (count !== checkpoint) continue;
    if (sparse.count() !== dense.count()) return PFSELFTEST_FAILED;
    checkpoint *= 10;
  }
  return OK;
}

export const pfdebug = {
  name: 'pfdebug',
  summary: 'Inspects the internals of a HyperLogLog; for developers.',
  since: '2.8.9',
  group: 'hyperloglog',
  complexity: 'N/A',
  arity: 3,
  flags: ['write', 'denyoom', 'admin'],
  aclCategories: ['hyperloglog'],
  isSystemCommand: true,
  keySpecs: [oneKey(2, 'RW', 'access')],
  variants: [[until('7.0'), { arity: -3 }]],
  run: runPfdebug,
} as const satisfies Command;

export const pfselftest = {
  name: 'pfselftest',
  summary: 'Tests the HyperLogLogs; for developers.',
  since: '2.8.9',
  group: 'hyperloglog',
  complexity: 'N/A',
  arity: 1,
  flags: ['admin'],
  aclCategories: ['hyperloglog'],
  isSystemCommand: true,
  run: runPfselftest,
} as const satisfies Command;
