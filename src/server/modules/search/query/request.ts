/** The options that FT.SEARCH and FT.AGGREGATE share. */
import type { NodeContext } from '../../../commands/context.js';
import { type ByteString, toUpperAscii } from '../../../resp/byte-string.js';
import { ArgumentReader, parseIntegerOption } from '../arguments.js';
import { type SearchConfig, searchConfig } from '../directives.js';
import { badArguments, throwSearchError, throwUnsupported } from '../errors.js';
import { Indexes } from '../indexing/indexes.js';
import { checkLanguage } from '../indexing/parse-schema.js';
import type { SearchIndex } from '../indexing/search-index.js';
import type { MatchOptions } from './compile.js';
import { parseQuery } from './parse-query.js';
import type { Query, QueryNode } from './syntax.js';

const REFUSED = 'WITHCURSOR EXPLAINSCORE EXPANDER PAYLOAD WITHPAYLOADS WITHOUTCOUNT'.split(' ');
const OTHER_SCORERS = 'TFIDF TFIDF.DOCNORM BM25 BM25STD.NORM BM25STD.TANH DISMAX DOCSCORE HAMMING'.split(' ');
/** Options start after the command name, the index and the query. */
const FIRST_OPTION = 3;

export type QueryParams = ReadonlyMap<ByteString, ByteString>;

/** An index, and how a command reads it. */
export interface IndexView {
  readonly index: SearchIndex;
  readonly config: SearchConfig;
  /** In dialect 3, a path loaded from JSON gives an array of matches. */
  readonly listsMatches: boolean;
}

/** The inputs that decide which documents are found, and with which scores. */
export interface QuerySpec extends MatchOptions, Pick<IndexView, 'index' | 'config'> {
  readonly query: Query;
  /** Further conditions, from the options FILTER and GEOFILTER. */
  readonly filters: readonly QueryNode[];
  readonly inKeys: ReadonlySet<ByteString> | null;
  readonly inFields: readonly ByteString[] | null;
}

export const DEFAULT_QUERY_SPEC = {
  filters: [],
  inKeys: null,
  inFields: null,
  isVerbatim: false,
  slop: -1,
  inOrder: false,
};

export class QueryRequest implements IndexView, QuerySpec {
  readonly index: SearchIndex;
  readonly config: SearchConfig;
  readonly query: Query;
  readonly listsMatches: boolean;
  readonly scoresTags = true;
  readonly filters: QueryNode[] = [];
  inKeys: ReadonlySet<ByteString> | null = null;
  inFields: readonly ByteString[] | null = null;
  isVerbatim = false;
  slop = -1;
  inOrder = false;
  /** The timeout for the wait for other shards. Local work takes no virtual time. */
  timeoutMs: number;
  dialect: number;
  #params: QueryParams | null = null;
  #keepsStopWords = false;

  /**
   * @param takeOption parses an option specific to the command, and returns false if the next argument is not
   * one.
   */
  constructor(
    node: NodeContext,
    argv: readonly ByteString[],
    takeOption: (args: ArgumentReader, request: QueryRequest) => boolean,
  ) {
    this.index = Indexes.of(node).get(argv[1]!);
    this.config = searchConfig(node.config);
    this.timeoutMs = this.config['search-timeout'];
    this.dialect = this.config['search-default-dialect'];
    const args = new ArgumentReader(argv, FIRST_OPTION);
    while (args.remaining > 0) if (!takeOption(args, this)) this.#takeCommonOption(args);
    if (this.dialect > 3) throwUnsupported(`DIALECT ${this.dialect}`);
    this.listsMatches = this.dialect === 3;
    const { schema } = this.index;
    const grammar = this.#keepsStopWords ? { ...schema, stopWords: new Set<ByteString>() } : schema;
    this.query = parseQuery(argv[2]!, this.dialect === 1 ? 1 : 2, grammar, this.#params ?? new Map());
  }

  #takeCommonOption(args: ArgumentReader): void {
    const { word, position } = args;
    const option = args.next()!;
    if (word === 'VERBATIM') this.isVerbatim = true;
    else if (word === 'NOSTOPWORDS') this.#keepsStopWords = true;
    else if (word === 'INORDER') this.inOrder = true;
    else if (word === 'SLOP') this.slop = args.integer(word, -1);
    else if (word === 'INKEYS') this.inKeys = new Set(args.list(word));
    else if (word === 'INFIELDS') this.inFields = args.list(word);
    else if (word === 'PARAMS') this.#params = parseQueryParams(args, this.#params);
    else if (word === 'TIMEOUT') this.timeoutMs = parseTimeoutOption(args);
    else if (word === 'DIALECT') {
      this.dialect = parseIntegerOption(args.next() ?? badArguments('Need an argument for DIALECT')) ?? 0;
      if (this.dialect < 1 || this.dialect > 4)
        badArguments('DIALECT requires a non negative integer >=1 and <= 4');
    } else if (word === 'LANGUAGE') {
      if (!checkLanguage(args.text(word))) throwSearchError('SEARCH_QUERY_BAD No such language');
    } else if (word === 'SCORER') checkScorer(args.text(word));
    else if (word === 'FORMAT') {
      const format = args.text(word);
      if (toUpperAscii(format) === 'EXPAND') throwUnsupported(`FORMAT ${format}`);
      if (toUpperAscii(format) !== 'STRING') badArguments(`FORMAT ${format} is not supported`);
    } else if (REFUSED.includes(word)) throwUnsupported(word);
    // WITHCOUNT is accepted and ignored, because FT.SEARCH counts its matches anyway.
    else if (word !== 'WITHCOUNT') throwUnknownArgument(option, position);
  }
}

