/** The arguments of ZUNION, ZINTER, ZDIFF and their relatives: numkeys key ... and the options of each. https://redis.io/docs/latest/commands/zunion/ */

import type { RedisVersion } from '../../releases/releases.js';
import { since } from '../../releases/since.js';
import { asCString, type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { parseDouble } from '../../resp/double.js';
import {
  atLeastOneKey,
  LIMIT_NEGATIVE,
  NOT_AN_INTEGER,
  SYNTAX_ERROR,
  WEIGHT_NOT_A_FLOAT,
  WRONG_TYPE,
} from '../../resp/errors/index.js';
import { parseInteger } from '../../resp/integer.js';
import type { ErrorReply } from '../../resp/reply.js';
import type { CommandContext } from '../context.js';
import { type SetOperand, setOperandOf } from './combine-source.js';

const hasCount = since({ redis: '8.8.0' });

export type ScoreAggregate = 'sum' | 'min' | 'max' | 'count';

/** How the ZUNION, ZINTER and ZDIFF variants differ. */
export interface SetOperationVariant {
  /** ZUNIONSTORE & co: the destination comes first. */
  readonly stores: boolean;
  /** WEIGHTS and AGGREGATE are accepted. */
  readonly aggregates: boolean;
  /** ZINTERCARD: LIMIT is accepted, WITHSCORES is not. */
  readonly counts?: boolean;
}

export interface SetOperationRequest {
  readonly sources: readonly SetOperand[];
  aggregate: ScoreAggregate;
  withScores: boolean;
  /** LIMIT; 0 for no limit. */
  limit: number;
}

/** Also looks up the keys, because WRONGTYPE takes precedence over an error in the options. */
export function parseSetOperation(
  context: CommandContext,
  argv: readonly ByteString[],
  form: SetOperationVariant,
): SetOperationRequest | ErrorReply {
  const first = form.stores ? 3 : 2;
  const count = parseInteger(argv[first - 1]!);
  if (count === null) return NOT_AN_INTEGER;
  if (count < 1) return atLeastOneKey(context.command.fullName);
  const optionsAt = first + Number(count);
  if (optionsAt > argv.length) return SYNTAX_ERROR;
  const sources: SetOperand[] = [];
  for (let position = first; position < optionsAt; position++) {
    const source = setOperandOf(context.db.lookupRead(argv[position]!));
    if (source === null) return WRONG_TYPE;
    sources.push(source);
  }
  return parseOptions(argv, optionsAt, form, sources, context.node.version);
}

function parseOptions(
  argv: readonly ByteString[],
  first: number,
  { stores, aggregates, counts = false }: SetOperationVariant,
  sources: readonly SetOperand[],
  version: RedisVersion,
): SetOperationRequest | ErrorReply {
  const request: SetOperationRequest = { sources, aggregate: 'sum', withScores: false, limit: 0 };
  for (let position = first; position < argv.length; position++) {
    const option = toLowerAscii(asCString(argv[position]!));
    const remaining = argv.length - position;
    if (option === 'weights' && aggregates && remaining > sources.length) {
      for (const source of sources) {
        const weight = parseDouble(argv[++position]!, version);
        if (weight === null) return WEIGHT_NOT_A_FLOAT;
        source.weight = weight;
      }
    } else if (option === 'aggregate' && aggregates && remaining >= 2) {
      const aggregate = toLowerAscii(asCString(argv[++position]!));
      const isCount = aggregate === 'count' && hasCount(version);
      if (!isCount && aggregate !== 'sum' && aggregate !== 'min' && aggregate !== 'max') return SYNTAX_ERROR;
      request.aggregate = aggregate;
    } else if (option === 'withscores' && !stores && !counts) {
      request.withScores = true;
    } else if (option === 'limit' && counts && remaining >= 2) {
      const limit = parseInteger(argv[++position]!);
      if (limit === null || limit < 0) return LIMIT_NEGATIVE;
      request.limit = Number(limit);
    } else {
      return SYNTAX_ERROR;
    }
  }
  return request;
}
