/** TRIMSLOTS: deletes the keys of slots that this shard does not serve, such as those left by an atomic slot migration. */
import { SLOT_COUNT } from '../../cluster/constants.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { CLUSTER_DISABLED, INVALID_OR_OUT_OF_RANGE_SLOT, NOT_AN_INTEGER } from '../../resp/errors/index.js';
import { parseInteger, parseIntegerInRange } from '../../resp/integer.js';
import { ErrorReply, OK, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';

const MISSING_RANGES = new ErrorReply('ERR missing ranges argument');
const WRONG_COUNT = new ErrorReply('ERR invalid number of ranges');

function runTrimslots(context: CommandContext, argv: readonly ByteString[]): Reply {
  const { cluster } = context.node;
  if (cluster === null) return CLUSTER_DISABLED;
  const slots = slotsOf(argv);
  if (slots instanceof ErrorReply) return slots;
  const mine = (cluster.state.myMaster ?? cluster.state.myself).slots;
  const served = slots.find((slot) => mine.has(slot));
  // A replica may get the command before it hears of the new owner.
  if (served !== undefined && !context.db.obeysMaster())
    return new ErrorReply(`ERR the slot ${served} is served by this node`);
  context.node.keyspace.trimSlots(slots);
  return OK;
}

function slotsOf(argv: readonly ByteString[]): number[] | ErrorReply {
  if (toLowerAscii(asCString(argv[1]!)) !== 'ranges') return MISSING_RANGES;
  const count = parseInteger(argv[2]!);
  if (count === null) return NOT_AN_INTEGER;
  if (count < 1 || Number(count) * 2 !== argv.length - 3) return WRONG_COUNT;
  const slots: number[] = [];
  for (let at = 3; at < argv.length; at += 2) {
    const start = parseIntegerInRange(argv[at]!, 0, SLOT_COUNT - 1);
    const end = parseIntegerInRange(argv[at + 1]!, 0, SLOT_COUNT - 1);
    if (start === null || end === null) return INVALID_OR_OUT_OF_RANGE_SLOT;
    if (start > end)
      return new ErrorReply(`ERR start slot number ${start} is greater than end slot number ${end}`);
    for (let slot = start; slot <= end; slot++) slots.push(slot);
  }
  return slots;
}

export const trimslots = {
  name: 'trimslots',
  summary: 'Deletes the keys of slots that this node does not serve.',
  since: { redis: '8.4.0' },
  group: 'server',
  complexity: 'O(N) where N is the total number of keys in all databases',
  arity: -5,
  flags: ['write'],
  aclCategories: ['keyspace', 'dangerous'],
  run: runTrimslots,
} as const satisfies Command;
