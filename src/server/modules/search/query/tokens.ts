/** Splits a query into tokens. Punctuation without a meaning separates them like white space. */
import type { ByteString } from '../../../resp/byte-string.js';
import { MAX_QUERY_BYTES, overLimit, throwSearchError } from '../errors.js';

export interface Token {
  /** `word`, `number`, `field`, `param`, `quoted`, `comparison`, a kind of pattern, `end`, or the punctuation itself. */
  readonly kind: string;
  readonly offset: number;
  /** The text without `@`, `$`, quotes and stars. Most punctuation has the previous token's text, which errors quote. */
  readonly text: ByteString;
  /** Whether a pattern's text names a parameter, as in `$name*`. */
  readonly isParam?: boolean;
}

// A backslash that escapes nothing separates words.
// The pattern is unambiguous, so a rule that fails after it backtracks in linear time.
const WORD = String.raw`(?:[\w\x80-\xff]|\\[^A-Za-z0-9\x80-\xff])+`;
const NUMBER = String.raw`-?(?:\d+(?:\.\d+)?)(?:[eE]-?\d+)?`;
const NUMBER_2 = String.raw`[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][-+]?\d+)?`;

type Rule = readonly [kind: string, pattern: RegExp];

/** Builds the token rules of a dialect. The longest match wins, and the earlier rule wins a tie. */
function rulesOf(number: string, infinity: string, more: Readonly<Record<string, string>>): Rule[] {
  const stem = String.raw`(\$?${WORD}|${number})`;
  const sources = {
    number: `(${number}|[-+]?${infinity})`,
    word: `(${WORD})`,
    field: `@(${WORD})`,
    param: String.raw`\$(${WORD})`,
    prefix: String.raw`${stem}\*`,
    suffix: String.raw`\*${stem}`,
    infix: String.raw`\*${stem}\*`,
    ...more,
  };
  return Object.entries(sources).map(([kind, source]) => [kind, new RegExp(source, 'y')]);
}

const QUOTED = (quote: string): string => String.raw`${quote}((?:[^${quote}\\]|\\[\s\S])*)${quote}`;
const DIALECTS = {
  1: { rules: rulesOf(NUMBER, 'inf', {}), signs: /=>|[-"|(){}[\]:;~*%]/y },
  2: {
    rules: rulesOf(NUMBER_2, '[iI][nN][fF](?:inity)?', {
      quoted: QUOTED('"'),
      'single-quoted': QUOTED("'"),
      wildcard: `w${QUOTED("'")}`,
      'quoted-prefix': String.raw`${QUOTED('"')}\*`,
      'quoted-suffix': String.raw`\*${QUOTED('"')}`,
      'quoted-infix': String.raw`\*${QUOTED('"')}\*`,
    }),
    signs: /=>|[-"|(){}[\]:;~*%]/y,
  },
};
const COMPARISON = /\s*(==|!=|<=|>=|<|>)/y;
const PATTERNS = ['prefix', 'suffix', 'infix', 'wildcard'];

function matchAt(pattern: RegExp, text: string, offset: number): RegExpExecArray | null {
  pattern.lastIndex = offset;
  return pattern.exec(text);
}

function tokenize(query: ByteString, dialect: 1 | 2): Token[] {
  const { rules, signs } = DIALECTS[dialect];
  const tokens: Token[] = [];
  for (let offset = 0; offset < query.length; ) {
    const last = tokens.at(-1);
    let best: { readonly kind: string; readonly match: RegExpExecArray } | null = null;
    for (const [kind, pattern] of query[offset] === ' ' ? [] : rules) {
      const match = matchAt(pattern, query, offset);
      if (match !== null && match[0].length > (best?.match[0].length ?? 0)) best = { kind, match };
    }
    if (best !== null) {
      const isParam = PATTERNS.includes(best.kind) && best.match[1]!.startsWith('$');
      const kind = best.kind.replace(/^single-|^quoted-/, '');
      const end = offset + best.match[0].length;
      // In `(@n>$p)`, Redis reads the closing parenthesis as part of the parameter's name.
      const isGreedy = kind === 'param' && last?.kind === 'comparison';
      const text = best.match[1]!.slice(Number(isParam)) + (isGreedy ? query.charAt(end).trim() : '');
      tokens.push({ kind, offset, text, isParam });
      offset = end;
      const comparison = dialect === 2 && kind === 'field' ? matchAt(COMPARISON, query, offset) : null;
      if (comparison === null) continue;
      tokens.push({ kind: 'comparison', offset, text: comparison[1]! });
      offset += comparison[0].length;
      continue;
    }
    const sign = matchAt(signs, query, offset)?.[0];
    if (sign !== undefined)
      tokens.push({
        kind: sign,
        offset,
        text: sign === '=>' ? query.slice(offset + 1, offset + 3) : (last?.text ?? ''),
      });
    offset += sign?.length ?? 1;
  }
  return tokens;
}

export class Tokens {
  readonly #tokens: readonly Token[];
  readonly #end: Token;
  #position = 0;

  constructor(query: ByteString, dialect: 1 | 2) {
    if (query.length > MAX_QUERY_BYTES) overLimit('The length of the query', MAX_QUERY_BYTES);
    this.#tokens = tokenize(query, dialect);
    this.#end = { offset: 0, text: '', ...this.#tokens.at(-1), kind: 'end' };
  }

  peek(ahead = 0): Token {
    return this.#tokens[this.#position + ahead] ?? this.#end;
  }

  is(...kinds: readonly string[]): boolean {
    return kinds.includes(this.peek().kind);
  }

  isKeyword(word: string): boolean {
    return this.is('word') && this.peek().text.toUpperCase() === word;
  }

  take(): Token {
    return this.#tokens[this.#position++] ?? this.#end;
  }

  accept(kind: string): boolean {
    const isNext = this.is(kind);
    if (isNext) this.#position++;
    return isNext;
  }

  expect(...kinds: readonly string[]): Token {
    return this.is(...kinds) ? this.take() : this.fail();
  }

  fail(problem = 'Syntax error', { offset, text } = this.peek()): never {
    return throwSearchError(`SEARCH_SYNTAX ${problem} at offset ${offset} near ${text}`);
  }
}
