/** The options of XADD and XTRIM: trimming and idempotent ids (streamParseAddOrTrimArgsOrReply in t_stream.c). */
import type { ReferencePolicy, StreamValue } from '../../keyspace/values/stream-value.js';
import { since } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import {
  emptyIdempotentPart,
  IDEMPOTENT_WITH_ID,
  INVALID_STREAM_ID,
  LIMIT_WITHOUT_STRATEGY,
  LIMIT_WITHOUT_TILDE,
  NOT_AN_INTEGER,
  STREAM_MAXLEN_NEGATIVE,
  SYNTAX_ERROR,
  TRIM_LIMIT_NEGATIVE,
  TWO_IDEMPOTENT_NAMES,
  TWO_TRIM_STRATEGIES,
  XTRIM_WITHOUT_STRATEGY,
} from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import { ErrorReply } from '../../resp/reply.js';
import type { TrimTarget } from '../../structures/stream-entries.js';
import { formatStreamId } from '../../structures/stream-id.js';
import type { CommandContext } from '../context.js';
import { mustObeyClient } from '../session.js';
import { parseStreamId, parseXaddId, type XaddId } from './id-arguments.js';

export interface TrimOptions {
  readonly target: TrimTarget;
  /** The argv position of the MAXLEN or MINID threshold. */
  readonly position: number;
  /** `~`: only whole radix tree nodes are trimmed. */
  readonly isApproximate: boolean;
  /** The most entries to trim; 0 for no limit. */
  readonly limit: bigint | number;
  readonly policy: ReferencePolicy;
}

/** The producer and idempotent id that keep a repeated entry from being added twice. */
export interface IdempotencyOption {
  readonly producer: ByteString;
  /** The idempotent id; null to derive it from the content (IDMPAUTO). */
  readonly name: ByteString | null;
}

export interface AddOrTrimArguments {
  readonly trim: TrimOptions | null;
  readonly produced: IdempotencyOption | null;
  readonly noMakeStream: boolean;
  /** For XADD: the ID and its argv position. */
  readonly id: XaddId;
  readonly idPosition: number;
}

const generatesSequences = since('7.0');
export const hasReferencePolicies = since({ redis: '8.2.0' });
export const hasIdempotentAdd = since({ redis: '8.6.0' });

/** The default LIMIT with `~` is this many times stream-node-max-entries, up to GREATEST_LIMIT. */
const NODES_AT_ONCE = 100;
const LIMIT_WITHOUT_NODE_LIMIT = 10_000;
const GREATEST_LIMIT = 1_000_000;

export function parseAddOrTrim(
  context: CommandContext,
  argv: readonly ByteString[],
  isAdd: boolean,
): AddOrTrimArguments | ErrorReply {
  const { version } = context.node;
  let trim: Omit<TrimOptions, 'limit' | 'policy'> | null = null;
  let policy: ReferencePolicy | null = null;
  let produced: IdempotencyOption | null = null;
  let limit: bigint | number | null = null;
  let noMakeStream = false;
  let id: XaddId = { kind: 'generated' };
  let position = 2;
  for (; position < argv.length; position++) {
    const option = toLowerAscii(asCString(argv[position]!));
    const hasMore = position + 1 < argv.length;
    if (isAdd && option === '*') break;
    if ((option === 'maxlen' || option === 'minid') && hasMore) {
      if (trim !== null) return TWO_TRIM_STRATEGIES;
      const sign = position + 2 < argv.length ? asCString(argv[position + 1]!) : '';
      if (sign === '~' || sign === '=') position++;
      position++;
      const target = parseTarget(option, argv[position]!);
      if (target instanceof ErrorReply) return target;
      trim = { target, position, isApproximate: sign === '~' };
    } else if (option === 'limit' && hasMore) {
      limit = parseInteger(argv[++position]!);
      if (limit === null) return NOT_AN_INTEGER;
      if (limit < 0) return TRIM_LIMIT_NEGATIVE;
    } else if (isAdd && option === 'nomkstream') {
      noMakeStream = true;
    } else if (policy === null && isReferencePolicy(option) && hasReferencePolicies(version)) {
      policy = option;
    } else if (isAdd && (option === 'idmp' || option === 'idmpauto') && hasIdempotentAdd(version)) {
      if (produced !== null) return TWO_IDEMPOTENT_NAMES;
      const given = parseProducedEntry(option, argv, position + 1);
      if (given instanceof ErrorReply) return given;
      produced = given;
      position += option === 'idmp' ? 2 : 1;
    } else if (isAdd) {
      const given = parseXaddId(argv[position]!);
      if (given === null || (given.kind === 'sequence' && !generatesSequences(context.node.version)))
        return INVALID_STREAM_ID;
      id = given;
      break;
    } else {
      return SYNTAX_ERROR;
    }
  }
  if (produced !== null && id.kind !== 'generated' && !mustObeyClient(context.session))
    return IDEMPOTENT_WITH_ID;
  if (trim === null) {
    if (limit !== null && limit !== 0) return LIMIT_WITHOUT_STRATEGY;
    if (!isAdd) return XTRIM_WITHOUT_STRATEGY;
    // LIMIT 0 means no limit, but a client's is still refused without `~`.
    if (limit !== null && !mustObeyClient(context.session)) return LIMIT_WITHOUT_TILDE;
    return { trim: null, produced, noMakeStream, id, idPosition: position };
  }
  const actualLimit = limitOf(context, trim.isApproximate, limit);
  if (actualLimit instanceof ErrorReply) return actualLimit;
  const { target, isApproximate } = trim;
  const complete = {
    target,
    position: trim.position,
    isApproximate,
    limit: actualLimit,
    policy: policy ?? 'keepref',
  };
  return { trim: complete, produced, noMakeStream, id, idPosition: position };
}

