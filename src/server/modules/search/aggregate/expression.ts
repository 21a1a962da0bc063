/**
 * The expressions of APPLY, FILTER and FT.CREATE's FILTER.
 * https://redis.io/docs/latest/develop/ai/search-and-query/advanced-concepts/aggregations/
 */
import type { ByteString } from '../../../resp/byte-string.js';
import {
  MAX_EXPRESSION_TOKENS,
  MAX_QUERY_BYTES,
  MAX_QUERY_DEPTH,
  overLimit,
  SearchError,
  throwSearchError,
  throwUnsupported,
} from '../errors.js';
import { unescaped } from '../indexing/words.js';
import { asNumber, compareValues, NEGATIVE_NAN, type SearchValue, type ValueWithText } from '../values.js';
import { FUNCTIONS, isTrue } from './functions.js';

export interface RowProperties {
  get(name: ByteString): SearchValue | undefined;
  /** Whether a property that is NaN prints as `-nan`. */
  hasNanSign?(name: ByteString): boolean;
  /** The text that string functions use instead of the property's value, if there is one. */
  textOf?(name: ByteString): ByteString | undefined;
}

type Evaluate = (row: RowProperties) => SearchValue;

export interface Expression<Input = RowProperties> {
  readonly evaluate: (row: Input) => SearchValue;
  /** Like `evaluate`, but also returns how a reply prints the result. */
  readonly cellOf: (row: Input) => ValueWithText;
  /** The properties that the expression refers to, without `@`. */
  readonly properties: readonly ByteString[];
  /** The properties that timefmt() takes as its format. */
  readonly timeFormats: readonly ByteString[];
}

