/**
 * XCFGSET and XIDMPRECORD: the idempotent IDs that a stream keeps for each producer.
 * https://redis.io/docs/latest/commands/xcfgset/
 */
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import * as errors from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply, OK, type Reply } from '../../resp/reply.js';
import type { Command } from '../command.js';
import type { CommandContext } from '../context.js';
import { oneKey } from '../key-specs.js';
import { parseStreamId } from './id-arguments.js';
import { countChange, streamForWrite } from './stream-lookup.js';

const MAX_DURATION_S = 86_400;
const MAX_SIZE = 10_000;

function runXcfgset(context: CommandContext, argv: readonly ByteString[]): Reply {
  const stream = streamForWrite(context, argv[1]!) ?? errors.NO_SUCH_KEY;
  if (stream instanceof ErrorReply) return stream;
  let durationS: number | null = null;
  let maxSize: number | null = null;
  if (argv.length === 2) return errors.NO_STREAM_SETTING;
  for (let position = 2; position < argv.length; position += 2) {
    const setting = toLowerAscii(asCString(argv[position]!));
    const text = argv[position + 1];
    if (text === undefined) return errors.SYNTAX_ERROR;
    if (setting === 'idmp-duration') {
      if (durationS !== null) return errors.streamSettingRepeated('IDMP-DURATION');
      const given = parseSetting(text, MAX_DURATION_S, errors.IDMP_DURATION_RANGE);
      if (given instanceof ErrorReply) return given;
      durationS = given;
    } else if (setting === 'idmp-maxsize') {
      if (maxSize !== null) return errors.streamSettingRepeated('IDMP-MAXSIZE');
      const given = parseSetting(text, MAX_SIZE, errors.IDMP_MAXSIZE_RANGE);
      if (given instanceof ErrorReply) return given;
      maxSize = given;
    } else {
      return errors.SYNTAX_ERROR;
    }
  }
  const { producers } = stream;
  if (producers.configure(durationS ?? producers.durationS, maxSize ?? producers.maxSize))
    countChange(context);
  return OK;
}

function parseSetting(text: ByteString, max: number, outOfRange: ErrorReply): number | ErrorReply {
  const value = parseInteger(text);
  if (value === null) return errors.NOT_AN_INTEGER;
  return value < 1 || value > max ? outOfRange : Number(value);
}

/** XIDMPRECORD restores the idempotent ID of one entry, as in an AOF that was rewritten as commands. */
function runXidmprecord(context: CommandContext, argv: readonly ByteString[]): Reply {
  const [, key = '', producer = '', name = '', idText = ''] = argv;
  const id = parseStreamId(idText);
  if (id === null) return errors.INVALID_STREAM_ID;
  if (producer === '') return errors.PRODUCER_EMPTY;
  if (name === '') return errors.IDEMPOTENT_ID_EMPTY;
  const stream = streamForWrite(context, key) ?? errors.NO_SUCH_KEY;
  if (stream instanceof ErrorReply) return stream;
  if (stream.entries.get(id) === undefined) return errors.NO_SUCH_MESSAGE;
  const known = stream.producers.find(producer, name);
  if (known === id) return OK;
  if (known !== undefined) return errors.IDEMPOTENT_ID_TAKEN;
  stream.producers.remember(producer, name, id);
  countChange(context);
  return OK;
}

export const xcfgset = {
  name: 'xcfgset',
  summary: 'Sets how many idempotency IDs a stream keeps, and for how long.',
  since: { redis: '8.6.0' },
  group: 'stream',
  complexity: 'O(1)',
  arity: -2,
  flags: ['write', 'fast'],
  aclCategories: ['stream'],
  keySpecs: [oneKey(1, 'RW', 'update')],
  run: runXcfgset,
} as const satisfies Command;

export const xidmprecord = {
  name: 'xidmprecord',
  summary: 'Records the idempotency ID of a stream entry.',
  since: { redis: '8.6.2' },
  group: 'stream',
  complexity: 'O(1)',
  arity: 5,
  flags: ['write', 'denyoom', 'fast'],
  aclCategories: ['stream'],
  keySpecs: [oneKey(1, 'RW', 'update')],
  run: runXidmprecord,
} as const satisfies Command;
