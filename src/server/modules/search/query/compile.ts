/** Turns a parsed query into matchers over one index, with BM25 scores. */
import { type ByteString, fromByteString } from '../../../resp/byte-string.js';
import { Distance } from '../../../structures/geo-distance.js';
import { cellsCovering } from '../../../structures/geo-search.js';
import { scoresOf, scoreToPosition } from '../../../structures/geohash.js';
import { globMatches } from '../../../structures/glob.js';
import type { SearchConfig } from '../directives.js';
import { throwSearchError } from '../errors.js';
import type { Document, Occurrences } from '../indexing/document.js';
import type { SchemaField } from '../indexing/schema.js';
import type { NumberEntry, SearchIndex } from '../indexing/search-index.js';
import { isSingleValuePath } from '../indexing/source.js';
import type { PostingList, TermTable } from '../indexing/term-table.js';
import { distancesOf, type Vector } from '../indexing/vectors.js';
import { isWithinEdits, lowerCase, stemOf } from '../indexing/words.js';
import {
  documentSetMatcher,
  EMPTY_MATCHER,
  intersectionMatcher,
  type Matcher,
  NO_MATCH,
  unionMatcher,
  weightedMatcher,
} from './matchers.js';
import type { Circle, Pattern, QueryNode, Range, VectorTarget } from './syntax.js';

// The BM25 constants. Redis keeps them as 32-bit floats, which shows in the digits of a score.
const K1 = Math.fround(1.2);
const K1_PLUS_1 = Math.fround(K1 + 1);
const B = 0.75;
/** A prefix, suffix, infix or fuzzy word with a character beyond U+FFFF, such as an emoji, finds no text. */
const BEYOND_BASIC_PLANE = /[\xf0-\xf4]/;
/**
 * In TEXT fields, patterns match only words of up to this many characters, because Redis's word list has no longer
 * ones.
 */
const MAX_LISTED_WORD = 255;
/** The maximum length of a prefix, suffix, infix or wildcard pattern for TEXT fields, in characters. */
const MAX_PATTERN = 1024;

export interface MatchOptions {
  readonly isVerbatim: boolean;
  readonly slop: number;
  readonly inOrder: boolean;
  /** Whether matched tags add to the score; false in FT.HYBRID. */
  readonly scoresTags: boolean;
}

/** The TEXT fields that words have to be in; null for any. */
type Scope = readonly SchemaField[] | null;

/** For each document, the smallest distance of its vectors in the field; undefined if it has none. */
export function distancesTo(
  { field, vector }: VectorTarget,
  documents: readonly Document[],
): (number | undefined)[] {
  const owners: number[] = [];
  const vectors: Vector[] = [];
  documents.forEach(({ values }, owner) => {
    for (const item of values.get(field.name)?.items ?? []) {
      owners.push(owner);
      vectors.push(item as Vector);
    }
  });
  const smallest = new Array<number | undefined>(documents.length).fill(undefined);
  distancesOf(field.vector!, vector, vectors).forEach((distance, at) => {
    const known = smallest[owners[at]!];
    if (known === undefined || distance < known) smallest[owners[at]!] = distance;
  });
  return smallest;
}

export class QueryCompiler {
  /** Whether a pattern matched more terms than search-max-prefix-expansions. */
  isTruncated = false;
  /** The distances that vector ranges have found. */
  readonly distances = new Map<VectorTarget, Map<Document, number>>();
  readonly #index: SearchIndex;
  readonly #options: MatchOptions;
  readonly #config: SearchConfig;
  /** True while the parts of an intersection with SLOP or INORDER are compiled. */
  #needsOrder = false;

  constructor(index: SearchIndex, options: MatchOptions, config: SearchConfig) {
    this.#index = index;
    this.#options = options;
    this.#config = config;
  }

