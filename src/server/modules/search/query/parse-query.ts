/**
 * The grammar of queries in dialects 1 and 2. A part that has only stop words is null, and vanishes.
 * https://redis.io/docs/latest/develop/ai/search-and-query/advanced-concepts/query_syntax/
 */
import type { ByteString } from '../../../resp/byte-string.js';
import { MAX_QUERY_DEPTH, overLimit, throwSearchError } from '../errors.js';
import type { IndexSchema, SchemaField } from '../indexing/schema.js';
import { lowerCase, tokenize, unescaped } from '../indexing/words.js';
import { ClauseParser, PATTERN_TOKENS } from './clauses.js';
import type { Query, QueryNode } from './syntax.js';
import type { Token, Tokens } from './tokens.js';
import { checkKnnClause } from './vector-target.js';

type Part = QueryNode | null;

const MAX_EDITS = 3;
/** Matches a line break. It also matches each escape, so that an escaped line break is skipped. */
const LINE_BREAK = /\\.|[\n-\r]/gs;
const STARTS = ['word', 'number', 'quoted', '"', '(', '-', '~', '%', 'field', ...PATTERN_TOKENS];
/** The tokens that end the operand of `-` and of `~` in dialect 1. */
const OPERAND_ENDS = { not: ['-', '~', '"'], optional: ['~'] };
/** In dialect 2, these tokens extend the operand of a preceding `-`, `~` or `@field:`. */
const JOINS_OPERAND = ['%', 'number', 'param', ...PATTERN_TOKENS];

export function parseQuery(
  text: ByteString,
  dialect: 1 | 2,
  schema: IndexSchema,
  params: ReadonlyMap<ByteString, ByteString>,
): Query {
  const clauses = new ClauseParser(text, dialect, schema, params);
  const { root, nearest } = new Parser(clauses, dialect === 2, schema).query();
  if (clauses.laterError !== null) throw clauses.laterError;
  if (nearest !== null) checkKnnClause(nearest.target, nearest.count, root?.kind !== 'all');
  const names = new Set<ByteString>();
  for (const { distanceName: name } of clauses.targets) {
    if (name === null) continue;
    if (schema.fields.has(name))
      throwSearchError(`SEARCH_INDEX_EXISTS Property \`${name}\` already exists in schema`);
    if (names.has(name)) throwSearchError(`SEARCH_FIELD_DUP Property \`${name}\` specified more than once`);
    names.add(name);
  }
  return { root, nearest, targets: clauses.targets };
}

function joined(kind: 'and' | 'or', parts: readonly Part[]): Part {
  const children = parts.filter((part) => part !== null);
  return children.length > 1 ? { kind, children } : (children[0] ?? null);
}

function inFields(fields: readonly SchemaField[] | null, child: Part): Part {
  return fields === null || child === null ? child : { kind: 'in-fields', fields, child };
}

class Parser {
  readonly #clauses: ClauseParser;
  readonly #tokens: Tokens;
  readonly #isSecond: boolean;
  readonly #schema: IndexSchema;
  #depth = 0;
  /** How many clauses have named a field so far. A part of the query that leaves this unchanged is plain text. */
  #fieldClauses = 0;
  /** The number of top-level words, clauses and groups so far. The filter before a KNN clause must be a single one. */
  #outerUnits = 0;

  constructor(clauses: ClauseParser, isSecond: boolean, schema: IndexSchema) {
    this.#clauses = clauses;
    this.#tokens = clauses.tokens;
    this.#isSecond = isSecond;
    this.#schema = schema;
  }

  query(): Pick<Query, 'root' | 'nearest'> {
    const tokens = this.#tokens;
    if (tokens.is('end')) return { root: null, nearest: null };
    const root: Part = this.#acceptsStar() ? { kind: 'all' } : this.#expression(false);
    let nearest: Query['nearest'] = null;
    if (this.#isSecond && tokens.accept('=>')) {
      tokens.expect('[');
      nearest = this.#clauses.nearest();
    }
    tokens.expect('end');
    // If the filter before KNN has only stop words, it matches every document.
    return { root: root ?? (nearest && { kind: 'all' }), nearest };
  }

  #acceptsStar(): boolean {
    const tokens = this.#tokens;
    let depth = 0;
    while (this.#isSecond && tokens.peek(depth).kind === '(') depth++;
    if (tokens.peek(depth).kind !== '*') return false;
    for (let left = depth + 1; left > 0; left--) tokens.take();
    for (let left = depth; left > 0; left--) tokens.expect(')');
    return true;
  }

