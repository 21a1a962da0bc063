/** Parses both path syntaxes: JSONPath, which starts with `$`, and the legacy one (`.a.b`, `a[0]`). */
import type { ByteString } from '../../resp/byte-string.js';
import { throwJsonError } from './errors.js';
import { MAX_JSON_DEPTH, MAX_PATH_BYTES, PATH_TOO_LONG, TOO_DEEP } from './limits.js';
import type { Json } from './tree.js';

export type PathSegment =
  | { readonly kind: 'names'; readonly names: readonly ByteString[] }
  | { readonly kind: 'indexes'; readonly indexes: readonly number[] }
  | {
      readonly kind: 'slice';
      readonly start: number | null;
      readonly end: number | null;
      readonly stride: number;
    }
  | { readonly kind: 'children' | 'descendants' }
  | { readonly kind: 'filter'; readonly filter: PathFilter };

export type FilterOperand =
  | { readonly from: '@' | '$'; readonly steps: readonly PathSegment[] }
  | { readonly literal: Json };

const OPERATORS = ['==', '!=', '<=', '>=', '=~', '<', '>'] as const;
export type FilterOperator = (typeof OPERATORS)[number];

export type PathFilter =
  | { readonly kind: 'and' | 'or'; readonly parts: readonly PathFilter[] }
  | { readonly kind: 'exists'; readonly term: FilterOperand }
  | {
      readonly kind: 'compare';
      readonly left: FilterOperand;
      readonly operator: FilterOperator;
      readonly right: FilterOperand;
    };

