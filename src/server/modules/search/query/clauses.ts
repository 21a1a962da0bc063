/** The parts of a query that do not nest: patterns, tag lists, ranges, vector clauses and attributes. */
import type { ByteString } from '../../../resp/byte-string.js';
import { parseDouble } from '../../../resp/double.js';
import { formatFixed } from '../../../resp/number-format.js';
import { parseIntegerOption } from '../arguments.js';
import { badArguments, SearchError, throwSearchError, throwUnsupported } from '../errors.js';
import { isValidGeoPosition } from '../indexing/positions.js';
import type { FieldType, IndexSchema, SchemaField } from '../indexing/schema.js';
import { lowerCase, unescaped } from '../indexing/words.js';
import type { Circle, Pattern, Query, QueryNode, Range, VectorTarget } from './syntax.js';
import { type Token, Tokens } from './tokens.js';
import { applyVectorOption, checkRadius, vectorTargetOf } from './vector-target.js';

export const PATTERN_TOKENS = ['prefix', 'suffix', 'infix', 'wildcard'];
export const emptyQueryNode = (): QueryNode => ({ kind: 'nothing' });

export const METERS_PER_UNIT = new Map(Object.entries({ m: 1, km: 1000, mi: 1609.34, ft: 0.3048 }));

export function circleOf(longitude: number, latitude: number, radius: number, unit: ByteString): Circle {
  const meters =
    METERS_PER_UNIT.get(unit.toLowerCase()) ?? throwSearchError('SEARCH_SYNTAX Invalid GeoFilter unit');
  if (!isValidGeoPosition({ longitude, latitude }))
    throwSearchError('SEARCH_SYNTAX Invalid GeoFilter lat/lon');
  if (radius <= 0) throwSearchError('SEARCH_SYNTAX Invalid GeoFilter radius');
  return { center: { longitude, latitude }, meters: radius * meters };
}

export function checkBounds({ name }: SchemaField, min: number, max: number): void {
  if (min > max)
    throwSearchError(
      `SEARCH_SYNTAX Invalid numeric range (min > max): @${name}:[${formatFixed(min, 6)} ${formatFixed(max, 6)}]`,
    );
}

export function missingParam(name: ByteString): never {
  return throwSearchError(`SEARCH_PARAM_NOT_FOUND Parameter not found \`${name}\``);
}

function badNumber(text: ByteString, param: Token): never {
  return throwSearchError(
    `SEARCH_NUMERIC_VALUE_INVALID Invalid numeric value (${text}) for parameter \`${param.text}\``,
  );
}

interface Bound {
  readonly token: Token;
  readonly isExcluded: boolean;
  readonly sign: number;
}

export class ClauseParser {
  readonly tokens: Tokens;
  readonly targets: VectorTarget[] = [];
  /** An error that is delayed, because Redis checks parameters and values only after the whole query has parsed. */
  laterError: SearchError | null = null;
  readonly #schema: IndexSchema;
  readonly #params: ReadonlyMap<ByteString, ByteString>;
  readonly #isSecond: boolean;

  constructor(
    query: ByteString,
    dialect: 1 | 2,
    schema: IndexSchema,
    params: ReadonlyMap<ByteString, ByteString>,
  ) {
    this.tokens = new Tokens(query, dialect);
    this.#schema = schema;
    this.#params = params;
    this.#isSecond = dialect === 2;
  }

