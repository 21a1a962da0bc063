/** Parses JSON text (RFC 8259), with the error messages and positions of Redis. */
import type { ByteString } from '../../resp/byte-string.js';
import { throwJsonError } from './errors.js';
import { type FloatFormat, roundTo } from './floats.js';
import {
  DOCUMENT_TOO_LARGE,
  MAX_DOCUMENT_BYTES,
  MAX_JSON_DEPTH,
  MAX_TEXT_BYTES,
  TEXT_TOO_LONG,
} from './limits.js';
import { isNumber, type Json, JsonArray, JsonObject, MAX_UNSIGNED, MIN_INTEGER, sizeOf } from './tree.js';

interface ParseOptions {
  /** Some commands put `ERR ` before a syntax error. */
  readonly errorPrefix?: string;
  /** The format to which arrays of numbers are rounded (the FPHA option). */
  readonly floatFormat?: FloatFormat | null;
}

const ESCAPES: Readonly<Record<string, string>> = {
  '"': '"',
  '\\': '\\',
  '/': '/',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
};
const LONGEST_INTEGER = 20;
const POWERS_OF_TEN = Array.from({ length: 309 }, (_, exponent) => Number(`1e${exponent}`));

export function parseJsonDocument(text: ByteString, options: ParseOptions = {}): Json {
  if (text.length > MAX_TEXT_BYTES) throwJsonError(TEXT_TOO_LONG);
  if (isSurelyTooLarge(text)) throwJsonError(DOCUMENT_TOO_LARGE);
  return new JsonParser(text, options).document();
}

/** Counts brackets and commas outside of strings, which is much quicker than building millions of values to refuse them. */
function isSurelyTooLarge(text: ByteString): boolean {
  const [container, scalar] = [sizeOf(new JsonArray()), sizeOf(null)];
  if ((text.length / 2) * container <= MAX_DOCUMENT_BYTES) return false;
  let bytes = 0;
  let isInString = false;
  for (let at = 0; at < text.length && bytes <= MAX_DOCUMENT_BYTES; at++) {
    const next = text[at];
    if (next === '"') isInString = !isInString;
    else if (isInString) at += Number(next === '\\');
    else if (next === ',') bytes += scalar;
    else if (next === ']' || next === '}') bytes += container - scalar;
  }
  return bytes > MAX_DOCUMENT_BYTES;
}

/**
 * Redis converts the first 64 bits of digits, then scales by a power of ten. That rounds twice, so the last digit of a
 * long number can differ from that of `Number()`.
 */
function floatOf(literal: string): number {
  const [, sign, whole = '', fraction = '', exponentText = '0'] = /^(-?)(\d+)(?:\.(\d+))?(?:e(.+))?$/i.exec(
    literal,
  )!;
  const digits = (whole + fraction).replace(/^0+/, '');
  let kept = digits.slice(0, LONGEST_INTEGER);
  if (kept.length === LONGEST_INTEGER && BigInt(kept) > MAX_UNSIGNED) kept = kept.slice(0, -1);
  let exponent = Number(exponentText) - fraction.length + digits.length - kept.length;
  let size = Number(kept);
  for (; size !== 0 && exponent < -308; exponent += 308) size /= 1e308;
  if (size !== 0)
    size =
      exponent < 0
        ? size / POWERS_OF_TEN[-exponent]!
        : size * (POWERS_OF_TEN[exponent] ?? Number.POSITIVE_INFINITY);
  return sign === '-' ? -size : size;
}

class JsonParser {
  readonly #text: ByteString;
  readonly #options: ParseOptions;
  #at = 0;
  #bytes = 0;

  constructor(text: ByteString, options: ParseOptions) {
    this.#text = text;
    this.#options = options;
  }