/** @returns the number of trimmed entries. */
export function trimStream(
  stream: StreamValue,
  { target, isApproximate, limit, policy }: TrimOptions,
): number {
  return stream.trim(target, isApproximate, limit, policy);
}

/** Rewrites `argv` to an exact trim, for replication. */
export function makeTrimExact(
  stream: StreamValue,
  { target, position }: TrimOptions,
  argv: ByteString[],
): void {
  argv[position - 1] = '=';
  argv[position] =
    target.strategy === 'maxlen' ? String(stream.length) : formatStreamId(stream.firstStoredId);
}

/** @param option in lower case. */
export function isReferencePolicy(option: string): option is ReferencePolicy {
  return option === 'keepref' || option === 'delref' || option === 'acked';
}

/** Parses `IDMP producer-id idempotent-id` or `IDMPAUTO producer-id`. */
function parseProducedEntry(
  option: 'idmp' | 'idmpauto',
  argv: readonly ByteString[],
  at: number,
): IdempotencyOption | ErrorReply {
  const isNamed = option === 'idmp';
  const producer = argv[at];
  const name = isNamed ? argv[at + 1] : null;
  if (producer === undefined || name === undefined) return INVALID_STREAM_ID;
  if (producer === '') return emptyIdempotentPart(isNamed ? 'IDMP' : 'IDMPAUTO', 'producer ID');
  return name === '' ? emptyIdempotentPart('IDMP', 'idempotent ID') : { producer, name };
}

function parseTarget(option: 'maxlen' | 'minid', text: ByteString): TrimTarget | ErrorReply {
  if (option === 'minid') {
    const id = parseStreamId(text);
    return id === null ? INVALID_STREAM_ID : { strategy: 'minid', id };
  }
  const length = parseInteger(text);
  if (length === null) return NOT_AN_INTEGER;
  return length < 0 ? STREAM_MAXLEN_NEGATIVE : { strategy: 'maxlen', length };
}

function limitOf(
  context: CommandContext,
  isApproximate: boolean,
  given: bigint | number | null,
): bigint | number | ErrorReply {
  // Trims from the master or the AOF are already exact, so no limit applies.
  if (mustObeyClient(context.session)) return 0;
  if (given !== null) return isApproximate ? given : LIMIT_WITHOUT_TILDE;
  if (!isApproximate) return 0;
  const limit = NODES_AT_ONCE * context.node.config.values['stream-node-max-entries'];
  return limit <= 0 ? LIMIT_WITHOUT_NODE_LIMIT : Math.min(limit, GREATEST_LIMIT);
}