  compile(node: QueryNode, scope: Scope): Matcher {
    const matcher = this.#unweighted(node, scope);
    return node.weight === undefined ? matcher : weightedMatcher(matcher, node.weight);
  }

  #unweighted(node: QueryNode, scope: Scope): Matcher {
    const { documents } = this.#index;
    const all = (nodes: readonly QueryNode[]): Matcher[] => nodes.map((child) => this.compile(child, scope));
    switch (node.kind) {
      case 'nothing':
        return EMPTY_MATCHER;
      case 'all':
        return documentSetMatcher(documents, (document) => this.#bm25(1, 1, document));
      case 'and': {
        const { slop = this.#options.slop, inOrder = this.#options.inOrder } = node;
        const outside = this.#needsOrder;
        this.#needsOrder ||= slop >= 0 || inOrder;
        const children = all(node.children);
        this.#needsOrder = outside;
        return intersectionMatcher(children, slop, inOrder);
      }
      case 'phrase':
        return intersectionMatcher(all(node.children), 0, true);
      case 'or':
        return unionMatcher(all(node.children), true);
      case 'not': {
        const child = this.compile(node.child, scope);
        return documentSetMatcher(documents, (document) =>
          child.score(document) === NO_MATCH ? 0 : NO_MATCH,
        );
      }
      case 'optional': {
        const child = this.compile(node.child, scope);
        const positions: Matcher['positions'] =
          child.positions &&
          ((document, isScoredOnly) =>
            child.score(document) === NO_MATCH ? [] : child.positions!(document, isScoredOnly));
        return {
          ...documentSetMatcher(documents, (document) => Math.max(0, child.score(document))),
          positions,
        };
      }
      case 'in-fields': {
        const { fields, child, slop, inOrder } = node;
        const inner = {
          ...child,
          ...(slop !== undefined && { slop }),
          ...(inOrder !== undefined && { inOrder }),
        };
        return this.compile(inner, scope === null ? fields : fields.filter((field) => scope.includes(field)));
      }
      case 'tags':
        return unionMatcher(
          node.patterns.map((pattern) => this.#tags(node.field, pattern)),
          true,
        );
      case 'range':
        return this.#numbers(node.field, [node.range], (value) => isInRange(value, node.range));
      case 'circle':
        return this.#circle(node.field, node.circle);
      case 'missing': {
        const lacking = this.#index.lacking(node.field);
        return documentSetMatcher(lacking, (document) => (lacking.has(document) ? 0 : NO_MATCH));
      }
      case 'vector-range':
        return this.#vectorRange(node.target, node.radius);
      default:
        return this.#words(node, scope);
    }
  }

  #bm25(idf: number, frequency: number, { length }: Document): number {
    const { totalLength, documents } = this.#index;
    const relativeLength = totalLength === 0 ? 0 : (B * length) / (totalLength / documents.size);
    return (idf * frequency * K1_PLUS_1) / (frequency + K1 * (1 - B + relativeLength));
  }

  #idf({ indexings }: PostingList): number {
    const total = Math.max(this.#index.documents.size, indexings);
    return Math.log(1 + (total - indexings + 0.5) / (indexings + 0.5));
  }

  #term(kind: 'words' | 'stems', text: ByteString, scope: Scope): Matcher {
    const term = this.#index[kind].get(text);
    if (term === undefined || scope?.length === 0) return EMPTY_MATCHER;
    const idf = this.#idf(term);
    const isInScope = ({ fields }: Occurrences): boolean =>
      scope === null || scope.some(({ name }) => fields.includes(name));
    return {
      ...documentSetMatcher(term.documents, (document) => {
        const found = document[kind].get(text);
        return found !== undefined && isInScope(found)
          ? this.#bm25(idf, found.frequency, document)
          : NO_MATCH;
      }),
      positions: (document) => document[kind].get(text)?.positions ?? [],
    };
  }