  /** @param isText true where no clause may name a field, such as inside `@field:(...)` in dialect 2. */
  #expression(isText: boolean): Part {
    return this.#isSecond ? this.#alternatives(isText) : this.#firstDialectExpression();
  }

  get #isAtUnit(): boolean {
    return this.#tokens.is(...STARTS) || this.#clauses.isAtWord;
  }

  #alternatives(isText: boolean): Part {
    const tokens = this.#tokens;
    const before = this.#fieldClauses;
    let parts: Part[] = [];
    do {
      let units: Part[] = [];
      // After two alternatives of plain text, Redis accepts only more plain text. A field clause that follows applies to
      // all of them.
      if (parts.length > 1 && this.#fieldClauses === before) {
        do units.push(this.#unit(true));
        while (this.#isAtUnit && !this.#isAtClause);
        if (this.#isAtClause) [units, parts] = [[joined('or', [...parts, joined('and', units)])], []];
      }
      while (units.length === 0 || this.#isAtUnit) units.push(this.#unit(isText));
      parts.push(joined('and', units));
    } while (tokens.accept('|'));
    return joined('or', parts);
  }

  get #isAtClause(): boolean {
    const tokens = this.#tokens;
    return (
      tokens.is('field') || (this.#isSecond && tokens.isKeyword('ISMISSING') && tokens.peek(1).kind === '(')
    );
  }

  /**
   * In dialect 1, words in a row bind tightest, then `|`, then `@field:`, then the space between other parts.
   * @param ends the tokens before which the expression ends.
   */
  #firstDialectExpression(ends: readonly string[] = []): Part {
    const items = [this.#firstDialectItem()];
    while (this.#isAtUnit && !this.#tokens.is(...ends)) items.push(this.#firstDialectItem());
    return joined('and', items);
  }

  /**
   * Parses alternatives in dialect 1. `@field:` also applies to all later ones, so each further `@field:` narrows their
   * fields.
   */
  #firstDialectItem(): Part {
    const parts: Part[] = [];
    let scope: readonly SchemaField[] | null = null;
    do {
      while (this.#isAtTextFields) {
        const named = this.#textFields(this.#fieldNames(this.#tokens.take()));
        scope = named.filter((field) => scope?.includes(field) ?? true);
      }
      parts.push(inFields(scope, this.#wordsOrUnit()));
    } while (this.#tokens.accept('|'));
    return joined('or', parts);
  }

  get #isAtTextFields(): boolean {
    const tokens = this.#tokens;
    return tokens.is('field') && !(tokens.peek(1).kind === ':' && ['{', '['].includes(tokens.peek(2).kind));
  }

  /**
   * Parses a run of words in dialect 1, or else a single part of any kind. A stop word cannot be among the first two
   * words of a run, nor its last before `|`.
   */
  #wordsOrUnit(): Part {
    const tokens = this.#tokens;
    const units: Part[] = [];
    const isInRun = (): boolean =>
      this.#clauses.isAtWord &&
      (!this.#isStopWord(tokens.peek()) || (units.length > 1 && tokens.peek(1).kind !== '|'));
    const beginsRun = isInRun();
    do units.push(this.#unit(false));
    while (beginsRun && isInRun());
    return joined('and', units);
  }

  #unit(isText: boolean): Part {
    const tokens = this.#tokens;
    if (this.#depth === 0) this.#outerUnits++;
    if (++this.#depth > MAX_QUERY_DEPTH) overLimit('The depth of the query', MAX_QUERY_DEPTH);
    const part = this.#bareUnit(isText);
    const mayBeFilter = this.#isSecond && this.#outerUnits === 1;
    while (tokens.is('=>') && (tokens.peek(1).kind === '{' || !mayBeFilter)) {
      tokens.take();
      const attributes = this.#clauses.attributes();
      if (part !== null) this.#clauses.apply(part, attributes);
    }
    this.#depth--;
    return part;
  }

  /**
   * Parses the operand of `-`, `~` or `@field:` in dialect 2: one word, clause or group, and the patterns, numbers and
   * parameters after it.
   * @param endsAtAttributes the operand of `@field:` ends with its first attributes.
   */
  #secondDialectOperand(isText: boolean, endsAtAttributes = false): Part {
    const tokens = this.#tokens;
    const units = [this.#unit(isText)];
    while (tokens.is(...JOINS_OPERAND) && !(endsAtAttributes && tokens.peek(-1).kind === '}')) {
      if (this.#depth === 1) this.#outerUnits++;
      units.push(this.#unit(isText));
    }
    return joined('and', units);
  }

  #bareUnit(isText: boolean): Part {
    const tokens = this.#tokens;
    if (tokens.accept('(')) {
      const part = this.#expression(isText);
      tokens.expect(')');
      return part;
    }
    if (tokens.is('-', '~')) {
      const kind = tokens.take().kind === '-' ? 'not' : 'optional';
      const child = this.#isSecond
        ? this.#secondDialectOperand(isText)
        : this.#firstDialectExpression(OPERAND_ENDS[kind]);
      if (kind === 'not' && child?.kind === 'not') return child.child;
      return child === null ? null : { kind, child };
    }
    if (this.#isAtClause) {
      if (isText) tokens.fail();
      return tokens.is('field') ? this.#fieldClause() : this.#missing();
    }
    if (tokens.is('quoted', '"')) return this.#phrase();
    if (tokens.is('%')) return this.#fuzzy();
    if (tokens.is(...PATTERN_TOKENS)) return this.#clauses.pattern();
    const token = this.#clauses.isAtWord ? tokens.take() : tokens.fail();
    if (this.#isStopWord(token)) return null;
    const text = this.#clauses.textOf(token);
    // Redis unescapes a literal word twice.
    return { kind: 'word', text: token.kind === 'param' ? text : unescaped(text) };
  }

  #isStopWord({ kind, text }: Token): boolean {
    return kind === 'word' && this.#schema.stopWords.has(lowerCase(text));
  }

  #phrase(): Part {
    const tokens = this.#tokens;
    const opening = tokens.take();
    let words: ByteString[] = [];
    if (opening.kind === 'quoted') {
      // A dollar sign at the start stays a part of the first word.
      const text = opening.text.replace(/^\$/, '\\$');
      words =
        text === '' ? [''] : tokenize(text.replace(LINE_BREAK, (found) => (found.length > 1 ? found : ' ')));
    } else {
      do {
        const isStopWord = !this.#isSecond && this.#isStopWord(tokens.peek());
        const isRefused = !this.#clauses.isAtWord || (isStopWord && words.length < 2);
        const word = this.#clauses.textOf(isRefused ? tokens.fail() : tokens.take());
        if (!isStopWord) words.push(word);
      } while (!tokens.accept('"'));
    }
    const children = words.map((text): QueryNode => ({ kind: 'word', text, isVerbatim: true }));
    return children.length > 1 ? { kind: 'phrase', children } : (children[0] ?? { kind: 'nothing' });
  }

  #fuzzy(): Part {
    const tokens = this.#tokens;
    let edits = 0;
    while (edits < MAX_EDITS && tokens.accept('%')) edits++;
    const text = this.#clauses.textOf(this.#clauses.isAtWord ? tokens.take() : tokens.fail());
    for (let left = edits; left > 0; left--) tokens.expect('%');
    return { kind: 'fuzzy', text, edits };
  }

  #missing(): Part {
    const tokens = this.#tokens;
    this.#fieldClauses++;
    tokens.take();
    tokens.take();
    const token = tokens.expect('field');
    const field = this.#clauses.field(token)!;
    tokens.expect(')');
    if (!field.flags.has('INDEXMISSING'))
      tokens.fail("'ismissing' requires defining the field with 'INDEXMISSING'", token);
    return { kind: 'missing', field };
  }

  #fieldClause(): Part {
    const tokens = this.#tokens;
    const clauses = this.#clauses;
    this.#fieldClauses++;
    const first = tokens.take();
    clauses.field(first);
    if (tokens.is('comparison')) return clauses.comparison(first);
    const names = this.#fieldNames(first);
    if (names.length === 1 && tokens.accept('{')) return clauses.tags(first);
    if (names.length === 1 && tokens.accept('[')) return clauses.brackets(first);
    const child = this.#secondDialectOperand(true, true);
    return inFields(this.#textFields(names), child);
  }

  /** Reads the rest of `@a|b:`. */
  #fieldNames(first: Token): Token[] {
    const names = [first];
    while (this.#tokens.accept('|')) names.push(this.#tokens.expect('word'));
    this.#tokens.expect(':');
    return names;
  }

  #textFields(names: readonly Token[]): SchemaField[] {
    return names.flatMap((name) => this.#clauses.field(name, 'TEXT') ?? []);
  }
}