const AFTER_TERM = "ge, gt, le, lt, eq, ne, re, and, or, '..'";
const NAME = /[\w$:/#%^~+\\`;{}-]+/y;
const INTEGER = /-?\d+/y;
const STRIDE = /0*[1-9]\d*/y;
const DECIMAL = /-?\d+(\.\d+)?([eE][+-]?\d+)?/y;
const WORDS: readonly (readonly [string, Json])[] = [
  ['true', true],
  ['false', false],
  ['null', null],
];

/** Whether the path has the legacy syntax, whose replies have one value instead of a list of matches. */
export const isLegacyPath = (path: ByteString): boolean => !/^\$($|[.[])/.test(path);
export const isRoot = (path: ByteString): boolean => path === '$' || path === '.';

export function parsePath(path: ByteString): readonly PathSegment[] {
  if (path.length > MAX_PATH_BYTES) throwJsonError(PATH_TOO_LONG);
  if (isRoot(path)) return [];
  const prefix = !isLegacyPath(path) ? '' : path.startsWith('.') ? '$' : '$.';
  return new PathParser(prefix + path).path();
}

class PathParser {
  readonly #text: ByteString;
  #at = 1;
  #depth = 0;
  /** Where the last filter condition without an operator ended. It decides the text of a syntax error. */
  #endOfTerm = -1;

  constructor(text: ByteString) {
    this.#text = text;
  }

  path(): PathSegment[] {
    const steps = this.#steps();
    if (this.#at < this.#text.length) this.#expected("EOI, '..'");
    return steps;
  }

  #steps(): PathSegment[] {
    const steps: PathSegment[] = [];
    for (;;) {
      if (this.#accept('..')) steps.push({ kind: 'descendants' }, this.#afterDot());
      else if (this.#accept('.')) steps.push(this.#afterDot());
      else if (this.#accept('[')) steps.push(this.#bracket());
      else return steps;
    }
  }

  #afterDot(): PathSegment {
    if (this.#accept('*')) return { kind: 'children' };
    if (this.#accept('[')) return this.#bracket();
    return { kind: 'names', names: [this.#match(NAME) ?? this.#expected("<string>, '*'")] };
  }

  #bracket(): PathSegment {
    const start = this.#at;
    const step = this.#selector();
    if (this.#accept(']')) return step;
    if (step.kind === 'filter') this.#expected(AFTER_TERM);
    this.#at = start;
    return this.#expected("['start:end:steps']");
  }

  #selector(): PathSegment {
    if (this.#accept('*')) return { kind: 'children' };
    if (this.#accept('?')) return { kind: 'filter', filter: this.#filter() };
    const name = this.#quoted();
    if (name !== null) {
      const names = [name];
      while (this.#accept(',')) names.push(this.#quoted() ?? this.#expected('<string>'));
      return { kind: 'names', names };
    }
    const start = this.#integer();
    if (this.#accept(':')) {
      const end = this.#integer();
      const stride = this.#accept(':') ? this.#match(STRIDE) : null;
      if (stride === null && /[-\d]/.test(this.#text[this.#at] ?? '')) this.#expected('pos_number');
      return { kind: 'slice', start, end, stride: Number(stride ?? 1) };
    }
    const indexes = [
      start ?? this.#expected("'<string>[,<string>,...]', '<number>', ['start:end:steps'], '*'"),
    ];
    while (this.#accept(',')) indexes.push(this.#integer() ?? this.#expected("'<number>'"));
    return { kind: 'indexes', indexes };
  }

  #filter(): PathFilter {
    if (++this.#depth > MAX_JSON_DEPTH) throwJsonError(TOO_DEEP);
    const alternatives: PathFilter[] = [];
    do {
      const parts = [this.#condition()];
      while (this.#accept('&&')) parts.push(this.#condition());
      alternatives.push({ kind: 'and', parts });
    } while (this.#accept('||'));
    this.#depth--;
    return { kind: 'or', parts: alternatives };
  }

  #condition(): PathFilter {
    if (this.#accept('(')) {
      const inner = this.#filter();
      return this.#accept(')')
        ? inner
        : this.#expected(this.#at === this.#endOfTerm ? AFTER_TERM : 'and, or');
    }
    const left = this.#term('single_filter');
    const operator = OPERATORS.find((each) => this.#accept(each));
    if (operator === undefined) {
      this.#endOfTerm = this.#at;
      return { kind: 'exists', term: left };
    }
    const right = this.#term('decimal, from_current, from_root, boolean_true, boolean_false, null');
    return { kind: 'compare', left, operator, right };
  }

  #term(expected: string): FilterOperand {
    for (const from of ['@', '$'] as const) if (this.#accept(from)) return { from, steps: this.#steps() };
    for (const [word, literal] of WORDS) if (this.#accept(word)) return { literal };
    const number = this.#match(DECIMAL);
    if (number !== null) return { literal: /^-?\d{1,20}$/.test(number) ? BigInt(number) : Number(number) };
    return { literal: this.#quoted() ?? this.#expected(expected) };
  }

  #integer(): number | null {
    const digits = this.#match(INTEGER);
    return digits === null ? null : Number(digits);
  }

  /** Reads a quoted string. A backslash escapes only a quote or another backslash. */
  #quoted(): ByteString | null {
    this.#skipSpaces();
    const quote = this.#text[this.#at];
    if (quote !== '"' && quote !== "'") return null;
    let result = '';
    for (let at = this.#at + 1; at < this.#text.length; at++) {
      if (this.#text[at] === quote) {
        this.#at = at + 1;
        return result;
      }
      if (this.#text[at] === '\\' && !/["'\\]/.test(this.#text[++at] ?? '')) return null;
      result += this.#text[at];
    }
    return null;
  }

  #skipSpaces(): void {
    while (this.#text[this.#at] === ' ') this.#at++;
  }

  #accept(token: string): boolean {
    this.#skipSpaces();
    if (!this.#text.startsWith(token, this.#at)) return false;
    this.#at += token.length;
    return true;
  }

  #match(pattern: RegExp): string | null {
    this.#skipSpaces();
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text)?.[0] ?? null;
    this.#at += found?.length ?? 0;
    return found;
  }

  #expected(what: string): never {
    const at = this.#at;
    return throwJsonError(
      `Error occurred at position ${at}, Error at position ${at}: expected one of the following: ${what}`,
    );
  }
}
