/**
 * Expands variables and other shell syntax in the words of a script. The functions are generators: they yield
 * each `$(…)`, and the caller sends back its output. This serves two callers. interpreter.ts runs the command
 * asynchronously, and predict.ts only reads its text.
 */
import type {
  ArithmeticExpression,
  HereDoc,
  ParameterExpansionPart,
  ParsedScript,
  Word,
  WordPart,
} from 'unbash';

export type Expansion<Result> = Generator<ParsedScript, Result, string>;

export interface ExpansionScope {
  readonly args: readonly string[];
  /** Whether `{1..3}` and `{a,b}` stand for several words. */
  readonly hasBraces: boolean;
  get(name: string): string | undefined;
  set(name: string, value: string): void;
  /** Returns the value to use for an unset variable. `isRequired` is true for `${NAME?}`. */
  missing(name: string, isRequired: boolean): string;
  /** Returns the value to use for a kind of expansion that is not implemented. */
  unsupported(part: WordPart): string;
}

/**
 * A fragment of an expanded word. With `isSplit`, white space in it separates arguments. A null fragment
 * separates the arguments of "$@".
 */
type Piece = { readonly text: string; readonly isSplit: boolean } | null;

const MAX_RANGE = 100;
const OPERATORS: Readonly<Record<string, (left: number, right: number) => number>> = {
  '+': (left, right) => left + right,
  '-': (left, right) => left - right,
  '*': (left, right) => left * right,
  '/': (left, right) => Math.trunc(left / right),
  '%': (left, right) => left % right,
};

export function wordPartsOf(word: Word): readonly WordPart[] {
  const { text, value, pos, end, parts } = word;
  return parts ?? [{ type: 'Literal', text, value, pos, end }];
}

/** Expands a shell word into the arguments that it stands for. */
export function* expandWord(word: Word, scope: ExpansionScope): Expansion<string[]> {
  /** The arguments so far. Text is appended to the last entry, which is null until an argument has begun. */
  const fields: (string | null)[] = [];
  for (const parts of scope.hasBraces ? alternativesOf(wordPartsOf(word)) : [wordPartsOf(word)])
    for (const piece of [null, ...(yield* piecesOf(parts, scope, false))]) {
      if (piece === null) fields.push(null);
      else if (!piece.isSplit) fields.push((fields.pop() ?? '') + piece.text);
      else
        for (const [index, text] of piece.text.split(/[ \t\n]+/).entries()) {
          if (index > 0) fields.push(null);
          if (text !== '') fields.push((fields.pop() ?? '') + text);
        }
    }
  return fields.filter((field) => field !== null);
}

/** The value of a word that is not split, as in an assignment. */
export function* expandWithoutSplitting(
  parts: readonly WordPart[],
  scope: ExpansionScope,
): Expansion<string> {
  return (yield* piecesOf(parts, scope, true)).map((piece) => piece?.text ?? ' ').join('');
}