  document(): Json {
    const value = this.#value(1);
    if (this.#peek() !== undefined) this.#failAtNext('trailing characters');
    return value;
  }

  #value(depth: number): Json {
    const before = this.#bytes;
    const value = this.#read(depth);
    this.#bytes = before + sizeOf(value);
    if (this.#bytes > MAX_DOCUMENT_BYTES) throwJsonError(DOCUMENT_TOO_LARGE);
    return value;
  }

  #read(depth: number): Json {
    const next = this.#peekIn('a value');
    if (next === '"') return this.#string();
    if (next === '-' || this.#isAtDigit()) return this.#number();
    if (next === 't') return this.#word('true', true);
    if (next === 'f') return this.#word('false', false);
    if (next === 'n') return this.#word('null', null);
    if (next !== '[' && next !== '{') this.#failAtNext('expected value');
    if (depth > MAX_JSON_DEPTH) this.#failAtNext('recursion limit exceeded');
    this.#at++;
    return next === '[' ? this.#array(depth) : this.#object(depth);
  }

  #array(depth: number): JsonArray {
    const array = new JsonArray();
    while (this.#hasMore(']', 'a list', array.items.length === 0)) array.push(this.#value(depth + 1));
    const format = this.#options.floatFormat;
    if (format && array.items.length > 0 && array.items.every(isNumber)) {
      array.packing = format;
      for (const [index, item] of array.items.entries()) {
        const rounded = roundTo(format, Number(item));
        if (!Number.isFinite(rounded))
          this.#fail(`value out of range for ${format.toUpperCase().replace('FP', 'F')}`);
        array.items[index] = rounded;
      }
    }
    return array;
  }

  #object(depth: number): JsonObject {
    const object = new JsonObject();
    while (this.#hasMore('}', 'an object', object.items.length === 0)) {
      if (this.#peek() !== '"') this.#failAtNext('key must be a string');
      const name = this.#string();
      if (this.#peekIn('an object') !== ':') this.#failAtNext('expected `:`');
      this.#at++;
      object.set(name, this.#value(depth + 1));
    }
    return object;
  }

  /** Consumes the comma before an element, or the closing bracket. @returns whether an element follows. */
  #hasMore(close: string, container: string, isFirst: boolean): boolean {
    const next = this.#peekIn(container);
    if (next === close) {
      this.#at++;
      return false;
    }
    if (isFirst) return true;
    if (next !== ',') this.#failAtNext(`expected \`,\` or \`${close}\``);
    this.#at++;
    if (this.#peekIn('a value') === close) this.#failAtNext('trailing comma');
    return true;
  }

  #word(word: string, value: Json): Json {
    for (const letter of word) if (this.#take('a value') !== letter) this.#fail('expected ident');
    return value;
  }

  #number(): bigint | number {
    const text = this.#text;
    const start = this.#at;
    if (text[this.#at] === '-') this.#at++;
    if (text[this.#at] === '0') {
      this.#at++;
      if (this.#isAtDigit()) this.#failAtNext('invalid number');
    } else this.#digits();
    const integerEnd = this.#at;
    if (text[this.#at] === '.') {
      this.#at++;
      this.#digits();
    }
    if (text[this.#at] === 'e' || text[this.#at] === 'E') {
      this.#at++;
      if (text[this.#at] === '+' || text[this.#at] === '-') this.#at++;
      this.#digits();
    }
    const literal = text.slice(start, this.#at);
    if (this.#at === integerEnd && literal.length <= LONGEST_INTEGER && literal !== '-0') {
      const integer = BigInt(literal);
      if (integer >= MIN_INTEGER && integer <= MAX_UNSIGNED) return integer;
    }
    const float = floatOf(literal);
    return Number.isFinite(float) ? float : this.#fail('number out of range');
  }

  #digits(): void {
    if (this.#at >= this.#text.length) this.#fail('EOF while parsing a value');
    if (!this.#isAtDigit()) this.#failAtNext('invalid number');
    while (this.#isAtDigit()) this.#at++;
  }

  #isAtDigit(): boolean {
    const code = this.#text.charCodeAt(this.#at);
    return code >= 0x30 && code <= 0x39;
  }

  #string(): ByteString {
    let result = '';
    for (let start = ++this.#at; ; ) {
      const next = this.#take('a string');
      if (next === '"') return result + this.#text.slice(start, this.#at - 1);
      if (next === '\\') {
        result += this.#text.slice(start, this.#at - 1) + this.#escape();
        start = this.#at;
      } else if (next < ' ') this.#fail('control character (\\u0000-\\u001F) found while parsing a string');
    }
  }

  #escape(): ByteString {
    const letter = this.#take('a string');
    if (letter !== 'u') return ESCAPES[letter] ?? this.#fail('invalid escape');
    const units = [this.#hex()];
    if (units[0]! >> 10 === 0x37) this.#fail('lone leading surrogate in hex escape');
    if (units[0]! >> 10 === 0x36) {
      if (this.#take('a string') !== '\\' || this.#take('a string') !== 'u')
        this.#fail('unexpected end of hex escape');
      units.push(this.#hex());
      if (units[1]! >> 10 !== 0x37) this.#fail('lone leading surrogate in hex escape');
    }
    return Buffer.from(String.fromCharCode(...units)).toString('latin1');
  }

  #hex(): number {
    const digits =
      this.#take('a string') + this.#take('a string') + this.#take('a string') + this.#take('a string');
    return /^[\da-f]{4}$/i.test(digits) ? Number.parseInt(digits, 16) : this.#fail('invalid escape');
  }

  /** The next character that is not white space. */
  #peek(): string | undefined {
    for (; ; this.#at++) {
      const next = this.#text[this.#at];
      if (next !== ' ' && next !== '\n' && next !== '\t' && next !== '\r') return next;
    }
  }

  #peekIn(what: string): string {
    return this.#peek() ?? this.#fail(`EOF while parsing ${what}`);
  }

  #take(what: string): string {
    if (this.#at >= this.#text.length) this.#fail(`EOF while parsing ${what}`);
    return this.#text[this.#at++]!;
  }

  #failAtNext(reason: string): never {
    this.#at++;
    return this.#fail(reason);
  }

  #fail(reason: string): never {
    const read = this.#text.slice(0, this.#at);
    let line = 1;
    for (let at = read.indexOf('\n'); at >= 0; at = read.indexOf('\n', at + 1)) line++;
    const column = read.length - read.lastIndexOf('\n') - 1;
    return throwJsonError(`${this.#options.errorPrefix ?? ''}${reason} at line ${line} column ${column}`);
  }
}