/** A sign directly before a digit belongs to the number, so `1+2` is two numbers. */
const TOKEN =
  /\s*(@(?:[\w\x80-\xff]|\\.)+|(?:[-+]?\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?|[a-z_]\w*|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[=!<>]=|&&|\|\||\S)/gisy;
const UNSIGNED_TOKEN = new RegExp(TOKEN.source.replace('[-+]?', ''), TOKEN.flags);

const ARITHMETIC: Readonly<Record<string, (left: number, right: number) => number>> = {
  '+': (left, right) => left + right,
  '-': (left, right) => left - right,
  '*': (left, right) => left * right,
  '/': (left, right) => left / right,
  '%': (left, right) => left % right,
  // As C's pow(), which differs from JavaScript's for the bases 1 and -1.
  '^': (left, right) =>
    left === 1 || (left === -1 && Math.abs(right) === Number.POSITIVE_INFINITY) ? 1 : left ** right,
};
const COMPARISONS: Readonly<Record<string, readonly number[]>> = {
  '==': [0],
  '!=': [-1, 1],
  '<': [-1],
  '<=': [-1, 0],
  '>': [1],
  '>=': [0, 1],
};
/** The binary operators, from the lowest precedence to the highest. */
const LEVELS = [['||'], ['&&'], ['==', '!='], ['<', '<=', '>', '>='], ['+', '-'], ['*', '/', '%'], ['^']];
const EQUALITY_LEVEL = 2;
const ORDER_LEVEL = 3;
/** These functions read their arguments as text, but substr() only its first. */
const STRING_FUNCTIONS = ['lower', 'upper', 'strlen', 'startswith', 'contains', 'substr', 'format', 'split'];
export const VALUE_NOT_FOUND = 'SEARCH_VALUE_NOT_FOUND';

/**
 * @param isStored parses the FILTER that an index keeps. It may come from an RDB file or AOF of redis-test-cluster
 * 0.3.0, which also accepted `@n+1` and `1 < 2 < 3`.
 */
export function parseExpression(text: ByteString, isStored = false): Expression {
  if (text.length > MAX_QUERY_BYTES) overLimit('The length of the expression', MAX_QUERY_BYTES);
  return new Parser(text, isStored).all();
}

function numberOf(value: SearchValue): number {
  return asNumber(value) ?? throwSearchError('SEARCH_NUMERIC_VALUE_INVALID Invalid numeric value');
}

function missing(name: ByteString): never {
  return throwSearchError(
    `${VALUE_NOT_FOUND} Could not find the value for a parameter name, consider using EXISTS if applicable for ${name}`,
  );
}

function compare(left: SearchValue, right: SearchValue): number {
  if (Array.isArray(left) && typeof right === 'string') return -1;
  if (typeof left === 'string' && Array.isArray(right)) return 1;
  const isMixed =
    typeof left === 'number'
      ? typeof right === 'string'
      : typeof left === 'string' && typeof right === 'number';
  if (isMixed && (asNumber(left) === null || asNumber(right) === null)) return Number.NaN;
  return compareValues(left, right);
}

/**
 * Tracks the sign of the latest NaN result, which JavaScript does not keep. On x86 an invalid operation on numbers, such as
 * 0/0, sets the sign, and further operations pass it on.
 */
class NanSign {
  isSet = false;

  note<Result extends SearchValue>(result: Result, ...operands: SearchValue[]): Result {
    if (Number.isNaN(result) && !operands.some(Number.isNaN))
      this.isSet = operands.every((operand) => asNumber(operand) !== null);
    return result;
  }
}

function binary(operator: string, left: Evaluate, right: Evaluate, sign: NanSign): Evaluate {
  if (operator === '||') return (row) => Number(isTrue(left(row)) || isTrue(right(row)));
  const calculate = ARITHMETIC[operator];
  if (calculate !== undefined)
    return (row) => {
      const [one, other] = [numberOf(left(row)), numberOf(right(row))];
      return sign.note(calculate(one, other), one, other);
    };
  return (row) => {
    const order = compare(left(row), right(row));
    if (!Number.isNaN(order)) return Number(COMPARISONS[operator]!.includes(order));
    if (operator === '==' || operator === '!=') return Number(operator === '!=');
    return throwSearchError('SEARCH_NUMERIC_VALUE_INVALID Error converting string');
  };
}

/** The error for an unknown symbol or function name. */
class UnknownName extends SearchError {}

function unknownName(kind: string, name: string): never {
  throw new UnknownName(`SEARCH_EXPR Unknown ${kind} '${name}'`);
}

class Parser {
  readonly #tokens: { readonly text: string; readonly offset: number }[] = [];
  readonly #properties = new Set<ByteString>();
  /** The property name of each operand that is just a property, such as `@price`. */
  readonly #bare = new Map<Evaluate, ByteString>();
  readonly #timeFormats: ByteString[] = [];
  readonly #nanSign = new NanSign();
  readonly #isStored: boolean;
  #position = 0;
  #depth = 0;

  constructor(source: ByteString, isStored: boolean) {
    this.#isStored = isStored;
    for (const { 0: all, 1: text = '', index } of source.matchAll(isStored ? UNSIGNED_TOKEN : TOKEN)) {
      if (this.#tokens.push({ text, offset: index + all.length - text.length }) > MAX_EXPRESSION_TOKENS)
        overLimit('The number of tokens in the expression', MAX_EXPRESSION_TOKENS);
      // An unclosed quote is a syntax error. Stop here, because each further one would scan to the end again.
      if (text === '"' || text === "'") break;
    }
  }

  all(): Expression {
    const evaluate = this.#level(0);
    if (this.#next !== '') this.#fail();
    const cellOf = (row: RowProperties): ValueWithText => {
      const value = evaluate(row);
      return Number.isNaN(value) && this.#nanSign.isSet ? [value, NEGATIVE_NAN] : [value];
    };
    return { evaluate, cellOf, properties: [...this.#properties], timeFormats: this.#timeFormats };
  }

  get #next(): string {
    return this.#tokens[this.#position]?.text ?? '';
  }

  #accept(text: string): boolean {
    const isNext = this.#next === text;
    if (isNext) this.#position++;
    return isNext;
  }

  #fail(): never {
    const seen = this.#tokens.slice(0, this.#position + 1);
    const near = seen.findLast(({ text }) => /^[-+@]?\w/.test(text))?.text.replace('@', '') ?? '';
    return throwSearchError(`SEARCH_EXPR Syntax error at offset ${seen.at(-1)?.offset ?? 0} near '${near}'`);
  }

  /** Parses an expression whose operators have at least the precedence `weakest`. */
  #level(weakest: number): Evaluate {
    if (++this.#depth > MAX_QUERY_DEPTH) overLimit('The depth of the expression', MAX_QUERY_DEPTH);
    let left = this.#operand();
    for (;;) {
      const operator = this.#next;
      const level = LEVELS.findIndex((operators) => operators.includes(operator));
      if (level < weakest) break;
      this.#position++;
      const right = this.#rightOf(operator, level);
      left = operator === '&&' ? this.#and(left, right) : binary(operator, left, right, this.#nanSign);
      if (!this.#isStored && level === ORDER_LEVEL && LEVELS[level]!.includes(this.#next)) this.#fail();
    }
    this.#depth--;
    return left;
  }

  /** Parses a right operand. For an unknown name in it, Redis reports a missing operand instead of the name. */
  #rightOf(operator: string, level: number): Evaluate {
    try {
      return this.#level(operator === '^' ? level : level + 1);
    } catch (error) {
      if (!(error instanceof UnknownName) || this.#isStored) throw error;
      const kind = operator in ARITHMETIC ? 'op' : 'pred';
      return throwSearchError(`SEARCH_EXPR Missing (or badly formatted) value for expr->${kind}.right`);
    }
  }

  /**
   * Builds `&&`. In a query, an operand that is just a missing property is false, and its error is delayed until a later row
   * makes the result true. The FILTER of FT.CREATE has no later rows, and fails at once.
   */
  #and(left: Evaluate, right: Evaluate): Evaluate {
    let lacked: ByteString | undefined;
    const holds = (operand: Evaluate, row: RowProperties): boolean => {
      const name = this.#isStored ? undefined : this.#bare.get(operand);
      if (name === undefined || row.get(name) !== undefined) return isTrue(operand(row));
      lacked ??= name;
      return false;
    };
    return (row) => {
      if (!holds(left, row) || !holds(right, row)) return 0;
      return lacked === undefined ? 1 : missing(lacked);
    };
  }

  #operand(): Evaluate {
    if (this.#accept('(')) {
      const inner = this.#level(0);
      return this.#accept(')') ? inner : this.#fail();
    }
    if (this.#accept('!')) {
      const inner = this.#level(EQUALITY_LEVEL);
      return (row) => Number(!isTrue(inner(row)));
    }
    const sign = this.#accept('-') ? '-' : this.#accept('+') ? '+' : '';
    const token = this.#next;
    const number = /^([-+.]?\d|inf$)/i.test(token) ? asNumber(sign + token) : null;
    if (number === null && (sign !== '' || !/^([@"'].|[a-z_])/is.test(token))) this.#fail();
    this.#position++;
    if (number !== null) return () => number;
    if (token.startsWith('@')) {
      const name = this.#property(token);
      const read: Evaluate = (row) => {
        const value = row.get(name);
        if (Number.isNaN(value)) this.#nanSign.isSet = row.hasNanSign?.(name) === true;
        return value !== undefined ? value : missing(name);
      };
      this.#bare.set(read, name);
      return read;
    }
    if (/^["']/.test(token)) {
      const text = unescaped(token.slice(1, -1));
      return () => text;
    }
    if (this.#accept('(')) return this.#call(token);
    return token === 'NULL' ? () => null : unknownName('symbol', token);
  }

  #property(token: string): ByteString {
    const name = unescaped(token.slice(1));
    this.#properties.add(name);
    return name;
  }

  #call(written: string): Evaluate {
    const name = written.toLowerCase();
    if (name === 'exists' && this.#next.startsWith('@') && this.#tokens[this.#position + 1]?.text === ')') {
      const property = this.#property(this.#next);
      this.#position += 2;
      return (row) => Number(row.get(property) !== undefined);
    }
    const operands: Evaluate[] = [];
    if (!this.#accept(')')) {
      do operands.push(this.#level(0));
      while (this.#accept(','));
      if (!this.#accept(')')) this.#fail();
    }
    if (name === 'matched_terms' || name === 'parsetime') throwUnsupported(`${name}()`);
    const [min, max, run] = FUNCTIONS.get(name) ?? unknownName('function name', written);
    if (operands.length < min || operands.length > max) {
      const expected = min === max ? min : `between ${min} and ${max}`;
      throwSearchError(
        `SEARCH_EXPR Function '${name}' expects ${expected} arguments, but got ${operands.length}`,
      );
    }
    // case() evaluates only the chosen branch, so a missing value in the other is no error.
    if (name === 'case') return (row) => operands[isTrue(operands[0]!(row)) ? 1 : 2]!(row);
    const format = name === 'timefmt' && operands.length > 1 ? this.#bare.get(operands[1]!) : undefined;
    if (format !== undefined) this.#timeFormats.push(format);
    const inputs = operands.map((operand, at): Evaluate => {
      const property = this.#bare.get(operand);
      const isText = STRING_FUNCTIONS.includes(name) && (name !== 'substr' || at === 0);
      return isText && property !== undefined ? (row) => row.textOf?.(property) ?? operand(row) : operand;
    });
    return (row) => {
      const values = inputs.map((input) => input(row));
      const result = this.#nanSign.note(run(...values), ...values);
      if (Number.isNaN(result) && (name === 'abs' || name === 'geodistance')) this.#nanSign.isSet = false;
      return result;
    };
  }
}