export function* expandHereDoc(
  { operator, delimiter, body }: HereDoc,
  scope: ExpansionScope,
): Expansion<string> {
  const plain = delimiter?.quoted ? body.text : body.text.replace(/\\(?:([$`\\])|\n)/g, '$1');
  const text = body.parts === undefined ? plain : yield* expandWithoutSplitting(body.parts, scope);
  return operator === '<<-' ? text.replace(/^\t+/gm, '') : text;
}

/** Converts a shell pattern, as in `case`, to a regular expression that matches a whole string. */
export function* shellPatternToRegExp(word: Word, scope: ExpansionScope): Expansion<RegExp> {
  let source = '';
  for (const part of wordPartsOf(word))
    if (part.type !== 'Glob') source += (yield* expandWithoutSplitting([part], scope)).replace(/\W/g, '\\$&');
    else if (part.kind !== 'bracket') source += part.kind === 'star' ? '.*' : '.';
    else
      source += /^\[!?(a-z|A-Z|[01]-9|[\w.])+\]$/.test(part.text)
        ? part.text.replace('!', '^')
        : scope.unsupported(part);
  return new RegExp(`^${source}$`, 's');
}

/** Returns the numbers from `first` to `last`, or null if the range is empty or longer than MAX_RANGE. */
export function expandNumberRange(first: number, last: number): string[] | null {
  const length = last - first + 1;
  return length > 0 && length <= MAX_RANGE
    ? Array.from({ length }, (_, index) => String(first + index))
    : null;
}

/** Performs brace expansion, such as `{a,b}` or `{1..3}`, on the first pair of braces in a word. */
function alternativesOf(parts: readonly WordPart[]): (readonly WordPart[])[] {
  const braces = parts.find(({ type }) => type === 'BraceExpansion');
  const [, first, last, list] =
    /^\{(?:(0|[1-9]\d*)\.\.(\d+)|([\w:/-]*,[\w.:/,-]*))\}$/.exec(braces?.text ?? '') ?? [];
  const values = list?.split(',') ?? expandNumberRange(Number(first), Number(last));
  const withValue = (value: string): WordPart[] =>
    parts.map((part) =>
      part === braces ? { type: 'Literal', pos: part.pos, end: part.end, text: value, value } : part,
    );
  return values?.map(withValue) ?? [parts];
}

function* piecesOf(parts: readonly WordPart[], scope: ExpansionScope, isQuoted: boolean): Expansion<Piece[]> {
  const pieces: Piece[] = [];
  const add = (text: string, isSplit = !isQuoted): unknown => pieces.push({ text, isSplit });
  for (const part of parts)
    switch (part.type) {
      case 'Literal':
        // Unquoted literal text is split at white space, which it can contain only in a default such as
        // `${NAME:-a b}`.
        add(part.value, !isQuoted && part.text === part.value);
        break;
      case 'SingleQuoted':
      case 'AnsiCQuoted':
      case 'Glob':
        add(part.value, false);
        break;
      case 'DoubleQuoted':
        if (!/^"\$(@|\{@\})"$/.test(part.text)) add('', false);
        pieces.push(...(yield* piecesOf(part.parts, scope, true)));
        break;
      case 'SimpleExpansion':
      case 'ParameterExpansion':
        pieces.push(...(yield* parameterOf(part, scope, isQuoted)));
        break;
      case 'CommandExpansion':
        add(part.script === undefined ? scope.unsupported(part) : (yield part.script).replace(/\n+$/, ''));
        break;
      case 'ArithmeticExpansion': {
        const number = numberOf(part.expression, scope);
        add(Number.isSafeInteger(number) ? String(number) : scope.unsupported(part));
        break;
      }
      default:
        add(
          part.type === 'BraceExpansion' && (isQuoted || !scope.hasBraces) && !/[$`'"\\]/.test(part.text)
            ? part.text
            : scope.unsupported(part),
        );
    }
  return pieces;
}

function* parameterOf(part: WordPart, scope: ExpansionScope, isQuoted: boolean): Expansion<Piece[]> {
  const {
    parameter: name = part.text.slice(1),
    prefix,
    index,
    operation,
  } = part as Partial<ParameterExpansionPart>;
  const one = (text: string): Piece[] => [{ text, isSplit: !isQuoted }];
  if (prefix !== undefined || (index?.text ?? '0') !== '0' || !/^(\w+|[@*#?])$/.test(name))
    return one(scope.unsupported(part));
  if (name === '@' && operation === undefined)
    return scope.args.flatMap((arg) => [null, ...one(arg)]).slice(1);
  const value = variableOf(name, scope);
  if (operation === undefined) return one(value ?? scope.missing(name, false));
  if (operation.type === 'Remove')
    return one(
      without(
        value ?? scope.missing(name, false),
        yield* shellPatternToRegExp(operation.operand, scope),
        operation.operator,
      ),
    );
  if (operation.type !== 'Default') return one(scope.unsupported(part));
  const { operator, operand } = operation;
  const isSet = value !== undefined && (value !== '' || !operator.startsWith(':'));
  if (isSet !== operator.endsWith('+')) return one(isSet ? value : '');
  if (operator.endsWith('?')) return one(scope.missing(name, true));
  if (!operator.endsWith('=')) return yield* piecesOf(wordPartsOf(operand), scope, isQuoted);
  const assigned = yield* expandWithoutSplitting(wordPartsOf(operand), scope);
  scope.set(name, assigned);
  return one(assigned);
}

function variableOf(name: string, scope: ExpansionScope): string | undefined {
  if (name === '#') return String(scope.args.length);
  if (name === '@' || name === '*') return scope.args.join(' ');
  return /^[1-9]/.test(name) ? scope.args[Number(name) - 1] : scope.get(name);
}

/**
 * Implements `${NAME#prefix}` and `${NAME%suffix}`. They remove the shortest match, `##` and `%%` the
 * longest.
 */
function without(value: string, pattern: RegExp, operator: string): string {
  for (let count = 0; count <= value.length; count++) {
    const at = operator === '#' || operator === '%%' ? count : value.length - count;
    const [start, end] = [value.slice(0, at), value.slice(at)];
    const [removed, kept] = operator.startsWith('#') ? [start, end] : [end, start];
    if (pattern.test(removed)) return kept;
  }
  return value;
}

/** Evaluates shell arithmetic with + - * / % on decimal numbers and variables. Anything else gives NaN. */
function numberOf(node: ArithmeticExpression | undefined, scope: ExpansionScope): number {
  if (node?.type === 'ArithmeticGroup') return numberOf(node.expression, scope);
  if (node?.type === 'ArithmeticBinary')
    return OPERATORS[node.operator]?.(numberOf(node.left, scope), numberOf(node.right, scope)) ?? Number.NaN;
  const [, name] = (node?.type === 'ArithmeticWord' && /^\$?\{?(\w+)\}?$/.exec(node.value)) || [];
  if (node?.type !== 'ArithmeticWord' || name === undefined) return Number.NaN;
  const text = /^\d/.test(node.value) ? node.value : (variableOf(name, scope) ?? scope.missing(name, false));
  return /^(0?|-?[1-9]\d*)$/.test(text) ? Number(text) : Number.NaN;
}