  #checkOrder(scope: Scope): void {
    const { isJson, fields } = this.#index.schema;
    for (const { type, path, name } of isJson ? (scope ?? fields.values()) : [])
      if (type === 'TEXT' && !isSingleValuePath(path))
        throwSearchError(
          `SEARCH_ORDER_OPTION_BAD slop/inorder are not supported for field \`${name}\` since it has undefined ordering`,
        );
  }

  #checkPattern({ kind, text }: Pattern, scope: Scope): void {
    if (kind === 'fuzzy') return;
    if (!hasAtMost(MAX_PATTERN, text)) {
      const name = kind === 'wildcard' ? 'Wildcard' : kind.toUpperCase();
      throwSearchError(
        `SEARCH_LIMIT_OVER ${name} query string is too long. Maximum allowed length is ${MAX_PATTERN}`,
      );
    }
    if (kind === 'prefix' || scope === null) return;
    const hasTrie = ({ type, flags }: SchemaField): boolean => type === 'TEXT' && flags.has('WITHSUFFIXTRIE');
    if (!scope.every(hasTrie) && [...this.#index.schema.fields.values()].some(hasTrie))
      throwSearchError('SEARCH_GENERIC Contains query on fields without WITHSUFFIXTRIE support');
  }

  #words(pattern: Pattern, scope: Scope): Matcher {
    if (this.#needsOrder) this.#checkOrder(scope);
    const text = lowerCase(pattern.text);
    if (pattern.kind !== 'word') {
      this.#checkPattern(pattern, scope);
      if (BEYOND_BASIC_PLANE.test(text) && pattern.kind !== 'wildcard') return EMPTY_MATCHER;
      const words = this.#expand(this.#index.words, { ...pattern, text });
      // Redis keeps a stem as a word with a plus sign in front, which a pattern can match.
      const stems =
        pattern.kind === 'prefix' ? [] : this.#expand(this.#index.stems, { ...pattern, text }, '+');
      return unionMatcher(
        [
          ...stems.filter(isListed).map((stem) => this.#term('stems', stem, scope)),
          ...words.filter(isListed).map((word) => this.#term('words', word, scope)),
        ],
        false,
      );
    }
    if (text === '' && scope?.every(({ flags }) => !flags.has('INDEXEMPTY'))) refuseEmpty();
    const word = this.#term('words', text, scope);
    if (pattern.isVerbatim || this.#options.isVerbatim) return word;
    const stem = stemOf(text);
    const stemmed = scope?.filter(({ flags }) => !flags.has('NOSTEM')) ?? null;
    const bare = stem === text ? EMPTY_MATCHER : this.#term('words', stem, stemmed);
    return unionMatcher([word, this.#term('stems', stem, stemmed), bare], true);
  }

  #tags(field: SchemaField, pattern: Pattern): Matcher {
    const table = this.#index.tagsOf(field);
    const text = field.flags.has('CASESENSITIVE') ? pattern.text : lowerCase(pattern.text);
    // Without INDEXEMPTY, Redis refuses an empty parameter, but not an empty pair of quotes.
    if (pattern.kind === 'word' && !pattern.isVerbatim && text === '' && !field.flags.has('INDEXEMPTY'))
      refuseEmpty();
    const tags = pattern.kind === 'word' ? [text] : this.#expand(table, { ...pattern, text });
    const matchers = tags.map((tag) => {
      const term = table.get(tag);
      if (term === undefined) return EMPTY_MATCHER;
      const idf = this.#options.scoresTags ? this.#idf(term) : 0;
      return documentSetMatcher(term.documents, (document) =>
        term.documents.has(document) ? this.#bm25(idf, 1, document) : NO_MATCH,
      );
    });
    return unionMatcher(matchers, false);
  }

  #expand(table: TermTable, pattern: Pattern, mark = ''): ByteString[] {
    const { kind, text } = pattern;
    if (kind !== 'fuzzy' && kind !== 'wildcard' && text.length < this.#config['search-min-prefix']) return [];
    const prefix = kind === 'prefix' ? text : kind === 'wildcard' ? text.split(/[*?\\]/, 1)[0]! : '';
    const fits = testOf(pattern);
    const terms: ByteString[] = [];
    for (const term of table.startingWith(prefix)) {
      if (!fits(mark + term)) continue;
      if (terms.length === this.#config['search-max-prefix-expansions']) {
        this.isTruncated = true;
        break;
      }
      terms.push(term);
    }
    return terms;
  }

  #numbers(field: SchemaField, ranges: readonly Range[], fits: (value: number) => boolean): Matcher {
    const tree = this.#index.numbersOf(field);
    const spans = ranges.map(({ min, max, excludesMin, excludesMax }) => ({
      start: tree.rankOfFirst(({ score }) => (excludesMin ? score > min : score >= min)),
      end: tree.rankOfFirst(({ score }) => (excludesMax ? score >= max : score > max)),
    }));
    const found = spans.filter(({ start, end }) => start < end);
    return {
      size: found.reduce((sum, { start, end }) => sum + end - start, 0),
      candidates: () =>
        new Set(
          found.flatMap(({ start, end }) =>
            tree.slice(start, end).map((entry) => (entry as NumberEntry).document),
          ),
        ),
      score: (document) =>
        document.values.get(field.name)?.items.some((item) => fits(item as number)) ? 0 : NO_MATCH,
    };
  }

  #circle(field: SchemaField, { center, meters }: Circle): Matcher {
    const cells = cellsCovering({ center, radius: meters, unitMeters: 1, box: null });
    const ranges = cells.map((cell) => ({ ...scoresOf(cell), excludesMin: false, excludesMax: true }));
    return this.#numbers(
      field,
      ranges,
      (geohash) => !new Distance(center, scoreToPosition(geohash)).exceeds(meters),
    );
  }

  #vectorRange(target: VectorTarget, radius: number): Matcher {
    const distances = new Map<Document, number>();
    this.distances.set(target, distances);
    const limit = target.field.vector?.type === 'FLOAT32' ? Math.fround(radius) : radius;
    const { documents } = this.#index;
    let isComplete = false;
    const measure = (measured: readonly Document[]): void => {
      distancesTo(target, measured).forEach((distance, at) => {
        if (distance !== undefined && distance <= limit) distances.set(measured[at]!, distance);
      });
    };
    return {
      size: documents.size,
      candidates() {
        if (!isComplete) measure([...documents]);
        isComplete = true;
        return distances.keys();
      },
      score(document) {
        if (!isComplete) measure([document]);
        return distances.has(document) ? 0 : NO_MATCH;
      },
    };
  }
}

function hasAtMost(characters: number, text: ByteString): boolean {
  return text.length <= characters || [...fromByteString(text)].length <= characters;
}

function isListed(word: ByteString): boolean {
  return hasAtMost(MAX_LISTED_WORD, word);
}

function refuseEmpty(): never {
  return throwSearchError(
    'SEARCH_SYNTAX Use `INDEXEMPTY` in field creation in order to index and query for empty strings',
  );
}

function isInRange(value: number, { min, max, excludesMin, excludesMax }: Range): boolean {
  return (excludesMin ? value > min : value >= min) && (excludesMax ? value < max : value <= max);
}

function testOf(pattern: Pattern): (term: ByteString) => boolean {
  const { text } = pattern;
  const characters = fromByteString(text);
  if (pattern.kind === 'fuzzy')
    return (term) => isWithinEdits(characters, fromByteString(term), pattern.edits);
  if (pattern.kind === 'suffix') return (term) => term.endsWith(text);
  if (pattern.kind !== 'wildcard') return (term) => term.includes(text);
  const glob = characters.replace(/\\.|\[/gs, (found) => (found === '[' ? '\\[' : found));
  return (term) => globMatches(glob, fromByteString(term));
}
