/** Reads the arguments of a command from left to right. */
import { type ByteString, toUpperAscii } from '../../resp/byte-string.js';
import { parseDouble } from '../../resp/double.js';
import { badArguments } from './errors.js';

export const NO_ARGUMENT = 'Expected an argument, but none provided';
export const WRONG_ARGUMENT_TYPE = 'Could not convert argument to expected type';
export const OUT_OF_BOUNDS = 'Value is outside acceptable bounds';

export function badValue(option: string, problem: string): never {
  return badArguments(`Bad arguments for ${option}: ${problem}`);
}

/** Parses an integer; null if invalid. An empty argument is 0, as most options treat it. */
export function parseIntegerOption(text: ByteString | undefined): number | null {
  if (text === undefined) return null;
  const value = text === '' ? 0 : parseDouble(text);
  return Number.isInteger(value) ? value : null;
}

export class ArgumentReader {
  readonly #argv: readonly ByteString[];
  position: number;

  constructor(argv: readonly ByteString[], position = 0) {
    this.#argv = argv;
    this.position = position;
  }

  get remaining(): number {
    return this.#argv.length - this.position;
  }

  /** The next argument in upper case, without taking it. */
  get word(): string {
    return toUpperAscii(this.#argv[this.position] ?? '');
  }

  next(): ByteString | undefined {
    return this.remaining > 0 ? this.#argv[this.position++] : undefined;
  }

  takenSince(position: number): ByteString[] {
    return this.#argv.slice(position, this.position);
  }

  /** Takes the next argument if it is this word. */
  accept(word: string): boolean {
    const isNext = this.word === word;
    if (isNext) this.position++;
    return isNext;
  }

  text(option: string): ByteString {
    return this.next() ?? badValue(option, NO_ARGUMENT);
  }

  /** Rejects an empty next argument, for options that do not treat it as 0. */
  notEmpty(option: string): this {
    return this.#argv[this.position] === '' ? badValue(option, WRONG_ARGUMENT_TYPE) : this;
  }

  integer(option: string, min = 0): number {
    const value = parseIntegerOption(this.text(option)) ?? badValue(option, WRONG_ARGUMENT_TYPE);
    return value < min ? badValue(option, OUT_OF_BOUNDS) : value;
  }

  number(option: string): number {
    return parseDouble(this.text(option)) ?? badValue(option, WRONG_ARGUMENT_TYPE);
  }

  /** Reads a count, then that many arguments. */
  list(option: string): ByteString[] {
    const count = this.integer(option);
    if (count > this.remaining) badValue(option, NO_ARGUMENT);
    this.position += count;
    return this.#argv.slice(this.position - count, this.position);
  }
}
