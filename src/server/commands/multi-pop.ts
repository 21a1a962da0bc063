/**
 * Shared code of the commands that pop from the first non-empty list or sorted set: LMPOP, ZMPOP, and the blocking BLPOP,
 * BZPOPMIN, BLMPOP and BZMPOP. https://redis.io/docs/latest/commands/lmpop/
 */
import { asCString, type ByteString, toLowerAscii } from '../resp/byte-string.js';
import { COUNT_NOT_POSITIVE, NUMKEYS_NOT_POSITIVE, SYNTAX_ERROR } from '../resp/errors/index.js';
import { parseInteger } from '../resp/integer.js';
import { ErrorReply, NULL_ARRAY, type Reply } from '../resp/reply.js';
import { parseBlockTimeout } from './block-timeout.js';
import type { CommandContext } from './context.js';

/** How to pop from either end of a list (left, right) or sorted set (min, max). */
export interface MultiPopStrategy<End extends string> {
  readonly type: 'list' | 'zset';
  /** Parses LEFT or RIGHT for a list, MIN or MAX for a sorted set; null for any other word. */
  parseEnd(word: ByteString): End | null;
  /** Pops 1 to `count` elements and replicates the pop. Returns the reply, or null if the key is missing. */
  take(context: CommandContext, key: ByteString, end: End, count: number): Reply;
}

interface MultiPop<End> {
  readonly keys: readonly ByteString[];
  readonly end: End;
  readonly count: number;
}

/** Parses `numkeys key ... end [COUNT count]`. @param start the position of numkeys. */
function parseMultiPop<End extends string>(
  argv: readonly ByteString[],
  start: number,
  { parseEnd }: MultiPopStrategy<End>,
): MultiPop<End> | ErrorReply {
  const numkeys = parseInteger(argv[start]!);
  if (numkeys === null || numkeys < 1) return NUMKEYS_NOT_POSITIVE;
  const endAt = start + 1 + Number(numkeys);
  if (endAt >= argv.length) return SYNTAX_ERROR;
  const end = parseEnd(argv[endAt]!);
  if (end === null) return SYNTAX_ERROR;
  const keys = argv.slice(start + 1, endAt);
  const options = argv.slice(endAt + 1);
  if (options.length === 0) return { keys, end, count: 1 };
  const [option, countText] = options;
  if (toLowerAscii(asCString(option!)) !== 'count' || countText === undefined) return SYNTAX_ERROR;
  const count = parseInteger(countText);
  if (count === null || count < 1) return COUNT_NOT_POSITIVE;
  return options.length === 2 ? { keys, end, count: Number(count) } : SYNTAX_ERROR;
}

function takeFromFirst<End extends string>(
  context: CommandContext,
  { keys, end, count }: MultiPop<End>,
  type: MultiPopStrategy<End>,
): Reply {
  for (const key of keys) {
    const taken = type.take(context, key, end, count);
    if (taken !== null) return taken;
  }
  return null;
}

/** Runs LMPOP or ZMPOP. */
export function runMultiPop<End extends string>(
  context: CommandContext,
  argv: readonly ByteString[],
  type: MultiPopStrategy<End>,
): Reply {
  const request = parseMultiPop(argv, 1, type);
  if (request instanceof ErrorReply) return request;
  return takeFromFirst(context, request, type) ?? NULL_ARRAY;
}

/** Runs BLMPOP or BZMPOP: `timeout numkeys key ... end [COUNT count]`. */
export function runBlockingMultiPop<End extends string>(
  context: CommandContext,
  argv: readonly ByteString[],
  type: MultiPopStrategy<End>,
): Reply {
  const request = parseMultiPop(argv, 2, type);
  if (request instanceof ErrorReply) return request;
  const timeout = argv[1]!;
  const timeoutAtMs = parseBlockTimeout(timeout, context);
  if (timeoutAtMs instanceof ErrorReply) return timeoutAtMs;
  const taken = takeFromFirst(context, request, type);
  if (taken !== null) return taken;
  if (!context.mayBlock) return NULL_ARRAY;
  const { keys, end, count } = request;
  return context.blockOnKeys({
    type: type.type,
    keys,
    timeoutAtMs,
    argv,
    narrowedTo: (key) => [argv[0]!, timeout, '1', key, end, 'COUNT', String(count)],
  });
}

/** Runs BLPOP, BZPOPMIN and the like: `key ... timeout`. @param take pops one element; null if the key is missing. */
export function runBlockingPop(
  context: CommandContext,
  argv: readonly ByteString[],
  type: MultiPopStrategy<string>['type'],
  take: (key: ByteString) => Reply,
): Reply {
  const timeout = argv[argv.length - 1]!;
  const timeoutAtMs = parseBlockTimeout(timeout, context);
  if (timeoutAtMs instanceof ErrorReply) return timeoutAtMs;
  const keys = argv.slice(1, -1);
  for (const key of keys) {
    const taken = take(key);
    if (taken !== null) return taken;
  }
  if (!context.mayBlock) return NULL_ARRAY;
  return context.blockOnKeys({
    type,
    keys,
    timeoutAtMs,
    argv,
    narrowedTo: (key) => [argv[0]!, key, timeout],
  });
}
