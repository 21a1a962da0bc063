/** Array indexes in arguments and in replies. */
import { MAX_ARRAY_INDEX } from '../../keyspace/values/array-value.js';
import { asCString, type ByteString } from '../../resp/byte-string.js';
import * as errors from '../../resp/errors/array.js';
import { NOT_AN_INTEGER } from '../../resp/errors/index.js';
import { parseInteger, parseUnsigned64 } from '../../resp/integer.js';
import { BigNumberReply, ErrorReply, type Reply } from '../../resp/reply.js';
import { INT64_MAX } from '../../structures/int64.js';

export function parseIndex(text: ByteString, highest = MAX_ARRAY_INDEX): bigint | ErrorReply {
  const index = parseUnsigned64(asCString(text));
  return index === null || index > highest ? errors.INVALID_INDEX : index;
}

export function parseIndexes(texts: readonly ByteString[]): bigint[] | ErrorReply {
  const indexes = texts.map((text) => parseIndex(text));
  return indexes.every((index) => typeof index === 'bigint') ? indexes : errors.INVALID_INDEX;
}

/** The two indexes that follow the key. */
export function parseIndexRange(
  argv: readonly ByteString[],
): readonly [from: bigint, to: bigint] | ErrorReply {
  const indexes = parseIndexes(argv.slice(2, 4));
  return indexes instanceof ErrorReply ? indexes : [indexes[0]!, indexes[1]!];
}

export function parseLimit(text: ByteString): number | ErrorReply {
  const limit = parseInteger(text);
  if (limit === null) return NOT_AN_INTEGER;
  return limit > 0 ? Number(limit) : errors.LIMIT_NOT_POSITIVE;
}

/** RESP integers are signed, so indexes above INT64_MAX are sent as big numbers. */
export function indexReply(index: bigint): Reply {
  if (index <= Number.MAX_SAFE_INTEGER) return Number(index);
  return index <= INT64_MAX ? index : new BigNumberReply(String(index));
}
