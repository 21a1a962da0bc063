/** Errors and arguments. As in Redis, an option is found by its first occurrence, and unknown words are ignored. */
import { type ByteString, toLowerAscii } from '../../resp/byte-string.js';
import { parseBigInteger } from '../../resp/integer.js';
import { ErrorReply, type Reply } from '../../resp/reply.js';

export const MAX_TIME = 2n ** 63n - 1n;

/** Ends a command, or one sample of TS.MADD. It is no Error, since a stack would cost more than the command. */
class Refusal {
  /** Null: a wrong number of arguments. */
  readonly text: ByteString | null;

  constructor(text: ByteString | null) {
    this.text = text;
  }
}

export function refuseWith(text: ByteString | null): never {
  throw new Refusal(text);
}

export function refuse(reason: string): never {
  return refuseWith(`ERR TSDB: ${reason}`);
}

export function refuseArity(): never {
  return refuseWith(null);
}

export function replyOf(name: string, run: () => Reply): Reply {
  try {
    return run();
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    return new ErrorReply(error.text ?? `ERR wrong number of arguments for '${name}' command`);
  }
}

/** The longest keyword is shorter. */
const MAX_WORD_LENGTH = 32;

export class Words {
  readonly texts: readonly ByteString[];
  /** In lower case. */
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

export function oneOf<Word extends string>(words: readonly Word[], text = ''): Word | undefined {
  const lower = toLowerAscii(text);
  return words.find((word) => word === lower);
}

export function integer(text: ByteString | undefined, reason: string): bigint {
  return parseBigInteger(text ?? '') ?? refuse(reason);
}

export function notNegative(text: ByteString | undefined, reason: string): bigint {
  const value = integer(text, reason);
  return value < 0n ? refuse(reason) : value;
}

/** Both ends are included. */
export interface Span {
  readonly from: bigint;
  readonly to: bigint;
}

export function spanOf(from: ByteString | undefined, to: ByteString | undefined): Span {
  return {
    from: from === '-' ? 0n : notNegative(from, 'wrong fromTimestamp'),
    to: to === '+' ? MAX_TIME : notNegative(to, 'wrong toTimestamp'),
  };
}

export const later = (a: bigint, b: bigint): bigint => (a > b ? a : b);
export const earlier = (a: bigint, b: bigint): bigint => (a < b ? a : b);
