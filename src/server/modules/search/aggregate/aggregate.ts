/** Implements FT.AGGREGATE, on one node or across shards. */
import type { CommandContext } from '../../../commands/context.js';
import type { Database } from '../../../keyspace/database.js';
import type { ByteString } from '../../../resp/byte-string.js';
import type { Reply } from '../../../resp/reply.js';
import { needsOtherShards } from '../cluster.js';
import { badArguments, throwUnsupported } from '../errors.js';
import { compareDistances, type DocumentMatch, findDocuments, type QueryResult } from '../query/find.js';
import { checkScorer, QueryRequest, throwUnknownArgument } from '../query/request.js';
import type { ShardedRead } from '../replies.js';
import { topSorted, type ValueWithText } from '../values.js';
import { type CursorDatabase, type CursorOptions, openCursor, takeCursorOptions } from './cursors.js';
import { loadRow } from './load-row.js';
import { pageReply, RowPager } from './pages.js';
import { Pipeline, type ReadAheadMode } from './pipeline.js';
import { AggregateRow } from './row.js';
import { type AggregateStep, MAX_RESULTS, parseAggregateStep } from './steps.js';

type LoadedRow = readonly [
  distance: number | undefined,
  cells: readonly (readonly [ByteString, ValueWithText])[],
];
type Part = readonly [rows: readonly LoadedRow[], warnings: readonly string[]];

const ONLY_IN_SEARCH = ['RETURN', 'HIGHLIGHT', 'SUMMARIZE'];
/** Redis rejects these options as unknown after LOAD, APPLY, FILTER or GROUPBY. */
const ONLY_BEFORE_STEPS = ['SCORER', 'ADDSCORES', 'VERBATIM', ...ONLY_IN_SEARCH];
const REFUSED = ['WITHSCORES', 'NOCONTENT', 'WITHSORTKEYS'];

export class AggregateCommand implements ShardedRead<Part> {
  readonly timeout: { readonly ms: number; reply(): Reply };
  readonly #context: CommandContext;
  readonly #request: QueryRequest;
  readonly #pipeline: Pipeline;
  #addsScores = false;
  #isCounted = false;
  #cursor: CursorOptions | null = null;

  constructor(context: CommandContext, argv: readonly ByteString[]) {
    const steps: AggregateStep[] = [];
    let scorer = 'BM25STD';
    this.#context = context;
    this.#request = new QueryRequest(context.node, argv, (args, { config }) => {
      const { word, position } = args;
      if (ONLY_BEFORE_STEPS.includes(word) && steps.some(({ kind }) => kind !== 'arrange'))
        throwUnknownArgument(args.next()!, position);
      if (ONLY_IN_SEARCH.includes(word)) badArguments(`${word} is not supported on FT.AGGREGATE`);
      if (REFUSED.includes(word)) throwUnsupported(`${word} in FT.AGGREGATE`);
      if (args.accept('ADDSCORES')) this.#addsScores = true;
      else if (args.accept('WITHCOUNT')) this.#isCounted = true;
      else if (args.accept('WITHCURSOR')) this.#cursor = takeCursorOptions(args);
      else if (args.accept('SCORER')) scorer = args.text('SCORER');
      else
        return parseAggregateStep(args, steps, {
          offset: config['search-max-search-results'],
          count: MAX_RESULTS,
        });
      return true;
    });
    // redis-py sends SCORER TFIDF by default, which is harmless: without ADDSCORES no scorer changes the result.
    checkScorer(scorer, this.#addsScores);
    if (this.#cursor !== null && needsOtherShards(context)) throwUnsupported('WITHCURSOR in a cluster');
    if (this.#cursor !== null && this.#isCounted) throwUnsupported('WITHCOUNT together with WITHCURSOR');
    const { query, timeoutMs } = this.#request;
    const given = [
      ...query.targets.flatMap(({ distanceName }) => distanceName ?? []),
      ...(this.#addsScores ? ['__score'] : []),
    ];
    this.#pipeline = new Pipeline(steps, this.#request, given, this.#counting, context.node.random);
    const timedOut = { total: 0, rows: [], warnings: ['Timeout limit was reached'] };
    this.timeout = { ms: timeoutMs, reply: () => pageReply(timedOut, context.session.protocol) };
  }

  get #counting(): ReadAheadMode {
    if (this.#isCounted) return 'all';
    // Inside MULTI and scripts, Redis uses no worker threads, so it does not load rows in batches.
    return this.#context.mayBlock ? 'batches' : 'rows';
  }

  readAlone(): Reply {
    const { index } = this.#request;
    const { protocol } = this.#context.session;
    const found = this.#find();
    const reader: CursorDatabase = { dbIndex: 0 };
    const pages = new RowPager(this.#pipeline, this.#currentRows(found, reader), found.warnings);
    if (this.#cursor !== null) return openCursor(this.#context, index, pages, reader, this.#cursor);
    return pageReply(pages.next(Number.POSITIVE_INFINITY, protocol === 2 && !this.#isCounted), protocol);
  }

  readShard(): Part {
    const found = this.#find();
    const database = this.#context.node.keyspace.database(0);
    return [
      found.matches.map((match) => [match.distance, [...this.#load(database, found, match).cells]]),
      found.warnings,
    ];
  }

  /** Merges the shards' rows. The reply's total is counted after merging; we have no recording of a real cluster's total. */
  merge(parts: readonly Part[]): Reply {
    const { nearest } = this.#request.query;
    const all = parts.flatMap(([rows]) => rows);
    const kept =
      nearest === null
        ? all
        : topSorted(all, nearest.count, ([one], [other]) => compareDistances(one, other));
    const rows = kept.map(([, cells]) => new AggregateRow(cells));
    const pages = new RowPager(
      this.#pipeline,
      rows,
      parts.flatMap((part) => part[1]),
    );
    return pageReply(pages.next(Number.POSITIVE_INFINITY, false), this.#context.session.protocol);
  }

  #find(): QueryResult {
    const found = findDocuments(this.#context, this.#request);
    if (this.#request.query.nearest === null)
      found.matches.sort((one, other) => one.document.id - other.document.id);
    return found;
  }

  /** Loads each row when it is needed. A cursor skips the documents that were changed or deleted in the meantime. */
  *#currentRows(found: QueryResult, reader: CursorDatabase): Generator<AggregateRow> {
    const { documents } = this.#request.index;
    const { keyspace } = this.#context.node;
    for (const match of found.matches) {
      const { key } = match.document;
      if (!documents.has(match.document) || keyspace.database(0).isExpired(key)) continue;
      const database = keyspace.database(reader.dbIndex);
      if (reader.dbIndex !== 0 && this.#pipeline.readsKeys && database.peek(key) === undefined) continue;
      yield this.#load(database, found, match);
    }
  }

  #load(database: Database, found: QueryResult, match: DocumentMatch): AggregateRow {
    const given = new Map(found.distancesOf(match));
    if (this.#addsScores) given.set('__score', match.score);
    return loadRow(database, this.#request, this.#pipeline, match.document, given);
  }
}
