/** The integer and float arithmetic of INCREX. */
import { nonIntStringValue, type StringValue } from '../../../keyspace/values/string-value.js';
import type { ByteString } from '../../../resp/byte-string.js';
import { parseBigInteger } from '../../../resp/integer.js';
import { LongDouble } from '../../../resp/long-double.js';
import { compareLongDoubles, subtract } from '../../../resp/long-double-math.js';
import { DoubleReply, ErrorReply, type Reply } from '../../../resp/reply.js';
import { INT64_MAX, INT64_MIN } from '../../../structures/int64.js';

export interface Arithmetic<T> {
  readonly event: string;
  readonly zero: T;
  readonly min: T;
  readonly max: T;
  /** @param name what the error calls the number. */
  parse(text: ByteString, name: string): T | ErrorReply;
  isFinite(number: T): boolean;
  isBelow(one: T, other: T): boolean;
  /** The sum may lie beyond `min` and `max`. */
  add(one: T, other: T): T;
  subtract(one: T, other: T): T | ErrorReply;
  stored(number: T): StringValue;
  reply(number: T): Reply;
}

export const INTEGER_ARITHMETIC: Arithmetic<bigint> = {
  event: 'incrby',
  zero: 0n,
  min: INT64_MIN,
  max: INT64_MAX,
  parse: (text, name) =>
    parseBigInteger(text) ?? new ErrorReply(`ERR ${name} is not an integer or out of range`),
  isFinite: () => true,
  isBelow: (one, other) => one < other,
  add: (one, other) => one + other,
  subtract(one, other) {
    const difference = one - other;
    return BigInt.asIntN(64, difference) === difference
      ? difference
      : new ErrorReply('ERR applied increment would overflow');
  },
  stored: String,
  reply: (number) => number,
};

const LARGEST_FLOAT = '0xffffffffffffffffp16320';

export const FLOAT_ARITHMETIC: Arithmetic<LongDouble> = {
  event: 'incrbyfloat',
  zero: LongDouble.fromNumber(0),
  min: LongDouble.parse(`-${LARGEST_FLOAT}`)!,
  max: LongDouble.parse(LARGEST_FLOAT)!,
  parse: (text, name) => LongDouble.parse(text) ?? new ErrorReply(`ERR ${name} is not a valid float`),
  isFinite: (number) => number.isFinite,
  isBelow: (one, other) => compareLongDoubles(one, other) < 0,
  add: (one, other) =>
    one.plus(other) ??
    LongDouble.fromNumber(other.isNegative ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY),
  subtract: (one, other) => subtract(one, other) ?? new ErrorReply('ERR applied increment would be Infinity'),
  stored: (number) => nonIntStringValue(number.toHumanString()),
  reply(number) {
    const text = number.toHumanString();
    return new DoubleReply(Number(text), text);
  },
};
