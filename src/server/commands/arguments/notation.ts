/**
 * A short notation for the arguments in COMMAND DOCS, parsed on first use. `name` is a string; other types are `name:int`,
 * `name:double`, `name:pattern`, `name:time` (Unix time) and `name:key#0` (key spec 0). `!TOKEN` is a pure token named like
 * it in lower case, `name=TOKEN` one with another name, and `TOKEN>name:int` a token with a value. `name(one two)` is a
 * block, `name(one | two)` a choice. Suffixes: `/text` display text, `?` optional, `*` repeatable, `+` repeatable with its
 * token, `@6.2.0` or `@redis-8.4.0@valkey-8.1.0` since, `~7.0.0` deprecated since. Anything but a plain word is in double
 * quotes.
 */

import type { Since } from '../../releases/since.js';

export type ArgumentType =
  | 'string'
  | 'integer'
  | 'double'
  | 'key'
  | 'pattern'
  | 'unix-time'
  | 'pure-token'
  | 'oneof'
  | 'block';

export interface ArgumentDoc {
  readonly name: string;
  readonly type: ArgumentType;
  readonly displayText: string;
  /** Undefined if there is no token; '' is a valid token. */
  readonly token?: string;
  readonly keySpec?: number;
  readonly since?: Since;
  readonly deprecatedSince?: Since;
  readonly isOptional: boolean;
  readonly isMultiple: boolean;
  readonly repeatsToken: boolean;
  /** The nested arguments of a block or choice. */
  readonly parts: readonly ArgumentDoc[];
}

/** Matches a quoted word, a plain word, or one punctuation character. */
const LEXEME = /"[^"]*"|[\w.-]+|[^\s\w]/g;

const TYPES: Readonly<Record<string, ArgumentType>> = {
  int: 'integer',
  double: 'double',
  pattern: 'pattern',
  time: 'unix-time',
  key: 'key',
};

export function readArguments(notation: string): ArgumentDoc[] {
  return new NotationReader(notation).readAll();
}

class NotationReader {
  readonly #notation: string;
  readonly #lexemes: readonly string[];
  #at = 0;

  constructor(notation: string) {
    this.#notation = notation;
    this.#lexemes = notation.match(LEXEME) ?? [];
  }

  readAll(): ArgumentDoc[] {
    const all: ArgumentDoc[] = [];
    while (this.#at < this.#lexemes.length) all.push(this.#argument());
    return all;
  }

  #argument(): ArgumentDoc {
    if (this.#takes('!')) {
      const token = this.#word();
      return this.#end({ name: token.toLowerCase(), type: 'pure-token', token }, []);
    }
    const word = this.#word();
    if (this.#takes('=')) return this.#end({ name: word, type: 'pure-token', token: this.#word() }, []);
    if (!this.#takes('>')) return this.#valueOrGroup(word, {});
    return this.#valueOrGroup(this.#word(), { token: word });
  }

  #valueOrGroup(name: string, token: { readonly token?: string }): ArgumentDoc {
    if (this.#takes('(')) {
      const { parts, isChoice } = this.#group();
      return this.#end({ name, type: isChoice ? 'oneof' : 'block', ...token }, parts);
    }
    const type = this.#takes(':') ? TYPES[this.#word()] : 'string';
    if (type === undefined) throw new Error(`an argument of no type: ${name} in ${this.#notation}`);
    const keySpec = this.#takes('#') ? { keySpec: Number(this.#word()) } : {};
    return this.#end({ name, type, ...token, ...keySpec }, []);
  }

  #group(): { parts: ArgumentDoc[]; isChoice: boolean } {
    const parts: ArgumentDoc[] = [];
    let isChoice = false;
    while (!this.#takes(')')) {
      if (this.#takes('|')) isChoice = true;
      else parts.push(this.#argument());
    }
    return { parts, isChoice };
  }

  #end(
    start: Pick<ArgumentDoc, 'name' | 'type' | 'token' | 'keySpec'>,
    parts: readonly ArgumentDoc[],
  ): ArgumentDoc {
    const displayText = this.#takes('/') ? this.#word() : start.name;
    const isOptional = this.#takes('?');
    const repeatsToken = this.#takes('+');
    const isMultiple = repeatsToken || this.#takes('*');
    const since = this.#releasesAfter('@');
    const deprecatedSince = this.#releasesAfter('~');
    return {
      ...start,
      displayText,
      isOptional,
      isMultiple,
      repeatsToken,
      ...(since === null ? {} : { since }),
      ...(deprecatedSince === null ? {} : { deprecatedSince }),
      parts,
    };
  }

  #releasesAfter(sign: string): Since | null {
    const words: string[] = [];
    while (this.#takes(sign)) words.push(this.#word());
    if (words.length === 0) return null;
    const parted = words.map((word) => /^(redis|valkey)-(.*)$/.exec(word));
    if (parted[0] === null) return words[0] as string;
    return Object.fromEntries(parted.map((word) => [word?.[1], word?.[2]]));
  }

  #takes(sign: string): boolean {
    if (this.#lexemes[this.#at] !== sign) return false;
    this.#at++;
    return true;
  }

  #word(): string {
    const lexeme = this.#lexemes[this.#at++];
    if (lexeme === undefined || (lexeme.length === 1 && /[^\w.-]/.test(lexeme)))
      throw new Error(`a word is missing in ${this.#notation}`);
    return lexeme.startsWith('"') ? lexeme.slice(1, -1) : lexeme;
  }
}
