/**
 * Parses the regular expressions of ARGREP and JSONPath filters: POSIX extended syntax over bytes, with extensions such as
 * `\d`, `\b`, `\<`, `\x41`, `\Q` and `(?i)`.
 */

export type RegexNode =
  /** A sticky expression that matches one byte, or a position. Neither can backtrack. */
  | { readonly kind: 'byte' | 'position'; readonly test: RegExp }
  | { readonly kind: 'sequence' | 'choice'; readonly parts: readonly RegexNode[] }
  | { readonly kind: 'repeat'; readonly part: RegexNode; readonly min: number; readonly max: number };

/** An invalid regular expression. The message is the reason that Redis gives. */
export class RegexError extends Error {}
export class BackreferenceError extends Error {}

const MAX_REPEAT = 255;
const NOTHING: RegexNode = { kind: 'sequence', parts: [] };
const CLASSES = new Map(
  Object.entries({
    alnum: '0-9A-Za-z',
    alpha: 'A-Za-z',
    blank: ' \\t',
    cntrl: '\\0-\\x1f\\x7f',
    digit: '0-9',
    graph: '!-~',
    lower: 'a-z',
    print: ' -~',
    punct: '!-/:-@[-`{-~',
    space: ' \\t-\\r',
    upper: 'A-Z',
    xdigit: '0-9A-Fa-f',
  }),
);
const ESCAPED_BYTES: Readonly<Record<string, string>> = {
  a: '\\x07',
  e: '\\x1b',
  f: '\\f',
  n: '\\n',
  r: '\\r',
  t: '\\t',
  d: '\\d',
  D: '\\D',
  w: '\\w',
  W: '\\W',
  s: '[ \\t-\\r]',
  S: '[^ \\t-\\r]',
};
/** Both ends of the text count as word boundaries. */
const ESCAPED_POSITIONS: Readonly<Record<string, RegExp>> = {
  b: /^|$|\b/y,
  B: /(?!^|$)\B/y,
  '<': /\b(?=\w)/y,
  '>': /\b(?!\w)/y,
};

/** The whole expression, a group in parentheses, or the rest of a group after `(?i)`. */
interface Group {
  readonly choices: RegexNode[];
  /** The parts of the alternative being parsed. */
  readonly parts: RegexNode[];
  readonly needsParenthesis: boolean;
  /** The case setting to restore when the group ends. */
  readonly ignoresCase: boolean;
}

export class RegexParser {
  readonly #pattern: string;
  /** The open groups, innermost last. Recursion would overflow the stack at the deepest nesting that Redis accepts. */
  readonly #open: Group[] = [];
  #at = 0;
  #depth = 0;
  #groups = 0;
  #highestReference = -1;
  #ignoresCase: boolean;

  constructor(pattern: string, ignoresCase: boolean) {
    this.#pattern = pattern;
    this.#ignoresCase = ignoresCase;
  }

