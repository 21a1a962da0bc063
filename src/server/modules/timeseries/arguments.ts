/**
 * Argument parsing and errors for the TS commands. As in Redis, an option's first occurrence counts, and most commands
 * ignore unknown words.
 */
import { type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { parseBigInteger } from '../../resp/integer.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';

export const MAX_TIME = 2n ** 63n - 1n;

/**
 * Thrown to fail a command, or one sample of TS.MADD. It is not an Error, because a stack trace would cost more
 * than the command.
 */
class Refusal {
  /** The error text; null for a wrong number of arguments. */
  readonly text: ByteString | null;

  constructor(text: ByteString | null) {
    this.text = text;
  }
}

export function throwRawError(text: ByteString | null): never {
  throw new Refusal(text);
}

export function throwTsdbError(reason: string): never {
  return throwRawError(`ERR TSDB: ${reason}`);
}

export function throwArityError(): never {
  return throwRawError(null);
}

export function catchTsdbErrors(name: string, run: () => Reply): Reply {
  try {
    return run();
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    return new ErrorReply(error.text ?? `ERR wrong number of arguments for '${name}' command`);
  }
}

/** Only this many bytes of an argument are lowercased; every keyword is shorter. */
const MAX_WORD_LENGTH = 32;

export class TsArguments {
  readonly texts: readonly ByteString[];
  /** The arguments in lower case, for finding keywords. */
  readonly words: readonly string[];

  constructor(texts: readonly ByteString[]) {
    this.texts = texts;
    this.words = texts.map((text) => toLowerAscii(text.slice(0, MAX_WORD_LENGTH)));
  }

  has(keyword: string): boolean {
    return this.words.includes(keyword);
  }

  /** All arguments after the keyword; null if it is absent. */
  after(keyword: string): readonly ByteString[] | null {
    const index = this.words.indexOf(keyword);
    return index < 0 ? null : this.texts.slice(index + 1);
  }
}

export function matchKeyword<Word extends string>(words: readonly Word[], text = ''): Word | undefined {
  const lower = toLowerAscii(text);
  return words.find((word) => word === lower);
}

export function integerArgumentOrThrow(text: ByteString | undefined, reason: string): bigint {
  return parseBigInteger(text ?? '') ?? throwTsdbError(reason);
}

export function nonNegativeArgument(text: ByteString | undefined, reason: string): bigint {
  const value = integerArgumentOrThrow(text, reason);
  return value < 0n ? throwTsdbError(reason) : value;
}

/** A time range that includes both ends. */
export interface TimeRange {
  readonly from: bigint;
  readonly to: bigint;
}

export function parseTimeRange(from: ByteString | undefined, to: ByteString | undefined): TimeRange {
  return {
    from: from === '-' ? 0n : nonNegativeArgument(from, 'wrong fromTimestamp'),
    to: to === '+' ? MAX_TIME : nonNegativeArgument(to, 'wrong toTimestamp'),
  };
}

export const maxTime = (a: bigint, b: bigint): bigint => (a > b ? a : b);
export const minTime = (a: bigint, b: bigint): bigint => (a < b ? a : b);
