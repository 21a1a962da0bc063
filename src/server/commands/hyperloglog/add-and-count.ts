/** PFADD, PFCOUNT and PFMERGE. https://redis.io/docs/latest/commands/pfadd/ */
import { allOf, since, until } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { ErrorReply, OK, type Reply } from '../../resp/reply.js';
import { cardinalityOf, REGISTERS } from '../../structures/hyperloglog.js';
import type { Command } from '../command.js';
import type { KeySpec } from '../command-metadata.js';
import type { CommandContext } from '../context.js';
import { positionsOfSpecs } from '../key-positions.js';
import { allKeys, oneKey } from '../key-specs.js';
import {
  asWritableHyperLogLog,
  hyperLogLogForInsert,
  hyperLogLogForRead,
  unlessCorrupted,
} from './hyperloglog-lookup.js';

function runPfadd(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[1]!;
  const found = hyperLogLogForInsert(context, key);
  if (found instanceof ErrorReply) return found;
  const { log } = found;
  let changes = found.isNew ? 1 : 0;
  const added = unlessCorrupted(() => {
    for (const element of argv.slice(2)) if (log.add(element)) changes++;
  });
  if (!(added instanceof ErrorReply) && changes > 0) log.forgetCount();
  if (changes > 0) found.store();
  if (added instanceof ErrorReply) return added;
  if (changes === 0) return 0;
  context.db.signalModified(key, changes);
  context.notify('$', 'pfadd', key);
  return 1;
}

function runPfcount(context: CommandContext, argv: readonly ByteString[]): Reply {
  if (argv.length > 2) return countUnion(context, argv.slice(1));
  const key = argv[1]!;
  const found = asWritableHyperLogLog(context, key, context.db.lookupRead(key));
  if (found === null) return 0;
  if (found instanceof ErrorReply) return found;
  const cached = found.log.cachedCount;
  if (cached !== null) return BigInt.asIntN(64, cached);
  const count = unlessCorrupted(() => found.log.count());
  if (count instanceof ErrorReply) return count;
  found.store();
  // PFCOUNT updates the cached count, which is replicated and triggers WATCH.
  context.db.signalModified(key);
  return BigInt.asIntN(64, count);
}

function countUnion(context: CommandContext, keys: readonly ByteString[]): Reply {
  const registers = new Uint8Array(REGISTERS);
  const merged = mergeAll(context, keys, registers);
  return merged instanceof ErrorReply ? merged : BigInt.asIntN(64, cardinalityOf(registers));
}

function runPfmerge(context: CommandContext, argv: readonly ByteString[]): Reply {
  const key = argv[1]!;
  const registers = new Uint8Array(REGISTERS);
  const merged = mergeAll(context, argv.slice(1), registers);
  if (merged instanceof ErrorReply) return merged;
  const target = hyperLogLogForInsert(context, key);
  if (target instanceof ErrorReply) return target;
  const { log } = target;
  const made = merged.hasDense ? unlessCorrupted(() => log.makeDense()) : undefined;
  if (made instanceof ErrorReply) return made;
  for (let index = 0; index < REGISTERS; index++) {
    const value = registers[index] as number;
    // Like Redis, ignore a failure to set the register.
    if (value > 0) unlessCorrupted(() => log.setAtLeast(index, value));
  }
  log.forgetCount();
  target.store();
  context.db.signalModified(key);
  context.notify('$', 'pfadd', key);
  return OK;
}

/** Merges the keys' registers into `registers`. @returns whether any key is dense. */
function mergeAll(
  context: CommandContext,
  keys: readonly ByteString[],
  registers: Uint8Array,
): { readonly hasDense: boolean } | ErrorReply {
  let hasDense = false;
  for (const key of keys) {
    const log = hyperLogLogForRead(context, key);
    if (log === null) continue;
    if (log instanceof ErrorReply) return log;
    if (!log.isSparse) hasDense = true;
    const merged = unlessCorrupted(() => log.mergeInto(registers));
    if (merged instanceof ErrorReply) return merged;
  }
  return { hasDense };
}

export const pfadd = {
  name: 'pfadd',
  summary: 'Adds elements to a HyperLogLog; creates the key if needed.',
  since: '2.8.9',
  group: 'hyperloglog',
  complexity: 'O(1) for each element.',
  arity: -2,
  flags: ['write', 'denyoom', 'fast'],
  aclCategories: ['hyperloglog'],
  keySpecs: [oneKey(1, 'RW', 'insert')],
  run: runPfadd,
} as const satisfies Command;

export const pfcount = {
  name: 'pfcount',
  summary: 'Estimates the number of distinct elements in one or more HyperLogLogs.',
  since: '2.8.9',
  group: 'hyperloglog',
  complexity:
    'O(1) for one key, fast as its count is cached; O(N) and slow for several, N being their number.',
  arity: -2,
  flags: ['readonly', 'may_replicate'],
  aclCategories: ['hyperloglog'],
  keySpecs: [
    { ...allKeys(1, 'RW', 'access'), notes: 'RW as the cached count may change, which is replicated' },
  ],
  run: runPfcount,
} as const satisfies Command;

const MERGED_KEYS = [
  oneKey(1, 'RW', 'access', 'insert'),
  { flags: ['RO', 'access'], beginSearch: { index: 2 }, findKeys: { lastKey: -1, step: 1, limit: 0 } },
] as const satisfies readonly KeySpec[];

export const pfmerge = {
  name: 'pfmerge',
  summary: 'Merges HyperLogLogs.',
  since: '2.8.9',
  group: 'hyperloglog',
  complexity: 'O(N), N being the number of HyperLogLogs, and slow.',
  arity: -2,
  flags: ['write', 'denyoom'],
  aclCategories: ['hyperloglog'],
  keySpecs: MERGED_KEYS,
  // Redis 8.6 routes by key specs. Without source keys the second spec fails, so PFMERGE has no keys at all.
  variants: [
    [
      allOf(since({ redis: '8.6.0' }), until({ redis: '8.8.0' })),
      { keyPositions: positionsOfSpecs(MERGED_KEYS) },
    ],
  ],
  run: runPfmerge,
} as const satisfies Command;