  /** @throws RegexError, BackreferenceError */
  parse(): RegexNode {
    const tree = this.#tree();
    if (this.#highestReference > this.#groups) throw new RegexError('Invalid back reference');
    if (this.#highestReference >= 0) throw new BackreferenceError();
    return tree;
  }

  #tree(): RegexNode {
    this.#begin(false);
    for (;;) {
      const group = this.#open.at(-1) as Group;
      if (this.#take(/\(\?/y)) this.#extension();
      else if (this.#take(/\(/y)) {
        this.#groups++;
        this.#begin(true);
      } else if (this.#take(this.#depth > 0 ? /$|(?=[|)])/y : /$|(?=\|)/y)) {
        group.choices.push({ kind: 'sequence', parts: group.parts.splice(0) });
        if (this.#take(/\|/y)) continue;
        const node = this.#end();
        const outer = this.#open.at(-1);
        if (outer === undefined) return node;
        outer.parts.push(this.#repeated(node));
      } else group.parts.push(this.#repeated(this.#atom()));
    }
  }

  #repeated(atom: RegexNode): RegexNode {
    let part = atom;
    for (;;) {
      const sign = this.#take(/[*+?{]/y)?.[0];
      if (sign === undefined) return part;
      const bounds =
        sign === '{'
          ? this.#bounds()
          : { min: sign === '+' ? 1 : 0, max: sign === '?' ? 1 : Number.POSITIVE_INFINITY };
      if (this.#take(/[*+]/y)) throw new RegexError('Invalid use of repetition operators');
      // Skip the `?` of a lazy repetition, which matches the same texts as a greedy one.
      this.#take(/\?/y);
      part = { kind: 'repeat', part, ...bounds };
    }
  }

  #bounds(): { min: number; max: number } {
    const [all, low = '', high = low] = this.#take(/(\d*)(?:,(\d*))?/y) ?? [];
    const min = Number(low);
    const max = high === '' ? Number.POSITIVE_INFINITY : Number(high);
    if (min > max) throw new RegexError('Invalid contents of {}');
    if (Math.max(min, Number(high)) > MAX_REPEAT)
      throw new RegexError(`Maximum repetition in {} larger than ${MAX_REPEAT}`);
    if (this.#take(/$/y)) throw new RegexError("Missing '}'");
    if (all === '' || !this.#take(/\}/y)) throw new RegexError('Invalid contents of {}');
    return { min, max };
  }

  #atom(): RegexNode {
    if (this.#take(/(?=[*+?{])/y)) return NOTHING;
    const char = this.#pattern.charAt(this.#at++);
    switch (char) {
      case '[':
        return this.#bracket();
      case '\\':
        return this.#escape();
      case '.':
        return { kind: 'byte', test: /./sy };
      case '^':
      case '$':
        return { kind: 'position', test: new RegExp(char, 'y') };
      default:
        return this.#literal(char);
    }
  }

  #begin(needsParenthesis: boolean): void {
    this.#open.push({ choices: [], parts: [], needsParenthesis, ignoresCase: this.#ignoresCase });
    if (needsParenthesis) this.#depth++;
  }

  #end(): RegexNode {
    const { choices, needsParenthesis, ignoresCase } = this.#open.pop() as Group;
    if (needsParenthesis && !this.#take(/\)/y)) throw new RegexError("Missing ')'");
    if (needsParenthesis) this.#depth--;
    this.#ignoresCase = ignoresCase;
    return { kind: 'choice', parts: choices };
  }

  /** `(?i)` holds to the end of the enclosing group, `(?i:...)` inside its own; `(?#...)` is a comment. */
  #extension(): void {
    const [, on = '', off = '', end] = this.#take(/([inrU]*)(?:-([-inrU]*))?(:|\)|#[^)]*\))/y) ?? [];
    if (end === undefined) throw new RegexError('Invalid regexp');
    this.#begin(end === ':');
    this.#ignoresCase = (this.#ignoresCase || on.includes('i')) && !off.includes('i');
  }

  #escape(): RegexNode {
    const quoted = this.#take(/Q(.*?)(?:\\E|$)/sy)?.[1];
    if (quoted !== undefined)
      return { kind: 'sequence', parts: [...quoted].map((char) => this.#literal(char)) };
    const hex = this.#take(/x(?:\{([\da-fA-F]*)\}|([\da-fA-F]{0,2}))/y);
    if (hex !== null)
      return this.#literal(
        String.fromCharCode(Math.min(0xffff, Number.parseInt(`0${hex[1] ?? hex[2]}`, 16))),
      );
    const char = this.#pattern[this.#at++];
    if (char === undefined) throw new RegexError('Trailing backslash');
    if (/\d/.test(char)) this.#highestReference = Math.max(this.#highestReference, Number(char));
    const test = ESCAPED_POSITIONS[char];
    if (test !== undefined) return { kind: 'position', test };
    const bytes = ESCAPED_BYTES[char];
    return bytes === undefined ? this.#literal(char) : byteOf(bytes);
  }

  #bracket(): RegexNode {
    const negation = this.#take(/\^/y) ? '^' : '';
    let items = this.#bracketItem();
    while (!this.#take(/\]/y)) {
      if (this.#take(/-(?!\]|$|-[^\]])/y)) throw new RegexError('Invalid character range');
      items += this.#bracketItem();
    }
    return byteOf(`[${negation}${items}]`);
  }

  #bracketItem(): string {
    const range = this.#take(/.-[^\]]/sy)?.[0];
    if (range !== undefined) return this.#range(range.charCodeAt(0), range.charCodeAt(2));
    if (this.#take(/\[[.=]/y)) throw new RegexError('Unknown collating element');
    if (this.#take(/\[:/y)) {
      const name = this.#take(/(\w*):\]/y)?.[1] ?? '';
      const items = CLASSES.get(this.#ignoresCase && (name === 'lower' || name === 'upper') ? 'alpha' : name);
      if (items === undefined) throw new RegexError('Unknown character class name');
      return items;
    }
    const code = this.#pattern.codePointAt(this.#at++);
    if (code === undefined) throw new RegexError("Missing ']'");
    return this.#range(code, code);
  }

  #literal(char: string): RegexNode {
    return byteOf(`[${this.#range(char.charCodeAt(0), char.charCodeAt(0))}]`);
  }

  /** Only ASCII letters have another case: the `i` flag would also fold the bytes of UTF-8. */
  #range(first: number, last: number): string {
    if (first > last) throw new RegexError('Invalid character range');
    let items = `${escaped(first)}-${escaped(last)}`;
    for (let code = first; this.#ignoresCase && code <= last; code++) {
      if (/[A-Za-z]/.test(String.fromCharCode(code))) items += String.fromCharCode(code ^ 0x20);
    }
    return items;
  }

  #take(sticky: RegExp): RegExpExecArray | null {
    sticky.lastIndex = this.#at;
    const found = sticky.exec(this.#pattern);
    if (found !== null) this.#at = sticky.lastIndex;
    return found;
  }
}

function byteOf(source: string): RegexNode {
  return { kind: 'byte', test: new RegExp(source, 'y') };
}

function escaped(code: number): string {
  return `\\u${code.toString(16).padStart(4, '0')}`;
}
