/** FILTER expressions of VSIM, on the attributes of an element. https://redis.io/docs/latest/develop/data-types/vector-sets/filtered-search/ */

export type FilterValue = number | string | null | readonly FilterValue[];

/** @param attributes the element's attributes, which may be invalid JSON; null if it has none. */
export type VectorFilter = (attributes: string | null) => boolean;

type Fields = Readonly<Record<string, unknown>>;

/** A syntax error in a filter expression, with the text from that point on. */
export class FilterSyntaxError extends Error {
  readonly near: string;

  constructor(near: string, options?: ErrorOptions) {
    super(`syntax error near: ${near}`, options);
    this.near = near;
  }
}

interface Operator {
  readonly precedence: number;
  readonly apply: (one: FilterValue, other: FilterValue) => FilterValue;
}

const truth = (value: boolean): number => (value ? 1 : 0);

const OPERATORS: Readonly<Record<string, Operator>> = {
  '**': { precedence: 7, apply: (one, other) => numberOf(one) ** numberOf(other) },
  '*': { precedence: 6, apply: (one, other) => numberOf(one) * numberOf(other) },
  '/': { precedence: 6, apply: (one, other) => numberOf(one) / numberOf(other) },
  '%': { precedence: 6, apply: (one, other) => numberOf(one) % numberOf(other) },
  '+': { precedence: 5, apply: (one, other) => numberOf(one) + numberOf(other) },
  '-': { precedence: 5, apply: (one, other) => numberOf(one) - numberOf(other) },
  '>': { precedence: 4, apply: (one, other) => truth(numberOf(one) > numberOf(other)) },
  '>=': { precedence: 4, apply: (one, other) => truth(numberOf(one) >= numberOf(other)) },
  '<': { precedence: 4, apply: (one, other) => truth(numberOf(one) < numberOf(other)) },
  '<=': { precedence: 4, apply: (one, other) => truth(numberOf(one) <= numberOf(other)) },
  '==': { precedence: 3, apply: (one, other) => truth(isEqual(one, other)) },
  '!=': { precedence: 3, apply: (one, other) => truth(!isEqual(one, other)) },
  in: { precedence: 3, apply: (one, other) => truth(isIn(one, other)) },
  and: { precedence: 2, apply: (one, other) => truth(isTrue(one) && isTrue(other)) },
  or: { precedence: 1, apply: (one, other) => truth(isTrue(one) || isTrue(other)) },
};
const ALIASES: Readonly<Record<string, string>> = { '&&': 'and', '||': 'or', '!': 'not' };
const LONG_OPERATOR = /^(\*\*|>=|<=|==|!=|&&|\|\|)/;

type Token =
  | { readonly kind: 'value'; readonly value: FilterValue }
  | { readonly kind: 'field'; readonly name: string }
  | { readonly kind: 'operator'; readonly name: string };

/** Throws FilterSyntaxError. */
export function compileFilter(text: string): VectorFilter {
  const program = inPostfixOrder(text, tokensOf(text));
  return (attributes) => {
    const fields = fieldsOf(attributes);
    return fields !== null && isTrue(run(program, fields));
  };
}

/** Uses Dijkstra's shunting-yard algorithm, so that deep nesting cannot overflow the call stack. */
function inPostfixOrder(text: string, tokens: readonly Token[]): Token[] {
  const program: Token[] = [];
  const waiting: string[] = [];
  const takeOver = (): void => void program.push({ kind: 'operator', name: waiting.pop() as string });
  for (const token of tokens) {
    if (token.kind !== 'operator') {
      program.push(token);
    } else if (token.name === '(' || token.name === 'not') {
      waiting.push(token.name);
    } else if (token.name === ')') {
      while (waiting.length > 0 && waiting.at(-1) !== '(') takeOver();
      if (waiting.pop() === undefined) throw new FilterSyntaxError(text);
    } else {
      const precedence = precedenceOf(token.name);
      const isBefore = (name: string): boolean =>
        name !== '(' &&
        (precedenceOf(name) > precedence || (precedenceOf(name) === precedence && name !== '**'));
      while (waiting.length > 0 && isBefore(waiting.at(-1) as string)) takeOver();
      waiting.push(token.name);
    }
  }
  while (waiting.length > 0) {
    if (waiting.at(-1) === '(') throw new FilterSyntaxError(text);
    takeOver();
  }
  if (!leavesOneValue(program)) throw new FilterSyntaxError(text);
  return program;
}

function leavesOneValue(program: readonly Token[]): boolean {
  let values = 0;
  for (const token of program) {
    if (token.kind !== 'operator') values++;
    else if (values < (token.name === 'not' ? 1 : 2)) return false;
    else if (token.name !== 'not') values--;
  }
  return values === 1;
}

/** Evaluates the filter. An attribute that is missing or an object makes the result null, which excludes the element. */
function run(program: readonly Token[], fields: Fields): FilterValue {
  const stack: FilterValue[] = [];
  for (const token of program) {
    if (token.kind === 'value') {
      stack.push(token.value);
    } else if (token.kind === 'field') {
      const value = Object.hasOwn(fields, token.name) ? filterValueOf(fields[token.name]) : undefined;
      if (value === undefined) return null;
      stack.push(value);
    } else {
      const last = stack.pop() as FilterValue;
      if (token.name === 'not') stack.push(truth(!isTrue(last)));
      else stack.push((OPERATORS[token.name] as Operator).apply(stack.pop() as FilterValue, last));
    }
  }
  return stack[0] as FilterValue;
}