/** Validates the case-sensitive name of a SCORER. @param isUsed false if no score reaches the reply. */
export function checkScorer(name: ByteString, isUsed = true): void {
  if (name === 'BM25STD') return;
  if (!OTHER_SCORERS.includes(name)) throwSearchError(`SEARCH_QUERY_BAD No such scorer ${name}`);
  if (isUsed) throwUnsupported(`SCORER ${name}`);
}

/** @param position the argument's index in the whole command. */
export function throwUnknownArgument(written: ByteString, position: number): never {
  return throwSearchError(
    `SEARCH_ARG_UNRECOGNIZED Unknown argument \`${written}\` at position ${position - FIRST_OPTION + 1} for <main>`,
  );
}

/**
 * Parses the arguments of PARAMS. @param earlier the result of an earlier PARAMS; a second PARAMS is an
 * error.
 */
export function parseQueryParams(args: ArgumentReader, earlier: QueryParams | null): QueryParams {
  const list = args.list('PARAMS');
  if (earlier !== null)
    throwSearchError('SEARCH_ADD_ARGS Multiple PARAMS are not allowed. Parameters can be defined only once');
  if (list.length === 0 || list.length % 2 === 1)
    throwSearchError('SEARCH_ADD_ARGS Parameters must be specified in PARAM VALUE pairs');
  const params = new Map<ByteString, ByteString>();
  for (let at = 0; at < list.length; at += 2) {
    if (params.has(list[at]!)) throwSearchError(`SEARCH_ADD_ARGS Duplicate parameter \`${list[at]}\``);
    params.set(list[at]!, list[at + 1]!);
  }
  return params;
}

export function parseTimeoutOption(args: ArgumentReader): number {
  const timeoutMs = parseIntegerOption(args.next() ?? badArguments('Need argument for TIMEOUT')) ?? -1;
  return timeoutMs < 0 ? badArguments('TIMEOUT requires a non negative integer') : timeoutMs;
}

export interface LimitClause {
  readonly offset: number;
  readonly count: number;
}

/** Parses the arguments of LIMIT. */
export function parseLimitClause(args: ArgumentReader, max: LimitClause): LimitClause {
  if (args.remaining < 2) badArguments('LIMIT requires two arguments');
  const [offset, count] = [parseIntegerOption(args.next()) ?? -1, parseIntegerOption(args.next()) ?? -1];
  if (offset < 0 || count < 0) badArguments('LIMIT needs two numeric arguments');
  if (count === 0 && offset !== 0)
    throwSearchError('SEARCH_LIMIT_OVER The `offset` of the LIMIT must be 0 when `num` is 0');
  if (count > max.count) throwSearchError(`SEARCH_LIMIT_OVER LIMIT exceeds maximum of ${max.count}`);
  if (offset > max.offset) throwSearchError(`SEARCH_LIMIT_OVER OFFSET exceeds maximum of ${max.offset}`);
  return { offset, count };
}
