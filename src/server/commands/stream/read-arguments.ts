/** The arguments of XREAD and XREADGROUP (xreadCommand in t_stream.c). */
import { since, until } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import {
  blockInScript,
  MIN_IDLE_NEGATIVE,
  MIN_IDLE_NOT_AN_INTEGER,
  NOT_AN_INTEGER,
  SYNTAX_ERROR,
  TIMEOUT_NEGATIVE,
  TIMEOUT_NOT_AN_INTEGER,
  TIMEOUT_OUT_OF_RANGE,
  UNBALANCED_XREAD,
  unbalancedStreams,
  XREAD_WITH_CLAIM,
  XREAD_WITH_GROUP,
  XREAD_WITH_NOACK,
  XREADGROUP_WITHOUT_GROUP,
} from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply } from '../../resp/reply.js';
import { refusesTimeoutOverflow } from '../block-timeout.js';
import type { KeySpec, KeySpecFlag } from '../command-metadata.js';
import type { CommandContext } from '../context.js';
import { parseCount } from './id-arguments.js';

/** Before Redis 7.4 and Valkey 8, scripts may not use BLOCK. Since then it returns at once, like other blocking commands. */
const refusesInScripts = until({ redis: '7.4.0', valkey: '8.0.0' });

const namesCommand = since('7.2');

export interface GroupAndConsumer {
  readonly name: ByteString;
  readonly consumer: ByteString;
}

export interface ReadArguments {
  /** The BLOCK deadline in Unix ms: 0 for no deadline, null without BLOCK. */
  readonly blockUntilMs: number | null;
  /** COUNT per stream; 0 for all. */
  readonly count: bigint | number;
  readonly group: GroupAndConsumer | null;
  readonly noAck: boolean;
  /** CLAIM: also read pending entries that have been idle for this long; null without it. */
  readonly minIdleMs: bigint | number | null;
  /** Where the keys begin; the IDs follow, one for each key. */
  readonly firstKey: number;
  readonly keyCount: number;
}

const hasClaim = since({ redis: '8.4.0' });

const INT64_MAX = 2n ** 63n - 1n;

export function parseReadArguments(
  context: CommandContext,
  argv: readonly ByteString[],
): ReadArguments | ErrorReply {
  const isGroupRead = context.command.fullName === 'xreadgroup';
  let blockUntilMs: number | null = null;
  let count: bigint | number = 0;
  let group: GroupAndConsumer | null = null;
  let noAck = false;
  let minIdleMs: bigint | number | null = null;
  for (let position = 1; position < argv.length; position++) {
    const option = toLowerAscii(asCString(argv[position]!));
    const left = argv.length - position - 1;
    if (option === 'block' && left > 0) {
      if (context.session.kind === 'script' && refusesInScripts(context.node.version))
        return blockInScript(argv[0]!);
      const until = parseBlock(context, argv[++position]!);
      if (until instanceof ErrorReply) return until;
      blockUntilMs = until;
    } else if (option === 'count' && left > 0) {
      const given = parseCount(argv[++position]!);
      if (given === null) return NOT_AN_INTEGER;
      count = given;
    } else if (option === 'streams' && left > 0) {
      if (left % 2 === 1) return unbalanced(context, isGroupRead);
      if (isGroupRead && group === null) return XREADGROUP_WITHOUT_GROUP;
      return { blockUntilMs, count, group, noAck, minIdleMs, firstKey: position + 1, keyCount: left / 2 };
    } else if (option === 'group' && left >= 2) {
      if (!isGroupRead) return XREAD_WITH_GROUP;
      group = { name: argv[position + 1]!, consumer: argv[position + 2]! };
      position += 2;
    } else if (option === 'noack') {
      if (!isGroupRead) return XREAD_WITH_NOACK;
      noAck = true;
    } else if (option === 'claim' && left > 0 && hasClaim(context.node.version)) {
      if (!isGroupRead) return XREAD_WITH_CLAIM;
      minIdleMs = parseInteger(argv[++position]!);
      if (minIdleMs === null) return MIN_IDLE_NOT_AN_INTEGER;
      if (minIdleMs < 0) return MIN_IDLE_NEGATIVE;
    } else {
      return SYNTAX_ERROR;
    }
  }
  return SYNTAX_ERROR;
}

/**
 * Finds the keys after STREAMS. Options are skipped one by one, as a group or consumer may be named "streams" (xreadGetKeys in
 * db.c).
 */
export function keyPositionsOfRead(argv: readonly ByteString[]): readonly number[] {
  for (let position = 1; position < argv.length; position++) {
    const option = toLowerAscii(asCString(argv[position]!));
    if (option === 'streams') {
      const count = argv.length - position - 1;
      if (count === 0 || count % 2 === 1) return [];
      return Array.from({ length: count / 2 }, (_, index) => position + 1 + index);
    }
    if (option === 'block' || option === 'count' || option === 'claim') position++;
    else if (option === 'group') position += 2;
    else if (option !== 'noack') return [];
  }
  return [];
}

/** The key spec for the first half of the arguments after STREAMS. @param startFrom where the search for STREAMS starts. */
export function streamKeys(startFrom: number, ...flags: KeySpecFlag[]): KeySpec {
  return {
    flags,
    beginSearch: { keyword: 'STREAMS', startFrom },
    findKeys: { lastKey: -1, step: 1, limit: 2 },
  };
}

function parseBlock({ node, nowMs }: CommandContext, text: ByteString): number | ErrorReply {
  const duration = parseInteger(text);
  if (duration === null) return TIMEOUT_NOT_AN_INTEGER;
  if (duration < 0) return TIMEOUT_NEGATIVE;
  if (duration === 0) return 0;
  if (duration > INT64_MAX - BigInt(nowMs)) {
    // Before 7.2, the deadline overflows into the past.
    return refusesTimeoutOverflow(node.version) ? TIMEOUT_OUT_OF_RANGE : nowMs;
  }
  return nowMs + Number(duration);
}

function unbalanced({ node }: CommandContext, isGroupRead: boolean): ErrorReply {
  return namesCommand(node.version)
    ? unbalancedStreams(isGroupRead ? 'xreadgroup' : 'xread', node.version)
    : UNBALANCED_XREAD;
}