/** `not` has the highest precedence. */
function precedenceOf(operator: string): number {
  return OPERATORS[operator]?.precedence ?? Number.POSITIVE_INFINITY;
}

function fieldsOf(attributes: string | null): Fields | null {
  if (attributes === null) return null;
  try {
    const parsed: unknown = JSON.parse(attributes);
    return typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed)
      ? (parsed as Fields)
      : null;
  } catch {
    return null;
  }
}

function tokensOf(text: string): Token[] {
  const tokens: Token[] = [];
  for (let rest = text.trimStart(); rest !== ''; rest = rest.trimStart()) {
    const [token, length] = tokenOrRefusal(text, rest, tokens.at(-1));
    tokens.push(token);
    rest = rest.slice(length);
  }
  return tokens;
}

/** Reads the next token. A syntax error at the end of the text quotes the whole expression. */
function tokenOrRefusal(text: string, rest: string, previous: Token | undefined): [Token, number] {
  try {
    return nextToken(rest, previous);
  } catch (error) {
    if (error instanceof FilterSyntaxError && error.near === '')
      throw new FilterSyntaxError(text, { cause: error });
    throw error;
  }
}

const NUMBER = /^-?\d+(\.\d*)?([eE][+-]?\d+)?/;

/** @returns the first token of `text`, and its length. */
function nextToken(text: string, previous: Token | undefined): [Token, number] {
  // A minus after a value is a subtraction. Otherwise it is the sign of a number.
  const followsValue =
    previous !== undefined && (previous.kind !== 'operator' || /^[)\]]$/.test(previous.name));
  const number = text.startsWith('-') && followsValue ? null : NUMBER.exec(text);
  if (number !== null) return [{ kind: 'value', value: Number(number[0]) }, number[0].length];
  const field = /^\.([\w-]+)/.exec(text);
  if (field !== null) return [{ kind: 'field', name: field[1] as string }, field[0].length];
  const quoted = /^(["'])((?:\\.|(?!\1)[^\\])*)\1/s.exec(text);
  if (quoted !== null) {
    return [{ kind: 'value', value: (quoted[2] as string).replace(/\\(.)/gs, '$1') }, quoted[0].length];
  }
  if (text.startsWith('[')) return listToken(text);
  const word = /^[A-Za-z]+/.exec(text)?.[0];
  if (word !== undefined) {
    if (word === 'null') return [{ kind: 'value', value: null }, word.length];
    if (word !== 'not' && !Object.hasOwn(OPERATORS, word))
      throw new FilterSyntaxError(text.slice(word.length));
    return [{ kind: 'operator', name: word }, word.length];
  }
  const name = LONG_OPERATOR.exec(text)?.[0] ?? text.slice(0, 1);
  const operator = ALIASES[name] ?? name;
  if (operator !== 'not' && !/^[()]$/.test(operator) && !Object.hasOwn(OPERATORS, operator))
    throw new FilterSyntaxError(/^[=&|]/.test(text) ? text.slice(1) : text);
  return [{ kind: 'operator', name: operator }, name.length];
}

function listToken(text: string): [Token, number] {
  const items: FilterValue[] = [];
  let rest = text.slice(1).trimStart();
  while (!rest.startsWith(']')) {
    if (rest === '') throw new FilterSyntaxError(text);
    const [token, length] = nextToken(rest, undefined);
    if (token.kind !== 'value') throw new FilterSyntaxError(rest);
    items.push(token.value);
    rest = rest.slice(length).trimStart();
    if (rest.startsWith(',')) rest = rest.slice(1).trimStart();
    else if (!rest.startsWith(']')) throw new FilterSyntaxError(rest);
  }
  return [{ kind: 'value', value: items }, text.length - rest.length + 1];
}

/** Converts a JSON value; undefined for an object, which expressions cannot use. */
function filterValueOf(value: unknown): FilterValue | undefined {
  return Array.isArray(value) ? value.map(scalarOf).filter((item) => item !== undefined) : scalarOf(value);
}

function scalarOf(value: unknown): number | string | null | undefined {
  if (typeof value === 'boolean') return truth(value);
  return typeof value === 'number' || typeof value === 'string' || value === null ? value : undefined;
}

/** A string counts as the number that it begins with, or 0. Null and lists count as 0. */
function numberOf(value: FilterValue): number {
  if (typeof value === 'number') return value;
  return typeof value === 'string' ? Number.parseFloat(value) || 0 : 0;
}

function isTrue(value: FilterValue): boolean {
  return typeof value === 'string' ? value !== '' : numberOf(value) !== 0;
}

function isEqual(one: FilterValue, other: FilterValue): boolean {
  if (typeof one === 'string' && typeof other === 'string') return one === other;
  if (one === null || other === null) return one === other;
  return numberOf(one) === numberOf(other);
}

function isIn(one: FilterValue, other: FilterValue): boolean {
  if (typeof other === 'string') return typeof one === 'string' && other.includes(one);
  return Array.isArray(other) && other.some((item) => isEqual(one, item as FilterValue));
}
