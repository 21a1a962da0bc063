/** HTTL, HPTTL, HEXPIRETIME, HPEXPIRETIME: when fields of a hash expire. https://redis.io/docs/latest/commands/httl/ */
import { inValkey, since } from '../../releases/since.js';
import type { ByteString } from '../../resp/byte-string.js';
import { SYNTAX_ERROR } from '../../resp/errors/index.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { oneKey } from '../key-specs.js';
import { liveValue } from './expired-fields.js';
import { parseTrailingFields, parseTrailingFieldsOfValkey } from './field-arguments.js';
import { hashForRead } from './hash-lookup.js';

const NOT_THERE = -2;
const ENDLESS = -1;

/** @param baseMs now for a relative time, or 0 for a Unix time. */
function timesOf(
  context: CommandContext,
  argv: readonly ByteString[],
  baseMs: number,
  unitMs: 1 | 1000,
): Reply {
  const isValkey = inValkey(context.node.version);
  const given = isValkey
    ? parseTrailingFieldsOfValkey(context, argv, SYNTAX_ERROR)
    : parseTrailingFields(argv);
  if (isValkey && given instanceof ErrorReply) return given;
  const hash = hashForRead(context, argv[1]!);
  if (hash instanceof ErrorReply) return hash;
  if (given instanceof ErrorReply) return given;
  // Redis rounds seconds up, Valkey to the nearest.
  const roundingMs = unitMs === 1 ? 0 : isValkey ? 500 : 999;
  return argv.slice(given.start, given.end).map((field) => {
    if (hash === null || liveValue(context, hash, field) === null) return NOT_THERE;
    const atMs = hash.expiryOf(field);
    if (atMs === null) return ENDLESS;
    if (typeof atMs === 'bigint') return (atMs - BigInt(baseMs) + BigInt(roundingMs)) / BigInt(unitMs);
    return Math.floor((Math.max(0, atMs - baseMs) + roundingMs) / unitMs);
  });
}

export const httl = {
  name: 'httl',
  summary: 'Reports how many seconds fields of a hash have left to live.',
  since: { redis: '7.4.0', valkey: '9.0.0' },
  group: 'hash',
  complexity: 'O(N), N being the number of fields given.',
  arity: -5,
  flags: ['readonly', 'fast'],
  aclCategories: ['hash'],
  keySpecs: [oneKey(1, 'RO', 'access')],
  variants: [[since({ redis: '8.0.0' }), { tips: ['nondeterministic_output'] }]],
  run: (context, argv) => timesOf(context, argv, context.nowMs, 1000),
} as const satisfies Command;

export const hpttl = {
  ...httl,
  name: 'hpttl',
  summary: 'Reports how many milliseconds fields of a hash have left to live.',
  run: (context, argv) => timesOf(context, argv, context.nowMs, 1),
} as const satisfies Command;

export const hexpiretime = {
  ...httl,
  name: 'hexpiretime',
  summary: 'Reports at which Unix time in seconds fields of a hash expire.',
  variants: [],
  run: (context, argv) => timesOf(context, argv, 0, 1000),
} as const satisfies Command;

export const hpexpiretime = {
  ...httl,
  name: 'hpexpiretime',
  summary: 'Reports at which Unix time in milliseconds fields of a hash expire.',
  variants: [],
  run: (context, argv) => timesOf(context, argv, 0, 1),
} as const satisfies Command;
