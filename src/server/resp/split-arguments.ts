/** Splits a line into arguments as sdssplitargs (sds.c) does, for inline commands and configuration files. */
import { DEFAULT_VERSION, type RedisVersion } from '../releases/releases.js';
import { inValkey, since } from '../releases/since.js';
import { asCString, type ByteString } from './byte-string.js';

/** An argument continues after a closing quote, and may have several quoted parts: `a"b c"d`. */
const joinsParts = since({ valkey: '9.0.0' });
const missesLastEscape = since({ valkey: '9.1.0' });
/**
 * Valkey's parser uses char -1 for "no character", so a byte 0xff is dropped. Only the escape `"\xff"` produces one.
 */
const dropsByte255 = inValkey;

const SPACE = 0x20;
const DOUBLE_QUOTE = 0x22;
const SINGLE_QUOTE = 0x27;
const BACKSLASH = 0x5c;
const LOWER_X = 0x78;
const BYTE_255 = '\xff';

const QUOTE = /["']/;
/** Any whitespace may precede an argument, but \v and \f do not end one. */
const PLAIN_ARGUMENT = /[^ \t\n\r\v\f][^ \t\n\r]*/g;

/**
 * Splits a line into arguments. Returns null for unbalanced quotes or, except in Valkey 9, if other text
 * directly follows a closing quote. Arguments are plain, "with \n \r \t \b \a \xHH escapes" or 'with \'
 * only'.
 */
export function splitArguments(
  line: ByteString,
  version: RedisVersion = DEFAULT_VERSION,
): ByteString[] | null {
  return split(asCString(line), version, false);
}

/** Like `splitArguments`, for an inline command. */
export function splitRequestLine(line: ByteString, version: RedisVersion): ByteString[] | null {
  return split(asCString(line), version, missesLastEscape(version));
}

function split(text: ByteString, version: RedisVersion, isRequest: boolean): ByteString[] | null {
  if (!QUOTE.test(text)) {
    const plain = text.match(PLAIN_ARGUMENT) ?? [];
    return dropsByte255(version) && text.includes(BYTE_255) ? plain.map(withoutByte255) : plain;
  }
  const splitter = new ArgumentSplitter(text, version, isRequest);
  const args: ByteString[] = [];
  while (splitter.skipBlanks()) {
    const argument = splitter.next();
    if (argument === null) return null;
    args.push(argument);
  }
  return args;
}

function withoutByte255(text: ByteString): ByteString {
  return text.replaceAll(BYTE_255, '');
}

class ArgumentSplitter {
  readonly #line: ByteString;
  readonly #joinsParts: boolean;
  readonly #dropsByte255: boolean;
  /** A backslash escapes only before this index. In Valkey 9.1, a request's last character cannot be escaped. */
  readonly #escapesUntil: number;
  #position = 0;

  constructor(line: ByteString, version: RedisVersion, isRequest: boolean) {
    this.#line = line;
    this.#joinsParts = joinsParts(version);
    this.#dropsByte255 = dropsByte255(version);
    this.#escapesUntil = isRequest ? line.length - 2 : line.length;
  }

  /** Moves to the next argument; false if there is none. */
  skipBlanks(): boolean {
    while (isSpace(this.#line.charCodeAt(this.#position))) this.#position++;
    return this.#position < this.#line.length;
  }

  /** Reads the next argument, in which quotes may begin anywhere. Returns null for invalid quoting. */
  next(): ByteString | null {
    const line = this.#line;
    let argument = '';
    for (; this.#position < line.length; this.#position++) {
      const char = line.charCodeAt(this.#position);
      if (endsPlainArgument(char)) break;
      if (char !== DOUBLE_QUOTE && char !== SINGLE_QUOTE) {
        argument += this.#literal(line[this.#position]!);
        continue;
      }
      this.#position++;
      const quoted = char === DOUBLE_QUOTE ? this.#doubleQuoted() : this.#singleQuoted();
      if (quoted === null) return null;
      argument += quoted;
      if (this.#joinsParts) continue;
      this.#position++;
      const isClosed = this.#position === line.length || isSpace(line.charCodeAt(this.#position));
      return isClosed ? argument : null;
    }
    return argument;
  }

  /** Reads the text between double quotes, and stops at the closing one. */
  #doubleQuoted(): ByteString | null {
    const line = this.#line;
    let text = '';
    for (; this.#position < line.length; this.#position++) {
      const char = line.charCodeAt(this.#position);
      if (char === DOUBLE_QUOTE) return text;
      text += char === BACKSLASH ? this.#escaped() : this.#literal(line[this.#position]!);
    }
    return null;
  }

  #singleQuoted(): ByteString | null {
    const line = this.#line;
    let text = '';
    for (; this.#position < line.length; this.#position++) {
      const char = line.charCodeAt(this.#position);
      if (char === SINGLE_QUOTE) return text;
      const isEscape = char === BACKSLASH && line.charCodeAt(this.#position + 1) === SINGLE_QUOTE;
      if (isEscape && this.#position < this.#escapesUntil) this.#position++;
      text += this.#literal(line[this.#position]!);
    }
    return null;
  }

  #literal(char: ByteString): ByteString {
    return this.#dropsByte255 && char === BYTE_255 ? '' : char;
  }

  /** Decodes the escape at the current position, and moves to its last character. */
  #escaped(): ByteString {
    const line = this.#line;
    const name = line.charCodeAt(this.#position + 1);
    // At the end of the line, a backslash escapes nothing.
    if (Number.isNaN(name) || this.#position >= this.#escapesUntil) return '\\';
    if (name === LOWER_X) {
      const hex = line.slice(this.#position + 2, this.#position + 4);
      if (TWO_HEX_DIGITS.test(hex)) {
        this.#position += 3;
        return String.fromCharCode(Number.parseInt(hex, 16));
      }
    }
    this.#position++;
    const char = line[this.#position]!;
    return NAMED_ESCAPES[char] ?? this.#literal(char);
  }
}

const TWO_HEX_DIGITS = /^[0-9a-fA-F]{2}$/;
const NAMED_ESCAPES: Readonly<Partial<Record<string, string>>> = {
  n: '\n',
  r: '\r',
  t: '\t',
  b: '\b',
  a: '\x07',
};

/** isspace of the "C" locale: space and \t \n \v \f \r. */
function isSpace(char: number): boolean {
  return char === SPACE || (char >= 9 && char <= 13);
}

/** \v and \f are skipped before an argument, but do not end one. */
function endsPlainArgument(char: number): boolean {
  return char === SPACE || char === 9 || char === 10 || char === 13;
}