  /** Looks up a field. If it is unknown or has another type, dialect 1 gets null and dialect 2 throws. */
  field(token: Token, type?: FieldType): SchemaField | null {
    const field = this.#schema.fields.get(unescaped(token.text));
    if (field !== undefined && (type ?? field.type) === field.type) return field;
    if (!this.#isSecond) return null;
    return this.tokens.fail(field === undefined ? 'Unknown field' : `Expected a ${type} field`, token);
  }

  /** The value of a parameter, or the text without its escapes. A wildcard pattern keeps them. */
  textOf({ kind, text, isParam }: Token): ByteString {
    if (kind !== 'param' && isParam !== true) return kind === 'wildcard' ? text : unescaped(text);
    const value = this.#params.get(text);
    if (value === undefined) this.#later(() => missingParam(text));
    return value ?? '';
  }

  /** Whether the next token is a word, a number or, in dialect 2, a parameter. */
  get isAtWord(): boolean {
    return this.tokens.is('word', 'number') || (this.#isSecond && this.tokens.is('param'));
  }

  pattern(): Pattern {
    const token = this.tokens.take();
    return { kind: token.kind as 'prefix', text: this.textOf(token) };
  }

  /** Parses a tag list after `{`. In dialect 1 the closing brace is optional, and the list can continue after it. */
  tags(fieldToken: Token): QueryNode {
    const { tokens } = this;
    const patterns: Pattern[] = [];
    do {
      patterns.push(this.#tag());
      while (!this.#isSecond && tokens.accept('}'));
    } while (tokens.accept('|'));
    if (this.#isSecond) tokens.expect('}');
    const field = this.field(fieldToken, 'TAG');
    return field === null ? emptyQueryNode() : { kind: 'tags', field, patterns };
  }

  #tag(): Pattern {
    const { tokens } = this;
    if (tokens.is(...PATTERN_TOKENS)) {
      const token = tokens.take();
      return { kind: token.kind as 'prefix', text: this.#tagTextOf(token) };
    }
    if (tokens.is('quoted')) return { kind: 'word', text: this.textOf(tokens.take()), isVerbatim: true };
    if (!this.isAtWord) tokens.fail();
    const isAtStopWord = (): boolean => this.#schema.stopWords.has(lowerCase(tokens.peek().text));
    const startsWithStopWord = isAtStopWord();
    const words = [this.#tagTextOf(tokens.take())];
    // In dialect 1, a stop word (upper or lower case) cannot be among the first two of several words. Later stop
    // words are dropped.
    const continues = (): boolean =>
      this.isAtWord && (this.#isSecond || (!startsWithStopWord && (words.length > 1 || !isAtStopWord())));
    while (continues()) {
      const isDropped = !this.#isSecond && isAtStopWord();
      const word = this.#tagTextOf(tokens.take());
      if (!isDropped) words.push(word);
    }
    // A tag of several words is lowercased, even in a CASESENSITIVE field.
    return { kind: 'word', text: words.length > 1 ? lowerCase(words.join(' ')) : words[0]! };
  }

  /** In a tag, the value of a parameter loses its escapes too, unless it is a wildcard pattern. */
  #tagTextOf(token: Token): ByteString {
    const text = this.textOf(token);
    return token.kind === 'param' || (token.isParam && token.kind !== 'wildcard') ? unescaped(text) : text;
  }

  /** Parses a numeric range, geo radius or vector range after `[`. */
  brackets(fieldToken: Token): QueryNode {
    const { tokens } = this;
    if (this.#isSecond && tokens.is('word')) return this.#vectorRange(fieldToken);
    const bounds = [this.#bound()];
    if (!(this.#isSecond && tokens.is(']') && !bounds[0]!.isExcluded)) bounds.push(this.#bound());
    if (!tokens.accept(']')) return this.#circle(fieldToken, [...bounds, this.#bound()]);
    const field = this.field(fieldToken, 'NUMERIC');
    const [low, high = low] = bounds as [Bound, Bound?];
    return this.#later(() => {
      const [min, max] = [this.#number(low, 'Bad lower range:'), this.#number(high, 'Bad upper range:')];
      if (field === null) return emptyQueryNode();
      checkBounds(field, min, max);
      const isOpen = (bound: Bound): boolean =>
        bound.isExcluded || (bound.token.kind === 'param' && this.textOf(bound.token).startsWith('('));
      return {
        kind: 'range',
        field,
        range: { min, max, excludesMin: isOpen(low), excludesMax: isOpen(high) },
      };
    });
  }

  /** Parses a comparison such as `@n>1`, starting at its operator. */
  comparison(fieldToken: Token): QueryNode {
    const operator = this.tokens.take().text;
    if (this.tokens.is('(')) this.tokens.fail();
    const bound = this.#bound();
    const field = this.field(fieldToken, 'NUMERIC')!;
    return this.#later(() => {
      const value = this.#number(bound, 'Bad lower range:');
      const range: Range = {
        min: operator.startsWith('<') ? Number.NEGATIVE_INFINITY : value,
        max: operator.startsWith('>') ? Number.POSITIVE_INFINITY : value,
        excludesMin: operator === '>',
        excludesMax: operator === '<',
      };
      const node: QueryNode = { kind: 'range', field, range };
      return operator === '!=' ? { kind: 'not', child: node } : node;
    });
  }

  #bound(): Bound {
    const { tokens } = this;
    const isExcluded = tokens.accept('(');
    const sign = tokens.accept('-') ? -1 : 1;
    return {
      isExcluded,
      sign,
      token: this.#isSecond ? tokens.expect('number', 'param') : tokens.expect('number'),
    };
  }

  #number({ token, sign }: Bound, problem?: string): number {
    const text = this.textOf(token);
    return (
      sign *
      (parseDouble(text.replace(/^\(/, '')) ??
        (problem === undefined ? badNumber(text, token) : badArguments(`${problem} ${text}`)))
    );
  }

  #circle(fieldToken: Token, bounds: readonly Bound[]): QueryNode {
    const unit = this.#isSecond ? this.tokens.expect('word', 'param') : this.tokens.expect('word');
    this.tokens.expect(']');
    const field = this.field(fieldToken, 'GEO');
    return this.#later(() => {
      const [longitude = 0, latitude = 0, radius = 0] = bounds.map((bound) => this.#number(bound));
      const circle = circleOf(longitude, latitude, radius, this.textOf(unit));
      return field === null ? emptyQueryNode() : { kind: 'circle', field, circle };
    });
  }

  #vectorRange(fieldToken: Token): QueryNode {
    const { tokens } = this;
    const isRange = tokens.isKeyword('VECTOR_RANGE');
    const predicate = tokens.take();
    if (/^(within|contains|intersects|disjoint)$/i.test(predicate.text)) throwUnsupported('GEOSHAPE');
    const bound = { token: tokens.expect('number', 'param'), isExcluded: false, sign: 1 };
    const blob = tokens.expect('param');
    tokens.expect(']');
    if (!isRange) tokens.fail('Syntax error: expecting vector similarity command', predicate);
    const field = this.field(fieldToken, 'VECTOR')!;
    return this.#later(() => {
      const radius = this.#number(bound);
      const target = this.#target(field, blob);
      return { kind: 'vector-range', target, radius: checkRadius(radius) };
    });
  }

  /** Parses a KNN clause after `=>[`. */
  nearest(): Query['nearest'] {
    const { tokens } = this;
    if (!tokens.isKeyword('KNN')) tokens.fail();
    tokens.take();
    if (tokens.is('number') && !/^\d+$/.test(tokens.peek().text)) tokens.fail();
    const countToken = tokens.expect('number', 'param');
    const fieldToken = tokens.expect('field');
    const blob = tokens.expect('param');
    const options: [string, ByteString][] = [];
    while (tokens.is('word')) {
      const name = tokens.take().text.toLowerCase();
      options.push([
        name === 'as' ? 'yield_distance_as' : name,
        this.textOf(tokens.expect('word', 'number', 'param')),
      ]);
    }
    tokens.expect(']');
    const field = this.field(fieldToken, 'VECTOR')!;
    if (tokens.accept('=>')) options.push(...this.attributes());
    let nearest: Query['nearest'] = null;
    this.#later(() => {
      const text = this.textOf(countToken);
      const count = /^\+?\d+$/.test(text) ? parseIntegerOption(text) : null;
      if (count === null) badNumber(text, countToken);
      const target = this.#target(field, blob);
      for (const [name, value] of options) applyVectorOption(target, name, value, false);
      target.distanceName ??= `__${field.name}_score`;
      nearest = { target, count };
      return emptyQueryNode();
    });
    return nearest;
  }

  #target(field: SchemaField, blobToken: Token): VectorTarget {
    const target = vectorTargetOf(field, this.textOf(blobToken));
    this.targets.push(target);
    return target;
  }

  /** Parses the attributes `{ $name: value; ... }` after `=>`, and lowercases their names. */
  attributes(): [string, ByteString][] {
    const { tokens } = this;
    const attributes: [string, ByteString][] = [];
    tokens.expect('{');
    while (tokens.is('param')) {
      const name = tokens.take().text.toLowerCase();
      tokens.expect(':');
      attributes.push([name, this.textOf(this.isAtWord ? tokens.take() : tokens.fail())]);
      if (!tokens.accept(';')) break;
    }
    tokens.expect('}');
    return attributes;
  }

  apply(node: QueryNode, attributes: readonly [string, ByteString][]): void {
    this.#later(() => {
      for (const [name, value] of attributes) applyAttribute(node, name, value);
      return node;
    });
  }

  #later(build: () => QueryNode): QueryNode {
    try {
      return this.laterError === null ? build() : emptyQueryNode();
    } catch (error) {
      if (!(error instanceof SearchError)) throw error;
      this.laterError ??= error;
      return emptyQueryNode();
    }
  }
}

function applyAttribute(node: QueryNode, name: string, value: ByteString): void {
  const invalid = (): never => throwSearchError(`SEARCH_SYNTAX Invalid value (${value}) for \`${name}\``);
  if (name === 'weight') {
    node.weight = parseDouble(value) ?? -1;
    if (node.weight < 0) invalid();
  } else if (name === 'slop') {
    node.slop = parseIntegerOption(value) ?? -2;
    if (node.slop < -1) invalid();
  } else if (name === 'inorder') {
    node.inOrder = /^(true|1)$/i.test(value) || (/^(false|0)$/i.test(value) ? false : invalid());
  } else if (name === 'phonetic') {
    throwUnsupported('PHONETIC');
  } else if (node.kind === 'vector-range') {
    applyVectorOption(node.target, name, value, true);
  } else {
    throwSearchError(`SEARCH_OPTION_INVALID Invalid attribute ${name}`);
  }
}
